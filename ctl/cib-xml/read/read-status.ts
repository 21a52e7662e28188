/** Reads the status section: the nodes, and what ran on them. */

import {
  type Failcount,
  type NameValues,
  type NodeHistory,
  type NodeState,
  type OperationOutcome,
  type OperationRecord,
  type ResourceHistory,
  readProperty,
} from "../../../agent/core/model/index.ts";
import { parseBoolean } from "../../../base/index.ts";
import type { Configuration, ConfiguredNode } from "./read-configuration.ts";
import { resourceAgentOf } from "./read-resources.ts";
import {
  type CibElement,
  readScoreText,
  readSecondsAsMs,
  readWholeNumber,
  withoutEmpty,
} from "./reading.ts";

// Reads the status section: the state of each node and its history.

export interface Status {
  readonly nodes: readonly NodeState[];
  readonly histories: readonly NodeHistory[];
}

const FAILCOUNT = "fail-count-";
const LAST_FAILURE = "last-failure-";

/** From this feature set on, failures are counted per operation and other counters are ignored. */
const PER_OPERATION_SINCE: readonly number[] = [3, 0, 13];

const PENDING = -1;
const TIMED_OUT = 2;

/** Ids of entries that keep a failure beside the last result of the same operation. */
const KEPT_FAILURE = /_last_failure_0$/;

/** `ACTION:TRANSITION:EXPECTED:UUID`. */
const TRANSITION_KEY = /^-?\d+:-?\d+:(-?\d+):.+$/;

/** Reads the status of every configured node. Entries of other nodes get a note. */
export function readStatus(
  root: CibElement,
  configuration: Configuration,
  rules: PresenceRules,
): Status {
  const { nodes: configured } = configuration;
  const states = root.section("status").all("node_state");
  const byNode = assignStates(states, configured);
  const countsPerOperation = hasFailcountsPerOperation(root.attribute("crm_feature_set"));
  const nodes = configured.map((each) => {
    const { name, attributes: permanent } = each.node;
    const state = byNode.get(each) ?? null;
    const attributes = { ...permanent, ...(state && readTransient(state, "instance_attributes")) };
    return readPresence(rules, { name, state, attributes });
  });
  // Document order is kept, because it breaks ties between entries with the same time.
  const histories = states.flatMap((state): readonly NodeHistory[] => {
    const owner = [...byNode].find(([, own]) => own === state)?.[0];
    if (owner === undefined) return [];
    const transient = readTransient(state, "instance_attributes");
    const utilization = readTransient(state, "utilization");
    return [
      {
        node: owner.node.name,
        resources: readResourceHistories(state),
        failcounts: readFailcounts(transient, countsPerOperation),
        attributes: Object.fromEntries(
          Object.entries(transient).filter(([key]) => !isFailureName(key)),
        ),
        ...withoutEmpty({ utilization }),
      },
    ];
  });
  return { nodes, histories };
}

function assignStates(
  states: readonly CibElement[],
  configured: readonly ConfiguredNode[],
): ReadonlyMap<ConfiguredNode, CibElement> {
  const byId = new Map(configured.map((each) => [each.id, each]));
  const byName = new Map(configured.map((each) => [each.node.name, each]));
  const byNode = new Map<ConfiguredNode, CibElement>();
  for (const state of states) {
    const owner = byId.get(state.id) ?? byName.get(state.attribute("uname") ?? "");
    if (owner !== undefined) byNode.set(owner, state);
    else state.drop("does not belong to any configured node");
  }
  return byNode;
}

// Sets are joined by rising score, then in document order; the last value of a name wins.
function readTransient(state: CibElement, kind: string): NameValues {
  const holder = state.section("transient_attributes");
  const sets = holder.all(kind).toSorted((a, b) => a.score - b.score);
  const pairs = sets.flatMap((set) =>
    set
      .all("nvpair")
      .map((pair) => [pair.attribute("name") ?? "", pair.attribute("value") ?? ""] as const),
  );
  return Object.fromEntries(pairs);
}

