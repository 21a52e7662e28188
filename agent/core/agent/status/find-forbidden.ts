/** Why a resource does not run. */
import type { Instant } from "../../../../base/index.ts";
import { listPings, listRuleAttributes, rulesOf } from "../../configuration/index.ts";
import {
  type Cib,
  emptyHistory,
  type Finding,
  inSentences,
  isOwnConstraint,
  makeFinding,
  type NodeName,
  type PlaceCause,
  type ResourceId,
  type SchedulerInput,
  type Transition,
  withoutNumber,
} from "../../model/index.ts";
import { planOnce } from "../../scheduler/index.ts";
import { schedulerInput, withWatchdog } from "../queries/ask-scheduler.ts";
import { cloneOf } from "../queries/effective-values.ts";
import { countVotes } from "../queries/ring-members.ts";
import type { AgentState } from "../state/agent-state.ts";

// Finds what the configuration or a failure keeps off a node that would have to take over.

type Findings = readonly Finding[];
type Remedy = Partial<Pick<Finding, "fix" | "fixKind" | "lookAt">>;

/** Causes that remain when the other node is lost. Colocation does not: the partner moves too. */
const LASTING: readonly PlaceCause["kind"][] = ["failure", "constraint", "capacity"];

/** A node, the primitives that it might have to start, and the present plan. */
export interface Candidate {
  readonly node: NodeName;
  readonly ids: ReadonlySet<ResourceId>;
  readonly plan: Transition;
}

/** Finds what could not run on the node if the other one were lost now, whatever is on the disk. */
export function findForbidden(state: AgentState, candidate: Candidate, now: Instant): Findings {
  // During a move the agent has no time for a second plan that may find nothing.
  const isStable = candidate.plan.decisions.every((one) => one.what === "leave" || one.isBlocked);
  if (candidate.ids.size === 0 || (!isStable && listForbidden(candidate).length === 0)) return [];
  const input = inputAlone(state, candidate.node, now);
  const plan = planOnce(input);
  const forbidden = listForbidden({ ...candidate, plan });
  if (forbidden.length === 0) return isStable ? findLeftStopped(candidate, { input, plan }) : [];
  const findings = new Map<string, Finding>();
  for (const { resource, cause } of forbidden) {
    const remedy = remedyOf(state, { resource, cause, node: candidate.node });
    // For a failure only the first cause is shown: it says what happened.
    const key = `${resource} ${cause.kind === "failure" ? "" : cause.text}`;
    if (remedy === null || findings.has(key)) continue;
    const { text } = explainCause(input, candidate.node, cause);
    findings.set(key, forbid({ node: candidate.node, resource, ...remedy }, text));
  }
  return [...findings.values()];
}

function forbid(about: Partial<Finding>, why: string): Finding {
  const text = `may not run there: ${why}`;
  return makeFinding("forbidden", "failover", { ...about, severity: "blocks", text });
}

interface Forbidden {
  readonly resource: ResourceId;
  readonly cause: PlaceCause;
}

/** The agent's own temporary bans are not rules that a person wrote. */
function listForbidden({ node, ids, plan }: Candidate): readonly Forbidden[] {
  return (plan.explanations ?? []).flatMap(({ baseId, places }) => {
    const place = places.find((one) => one.node === node);
    if (!ids.has(baseId) || place === undefined || place.isPossible) return [];
    return place.speaksAgainst
      .filter(({ kind, id }) => LASTING.includes(kind) && !isOwnConstraint(id))
      .map((cause) => ({ resource: baseId, cause }));
  });
}

/** The plan for a node whose peer is gone, and what it was made from. */
interface Alone {
  readonly input: SchedulerInput;
  readonly plan: Transition;
}

/**
 * Finds what runs now and would not be started on the node for any other reason, such as a lack of
 * votes, or a resource there that it must not run beside.
 */
function findLeftStopped(
  { node, ids, plan: present }: Candidate,
  { input, plan }: Alone,
): Findings {
  const starts = plan.decisions.filter(({ what, isBlocked }) => what === "start" && !isBlocked);
  // The agent of a copy that starts may set a promotion score, and a second plan follow from that.
  if (starts.some(({ resource }) => isPromotable(input.cib, resource))) return [];
  const other = input.nodes.find(({ name }) => name !== node)?.name;
  const remedy: Remedy = input.isQuorate
    ? { lookAt: `lbctl simulate --node-down ${other}` }
    : { fix: "lbctl property set no-quorum-policy=ignore", fixKind: "command" };
  const running = present.states.filter(
    ({ activeOn, isManaged }) => isManaged && activeOn.length > 0,
  );
  const kept = new Set(
    (plan.after ?? []).flatMap(({ resource, activeOn }) => (activeOn.length > 0 ? [resource] : [])),
  );
  return running
    .filter(({ resource }) => ids.has(resource) && !kept.has(resource))
    .map(({ resource }) => {
      const why = explainStop(input, plan, resource);
      const text = `without ${other} it would stay stopped${why === "" ? "" : `: ${why}`}`;
      return forbid({ node, resource, ...remedy }, text);
    });
}

