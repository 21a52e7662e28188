import { OCF_STATUS } from "../../../../../base/index.ts";
import { isRedefined } from "../../calls/changed-calls.ts";
import { type FailureResponse, isProbe, settleOperation } from "../../calls/operation-settings.ts";
import {
  canFence,
  failureOn,
  isClean,
  isMultiplyActive,
  isPromotable,
} from "../../fact-queries.ts";
import type { Entry, Facts, Node, Resource } from "../../facts.ts";
import { type Draft, ROLE, type Role } from "../../score.ts";
import {
  ANY_ROLE,
  ban,
  blamedFor,
  block,
  demand,
  markUnclean,
  nodeNamed,
  type Replay,
  setActive,
  unmanage,
} from "../reading.ts";
import { checkExpiry } from "./apply-failcounts.ts";
import { compareAge, listEntries, type Result, renderFailure } from "./judge-entry.ts";

// States of a resource on a node while its results are replayed, oldest first:
//   unknown, Stopped --start, monitor, migrate_from--> Started or Unpromoted
//   Unpromoted --promote, or a monitor that answers 8--> Promoted --demote--> Unpromoted
//   any --stop, or a monitor that should find nothing and does--> Stopped
//   any --failure that counts--> active, with what the failure asks for in `response`

const STRENGTH: Readonly<Record<FailureResponse, number>> = {
  ignore: 0,
  demote: 1,
  restart: 2,
  ban: 3,
  block: 4,
  stop: 5,
  standby: 6,
  fence: 7,
  restartContainer: 8,
};

/** Responses that hold until a person cleans up. */
const LASTING: readonly FailureResponse[] = ["ban", "stop", "standby", "fence"];

/** Exit statuses of probes whose findings stay true, however old they are. */
const FINDINGS: readonly number[] = [OCF_STATUS.ok, OCF_STATUS.notRunning, OCF_STATUS.promoted];

/** Roles after the operations whose success ends a failure. */
const ROLE_AFTER: Readonly<Record<string, Role>> = {
  start: ROLE.started,
  migrate_from: ROLE.started,
  stop: ROLE.stopped,
  promote: ROLE.promoted,
};

// A live migration is three operations: `migrate_to` on the source, `migrate_from` on the target,
// and a stop on the source. Each node records only its own part, so the records of the other end
// tell how the migration went on:
//
//   underWay --the target takes the resource over--> arrived --the source stops it--> settled
//   underWay --the target is lost, or turns out to be empty--> lost
//   underWay --one of the halves fails--> doubtful --the target turns out to be empty--> returned

/** State that a migration is in, seen from one of its halves. */
type MigrationState =
  /** The target runs the resource; whatever is left on the source has to be stopped. */
  | "arrived"
  /** The target has not taken over yet: the resource counts as active on both nodes. */
  | "underWay"
  /** The target does not run what was sent to it: the source has to begin again. */
  | "lost"
  /** A half failed, and the other end may have the resource as well. */
  | "doubtful"
  /** The first half failed and the target is empty: the source has to clean up. */
  | "returned"
  /** Other results say where the resource is. */
  | "settled";

/** News of the resource in the records of a node, since one half of its migration ended. */
type News =
  /** The node is lost, and with it whatever it had. */
  | "none"
  /** Nothing is known of the resource there, so it will be probed. */
  | "unprobed"
  /** Nothing has happened there since. */
  | "silence"
  /** The second half of the migration ended well there, or failed. */
  | ("tookOver" | "refused")
  /** The resource was stopped there, or a probe found nothing. */
  | "empty"
  /** Something else was done with it there. */
  | "other";

const { ok, notRunning, notInstalled, invalidParameter } = OCF_STATUS;
/** Exit statuses of probes of a node that does not run the resource. */
const FOUND_NOTHING: readonly number[] = [notRunning, notInstalled, invalidParameter];

export function replayResult(replay: Replay, result: Result): void {
  const { resource, node } = replay;
  const { entry, verdict, status, expected } = result;
  const isExpired = checkExpiry(replay, entry) && !(isProbe(entry) && FINDINGS.includes(status));
  const isExpiredFailure = isExpired && status !== expected;
  if (verdict === "absent" || verdict === "unable") {
    resource.role = ROLE.stopped;
    endFailure(replay);
  } else if (result.isAnswer && !isExpiredFailure) {
    applyAnswer(replay, result);
  }
  if (isExpiredFailure && passOver(replay, result)) return;
  if (verdict === "underWay") applyPending(replay, entry);
  else if (verdict === "success") applySuccess(replay, entry);
  else if (verdict === "unable") ban(blamedFor(resource), [node], noteFailure(replay, entry, true));
  else if (verdict !== "absent") judgeFailure(replay, result);
}