function readResourceHistories(state: CibElement): readonly ResourceHistory[] {
  // The history of an entry without `uname` is ignored.
  if (state.attribute("uname") === null) return [];
  const resources = state.section("lrm").section("lrm_resources");
  return resources.all("lrm_resource").map((element) => {
    const lockedSinceS = readWholeNumber(element.attribute("shutdown-lock"));
    const agent = resourceAgentOf({
      standard: element.attribute("class") ?? "",
      provider: element.attribute("provider"),
      type: element.attribute("type") ?? "",
    });
    return {
      resource: element.id,
      records: element.all("lrm_rsc_op").flatMap(readOperationRecord),
      repairs: 0,
      lastCall: { agent, parameters: {} },
      ...(lockedSinceS === 0 ? {} : { lockedSinceS }),
    };
  });
}

function isFailureName(name: string): boolean {
  return name.startsWith(FAILCOUNT) || name.startsWith(LAST_FAILURE);
}

function readFailcounts(values: NameValues, isPerOperation: boolean): readonly Failcount[] {
  return Object.entries(values).flatMap(([name, value]) => {
    if (!name.startsWith(FAILCOUNT)) return [];
    const subject = name.slice(FAILCOUNT.length);
    const [, resource, operation, interval] = /^(.+)#(.+)_(\d+)$/.exec(subject) ?? [];
    // A Pacemaker that counts per operation ignores counters for a whole resource.
    if (resource === undefined && isPerOperation) return [];
    const lastMs = readSecondsAsMs(values[`${LAST_FAILURE}${subject}`] ?? null);
    return [
      {
        resource: resource ?? subject,
        operation: operation ?? "",
        intervalMs: readWholeNumber(interval ?? null),
        count: readScoreText(value) ?? 0,
        lastFailureAt: lastMs,
        lastFailureAtWallMs: lastMs,
      },
    ];
  });
}

// A document without a feature set is treated as an old one.
function hasFailcountsPerOperation(featureSet: string | null): boolean {
  if (featureSet === null) return false;
  const parts = featureSet.split(".").map(Number);
  for (const [index, least] of PER_OPERATION_SINCE.entries()) {
    const part = parts[index] ?? 0;
    if (part !== least) return part > least;
  }
  return true;
}

/** One entry as a record. An entry without an operation is dropped with a note. */
function readOperationRecord(entry: CibElement): readonly OperationRecord[] {
  const operation = entry.attribute("operation");
  if (operation === null) return entry.drop("names no operation");
  const [execStatus, exitStatus, transitionKey] = readResult(entry);
  const changedAt = readSecondsAsMs(entry.attribute("last-rc-change"));
  const source = entry.attribute("migrate_source");
  const target = entry.attribute("migrate_target");
  const expected = TRANSITION_KEY.exec(transitionKey ?? "")?.[1];
  return [
    {
      operation,
      intervalMs: readWholeNumber(entry.attribute("interval")),
      callId: readWholeNumber(entry.attribute("call-id")),
      outcome: outcomeOf(execStatus, exitStatus),
      expectedStatus: expected === undefined ? null : Number(expected),
      digest: "",
      changedAt,
      changedAtWallMs: changedAt,
      ranForMs: readWholeNumber(entry.attribute("exec-time")),
      reason: entry.attribute("exit-reason") ?? "",
      ...(source === null || target === null ? {} : { migration: { source, target } }),
      ...(KEPT_FAILURE.test(entry.id) ? { isKeptFailure: true } : {}),
      pacemaker: {
        execStatus,
        exitStatus,
        digest: entry.attribute("op-digest"),
        restartDigest: entry.attribute("op-restart-digest"),
        forceRestart: entry.attribute("op-force-restart"),
        secureDigest: entry.attribute("op-secure-digest"),
        secureParameters: entry.attribute("op-secure-params"),
        featureSet: entry.attribute("crm_feature_set"),
        transitionKey,
      },
    },
  ];
}

