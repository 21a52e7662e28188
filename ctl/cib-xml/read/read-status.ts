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
import type { Configuration, ConfiguredNode } from "./read-configuration.ts";
import { type PresenceRules, readPresence } from "./read-presence.ts";
import { resourceAgentOf } from "./read-resources.ts";
import { readScoreText, readSecondsAsMs, readWholeNumber } from "./read-scalars.ts";
import { type CibElement, withoutEmpty } from "./reading.ts";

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