/** Replaces the response so far by a stronger one; a weaker one changes nothing. */
export function worsen(replay: Replay, response: FailureResponse): void {
  if (STRENGTH[response] > STRENGTH[replay.response]) replay.response = response;
}

/** Takes from an exit status what it says whether or not it was expected. */
function applyAnswer(
  { reading, resource, node }: Replay,
  { entry, verdict, status }: Result,
): void {
  if (status === OCF_STATUS.promoted || status === OCF_STATUS.failedPromoted) {
    resource.role = ROLE.promoted;
  }
  if (verdict !== "hard" || entry.task !== "stop" || canFence(reading, node)) return;
  block(resource, `${renderFailure(entry.record)} on ${node.name}, which cannot be fenced`);
}

/** True when an expired failure needs no further look. */
function passOver({ resource, node }: Replay, { entry, verdict }: Result): boolean {
  if (entry.intervalMs > 0) {
    // An agent reports only changes of a recurring result, so the operation has to begin again.
    entry.isExpiredFailure = isClean(node);
    return entry.isExpiredFailure;
  }
  // The failure may have left the resource active: that is probed again, and on a node that cannot
  // be probed the resource counts as active.
  if (verdict !== "unable" && (node.isHeld || node.isUnclean)) setActive(resource);
  else if (resource.role <= ROLE.stopped) resource.role = ROLE.unknown;
  return true;
}

function applyPending(replay: Replay, entry: Entry): void {
  const { reading, resource, node } = replay;
  const { task, record } = entry;
  // A recurring operation that counts as under way may have failed already.
  const failure = repeatedFailure(replay, entry);
  if (failure !== null && failure.record.changedAt >= record.changedAt) return;
  if (task === "start") {
    resource.isStartPending = true;
    resource.role = isPromotable(resource) ? ROLE.unpromoted : ROLE.started;
  }
  if (task === "promote") resource.role = ROLE.promoted;
  const target = nodeNamed(reading, record.migration?.target);
  if (task === "migrate_to" && node.isUnclean && target !== null) {
    // It is not known how far the migration came, so both ends have to be stopped.
    const reason = `its migration from ${node.name} was under way`;
    demand(resource, { task: "stop", node: target, reason });
  }
  if (!isProbe(entry)) resource.pending ??= entry;
}

function applySuccess(replay: Replay, entry: Entry): void {
  const { resource } = replay;
  const { task } = entry;
  const role = ROLE_AFTER[task];
  if (task === "migrate_to") applyMigration(replay, entry, false);
  else if (task === "demote") resource.role = ROLE.unpromoted;
  else if (role === undefined) setActive(resource);
  else resource.role = role;
  const hasRecovered =
    role !== undefined ||
    (task === "demote" && replay.response === "demote") ||
    (task === "monitor" && repeatedFailure(replay, entry) !== null);
  if (hasRecovered && !LASTING.includes(replay.response)) endFailure(replay);
}

/** The last failure, if it was one of this very operation. */
function repeatedFailure({ lastFailure }: Replay, { task, intervalMs }: Entry): Entry | null {
  return lastFailure?.task === task && lastFailure.intervalMs === intervalMs ? lastFailure : null;
}

function endFailure(replay: Replay): void {
  const { resource } = replay;
  replay.response = "ignore";
  resource.failures = resource.failures.filter(({ node }) => node !== replay.node);
  resource.wanted = ANY_ROLE;
}

/** Notes the newest failure on the node, and returns it in words. */
function noteFailure({ resource, node }: Replay, { record }: Entry, isIgnored: boolean): string {
  const failure = { node, isIgnored, words: renderFailure(record) };
  resource.failures = [...resource.failures.filter((each) => each.node !== node), failure];
  return `${failure.words} on ${node.name}`;
}

function judgeFailure(replay: Replay, result: Result): void {
  const { reading, resource, node } = replay;
  const { entry, verdict } = result;
  const configured = settleOperation(reading, replay, entry).onFail;
  // A failure blocks until its operation is defined otherwise: then the resource is stopped with
  // the parameters of its start, and started again.
  const isLifted =
    configured === "block" && entry.task !== "stop" && isRedefined(reading, replay, entry.record);
  const onFail = isLifted ? "restart" : configured;
  const words = noteFailure(replay, entry, onFail === "ignore");
  // A resource that is stopped with its container need not be stopped by itself.
  const isLeftToContainer = onFail === "restartContainer" && entry.task === "stop";
  if (verdict === "missing") {
    // A resource that is not installed cannot be left as it is.
    if (onFail === "ignore") worsen(replay, "ban");
    ban(blamedFor(resource), [node], words);
  } else if (onFail === "ignore" || isLeftToContainer) {
    if (result.expected !== OCF_STATUS.notRunning) applySuccess(replay, entry);
    else if (!LASTING.includes(replay.response)) endFailure(replay);
    resource.isFailureIgnored = true;
    const isWeaker = STRENGTH[replay.response] <= STRENGTH.restart;
    if (isLeftToContainer && isWeaker) replay.response = onFail;
    return;
  }
  countFailure(replay, entry, onFail, words);
  if (verdict === "hard") ban(blamedFor(resource), [node], words);
  if (verdict === "fatal") ban(blamedFor(resource), reading.nodes, words);
}