/** Execution status, exit status and transition key; `transition-magic` supplies missing ones. */
function readResult(
  entry: CibElement,
): readonly [execStatus: number, exitStatus: number, transitionKey: string | null] {
  const magic = /^(-?\d+):(-?\d+);(.*)$/.exec(entry.attribute("transition-magic") ?? "");
  return [
    readWholeNumber(entry.attribute("op-status") ?? magic?.[1] ?? null),
    readWholeNumber(entry.attribute("rc-code") ?? magic?.[2] ?? null),
    entry.attribute("transition-key") ?? magic?.[3] ?? null,
  ];
}

function outcomeOf(execStatus: number, exitStatus: number): OperationOutcome {
  if (execStatus === PENDING) return { kind: "pending" };
  if (execStatus === TIMED_OUT) return { kind: "timedOut" };
  return { kind: "exited", status: exitStatus };
}

// Reads the state of a node from its entry in the status section, by the rules of Pacemaker 3.0's
// scheduler. They ask whether the node is a member of the cluster (`in_ccm`), whether its
// controller is in the process group (`crmd`), how far it has joined (`join`) and what was expected
// of it (`expected`). From 2.1.7 on, the first two are times, where 0 means no; earlier versions
// write words.

interface PresenceRules {
  readonly hasFencing: boolean;
  readonly fencesUnseen: boolean;
  readonly pendingTimeoutMs: number;
  /** Online nodes must be fenced, because quorum is lost and `no-quorum-policy` says so. */
  readonly fencesWithoutQuorum: boolean;
  readonly nowMs: number;
}

export interface NodeFacts {
  readonly name: string;
  /** Its entry in the status section; null when it has none. */
  readonly state: CibElement | null;
  /** Permanent attributes, and those of the status section, which take precedence. */
  readonly attributes: NameValues;
}

/** The judgment on a node: whether it counts as a member, and why it has to be fenced. */
interface Liveness {
  readonly isOnline: boolean;
  readonly isPending: boolean;
  readonly uncleanReason: string | null;
}

interface Evidence {
  /** Time at which it became a member, in ms since 1970; 0: not a member; null: unknown. */
  readonly memberSinceMs: number | null;
  readonly isInGroup: boolean;
  readonly join: string | null;
  readonly isExpectedUp: boolean;
  readonly isLeaving: boolean;
  readonly isFencingWanted: boolean;
}

const DOWN: Liveness = { isOnline: false, isPending: false, uncleanReason: null };

export function readPresenceRules(
  properties: NameValues,
  { root, isQuorate, nowMs }: { root: CibElement; isQuorate: boolean; nowMs: number },
): PresenceRules {
  const hasFencing = readProperty(properties, "stonith-enabled");
  const policy = readProperty(properties, "no-quorum-policy");
  const isPanic = readWholeNumber(root.attribute("no-quorum-panic")) !== 0;
  return {
    hasFencing,
    fencesUnseen: hasFencing && readProperty(properties, "startup-fencing"),
    pendingTimeoutMs: readProperty(properties, "node-pending-timeout"),
    fencesWithoutQuorum:
      hasFencing && !isQuorate && isPanic && (policy === "suicide" || policy === "fence"),
    nowMs,
  };
}

function readPresence(rules: PresenceRules, facts: NodeFacts): NodeState {
  const { name, state } = facts;
  if (state === null) {
    const unseen = { name, wasNeverSeen: true, isMember: false };
    if (!rules.fencesUnseen) return { ...unseen, presence: "offline" };
    const uncleanReason = "the node has never been seen by the cluster";
    return { ...unseen, presence: "unclean", uncleanReason };
  }
  const evidence = readEvidence(rules, state, facts.attributes);
  const judged = rules.hasFencing ? judgeWithFencing(rules, evidence) : judge(evidence);
  const liveness =
    rules.fencesWithoutQuorum && judged.isOnline && judged.uncleanReason === null
      ? { ...judged, uncleanReason: "the cluster does not have quorum" }
      : judged;
  return {
    name,
    presence:
      liveness.uncleanReason !== null ? "unclean" : liveness.isOnline ? "online" : "offline",
    ...(liveness.isPending ? { isPending: true } : {}),
    ...(evidence.isLeaving ? { isLeaving: true } : {}),
    ...(liveness.uncleanReason === null ? {} : { uncleanReason: liveness.uncleanReason }),
    isMember: liveness.isOnline,
  };
}

