import { compareText } from "../../../../base/index.ts";
import type { NodeHistory, NodeState, ResourceHistory, SchedulerInput } from "../../model/index.ts";
import { healthValues } from "../fact-questions.ts";
import type { Node } from "../facts.ts";
import { addScores, readLeadingScore } from "../score.ts";
import type { Options } from "../values/cluster-options.ts";
import { resolveAttributes } from "../values/node-values.ts";
import { compareNumbered, readAmounts, readFlag } from "../values/scalars.ts";
import { resolveValues } from "../values/value-sets.ts";
import type { Reading } from "./reading.ts";

/** Settings with which nodes are read. */
type NodeReading = Pick<Reading, "options" | "isForeign" | "context">;

/** All nodes, sorted by name with numbers by their value. */
export function readNodes(input: SchedulerInput, reading: NodeReading): readonly Node[] {
  return input.nodes
    .toSorted((a, b) => compareNumbered(a.name, b.name) || compareText(a.name, b.name))
    .map((state) => readNode(input, state, reading));
}

function readNode(input: SchedulerInput, state: NodeState, reading: NodeReading): Node {
  const { options, isForeign, context } = reading;
  const { name, presence, isPending = false, wasNeverSeen = false } = state;
  const found = input.histories.find(({ node }) => node === name);
  const entry = input.cib.nodes.find((node) => node.name === name);
  const own = { node: name, isDc: input.dc === name, transient: found?.attributes ?? {} };
  const attributes = resolveAttributes({ cib: input.cib, context }, own, options.clusterName);
  const capacities = resolveValues([[entry?.utilization, entry?.utilizationSets]], {
    nowS: context.nowS,
  });
  const isLost = presence === "unclean";
  const isOnline = presence === "online" || (isLost && state.isMember === true);
  const hasLeftActive =
    !isForeign && presence === "offline" && found?.resources.some(wasLeftActive) === true;
  // Without fencing it is never certain that a lost node is down, so what it has stays untouched.
  const isUntouched = presence === "held" || (isLost && !options.isFencingEnabled && !isForeign);
  const isHeld = isUntouched || hasLeftActive;
  const isSuicide = isOnline && !input.isQuorate && options.noQuorumPolicy === "suicide";
  const isUnclean = (isLost && !isHeld) || isSuicide;
  const lostReason = wasNeverSeen ? NEVER_SEEN : VANISHED;
  const isTransient = found?.attributes["standby"] !== undefined;
  const isReadWhole = isOnline || isUntouched || (isLost && !isForeign);
  return {
    name,
    isOnline,
    isPending,
    isUnclean,
    uncleanReason: isLost ? (state.uncleanReason ?? lostReason) : SUICIDE,
    isLost,
    isHeld,
    hasLeftActive,
    leavesToOthers: (isHeld || isUnclean ? state.leavesToOthers : null) ?? null,
    isStandby: isPending || readFlag(attributes.get("standby"), false),
    isStandbyByFailure: false,
    standbyReason: isTransient ? "in standby until its agent restarts" : "in standby",
    isInMaintenance: readFlag(attributes.get("maintenance"), false),
    isLeaving: state.isLeaving ?? (attributes.get("shutdown") ?? "0") !== "0",
    wasNeverSeen,
    isDc: input.dc === name,
    score: entry?.score ?? 0,
    healthScore: options.nodeHealthStrategy === "none" ? 0 : sumHealth(attributes, options),
    attributes,
    utilization: readAmounts({ ...found?.utilization, ...capacities }),
    history: found === undefined || isReadWhole ? (found ?? null) : whileAway(found, reading),
    failcounts: found?.failcounts ?? [],
    lastCalls: new Map(found?.resources.map(({ resource, lastCall }) => [resource, lastCall])),
  };
}

const VANISHED = "it left without notice and may still run resources";
const NEVER_SEEN = "it was never seen since the cluster started";
const SUICIDE = "quorum is lost, and no-quorum-policy asks for fencing";

/**
 * The part of an absent node's history that counts. The agent knows that an offline node holds only
 * what was left active there; other resources may be kept for it. Pacemaker relies on the history.
 */
function whileAway(found: NodeHistory, { options, isForeign }: NodeReading): NodeHistory | null {
  const { isFencingEnabled, isShutdownLockEnabled } = options;
  if (isForeign) return isFencingEnabled || isShutdownLockEnabled ? found : null;
  const resources = found.resources.flatMap((entry) => {
    if (wasLeftActive(entry)) return [entry];
    const isLocked = isShutdownLockEnabled && entry.lockedSinceS !== undefined;
    return isLocked ? [{ ...entry, records: [] }] : [];
  });
  return { ...found, resources };
}

function wasLeftActive(history: ResourceHistory): boolean {
  return history.wasLeftActive === true;
}

/** Health attributes that are neither a colour nor a score count for nothing. */
function sumHealth(attributes: Node["attributes"], { healthScores }: Options): number {
  return healthValues(attributes).reduce((sum, text) => {
    const isColour = text === "red" || text === "yellow" || text === "green";
    return addScores(sum, isColour ? healthScores[text] : readLeadingScore(text, 0));
  }, healthScores.base);
}