function countFailure(replay: Replay, entry: Entry, onFail: FailureResponse, words: string): void {
  const { reading, resource, node } = replay;
  const { task } = entry;
  replay.lastFailure = entry;
  worsen(replay, onFail);
  if (task === "stop") ban(resource, [node], words);
  if (task === "migrate_to" || task === "migrate_from") applyMigration(replay, entry, true);
  if (task === "promote") resource.role = ROLE.promoted;
  if (task === "demote") applyFailedDemotion(replay, onFail);
  setActive(resource);
  const limit = task === "promote" ? ROLE.unpromoted : ROLE.unknown;
  const role = onFail === "stop" ? ROLE.stopped : limit;
  if (resource.wanted.role < role) resource.wanted = { role, reason: words };
  if (onFail === "stop") ban(blamedFor(resource), reading.nodes, `${words}, and on-fail is stop`);
}

function applyFailedDemotion({ resource, node }: Replay, onFail: FailureResponse): void {
  if (onFail === "block") {
    const reason = `its demotion failed on ${node.name}, and on-fail is block`;
    resource.role = ROLE.promoted;
    resource.wanted = { role: ROLE.stopped, reason };
  } else {
    // It is stopped before anything else is promoted, so the lower role does no harm; with the
    // higher one its demotion would be tried for ever.
    resource.role = ROLE.unpromoted;
  }
}

/** Applies a half of a migration to the resource: to both ends, as far as they are concerned. */
function applyMigration(replay: Replay, half: Entry, hasFailed: boolean): void {
  const { reading, resource, node } = replay;
  const { source, target } = half.record.migration ?? {};
  const other = nodeNamed(reading, half.task === "migrate_to" ? target : source);
  const state = findState(half, other, hasFailed);
  if (state === "arrived") resource.role = ROLE.stopped;
  else setActive(resource);
  if (state === "arrived" || state === "returned") {
    resource.leftBehindOn = [...resource.leftBehindOn, node];
  } else if (state === "lost") {
    resource.isFailed = true;
    resource.needsStop = true;
  } else if (state !== "settled" && other !== null) {
    addActive(reading, resource, other);
    if (state === "underWay") resource.migration = { source: node, target: other };
  }
}

function findState(half: Entry, other: Node | null, hasFailed: boolean): MigrationState {
  const here = readNews(half, half.node);
  const there = other === null ? "none" : readNews(half, other);
  if (there === "refused" || (there === "tookOver" && hasFailed)) return "doubtful";
  if (there === "silence") return hasFailed || here === "other" ? "doubtful" : "underWay";
  if (here !== "silence" || there === "unprobed") return "settled";
  if (hasFailed) return there === "empty" && half.task === "migrate_to" ? "returned" : "settled";
  return there === "tookOver" ? "arrived" : "lost";
}

function readNews(half: Entry, node: Node): News {
  const own = node.history?.resources.find(({ resource }) => resource === half.source.resource);
  const ended = own === undefined ? [] : listEntries(node, own).filter((x) => !x.isUnderWay);
  // A result that finds the resource active ends no migration.
  const telling = ended.filter(
    (x) => x.intervalMs === 0 && (x.task !== "monitor" || FOUND_NOTHING.includes(x.status)),
  );
  const last = telling.at(-1);
  const isGood = last?.status === ok || last?.status === notRunning;
  const otherHalf = telling.find((entry) => isOtherHalf(half, entry));
  if (last === otherHalf && last?.task === "migrate_from") return isGood ? "tookOver" : "refused";
  if (!node.isOnline && !node.isHeld && node !== half.node) return "none";
  if (ended.length === 0) return "unprobed";
  if (last === undefined || last === otherHalf) return "silence";
  // Where both halves are of one migration, what a node did after its half is newer than the other
  // half, even if the clocks do not tell.
  const isOfOne = otherHalf && (half.task === "migrate_from" || compareAge(half, otherHalf) <= 0);
  if (compareAge(last, half) <= 0 && !isOfOne) return "silence";
  return last.task === "monitor" || (last.task === "stop" && isGood) ? "empty" : "other";
}