function readEvidence(rules: PresenceRules, state: CibElement, attributes: NameValues): Evidence {
  const shutdown = attributes["shutdown"];
  return {
    memberSinceMs: readMemberSince(state.attribute("in_ccm"), rules.nowMs),
    isInGroup: isInGroup(state.attribute("crmd")),
    join: state.attribute("join"),
    isExpectedUp: (state.attribute("expected") ?? "down") !== "down",
    isLeaving: shutdown !== undefined && shutdown !== "0",
    isFencingWanted: isFencingWanted(attributes["terminate"] ?? ""),
  };
}

/** Without fencing, a node is either a full member or down. */
function judge({ memberSinceMs, isInGroup, join, isExpectedUp, isLeaving }: Evidence): Liveness {
  if (memberSinceMs === null || memberSinceMs <= 0) return DOWN;
  if (isInGroup) return { ...DOWN, isOnline: join === "member" };
  const isUnexpected = isExpectedUp && !isLeaving;
  return { ...DOWN, uncleanReason: isUnexpected ? "the peer is unexpectedly down" : null };
}

/** With fencing, a node that is down has to be fenced unless it is known to have left cleanly. */
function judgeWithFencing(rules: PresenceRules, evidence: Evidence): Liveness {
  const { memberSinceMs, isInGroup, join } = evidence;
  // A node that is shutting down is never fenced: only the state of its controller counts.
  if (evidence.isLeaving) return { ...DOWN, isOnline: isInGroup };
  if (memberSinceMs === null) {
    return { ...DOWN, uncleanReason: "the peer has not been seen by the cluster" };
  }
  const isMember = memberSinceMs > 0;
  const unclean = (uncleanReason: string): Liveness => ({
    isOnline: isMember,
    isPending: false,
    uncleanReason,
  });
  const pending: Liveness = { isOnline: isMember, isPending: true, uncleanReason: null };
  if (join === "banned") return unclean("the peer failed the criteria of membership");
  if (evidence.isFencingWanted) {
    const wasFenced = !isMember && !isInGroup && join === "down";
    return wasFenced ? DOWN : unclean("fencing was requested");
  }
  if (!evidence.isExpectedUp) {
    if (isPendingTooLong(rules, memberSinceMs, isInGroup)) {
      return unclean("the peer took too long to join");
    }
    return isMember || isInGroup ? pending : DOWN;
  }
  if (!isMember) return unclean("the peer is no longer part of the cluster");
  if (!isInGroup) return unclean("the peer process is no longer available");
  if (join === "member") return { ...DOWN, isOnline: true };
  return join === "pending" || join === "down"
    ? pending
    : unclean("the peer was in an unknown state");
}

function isPendingTooLong(
  { pendingTimeoutMs, nowMs }: PresenceRules,
  memberSinceMs: number,
  isInGroup: boolean,
): boolean {
  if (pendingTimeoutMs === 0 || memberSinceMs <= 0 || isInGroup) return false;
  return nowMs >= memberSinceMs + pendingTimeoutMs;
}

function readMemberSince(text: string | null, nowMs: number): number | null {
  if (text === null) return null;
  const isMember = parseBoolean(text);
  // The real time is unknown, so the current one is used; at least 1, as 0 means "not a member".
  if (isMember !== null) return isMember ? Math.max(nowMs, 1) : 0;
  return /^\d{1,15}$/.test(text) ? Number(text) * 1000 : null;
}

function isInGroup(text: string | null): boolean {
  if (text === null) return false;
  return text.toLowerCase() === "online" || (/^\d{1,15}$/.test(text) && Number(text) > 0);
}

function isFencingWanted(text: string): boolean {
  return parseBoolean(text) ?? (/^\d{1,15}$/.test(text) && Number(text) > 0);
}
