/** Reads the status section: the state of each node and its history. */
import type {
  Failcount,
  NameValues,
  NodeHistory,
  NodeState,
  OperationOutcome,
  OperationRecord,
  ResourceHistory,
} from "../../../agent/core/model/index.ts";
import { attributeOf, childOf, childrenOf, type XmlElement } from "../xml-document.ts";
import type { Configuration, ConfiguredNode } from "./read-configuration.ts";
import { type PresenceRules, readPresence } from "./read-presence.ts";
import { resourceAgentOf } from "./read-resources.ts";
import { readScoreText, readSecondsAsMs, readWholeNumber } from "./read-scalars.ts";
import { idOf, noteDropped, type Reading, scoreOf, withoutEmpty } from "./reading.ts";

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
  reading: Reading,
  root: XmlElement,
  configuration: Configuration,
  rules: PresenceRules,
): Status {
  const { nodes: configured } = configuration;
  const states = childrenOf(childOf(root, "status"), "node_state");
  const byNode = assignStates(reading, states, configured);
  const countsPerOperation = hasFailcountsPerOperation(attributeOf(root, "crm_feature_set"));
  const nodes = configured.map((each) => {
    const { name, attributes: permanent } = each.node;
    const state = byNode.get(each) ?? null;
    const attributes = { ...permanent, ...readTransientAttributes(state) };
    return readPresence(rules, { name, state, attributes });
  });
  // Document order is kept, because it breaks ties between entries with the same time.
  const histories = states.flatMap((state): readonly NodeHistory[] => {
    const owner = [...byNode].find(([, own]) => own === state)?.[0];
    if (owner === undefined) return [];
    const transient = readTransientAttributes(state);
    const utilization = readTransient(state, "utilization");
    return [
      {
        node: owner.node.name,
        resources: readResourceHistories(reading, state),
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
  reading: Reading,
  states: readonly XmlElement[],
  configured: readonly ConfiguredNode[],
): ReadonlyMap<ConfiguredNode, XmlElement> {
  const byId = new Map(configured.map((each) => [each.id, each]));
  const byName = new Map(configured.map((each) => [each.node.name, each]));
  const byNode = new Map<ConfiguredNode, XmlElement>();
  for (const state of states) {
    const owner = byId.get(idOf(state)) ?? byName.get(attributeOf(state, "uname") ?? "");
    if (owner !== undefined) byNode.set(owner, state);
    else noteDropped(reading, state, "does not belong to any configured node");
  }
  return byNode;
}

function readTransientAttributes(state: XmlElement | null): NameValues {
  return readTransient(state, "instance_attributes");
}

// Sets are joined by rising score, then in document order; the last value of a name wins.
function readTransient(state: XmlElement | null, kind: string): NameValues {
  const holder = childOf(state, "transient_attributes");
  const sets = childrenOf(holder, kind).toSorted((a, b) => scoreOf(a) - scoreOf(b));
  const pairs = sets.flatMap((set) =>
    childrenOf(set, "nvpair").map(
      (pair) => [attributeOf(pair, "name") ?? "", attributeOf(pair, "value") ?? ""] as const,
    ),
  );
  return Object.fromEntries(pairs);
}

function readResourceHistories(reading: Reading, state: XmlElement): readonly ResourceHistory[] {
  // The history of an entry without `uname` is ignored.
  if (attributeOf(state, "uname") === null) return [];
  const resources = childOf(childOf(state, "lrm"), "lrm_resources");
  return childrenOf(resources, "lrm_resource").map((element) => {
    const lockedSinceS = readWholeNumber(attributeOf(element, "shutdown-lock"));
    const agent = resourceAgentOf({
      standard: attributeOf(element, "class") ?? "",
      provider: attributeOf(element, "provider"),
      type: attributeOf(element, "type") ?? "",
    });
    return {
      resource: idOf(element),
      records: childrenOf(element, "lrm_rsc_op").flatMap((entry) =>
        readOperationRecord(reading, entry),
      ),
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
    // Releases that count per operation ignore the counters that older releases left.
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
function readOperationRecord(reading: Reading, entry: XmlElement): readonly OperationRecord[] {
  const operation = attributeOf(entry, "operation");
  if (operation === null) {
    noteDropped(reading, entry, "names no operation");
    return [];
  }
  const [execStatus, exitStatus, transitionKey] = readResult(entry);
  const changedAt = readSecondsAsMs(attributeOf(entry, "last-rc-change"));
  const source = attributeOf(entry, "migrate_source");
  const target = attributeOf(entry, "migrate_target");
  const expected = TRANSITION_KEY.exec(transitionKey ?? "")?.[1];
  return [
    {
      operation,
      intervalMs: readWholeNumber(attributeOf(entry, "interval")),
      callId: readWholeNumber(attributeOf(entry, "call-id")),
      outcome: outcomeOf(execStatus, exitStatus),
      expectedStatus: expected === undefined ? null : Number(expected),
      digest: "",
      changedAt,
      changedAtWallMs: changedAt,
      ranForMs: readWholeNumber(attributeOf(entry, "exec-time")),
      reason: attributeOf(entry, "exit-reason") ?? "",
      ...(source === null || target === null ? {} : { migration: { source, target } }),
      ...(KEPT_FAILURE.test(idOf(entry)) ? { isKeptFailure: true } : {}),
      pacemaker: {
        execStatus,
        exitStatus,
        digest: attributeOf(entry, "op-digest"),
        restartDigest: attributeOf(entry, "op-restart-digest"),
        forceRestart: attributeOf(entry, "op-force-restart"),
        secureDigest: attributeOf(entry, "op-secure-digest"),
        secureParameters: attributeOf(entry, "op-secure-params"),
        featureSet: attributeOf(entry, "crm_feature_set"),
        transitionKey,
      },
    },
  ];
}

/** Execution status, exit status and transition key; `transition-magic` supplies missing ones. */
function readResult(
  entry: XmlElement,
): readonly [execStatus: number, exitStatus: number, transitionKey: string | null] {
  const magic = /^(-?\d+):(-?\d+);(.*)$/.exec(attributeOf(entry, "transition-magic") ?? "");
  return [
    readWholeNumber(attributeOf(entry, "op-status") ?? magic?.[1] ?? null),
    readWholeNumber(attributeOf(entry, "rc-code") ?? magic?.[2] ?? null),
    attributeOf(entry, "transition-key") ?? magic?.[3] ?? null,
  ];
}

function outcomeOf(execStatus: number, exitStatus: number): OperationOutcome {
  if (execStatus === PENDING) return { kind: "pending" };
  if (execStatus === TIMED_OUT) return { kind: "timedOut" };
  return { kind: "exited", status: exitStatus };
}
