import { compareText, OCF_STATUS } from "../../../../../base/index.ts";
import {
  type OperationRecord,
  type ResourceHistory,
  type ResourceId,
  type SchedulerInput,
  withoutNumber,
} from "../../../model/index.ts";
import type { ResourceAgentCall } from "../../calls/changed-calls.ts";
import { defineOrphan } from "../../calls/operation-order.ts";
import { isProbe } from "../../calls/operation-settings.ts";
import {
  instanceOf,
  isClean,
  needsFencing,
  onlyOf,
  primitivesIn,
  topOf,
} from "../../fact-queries.ts";
import {
  type Copy,
  type Facts,
  type Lock,
  type Node,
  type Resource,
  WHY_REMOVED,
} from "../../facts.ts";
import { type Draft, highestRole, ROLE } from "../../score.ts";
import { readWhole } from "../../values/scalars.ts";
import { addInstance, addResource, targetOf } from "../read-resources.ts";
import {
  ANY_ROLE,
  ban,
  demand,
  nodeNamed,
  type Reading,
  type Replay,
  setActive,
  unmanage,
} from "../reading.ts";
import { listStandingFailures } from "./apply-failcounts.ts";
import { findActiveSpan, judgeEntry, listEntries, renderMs } from "./judge-entry.ts";
import { addActive, replayResult, settleCopy, worsen } from "./replay-results.ts";

/**
 * Reads where resources are, in which role, what failed and what follows from it. The instances of
 * anonymous clones get their numbers by it, so the order counts: that of the document where the
 * histories come from Pacemaker, else by name.
 */
export function readHistories(reading: Reading, input: SchedulerInput): void {
  const { isForeign, nodes } = reading;
  const listed = input.histories.flatMap(({ node }) => nodeNamed(reading, node) ?? []);
  for (const node of isForeign ? listed : nodes) {
    const sources = [...(node.history?.resources ?? [])];
    if (!isForeign) sources.sort((a, b) => compareText(a.resource, b.resource));
    for (const source of sources) readHistory(reading, node, source);
  }
  // A held node without a history may run anything outside of clones.
  for (const node of nodes.filter(({ isHeld, history }) => isHeld && history === null)) {
    for (const resource of reading.primitives.filter((each) => instanceOf(each) === null)) {
      resource.role = ROLE.started;
      addActive(reading, resource, node);
    }
  }
  for (const resource of reading.resources) sumUp(resource);
}

function readHistory(reading: Reading, node: Node, source: ResourceHistory): void {
  const { isShutdownLockEnabled } = reading.options;
  const isEmpty = source.records.length === 0;
  if (isEmpty && !isShutdownLockEnabled) return;
  const found = findInstance(reading, node, source.resource);
  if (found === null && isEmpty) return;
  const resource: Draft<Resource> = found ?? addOrphan(reading, source);
  if (isShutdownLockEnabled) readLock(reading, { resource, node }, source);
  const isRemoved = resource.isOrphan && resource.parent === null;
  const isForgotten = isRemoved && !reading.isForeign && wasNeverHere(source);
  const entries = isForgotten ? [] : listEntries(node, source);
  const roleElsewhere = resource.role;
  resource.role = ROLE.unknown;
  const replay: Replay = { reading, resource, node, response: "ignore", lastFailure: null };
  for (const entry of entries) {
    const result = judgeEntry(entry, resource.isManaged);
    if (result !== null) replayResult(replay, result);
  }
  if (entries.every(({ record }) => record.pacemaker === undefined)) applyStanding(replay);
  // A resource that was left active is still active, whatever its last results were.
  if (node.hasLeftActive && !isEmpty) setActive(resource);
  settleCopy(replay);
  // The target role applies again, unless failures ask for a lower one.
  const [target, { role }] = [targetOf(resource), resource.wanted];
  if (target !== ANY_ROLE && (role === ROLE.unknown || target.role < role)) {
    resource.wanted = target;
  }
  if (roleElsewhere > resource.role) resource.role = roleElsewhere;
  const { lastFailure } = replay;
  reading.histories.push({
    node,
    resource,
    source,
    entries,
    lastFailure,
    ...findActiveSpan(entries),
  });
}

