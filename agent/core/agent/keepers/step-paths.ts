/**
 * Checks the network paths that need more than announcements. The owner compares where clients go
 * and attracts them again; the standby checks that it could. This state machine runs beside the
 * agent's, so that a slow provider delays no operation, and reports to it in node attributes.
 *
 *   waiting ──due──▶ whereTo (owner) or check (standby) ──▶ waiting
 *                       └──clients go elsewhere──▶ attract ──▶ waiting
 */
import { earliest, type Instant, inTurn, type Step } from "../../../../base/index.ts";
import {
  isAddressAgent,
  type NameValues,
  type OperationRequest,
  type ResourceId,
} from "../../model/index.ts";
import { failureOf } from "../queries/failed-parts.ts";
import { isWorkUnderWay } from "../queries/inspected.ts";
import { findGeneration, PATH_ATTRIBUTES } from "../queries/network-paths.ts";
import { listTendedPaths, type TendedPath } from "../queries/tended-paths.ts";
import type { AgentState } from "../state/agent-state.ts";

/** A provider gets this long to act on a call before the next one. */
const ATTRACT_GAP_MS = 5000;
/** A trouble is reported once this many checks in a row have found it, this long apart at first. */
const CHECKS_NEEDED = 3;
const DOUBT_MS = 500;
/** A host whose path went down under its clients is avoided for at least this long. */
const DOWN_LEAST_MS = 15_000;
/** The second check of a new owner: a call of the former one may still have been on its way. */
const ARRIVAL_MS = 2000;

const INPUTS = [
  "localHistory",
  "peerHistory",
  "ring",
  "survey",
  "isDropping",
  "failedParts",
] as const;

/** One call of a `ClientPath`. It gets one answer, unless it is cancelled or there is no path. */
export interface PathCall {
  readonly kind: "call";
  readonly id: number;
  readonly order: OperationRequest;
  readonly method: "whereTo" | "check" | "attract" | "release";
}

/** The effects of the path checks. */
export type PathEffect =
  | PathCall
  | { readonly kind: "cancel"; readonly id: number }
  | { readonly kind: "setAttributes"; readonly values: NameValues };

/** The result of a call. For `check` and `attract`, `here` is a success and `blocked` a failure. */
export interface PathAnswer {
  readonly id: number;
  readonly to: "here" | "elsewhere" | "blocked" | "unknown";
  readonly problem: string;
  /** The traits of the `ClientPath`. */
  readonly everyMs: { readonly owner: number; readonly standby: number };
  readonly isLocal: boolean;
}

/** The kinds are those of `PATH_ATTRIBUTES`. */
interface Trouble {
  readonly kind: "down" | "unknown" | "astray";
  readonly text: string;
}

/** The checks of one resource in one role and one ring. */
interface Tending extends TendedPath {
  readonly id: number;
  readonly key: string;
  /** Null: a call is open, or none follows. */
  readonly dueAt: Instant | null;
  /** While `attract` is open: the problem that it is to fix. */
  readonly attractsFor: string | null;
  readonly attractAt: Instant;
  readonly isFirst: boolean;
  readonly troubles: number;
}

/** The state of the path checks of one node. */
export interface Paths {
  readonly tendings: readonly Tending[];
  readonly reported: ReadonlyMap<
    ResourceId,
    { readonly kind: Trouble["kind"]; readonly untilAt: Instant }
  >;
  readonly seen: AgentState | null;
  readonly nextId: number;
}

type PathStep = Step<Paths, PathEffect>;

/** Before the first step, and for good on a plain segment. */
export const NO_PATHS: Paths = {
  tendings: [],
  reported: new Map(),
  seen: null,
  nextId: 1,
};

/** Call it with each answer, and with null after each turn of the agent and at the deadline. */
export function stepPaths(
  paths: Paths,
  answer: PathAnswer | null,
  agent: AgentState,
  now: Instant,
): PathStep {
  if (paths.tendings.length === 0 && paths.seen?.cib === agent.cib)
    return { state: paths, effects: [] };
  return inTurn<Paths, PathEffect>(paths, [
    (next) => follow(next, agent, now),
    (next) => accept(next, answer, agent, now),
    (next) => callDue(next, now),
  ]);
}

/** The time of the next call; null: none is planned. */
export function pathsDeadline({ tendings }: Paths): Instant | null {
  return earliest(tendings.map(({ dueAt }) => dueAt));
}

/** A new role or ring starts the checks over, so that the owner compares after every heal. */
function follow(paths: Paths, agent: AgentState, now: Instant): PathStep {
  const { seen, nextId } = paths;
  if (seen?.cib === agent.cib && INPUTS.every((name) => seen[name] === agent[name])) {
    return { state: paths, effects: [] };
  }
  // After an exception they start over too: the answer that one waits for may be lost.
  const isIntact = seen === null || failureOf(seen, "paths") === failureOf(agent, "paths");
  const known = new Map(isIntact ? paths.tendings.map((one) => [one.key, one]) : []);
  const tendings = listTendedPaths(agent, now).map((tended, index): Tending => {
    const { order, role } = tended;
    const key = `${order.resource} ${role} ${agent.ring?.ring.seq} ${order.digest}`;
    const fresh = { attractsFor: null, attractAt: now, isFirst: true, troubles: 0 };
    const dueAt = role === "moving" ? null : now;
    return known.get(key) ?? { ...tended, ...fresh, id: nextId + index, key, dueAt };
  });
  const ended = paths.tendings.filter((one) => !tendings.includes(one));
  const isTended = (id: ResourceId): boolean => tendings.some(({ order }) => order.resource === id);
  const reported = new Map([...paths.reported].filter(([id]) => isTended(id)));
  return {
    state: { tendings, reported, seen: agent, nextId: nextId + tendings.length },
    effects: [
      ...ended.map(({ id }) => ({ kind: "cancel", id }) as const),
      ...[...paths.reported.keys()]
        .filter((id) => !isTended(id))
        .map((id) => attributesOf(id, null)),
    ],
  };
}

