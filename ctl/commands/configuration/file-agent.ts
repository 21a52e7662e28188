/** Stand-ins for the agent: one that changes a file, and one that asks first. */
import { statSync } from "node:fs";
import { editCib, parseDuration } from "../../../agent/core/configuration/index.ts";
import {
  type Cib,
  type ClusterStatus,
  fillChanges,
  WRITTEN_DEFAULTS,
} from "../../../agent/core/model/index.ts";
import { visibleLine } from "../../../base/index.ts";
import type { AgentClient } from "../../agent-client/connect.ts";
import { refused, refusedBy } from "../../ctl-error.ts";
import { replaceFile } from "../../host/cluster-texts.ts";
import { renderWallTime } from "../../render/wall-time.ts";
import type { Terminal } from "../../session.ts";
import { readCibFile, refusedIn } from "../asking/read-text-file.ts";
import type { Call } from "../call.ts";

// `-f FILE`: commands that change a CIB file in place of the cluster. The agent of this host checks
// and completes each change, as it would in the cluster.

/** Families of commands that are about the configuration. */
const FAMILIES = /^(?:resource|constraint|property|tag|stonith|alert|node|config)\b/;
/** Their commands that concern running resources, or files of this host. */
const ABOUT_HOSTS = new RegExp(
  "\\b(?:status|failcount|history|check|debug-\\w+|move|relocate|fence|confirm|watchdog|test|" +
    "diff|restore|backup|conflicts)\\b",
);
/** Families that show running resources when given no command. */
const SHOWS_STATUS = /^(?:resource|stonith)(?: status)?$/;
/** Options that apply only to a change of the running cluster. */
const ABOUT_CLUSTER = ["wait", "plan", "simulate", "confirmWithin"];

/** Throws for a command or an option that cannot work on a file. */
export function refuseForFile(file: string, command: string, call: Call): void {
  const isStatus = SHOWS_STATUS.test(command);
  if (isStatus || !FAMILIES.test(command) || ABOUT_HOSTS.test(command)) {
    const [family] = command.split(" ");
    const instead = isStatus ? `; '${family} config' shows what the file has` : "";
    const what = `'lbctl ${command}' works on the running cluster, not on a file`;
    throw refused(`-f ${file}: ${what}${instead}`);
  }
  if (ABOUT_CLUSTER.some((name) => call.has(name))) {
    throw refused(
      `-f ${file}: nothing stops or moves, so --wait, --plan and --confirm-within do not apply`,
    );
  }
}

/** Wraps the agent so that it reads the file, and writes every change into it at once. */
export function fileAgent(agent: AgentClient, file: string, terminal: Terminal): AgentClient {
  const read = async (): Promise<Cib> => readCib(file, (await agent.getStatus()).nodes, terminal);
  return {
    ...agent,
    // Nothing runs in a file.
    getStatus: async () => ({ ...(await agent.getStatus()), resources: [], operations: [] }),
    getCib: read,
    apply: async (changes, how = {}) => {
      const base = { kind: "replaceConfiguration", cib: await read() } as const;
      // An import keeps the cluster's value of a property that the file lacks, so an unset one
      // is written out.
      const written = fillChanges(changes, WRITTEN_DEFAULTS, base.cib.propertySets);
      const changed = await agent.apply([base, ...written], { ...how, isDryRun: true });
      if (how.isDryRun !== true && changed.input !== null) await writeCib(file, changed.input.cib);
      // The agent also notes how the file differs from the cluster, which the user did not ask for.
      const ofBase = editCib(await agent.getCib(), [base], []).notes;
      const notes = changed.notes.filter((note, at) => note !== ofBase[at]);
      return { ...changed, notes, decisions: [] };
    },
    runCommand: () => {
      throw refused(`-f ${file}: this command works on the running cluster, not on a file`);
    },
  };
}

async function readCib(
  file: string,
  nodes: ClusterStatus["nodes"],
  { err }: Terminal,
): Promise<Cib> {
  const { planImport } = await import("../../cib-xml/index.ts");
  const read = await readCibFile(file);
  const names = nodes.map(({ name }) => name);
  const { cib, lines, problems } = planImport(read, { nodes: names, map: new Map() });
  if (problems.length > 0) throw refusedIn(file, problems);
  for (const { kind, subject, text } of lines) {
    const isLost = kind === "dropped" || kind === "outOfScope";
    if (isLost) err(visibleLine(`Warning: ${file}: left out: ${subject}: ${text}`));
  }
  return cib;
}

async function writeCib(file: string, cib: Cib): Promise<void> {
  const { writeCib: write } = await import("../../cib-xml/index.ts");
  const written = write(cib);
  if (written.kind === "refused") throw refusedBy(written.problems);
  replaceFile(file, written.text, statSync(file).mode & 0o777);
}

// `--confirm-within`: the cluster undoes a change unless it is confirmed in time.

const LEAST_MS = 10_000;
const MOST_MS = 86_400_000;

/** Wraps the agent so that each change is undone after the time in `text`, unless confirmed. */
export function confirmingAgent(agent: AgentClient, text: string): AgentClient {
  const withinMs = parseDuration(text);
  if (withinMs === null || withinMs < LEAST_MS || withinMs > MOST_MS) {
    throw refused(`--confirm-within '${text}': expected a time from 10s to 24h, such as 5m`);
  }
  return {
    ...agent,
    apply: (changes, how = {}) => {
      if (changes.length === 0 || how.isDryRun === true) return agent.apply(changes, how);
      const until = renderWallTime(Date.now() + withinMs);
      return agent.apply([{ kind: "awaitConfirmation", withinMs, until }, ...changes], how);
    },
    runCommand: () => {
      throw refused(
        "--confirm-within: this command does not change the configuration, so there is " +
          "nothing to undo",
      );
    },
  };
}
