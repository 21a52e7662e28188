/** `lbctl drift`: unintended differences between the nodes. */

import type { ClusterStatus, ShownFile } from "../../../agent/core/model/index.ts";
import { visibleLine, withoutAssignedSecrets } from "../../../base/index.ts";
import type { AgentClient } from "../../agent-client/connect.ts";
import { CtlError, EXIT, orError } from "../../ctl-error.ts";
import { type Comparisons, renderDriftReport } from "../../render/status/render-readiness.ts";
import { inLines } from "../../shown-facts.ts";
import type { Call } from "../call.ts";
import { type CommandSpec, FORMAT } from "../command-kit.ts";
import { inspectNodes } from "../resources/check-commands.ts";

/** Files that are asked for at once. */
const FILES_AT_ONCE = 8;
/** Most files that are shown; more than that means a different installation, not drift. */
const FILES_MAX = 40;
const LINES_MAX = 200;

export const DRIFT_COMMAND: CommandSpec = {
  name: "drift",
  summary:
    "show unintended differences between the hosts; " + `exits with ${EXIT.amiss} if it finds any`,
  options: [
    ["--names-only", "do not print differences within files"],
    ["--now", "make both nodes check again first"],
    FORMAT,
  ],
  run: showDrift,
};

function showDrift(call: Call): Promise<void> {
  return call.withAgent(async (agent) => {
    const isNow = call.has("now");
    const isInspected = !isNow || (await inspectNodes(agent, call.terminal));
    const status = await agent.getStatus();
    const isShort = call.isJson() || call.has("namesOnly");
    const comparisons = isShort ? new Map() : await compareFiles(agent, status);
    call.show(status.drift, () => renderDriftReport(inLines(status), comparisons));
    const { comparedAtWallMs, differenceCount } = status.drift;
    if (comparedAtWallMs === 0 || !isInspected) throw new CtlError(EXIT.failed);
    if (differenceCount > 0) throw new CtlError(EXIT.amiss);
  });
}

async function compareFiles(agent: AgentClient, status: ClusterStatus): Promise<Comparisons> {
  // A file that one node lacks cannot be compared; the list says so.
  const names = status.drift.differences
    .filter(({ kind, sides }) => kind === "file" && sides.every(({ value }) => value !== ""))
    .map(({ name }) => name)
    .slice(0, FILES_MAX);
  const [left = "", right = ""] = status.nodes.map(({ name }) => name);
  const comparisons = new Map<string, readonly string[]>();
  for (let at = 0; at < names.length; at += FILES_AT_ONCE) {
    const wanted = names.slice(at, at + FILES_AT_ONCE);
    const [here, there] = await Promise.all([
      orError(agent.readFiles(left, wanted)),
      orError(agent.readFiles(right, wanted)),
    ]);
    for (const name of wanted) {
      const lines = await compareTexts(sideOf(here, left, name), sideOf(there, right, name));
      comparisons.set(visibleLine(name), lines);
    }
  }
  return comparisons;
}

interface Side {
  readonly title: string;
  readonly text: string;
  readonly problem: string;
}

/** The error of a node that cannot be asked is shown in place of its file. */
function sideOf(files: readonly ShownFile[] | CtlError, node: string, name: string): Side {
  const title = visibleLine(`${node}:${name}`);
  if (files instanceof CtlError) return { title, text: "", problem: files.message };
  const file = files.find((each) => each.name === name);
  return { title, text: file?.text ?? "", problem: file?.problem ?? "is missing" };
}

async function compareTexts(left: Side, right: Side): Promise<readonly string[]> {
  const problems = [left, right].filter(({ problem }) => problem !== "");
  if (problems.length > 0) return problems.map(({ title, problem }) => `${title}: ${problem}`);
  if (left.text === right.text) return ["no longer different; to check again: lbctl drift --now"];
  // Secrets are hidden after the comparison, so that it still shows when passwords differ.
  const { createTwoFilesPatch } = await import("diff");
  const patch = createTwoFilesPatch(left.title, right.title, left.text, right.text);
  const lines = patch.trimEnd().split("\n").slice(1).map(withoutAssignedSecrets);
  return lines.length <= LINES_MAX
    ? lines
    : [...lines.slice(0, LINES_MAX), `(${lines.length - LINES_MAX} more lines)`];
}
