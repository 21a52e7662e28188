/** Replaces this host's cluster.yaml or its key, and restarts the agent with the new file. */
import { existsSync } from "node:fs";
import { chmod, rm } from "node:fs/promises";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { canonicalJson, digestText, messageOf } from "../../base/index.ts";
import { runCommand } from "../../linux/child-process.ts";
import { describeResult } from "../../linux/command-result.ts";
import { type AgentEffect, type ClusterConfig, renderProblem } from "../core/model/index.ts";
import { replaceFile, TEMPORARY_SUFFIX } from "../shell/cluster-disk.ts";
import { parseClusterText } from "../shell/read-cluster-files.ts";
import { isSupervised } from "../shell/supervisor.ts";
import {
  CLUSTER_FILE_NAMES,
  encodeAuthkeys,
  encodeKeyOffer,
  KeyRotation,
  parseKeyStep,
  parseWitnessTrial,
} from "../wire/index.ts";
import { restartItself } from "./end-node.ts";
import { type NodeParts, post } from "./node-parts.ts";

const FILE_MODE = 0o644;
const KEY_MODE = 0o400;
/** Time for the answer to reach the client, who may be on the other host. */
const ANSWER_MS = 300;
const WITNESS_MAX_MS = 20_000;

type Order = AgentEffect & { readonly kind: "useClusterFile" };

interface Result {
  readonly restarts: boolean;
  readonly notes?: readonly string[];
}

const rotation = new KeyRotation();

/** Ends in one `clusterFileUsed` event. A trial only finds out whether it could be done. */
export async function useClusterFile(parts: NodeParts, order: Order): Promise<void> {
  const result = await change(parts, order).catch((error: unknown) => ({
    restarts: false,
    problem: messageOf(error),
  }));
  post(parts, { kind: "clusterFileUsed", askId: order.askId, problem: "", ...result });
  if (result.restarts && !order.isTrial) setTimeout(() => void restartItself(parts), ANSWER_MS);
}

async function change(parts: NodeParts, order: Order): Promise<Result> {
  const { files, environment, configFolder } = parts.settings;
  const { text, isTrial, keyStep } = order;
  const read = parseClusterText(CLUSTER_FILE_NAMES.config, text);
  if (read.kind === "refused") throw new Error(read.problems.map(renderProblem).join("; "));
  if (fixedPartOf(read.config) !== fixedPartOf(files.config)) {
    throw new Error(
      "cluster.yaml changes more than timing, witness and watchdog; " +
        "copy it, and restart lb-agent on both hosts",
    );
  }
  if (isSupervised(environment) && !environment["LB_AGENT_UNIT"]) {
    throw new Error("lb-agent cannot restart itself: its unit sets no LB_AGENT_UNIT");
  }
  const restarts = digestText(text) !== files.configHash;
  if (keyStep) {
    if (restarts)
      throw new Error("cluster.yaml has a change that is not in use yet; finish that first");
    return changeKey(parts, keyStep, isTrial);
  }
  const { witness, watchdog } = read.config;
  const device = watchdog?.device;
  if (device !== undefined && device !== files.config.watchdog?.device && !existsSync(device)) {
    throw new Error(`${device}: does not exist on this host; expected a watchdog`);
  }
  if (witness !== undefined && !isDeepStrictEqual(witness, files.config.witness))
    await prepareWitness(witness.caFile, order);
  await write(join(configFolder, CLUSTER_FILE_NAMES.config), text, FILE_MODE, isTrial);
  return { restarts };
}

async function changeKey(parts: NodeParts, request: string, isTrial: boolean): Promise<Result> {
  const { files, configFolder } = parts.settings;
  const step = parseKeyStep(request);
  if (step === null) throw new Error(`key step "${request}": expected offer, add, use or drop`);
  const notes = step.kind === "offer" ? encodeKeyOffer(rotation.offer(files.authkeys)) : [];
  const keys = rotation.step(files.authkeys, step);
  const file = join(configFolder, CLUSTER_FILE_NAMES.authkey);
  await write(file, encodeAuthkeys(keys), KEY_MODE, isTrial);
  return { restarts: !isDeepStrictEqual(keys, files.authkeys), notes };
}

/** Nodes that differ in one of these settings may not hear each other. */
function fixedPartOf(config: ClusterConfig): string {
  const quorum = { ...config.quorum, waitsForAll: false, aloneAfterMs: 0 };
  const timing = { profile: "", isProfileOverruled: false, tokenTimeoutMs: 0, quorum };
  return canonicalJson({ ...config, ...timing, witness: null, watchdog: null });
}

/** Writes the CA certificate if it is missing. A trial throws unless the witness answers. */
async function prepareWitness(
  caFile: string | null,
  { text, isTrial, witnessCa }: Order,
): Promise<void> {
  const isBrought = caFile !== null && witnessCa && !existsSync(caFile);
  if (isBrought) await write(caFile, witnessCa, FILE_MODE, false);
  if (!isTrial) return;
  const words = [process.argv[1] ?? "", "try-witness"];
  const result = await runCommand(process.execPath, words, {
    input: text,
    timeoutMs: WITNESS_MAX_MS,
  });
  if (isBrought) await rm(caFile);
  const { outcome, text: why } =
    result.kind === "exited"
      ? parseWitnessTrial(result.status, result.stderr)
      : parseWitnessTrial(undefined, describeResult(result));
  if (outcome === "works") return;
  throw new Error(outcome === "separate" ? why : `the witness is unreachable: ${why}`);
}

async function write(file: string, text: string, mode: number, isTrial: boolean): Promise<void> {
  const path = isTrial ? `${file}.new` : file;
  try {
    await replaceFile(path, text, () => chmod(`${path}${TEMPORARY_SUFFIX}`, mode));
    if (isTrial) await rm(path);
  } catch (error) {
    throw new Error(`${file} is not written: ${messageOf(error)}`, { cause: error });
  }
}
