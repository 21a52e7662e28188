import { compareText, type Instant } from "../../../../base/index.ts";
import {
  type Cib,
  KEPT_BY,
  type NameValues,
  type NodeHistory,
  type NodeState,
  type ResourceHistory,
  readLeadingScore,
  type SchedulerInput,
  withContents,
} from "../../model/index.ts";
import { healthValues, indexTargets, isPromotable, onlyOf } from "../fact-queries.ts";
import type { Facts, Node, Resource } from "../facts.ts";
import { addScores, ROLE } from "../score.ts";
import { type Options, readOptions } from "../values/resource-settings.ts";
import { resolveAttributes, resolveValues } from "../values/resource-values.ts";
import { compareNumbered, readAmounts, readFlag } from "../values/scalars.ts";
import { applyThresholds } from "./history/apply-failcounts.ts";
import { applyLock, readHistories, sumUp } from "./history/read-histories.ts";
import { readColocations, readLocations } from "./read-constraints.ts";
import { readResources } from "./read-resources.ts";
import { markUnclean, type Reading, unmanage } from "./reading.ts";

type NodeReading = Pick<Reading, "options" | "isForeign" | "context">;

/** Reads nodes, resources and histories: enough to describe the present state. */
export function readPresent(input: SchedulerInput): Reading {
  const { cib, now, wallNowMs, histories } = input;
  const rechecks: Instant[] = [];
  const nowS = wallNowMs === undefined ? null : Math.floor(wallNowMs / 1000);
  const onChangeAt = (timeS: number): void => {
    if (nowS !== null && timeS > nowS) rechecks.push(now + (timeS - nowS) * 1000);
  };
  const context = { nowS, onChangeAt };
  const properties = resolveValues([[cib.properties, cib.propertySets]], context);
  const options = readOptions(properties, input);
  const known = histories.flatMap(({ resources }) => resources);
  const isForeign =
    input.nodes.some(({ isMember }) => isMember !== undefined) ||
    known.some(({ records }) => records.some(({ pacemaker }) => pacemaker !== undefined));
  const reading: Reading = {
    cib,
    options,
    isQuorate: input.isQuorate,
    isForeign,
    now,
    nowS,
    context,
    nodes: readNodes(input, { options, isForeign, context }),
    resources: [],
    primitives: [],
    byId: new Map(),
    histories: [],
    colocations: [],
    hasFenceDevice: false,
    usesUnfencing: usesUnfencing(cib),
    rechecks,
    timeoutsMs: new Set(),
  };
  readResources(reading);
  // A device that is no longer configured can still fence as long as a history knows it.
  reading.hasFenceDevice =
    options.hasWatchdog ||
    reading.primitives.some(({ isFenceDevice }) => isFenceDevice) ||
    known.some(({ lastCall }) => lastCall?.agent.standard === "stonith");
  readHistories(reading, input);
  return reading;
}

/** Adds the constraints, and all that the present state means for a plan. Ends the reading. */
export function completeFacts(reading: Reading): Facts {
  const targets = indexTargets(reading);
  const lacksDevice = reading.options.isFencingEnabled && !reading.hasFenceDevice;
  readLocations(reading, targets);
  for (const resource of reading.primitives) {
    applyLock(reading, resource);
    const { isManaged, settings, runningOn } = resource;
    if (isManaged && settings.stickiness > 0) resource.sticksTo = onlyOf(runningOn);
    if (isManaged && lacksDevice) unmanage(resource, KEPT_BY.noFenceDevice);
  }
  for (const resource of reading.primitives.filter(({ isManaged }) => isManaged)) {
    if (resource.role === ROLE.started && isPromotable(resource)) resource.role = ROLE.unpromoted;
    fenceUnreachable(resource);
  }
  for (const resource of reading.resources) sumUp(resource);
  applyThresholds(reading);
  readColocations(reading, targets);
  return reading;
}

/** A node that does not answer has to be fenced if a resource must be stopped there. */
function fenceUnreachable({ id, runningOn, leftBehindOn, demands }: Resource): void {
  const stops = demands.filter(({ task }) => task === "stop").map(({ node }) => node);
  for (const node of [...stops, ...leftBehindOn, ...runningOn]) {
    if (!node.isOnline) markUnclean(node, `${id} has to be stopped there and cannot be`);
  }
}

function usesUnfencing(cib: Cib): boolean {
  const defaults = { meta: cib.resourceDefaults, metaSets: cib.resourceDefaultSets };
  const says = (meta: NameValues): boolean =>
    meta["provides"] === "unfencing" || meta["requires"] === "unfencing";
  return [...cib.resources.flatMap(withContents), ...(cib.templates ?? []), defaults].some(
    ({ meta, metaSets }) => says(meta) || metaSets?.some(({ values }) => says(values)),
  );
}

/** All nodes, sorted by name with numbers by their value. */
function readNodes(input: SchedulerInput, reading: NodeReading): readonly Node[] {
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