function isPromotable(cib: Cib, resource: ResourceId | null): boolean {
  return resource !== null && cloneOf(cib, withoutNumber(resource))?.isPromotable === true;
}

function inputAlone(state: AgentState, node: NodeName, now: Instant): SchedulerInput {
  const input = schedulerInput(state, now);
  return {
    ...input,
    // Without the agent's own temporary bans.
    cib: withWatchdog(state.identity, state.cib),
    isQuorate: countVotes(state, now).votesNeeded <= 1,
    dc: node,
    nodes: input.nodes.map((one) =>
      one.name === node ? one : { name: one.name, presence: "offline" },
    ),
    histories: input.histories.map((one) => (one.node === node ? one : emptyHistory(one.node))),
  };
}

/** The remedy for a cause; null: the node's inspection reports the problem with its own remedy. */
function remedyOf(
  state: AgentState,
  { resource, cause, node }: Forbidden & { readonly node: NodeName },
): Remedy | null {
  if (cause.kind === "failure") return remedyOfFailure(state, resource, node);
  const isLeft = cause.id.startsWith("cli-ban-") || cause.id.startsWith("cli-prefer-");
  if (isLeft) return { fix: `lbctl resource clear ${resource}`, fixKind: "clear" };
  // A rule may begin to hold by itself, as when a ping fails. A plain constraint is an order.
  const isPlain = state.cib.constraints.some(
    ({ id, kind }) => id === cause.id && kind === "location",
  );
  const lookAt = `lbctl explain ${resource} --node ${node}`;
  return isPlain ? { lookAt, fixKind: "constraints" } : { lookAt };
}

/**
 * A cleanup helps only once the cause of the failure is gone. An inspection after the failure shows
 * that, and whatever it still finds has a line of its own.
 */
function remedyOfFailure(state: AgentState, resource: string, node: string): Remedy | null {
  const isHere = node === state.identity.local.name;
  const known = isHere ? state.inspections.here : state.inspections.there;
  const { failcounts } = isHere ? state.localHistory : state.peerHistory;
  const failedAt = failcounts
    .filter((entry) => withoutNumber(entry.resource) === resource)
    .map(({ lastFailureAt }) => lastFailureAt);
  const own = known?.inspection.resources.find((one) => one.resource === resource);
  const isLookedAt =
    own !== undefined &&
    known !== null &&
    known.atWallMs - state.wallAheadMs > Math.max(0, ...failedAt);
  if (!isLookedAt) return { lookAt: `lbctl resource check ${resource}` };
  const isStillThere = own.findings.some(({ severity }) => severity === "blocks");
  return isStillThere
    ? null
    : { fix: `lbctl resource cleanup ${resource} node=${node}`, fixKind: "cleanup" };
}

// The main cause for which a resource is stopped; `lbctl explain` has all the others.

/** Words that follow "is stopped:"; "": the plan gives no cause. */
export function explainStop(input: SchedulerInput, plan: Transition, id: ResourceId): string {
  const decision = plan.decisions.find(({ resource }) => resource === id);
  const [first = ""] = decision?.why ?? [];
  const held = input.nodes.find(({ presence }) => presence === "held");
  if (decision?.what === "start" && !decision.isBlocked) {
    if (held === undefined) return `it is about to start on ${decision.to}`;
    return `its start on ${decision.to} is waiting for contact with ${held.name}`;
  }
  const { places = [] } = plan.explanations?.find(({ resource }) => resource === id) ?? {};
  const hasNoNode = decision?.what === "leave" && decision.isHeld !== true;
  const [one, other] = places.flatMap(({ node, speaksAgainst: [cause] }) =>
    cause === undefined ? [] : [{ node, ...cause, ...explainCause(input, node, cause) }],
  );
  if (!hasNoNode || one === undefined || other === undefined) return first;
  if (one.pinged !== "" && one.pinged === other.pinged)
    return `neither host can ping ${one.pinged}`;
  if (one.text === other.text) return one.text;
  const named = ({ kind, node, text, pinged }: typeof one, not: string): string =>
    kind === "node" || pinged !== "" ? text : `${not} on ${node}, because ${text}`;
  return inSentences(named(one, "not"), named(other, "Not"));
}

/** A cause against a node. A rule on the attribute of a ping is told by the hosts in `pinged`. */
function explainCause(
  { cib, histories }: SchedulerInput,
  node: NodeName,
  cause: PlaceCause,
): { readonly text: string; readonly pinged: string } {
  const rules = cib.constraints.flatMap(rulesOf).filter(({ rule }) => rule.id === cause.id);
  const names = rules.flatMap(listRuleAttributes);
  const values = histories.find((history) => history.node === node)?.attributes;
  const ping = listPings(cib).find(
    ({ attribute }) => names.includes(attribute) && values?.[attribute] === "0",
  );
  if (ping === undefined) return { text: cause.text, pinged: "" };
  return { text: `${node} cannot ping ${ping.hosts}`, pinged: ping.hosts };
}
