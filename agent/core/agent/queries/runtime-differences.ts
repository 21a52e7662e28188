/** Where the runtime state of the two nodes' servers differs, by their last inspections. */
import type { RuntimeItem } from "../../../../base/index.ts";
import {
  type Comparison,
  compareRuntime,
  labelOfRuntime,
  type RuntimeDifference,
} from "../../inspection/index.ts";
import {
  type Difference,
  fitsDriftEntry,
  type ResourceId,
  readProperty,
  splitDriftEntries,
} from "../../model/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { isPartOff } from "./failed-parts.ts";

/** Two inspections that were requested together may be this far apart. */
const TOGETHER_MS = 2000;

/** A difference of one resource. */
export interface ServerDifference extends RuntimeDifference {
  readonly resource: ResourceId;
  /** The entry of `drift-ignore` that covers it. */
  readonly ignoredBy: string | undefined;
}

/** All differences of the servers for which both nodes report a runtime state. */
export function listRuntimeDifferences(state: AgentState): readonly ServerDifference[] {
  const { here, there, peerAheadMs } = state.inspections;
  if (here === null || there === null || isPartOff(state, "drift")) return [];
  return here.inspection.resources.flatMap(({ resource, runtime }) => {
    const other = runtime && there.inspection.resources.find((one) => one.resource === resource);
    if (runtime === undefined || other?.runtime === undefined) return [];
    const entries = splitDriftEntries(readProperty(state.cib.properties, "drift-ignore"));
    return compareRuntime({ here: runtime, there: other.runtime }, peerAheadMs ?? 0).map((one) => {
      const fact = { kind: "runtime", name: one.name } as const;
      return { ...one, resource, ignoredBy: entries.find((entry) => fitsDriftEntry(entry, fact)) };
    });
  });
}

/** The operators' changes that one node seems to lack. */
export function listRuntimeChanges(state: AgentState): readonly ServerDifference[] {
  return listRuntimeDifferences(state).filter(
    ({ cause, ignoredBy }) =>
      cause !== "automatic" && cause !== "unknown" && ignoredBy === undefined,
  );
}

/**
 * Those of them that warn. A change on both nodes is seen by one of them first, so a difference
 * counts only when both have been inspected since.
 */
export function listConfirmedChanges(state: AgentState): readonly ServerDifference[] {
  const { here, there, differsSince } = state.inspections;
  const inspectedAtWallMs = Math.min(here?.atWallMs ?? 0, there?.atWallMs ?? 0);
  return listRuntimeChanges(state).filter((one) => {
    const changedAtWallMs = Math.max(
      one.here?.changedAtWallMs ?? 0,
      one.there?.changedAtWallMs ?? 0,
    );
    return (
      differsSince.has(`runtime ${one.name}`) || inspectedAtWallMs + TOGETHER_MS >= changedAtWallMs
    );
  });
}

/** The comparison of files and settings, with the runtime state added. */
export function withRuntimeDifferences(state: AgentState, comparison: Comparison): Comparison {
  const all = listRuntimeDifferences(state);
  if (all.length === 0) return comparison;
  const ignored = all.flatMap(({ name, ignoredBy: entry }) =>
    entry === undefined ? [] : [{ kind: "runtime", name, entry } as const],
  );
  const remarks = <Reason>(wanted: RuntimeDifference["cause"], reason: Reason) =>
    all
      .filter(({ cause, ignoredBy }) => cause === wanted && ignoredBy === undefined)
      .map((one) => ({ name: labelOfRuntime(one), reason, count: 1 }));
  return {
    ...comparison,
    listed: [...comparison.listed, ...remarks("automatic", "traffic" as const)],
    uncompared: [...comparison.uncompared, ...remarks("unknown", "unknown" as const)],
    differences: [...comparison.differences, ...listConfirmedChanges(state).map(toDifference)],
    ignored: [...comparison.ignored, ...ignored],
  };
}

function toDifference({ name, resource, here, there }: ServerDifference): Difference {
  const sides = { here: describeSide(here), there: describeSide(there) };
  return { kind: "runtime", name, resources: [resource], ...sides };
}

function describeSide(item: RuntimeItem | undefined): string {
  if (item === undefined) return "not loaded";
  if (item.state === "saved") return "as loaded from the files";
  return item.state === "unknown"
    ? item.label
    : `${item.label} changed at run time (${item.digest})`;
}