function applyStanding(replay: Replay): void {
  const { reading, resource, node } = replay;
  for (const { task, onFail } of listStandingFailures(reading, replay)) {
    if (onFail === "stop" && replay.response !== "stop") {
      if (resource.wanted.role === ROLE.unknown) {
        resource.wanted = { role: ROLE.stopped, reason: "" };
      }
      ban(resource, reading.nodes, `its ${task} failed on ${node.name}, and on-fail is stop`);
    }
    worsen(replay, onFail);
  }
}

/** Gives groups and clones the state of their parts. */
export function sumUp(resource: Draft<Resource>): void {
  const { children } = resource;
  if (resource.kind === "primitive") return;
  children.forEach(sumUp);
  resource.role = highestRole(children.map(({ role }) => role));
  resource.runningOn = [...new Set(children.flatMap(({ runningOn }) => runningOn))];
}

const NO_CALL: ResourceAgentCall = {
  agent: { standard: "", provider: null, type: "" },
  parameters: {},
};

function addOrphan(
  reading: Reading,
  { resource: id, lastCall, probedWith }: ResourceHistory,
): Draft<Resource> {
  const orphan = addResource(reading, defineOrphan(id, lastCall ?? probedWith ?? NO_CALL), null);
  orphan.isOrphan = true;
  reading.resources.push(orphan);
  if (reading.options.stopsOrphans) {
    orphan.reasons = [...orphan.reasons, WHY_REMOVED];
    ban(orphan, reading.nodes, WHY_REMOVED);
  } else {
    unmanage(orphan, "it is not in the configuration and stop-orphan-resources is off");
  }
  return orphan;
}

const { ok, promoted, failedPromoted, degraded, degradedPromoted } = OCF_STATUS;
/** Exit statuses of a probe that has found the resource active. */
const FOUND_ACTIVE: readonly number[] = [ok, promoted, failedPromoted, degraded, degradedPromoted];

/**
 * True when the cluster has only probed the resource, and no answer has shown it active. A probe
 * that timed out leaves that in doubt; but a copy that may be there was not started by the cluster,
 * which leaves it alone once the resource is deleted. If it is created again, it is probed again.
 */
function wasNeverHere({ lastCall, records }: ResourceHistory): boolean {
  const isEmptyProbe = ({ operation, intervalMs, outcome }: OperationRecord): boolean =>
    isProbe({ task: operation, intervalMs }) &&
    !(outcome.kind === "exited" && FOUND_ACTIVE.includes(outcome.status));
  return lastCall === undefined && records.every(isEmptyProbe);
}

/**
 * The primitive that a history of a node belongs to; null when the configuration knows none. The
 * instances of an anonymous clone are all the same, so one is chosen that stands for the node: the
 * one that is active there already, or one that is active nowhere, or one more, an orphan.
 */
function findInstance(reading: Reading, node: Node, id: ResourceId): Resource | null {
  const exact = reading.byId.get(id);
  const named = exact ?? reading.byId.get(`${withoutNumber(id)}:0`);
  if (named?.kind !== "primitive" || (named.isUnique && exact === undefined)) return null;
  if (topOf(named).isUnique) return named;
  const chosen: Draft<Resource> = chooseInstance(reading, node, named);
  if (chosen.id !== id) chosen.historyId = id;
  return chosen;
}

function chooseInstance(reading: Reading, node: Node, named: Resource): Resource {
  const clone = topOf(named);
  const found = searchInstances(clone, node, named);
  // An instance on a lost node must not keep another one from starting elsewhere without fencing.
  // With an instance for every node there is no such danger.
  const isInTheWay =
    !isClean(node) && !needsFencing(named) && clone.clone?.max !== reading.nodes.length;
  return found === null || isInTheWay ? memberOf(addInstance(reading, clone), named) : found;
}