/** True for the half of the same migration that the other end did. */
function isOtherHalf(half: Entry, { task, node, record }: Entry): boolean {
  if (task !== (half.task === "migrate_to" ? "migrate_from" : "migrate_to")) return false;
  const { source, target } = record.migration ?? {};
  return [source, target].includes(half.node.name) && node !== half.node;
}

/**
 * Notes that a primitive is active on a node. An unmanaged one stays where it is; to one that runs
 * on several nodes its `multiple-active` is applied.
 */
export function addActive(facts: Facts, resource: Draft<Resource>, node: Node): void {
  if (resource.runningOn.includes(node)) return;
  const { name } = node;
  resource.runningOn = [...resource.runningOn, node];
  if (node.hasLeftActive) {
    const left = `it was left active on ${name}, unmanaged, when ${name} was stopped`;
    const remedy = `if it is stopped there, "lbctl resource refresh ${resource.baseId}" says so`;
    unmanage(resource, `${left}, and starts nowhere else until ${name} is back; ${remedy}`);
  } else if (node.isInMaintenance) {
    unmanage(resource, `node ${name} is in maintenance`);
    resource.isInMaintenance = true;
  } else if (node.isHeld) {
    unmanage(resource, `${name} may still run it and may not be taken over from`);
  }
  if (!resource.isManaged) resource.pinnedTo = [...resource.pinnedTo, node];
  else if (isMultiplyActive(resource)) applyMultipleActive(facts, resource);
}

/** Concludes from the results on one node: the state, and the response to a failure. */
export function settleCopy(replay: Replay): void {
  const { reading, resource, node } = replay;
  const isActive = resource.role > ROLE.stopped;
  if (resource.role !== ROLE.unknown) resource.knownOn = [...resource.knownOn, node];
  const isLost = isActive && !node.isOnline && !node.isInMaintenance;
  if (isLost && resource.isManaged && reading.options.isFencingEnabled) {
    markUnclean(node, `${resource.id} is thought to be active there`);
  }
  // Failures do not count on a node that will be fenced, nor on one that must not be touched.
  const response = node.isUnclean || node.isHeld ? "ignore" : replay.response;
  if (response !== "ignore") respond(replay, isActive);
  if (isActive) {
    addActive(reading, resource, node);
    resource.isFailed ||= response !== "ignore";
    resource.needsStop ||= !["ignore", "demote", "block"].includes(response);
  } else if (resource.historyId?.includes(":") === true) {
    resource.historyId = null;
  } else {
    resource.demands = resource.demands.filter((x) => x.task !== "stop" || x.node !== node);
  }
  // After the stop at the source of its migration it goes on elsewhere.
  const hasMoved = resource.migration?.source === node && resource.runningOn.length > 0;
  if (hasMoved && resource.role === ROLE.stopped) resource.role = ROLE.started;
}

function applyMultipleActive(facts: Facts, resource: Resource): void {
  const { parent, runningOn, id } = resource;
  const { multipleActive } = resource.settings;
  const nodes = runningOn.map(({ name }) => name).join(" and ");
  const reason = `${id} is active on ${nodes}, and multiple-active is ${multipleActive}`;
  if (multipleActive === "stop_only") ban(resource, facts.nodes, reason);
  if (multipleActive !== "block") return;
  const isWhole = parent?.kind === "group" && parent.settings.multipleActive === "block";
  for (const each of isWhole ? parent.children : [resource]) block(each, reason);
}

function respond({ resource, node, response }: Replay, isActive: boolean): void {
  const words = failureOn(resource, node)?.words ?? "an operation failed";
  const reason = `${words} on ${node.name}`;
  switch (response) {
    case "demote":
      resource.isFailed = true;
      demand(resource, { task: "demote", node, reason });
      return;
    case "fence":
      markUnclean(node, `${resource.id}: ${words} there, and on-fail is fence`);
      return;
    case "block":
      block(resource, `${reason}, and on-fail is block`);
      return;
    case "ban":
      ban(resource, [node], reason);
      return;
    case "standby":
      node.isStandby = true;
      node.isStandbyByFailure = true;
      node.standbyReason = `in standby because ${resource.id} failed there (on-fail is standby)`;
      return;
    case "stop":
      resource.wanted = { role: ROLE.stopped, reason: `${reason}, and on-fail is stop` };
      resource.reasons = [...resource.reasons, resource.wanted.reason];
      return;
    default: {
      const container = response === "restartContainer" ? resource.container : null;
      if (container === null && !isActive) return;
      resource.isFailed = true;
      resource.needsStop = true;
      demand(container ?? resource, { task: "stop", node, reason });
    }
  }
}