function callDue(paths: Paths, now: Instant): PathStep {
  const due = paths.tendings.filter(({ dueAt }) => dueAt !== null && dueAt <= now);
  return {
    state: due.reduce((next, one) => withTending(next, { ...one, dueAt: null }), paths),
    effects: due.map(({ id, order, role }) => {
      const method = role === "leaving" ? "release" : role === "standby" ? "check" : "whereTo";
      return { kind: "call", id, order, method };
    }),
  };
}

function accept(
  paths: Paths,
  answer: PathAnswer | null,
  agent: AgentState,
  now: Instant,
): PathStep {
  const tending = paths.tendings.find(({ id }) => id === answer?.id);
  if (answer === null || tending === undefined || tending.role === "leaving")
    return { state: paths, effects: [] };
  const { id, order, role } = tending;
  const mayAttract = answer.isLocal || (role === "owner" && now >= tending.attractAt);
  if (answer.to === "elsewhere" && mayAttract) {
    const state = withTending(paths, { ...tending, attractsFor: answer.problem });
    return { state, effects: [{ kind: "call", id, order, method: "attract" }] };
  }
  const trouble = judge(tending, answer);
  const next = planCheck(
    { ...tending, troubles: trouble === null ? 0 : tending.troubles + 1 },
    answer,
    now,
  );
  return inTurn<Paths, PathEffect>(withTending(paths, next), [
    (state) => ({ state, effects: reportGeneration(tending, agent) }),
    (state) => report(state, next, trouble, now),
  ]);
}

function judge(
  { attractsFor, order }: Tending,
  { to, problem, isLocal }: PathAnswer,
): Trouble | null {
  // The agents of some clouds report every error as "not running".
  const astray = isAddressAgent(order.agent) ? "astray" : "unknown";
  if (to === "unknown") return { kind: "unknown", text: problem };
  if (to === "here") return attractsFor === null ? null : { kind: astray, text: attractsFor };
  // A provider that refuses this host would most likely refuse the other one too.
  const isOfHost = to === "blocked" && (attractsFor === null || isLocal);
  return { kind: isOfHost ? "down" : astray, text: problem };
}

function planCheck(tending: Tending, { to, everyMs }: PathAnswer, now: Instant): Tending {
  const { role, troubles, isFirst, attractsFor } = tending;
  const usualMs = role === "standby" ? everyMs.standby : everyMs.owner;
  const soonMs = isFirst && role === "owner" ? ARRIVAL_MS : usualMs;
  const dueAt = now + Math.min(usualMs, troubles > 0 ? DOUBT_MS * 2 ** (troubles - 1) : soonMs);
  const attractAt =
    attractsFor !== null && to === "here" ? now + ATTRACT_GAP_MS : tending.attractAt;
  return { ...tending, dueAt, attractAt, attractsFor: null, isFirst: false };
}

/** The first reason stays while the trouble lasts: each change makes the cluster plan again. */
function report(paths: Paths, tending: Tending, trouble: Trouble | null, now: Instant): PathStep {
  const { resource } = tending.order;
  const before = paths.reported.get(resource);
  const isSure = trouble === null || tending.troubles >= CHECKS_NEEDED;
  if (!isSure || before?.kind === trouble?.kind || now < (before?.untilAt ?? now)) {
    return { state: paths, effects: [] };
  }
  const leastMs = tending.role === "owner" && trouble?.kind === "down" ? DOWN_LEAST_MS : 0;
  const reported = new Map(paths.reported);
  if (trouble === null) reported.delete(resource);
  else reported.set(resource, { kind: trouble.kind, untilAt: now + leastMs });
  return { state: { ...paths, reported }, effects: [attributesOf(resource, trouble)] };
}

function attributesOf(id: ResourceId, trouble: Trouble | null): PathEffect {
  const { kind, text = "" } = trouble ?? {};
  const values = {
    [PATH_ATTRIBUTES.down + id]: kind === "down" ? text : "",
    [PATH_ATTRIBUTES.unknown + id]: kind === "down" ? "" : text,
    [PATH_ATTRIBUTES.astray + id]: kind === "astray" ? "true" : "",
  };
  return { kind: "setAttributes", values };
}

function reportGeneration(
  { ranksOwners, role }: Tending,
  agent: AgentState,
): readonly PathEffect[] {
  if (!ranksOwners || role === "standby" || isWorkUnderWay(agent)) return [];
  const [name, value] = [PATH_ATTRIBUTES.generation, String(findGeneration(agent))];
  const isKnown = agent.localHistory.attributes[name] === value;
  return isKnown ? [] : [{ kind: "setAttributes", values: { [name]: value } }];
}

function withTending(paths: Paths, next: Tending): Paths {
  return { ...paths, tendings: paths.tendings.map((one) => (one.id === next.id ? next : one)) };
}
