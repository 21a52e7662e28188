import { compareText, OCF_STATUS } from "../../../../../base/index.ts";
import type { OperationRecord, ResourceHistory, SchedulerInput } from "../../../model/index.ts";
import type { ResourceAgentCall } from "../../calls/call-digests.ts";
import { defineOrphan } from "../../calls/operation-order.ts";
import { isProbe } from "../../calls/operation-settings.ts";
import { instanceOf } from "../../fact-questions.ts";
import { type Node, type Resource, WHY_REMOVED } from "../../facts.ts";
import type { Draft } from "../../memo.ts";
import { highestRole, ROLE } from "../../role.ts";
import { addResource, targetOf } from "../read-resources.ts";
import {
  ANY_ROLE,
  ban,
  nodeNamed,
  type Reading,
  type Replay,
  setActive,
  unmanage,
} from "../reading.ts";
import { addActive, settleCopy } from "./active-copies.ts";
import { listStandingFailures } from "./apply-failcounts.ts";
import { findActiveSpan, listEntries } from "./entries.ts";
import { findInstance } from "./find-instance.ts";
import { judgeEntry } from "./judge-entry.ts";
import { replayResult, worsen } from "./replay-results.ts";
import { readLock } from "./shutdown-locks.ts";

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
