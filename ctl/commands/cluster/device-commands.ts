/** `lbctl quorum device …`: the witness, which decides between nodes that are cut off. */

import { constants } from "node:fs";
import { isDeepStrictEqual } from "node:util";
import type { FindingCode, WitnessConfig } from "../../../agent/core/model/index.ts";
import { checkDevice, DEVICE_FIELDS } from "../../../agent/wire/index.ts";
import { badUsage, refuseAll, refused, refusedBy } from "../../ctl-error.ts";
import { renderWitnessTrial, tryWitness } from "../../host/agent-process.ts";
import { readClusterConfig } from "../../host/cluster-texts.ts";
import { mayAccess } from "../../host/own-process.ts";
import { renderDevice, renderDeviceConfig } from "../../render/status/render-quorum.ts";
import type { Session } from "../../session.ts";
import type { Call } from "../call.ts";
import { type CommandSpec, FORMAT } from "../command-kit.ts";
import { editSection } from "./edit-cluster-file.ts";
import { readConfigText } from "./on-nodes.ts";
import { warnAfter } from "./weak-options.ts";
import { ON_BOTH, writeClusterFile } from "./write-cluster-file.ts";

const USAGE =
  "quorum device add model etcd host=https://ADDRESS[:PORT]... [cafile=PATH] " +
  "[certfile=PATH keyfile=PATH] [user=NAME passwordfile=PATH], or model gateway host=ADDRESS...";
const NONE = "no quorum device is defined in this cluster";
/** Findings about the witness that its state does not show. */
const CHECK_CODES: readonly string[] = [
  "witness-check-failed",
  "witness-certificate",
  "witness-stores-differ",
  "witness-nearly-full",
  "witness-foreign-record",
] satisfies FindingCode[];

export const DEVICE_COMMAND: CommandSpec = {
  name: "device",
  summary: "manage the witness, which decides between nodes that are cut off from each other",
  options: [FORMAT],
  run: showStatus,
  commands: [
    {
      name: "add model MODEL OPTION=VALUE...",
      summary: "add a witness to this host's cluster.yaml; MODEL is etcd or gateway",
      options: [ON_BOTH],
      run: add,
    },
    {
      name: "remove",
      summary: "remove the witness from this host's cluster.yaml",
      aliases: ["delete"],
      options: [ON_BOTH],
      run: remove,
    },
    {
      name: "status",
      summary: "show whether the witness answers, and how long a takeover takes with it",
      options: [FORMAT],
      run: showStatus,
    },
    {
      name: "config",
      summary: "show the witness settings in this host's cluster.yaml",
      options: [FORMAT],
      run: async (call) => {
        const { witness } = await readClusterConfig(call.paths.etc);
        if (witness === undefined) throw refused(NONE);
        call.show(witness, renderDeviceConfig);
      },
    },
  ],
};

async function showStatus(call: Call): Promise<void> {
  const { quorum, findings } = await call.getStatus();
  const { device } = quorum;
  if (device === null) throw refused(await whyNone(call));
  const warnings = findings
    .filter(({ code }) => CHECK_CODES.includes(code))
    .map(({ text }) => `Warning: ${text}`);
  call.show(device, () => [renderDevice(device), ...warnings].join("\n"));
}

/** Explains why the agent has no witness. It reads a new one from cluster.yaml only on restart. */
async function whyNone(session: Session): Promise<string> {
  const { witness } = await readClusterConfig(session.paths.etc);
  if (witness === undefined) return NONE;
  return (
    "cluster.yaml names a quorum device that lb-agent does not use yet; " +
    'run "systemctl restart lb-agent" on this host'
  );
}

async function add(call: Call, words: readonly string[]): Promise<void> {
  const witness = parseDeviceWords(words);
  const config = await readClusterConfig(call.paths.etc);
  const isResumed = call.has("all") && isDeepStrictEqual(config.witness, witness);
  if (config.witness !== undefined && !isResumed) throw refused("quorum device is already defined");
  refuseMissingFiles(witness);
  const text = await editSection(readConfigText(call), "witness", witness);
  const trial = await tryWitness(text);
  if (trial.outcome === "separate") throw refused(trial.text);
  // With `--all`, both agents test the witness too, and refuse one that does not answer.
  await writeClusterFile(call, text);
  if (trial.text === "") return;
  const warning = `Warning: ${renderWitnessTrial(trial)}`;
  if (trial.outcome === "works") call.terminal.err(warning);
  else if (!call.has("all")) {
    call.terminal.err(
      `${warning}. Fix that before you restart lb-agent, or run "lbctl quorum device remove"`,
    );
  }
}

async function remove(call: Call): Promise<void> {
  const { witness } = await readClusterConfig(call.paths.etc);
  if (witness === undefined && !call.has("all")) throw refused(NONE);
  const text = await editSection(readConfigText(call), "witness", undefined);
  await warnAfter(call, () => writeClusterFile(call, text));
}

/** `model etcd host=… host=…`, in the syntax of pcs. */
export function parseDeviceWords(words: readonly string[]): WitnessConfig {
  const [word, model, ...rest] = words;
  if (word !== "model" || model === undefined || model.includes("=")) throw badUsage(USAGE);
  if (model === "net") {
    throw refused("model net: there is no corosync-qnetd here; use model etcd or model gateway");
  }
  const values = new Map<string, string[]>([["model", [model]]]);
  for (const option of rest) {
    const at = option.indexOf("=");
    const name = option.slice(0, Math.max(0, at));
    // Everybody on this host can see a command line.
    if (name === "password") {
      throw refused("password: must be in a file of each host, named by passwordfile=PATH");
    }
    if (at < 1) throw refused(`missing value of '${option}' option`);
    const known = values.get(name);
    if (known !== undefined && name !== "host") throw refused(`option '${name}' is given twice`);
    values.set(name, [...(known ?? []), option.slice(at + 1)]);
  }
  const unknown = [...values.keys()].find((name) => !isField(name));
  if (unknown !== undefined) {
    const names = DEVICE_FIELDS.filter((name) => name !== "model").join("', '");
    throw refused(`invalid quorum device option '${unknown}', allowed options are: '${names}'`);
  }
  const fields = [...values].map(([name, all]) => [name, name === "host" ? all : all[0]] as const);
  const found = checkDevice(Object.fromEntries(fields));
  if ("hosts" in found) return found;
  throw refusedBy(found);
}

function isField(name: string): boolean {
  return DEVICE_FIELDS.some((known) => known === name);
}

/** Throws a line for each of the witness's files that this host cannot read. */
function refuseMissingFiles({ caFile, certFile, keyFile, passwordFile }: WitnessConfig): void {
  const paths = [caFile, certFile, keyFile, passwordFile].filter((path) => path !== null);
  const missing = paths.filter((path) => !mayAccess(path, constants.R_OK));
  refuseAll(missing.map((path) => `${path}: does not exist on this host, or cannot be read`));
}