function searchInstances(clone: Resource, node: Node, named: Resource): Resource | null {
  let free: Resource | null = null;
  let isTaken = false;
  for (const instance of clone.children) {
    const parts = primitivesIn(instance);
    const active = parts.find(({ runningOn }) => runningOn.length > 0)?.runningOn[0];
    const place = active ?? parts.find(({ pending }) => pending !== null)?.pending?.node;
    const member = memberOf(instance, named);
    if (place === undefined && !instance.isBlocked) free ??= member;
    if (place !== node) continue;
    if (member.runningOn.length === 0) return member;
    // This very member is active there already: another copy would be a surplus one.
    isTaken = true;
  }
  return isTaken ? null : free;
}

function memberOf(instance: Resource, { baseId }: Resource): Resource {
  return instance.children.find((member) => member.baseId === baseId) ?? instance;
}

// With `shutdown-lock` a resource is kept for the node that shuts down cleanly, until that is back
// or the limit is reached: every other node is forbidden. Clones and fence devices are never kept.

/** Reads the lock that a history tells of; one whose time is over is to be deleted. */
function readLock(facts: Facts, copy: Copy, { lockedSinceS = 0 }: ResourceHistory): void {
  const resource: Draft<Resource> = copy.resource;
  const { node } = copy;
  if (lockedSinceS === 0) return;
  if (limitS(facts) > 0 && (facts.nowS ?? lockedSinceS) > lockedSinceS + limitS(facts)) {
    const reason = "its shutdown lock has expired";
    demand(resource, { task: "lrm_delete", node, reason });
  } else {
    resource.lock = makeLock(facts, node, lockedSinceS);
  }
}

/** Begins or ends the lock of a primitive, and bans the other nodes while it has one. */
export function applyLock(reading: Reading, resource: Draft<Resource>): void {
  const { options, nowS, nodes } = reading;
  if (!options.isShutdownLockEnabled || resource.isFenceDevice || instanceOf(resource)) return;
  const home = onlyOf(resource.runningOn);
  if (resource.lock !== null && resource.runningOn.length > 0) {
    // It is active in spite of the lock, which ends without disturbing it.
    const reason = "it is active already";
    demand(resource, { task: "lrm_delete", node: resource.lock.node, reason });
    resource.lock = null;
  } else if (home?.isLeaving === true && !home.isUnclean) {
    const saidS = readWhole(home.attributes.get("shutdown") ?? "") ?? 0;
    resource.lock = makeLock(reading, home, saidS > 0 ? saidS : (nowS ?? 0));
  }
  const { lock } = resource;
  if (lock === null) return;
  if (limitS(reading) > 0) reading.context.onChangeAt?.(lock.sinceS + limitS(reading) + 1);
  const others = nodes.filter((node) => node !== lock.node);
  ban(resource, others, lock.reason);
}

function makeLock(facts: Facts, node: Node, sinceS: number): Lock {
  const keptS = facts.nowS === null ? null : Math.max(0, facts.nowS - sinceS);
  const ago = keptS === null ? "" : ` ${renderSpan(keptS)} ago`;
  const state = node.isLeaving ? "is being stopped cleanly" : `was stopped cleanly${ago}`;
  const left =
    keptS === null
      ? `for at most ${renderMs(facts.options.shutdownLockLimitMs)}`
      : `for ${renderSpan(Math.max(0, limitS(facts) - keptS))} more`;
  const end = limitS(facts) === 0 ? "" : `, ${left} (shutdown-lock-limit)`;
  const reason = `it is kept for ${node.name}, which ${state} (shutdown-lock)${end}`;
  return { node, sinceS, reason };
}

function limitS({ options }: Facts): number {
  return Math.ceil(options.shutdownLockLimitMs / 1000);
}

/** Seconds as people say them, rounded down. */
function renderSpan(seconds: number): string {
  if (seconds < 120) return `${seconds} s`;
  const minutes = Math.floor(seconds / 60);
  return minutes < 120 ? `${minutes} min` : `${Math.floor(minutes / 60)} h`;
}
