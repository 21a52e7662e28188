/** Runtime changes that a failover would undo, as people see them. */
import { groupBy, nameFirst, shellWord } from "../../../../base/index.ts";
import { labelOfRuntime } from "../../inspection/index.ts";
import { type Finding, findingOf, inSentences } from "../../model/index.ts";
import { listConfirmedChanges, type ServerDifference } from "../queries/runtime-differences.ts";
import type { AgentState } from "../state/agent-state.ts";

const NAMED_MAX = 3;

/** One finding for all changes of a resource that have the same remedy. */
export function explainRuntime(state: AgentState): readonly Finding[] {
  const groups = groupBy(
    listConfirmedChanges(state),
    (one) => `${one.resource} ${one.cause} ${isCopyable(one)}`,
  );
  return [...groups.values()].flatMap(([first, ...others]) =>
    first === undefined ? [] : explainGroup(state, first, [first, ...others].map(labelOfRuntime)),
  );
}

function isCopyable({ here, there }: ServerDifference): boolean {
  return here?.isCopyable === true && there?.isCopyable === true;
}

function explainGroup(
  { identity: { local, peer } }: AgentState,
  first: ServerDifference,
  labels: readonly string[],
): Finding {
  const { resource, cause } = first;
  const what = nameFirst(labels, NAMED_MAX, "; ");
  const [ahead, behind] = cause === "here" ? [local.name, peer.name] : [peer.name, local.name];
  const problem =
    cause === "both"
      ? `${resource} has different runtime changes on each node: ${what}`
      : `${behind} lacks runtime changes that ${resource} has on ${ahead}: ${what}`;
  const about = {
    node: cause === "both" ? "" : behind,
    resource,
    summary: `runtime state differs: ${resource}`,
  };
  const pull = `lbctl resource pull-runtime ${shellWord(resource)}`;
  if (isCopyable(first) && cause !== "both") {
    return findingOf("runtime-differs", { ...about, text: problem, fix: `on ${behind}: ${pull}` });
  }
  const advice = isCopyable(first)
    ? `On the node that is wrong, run "${pull} --overwrite"`
    : "Write them into the files, and deploy those";
  const text = inSentences(problem, advice);
  return findingOf("runtime-differs", { ...about, text, lookAt: "lbctl drift" });
}
