/** The cause of each event, where the events of both nodes show it. */
import type { ClusterEvent, EventCode } from "../model/index.ts";
import { readOperation } from "./operation-end.ts";

/** Events that may cause another one, and the longest time between the two. */
interface Rule {
  readonly codes: readonly EventCode[];
  readonly withinMs: number;
  /** The cause must be on the same node. */
  readonly isOwn: boolean;
}

const SOON_MS = 5000;
/** Longest time of a transition, of a fencing, or of a takeover that is withheld. */
const LONG_MS = 3_600_000;
/** Clocks are known to some milliseconds: a cause on the other node may seem to come later. */
const CLOCK_ERROR_MS = 50;
/** Events that can only cause others on their own node, whatever the rule. */
const OWN_ONLY: readonly EventCode[] = ["resourcesDropped"];

/** Events that separate the nodes; their effect ends once the nodes see each other again. */
const PARTING: readonly EventCode[] = ["stopping", "restarting", "paused", "linkChanged"];

/** Events of an outage that the watch sees; their effect ends once clients are served. */
const OF_WATCH: readonly EventCode[] = ["clientsUnserved", "serviceLeaves"];

const OF_RING: Rule = { codes: ["ringChanged"], withinMs: LONG_MS, isOwn: true };
const OF_PLAN: Rule = { codes: ["transitionStarted"], withinMs: LONG_MS, isOwn: false };

const RULES: Partial<Record<EventCode, Rule>> = {
  addressAnnounced: OF_PLAN,
  clientsServed: { codes: OF_WATCH, withinMs: LONG_MS, isOwn: false },
  serviceLeaves: { codes: ["clientsUnserved"], withinMs: LONG_MS, isOwn: false },
  dcChanged: OF_RING,
  quorumChanged: OF_RING,
  resourcesDropped: { ...OF_RING, codes: ["ringChanged", "linkChanged"] },
  takeoverAllowed: OF_RING,
  takeoverWithheld: OF_RING,
  peerHeld: OF_RING,
  fencingEnded: { codes: ["fencingBegun"], withinMs: LONG_MS, isOwn: true },
  fencingBegun: { codes: ["commandGiven", "ringChanged"], withinMs: LONG_MS, isOwn: true },
  stopping: { codes: ["commandGiven"], withinMs: LONG_MS, isOwn: true },
  ringChanged: { codes: PARTING, withinMs: SOON_MS, isOwn: false },
  transitionFinished: { ...OF_PLAN, isOwn: true },
  transitionAborted: { ...OF_PLAN, isOwn: true },
  operationFinished: { ...OF_PLAN, codes: ["transitionStarted", "resourcesDropped"] },
  transitionStarted: {
    codes: [
      "asideEnded",
      "cibCommitted",
      "commandGiven",
      "dcChanged",
      "failuresForgotten",
      "fencingEnded",
      "moveChecked",
      "operationFinished",
      "serviceLeaves",
      "stepsAside",
      "stopping",
      "takeoverAllowed",
    ],
    withinMs: SOON_MS,
    isOwn: false,
  },
};

/** An event that may cause those that follow it. */
interface Candidate {
  readonly event: ClusterEvent;
  /** Events after this time cannot be its effect. */
  readonly untilWallMs: number;
}

/** The last candidate of each node, by code. */
type Candidates = Map<EventCode, readonly Candidate[]>;

/**
 * Finds the id of each event's cause, by the id of the event; those without a known cause are
 * absent.
 */
export function findCauses(events: readonly ClusterEvent[]): ReadonlyMap<string, string> {
  const causes = new Map<string, string>();
  const last: Candidates = new Map();
  for (const [index, event] of events.entries()) {
    const rule = hasCause(event) ? RULES[event.code] : undefined;
    const cause = rule && (findLast(last, event, rule) ?? findLate(events, index, rule));
    if (cause !== undefined) causes.set(event.id, cause.id);
    if (event.code === "transitionFinished") endPlan(last, event);
    if (event.fields["reason"] === "joined") for (const code of PARTING) last.delete(code);
    if (event.code === "clientsServed") for (const code of OF_WATCH) last.delete(code);
    if (event.code === "agentStarted") forgetDrop(last, event);
    if (!mayCause(event)) continue;
    const others = (last.get(event.code) ?? []).filter((one) => one.event.node !== event.node);
    last.set(event.code, [...others, { event, untilWallMs: Number.POSITIVE_INFINITY }]);
  }
  return causes;
}

/** A failure that a monitor finds has no cause within the cluster. */
function hasCause(event: ClusterEvent): boolean {
  const end = readOperation(event);
  return end === null || !(end.isRecurring && end.isFailure);
}

/** An operation can be a cause only if it failed, and a link only if it went down. */
function mayCause(event: ClusterEvent): boolean {
  if (event.code === "linkChanged") return event.fields["isUp"] === "false";
  return event.code !== "operationFinished" || readOperation(event)?.isFailure === true;
}

/**
 * A plan that was carried out is not the cause of what an agent finds when it starts an hour later.
 */
function endPlan(last: Candidates, { node, atWallMs }: ClusterEvent): void {
  const untilWallMs = atWallMs + CLOCK_ERROR_MS;
  const plans = (last.get("transitionStarted") ?? []).map((plan) =>
    plan.event.node === node ? { ...plan, untilWallMs } : plan,
  );
  last.set("transitionStarted", plans);
}

/** Resources that an agent dropped explain nothing that the next agent finds. */
function forgetDrop(last: Candidates, { node }: ClusterEvent): void {
  const drops = last.get("resourcesDropped") ?? [];
  last.set(
    "resourcesDropped",
    drops.filter(({ event }) => event.node !== node),
  );
}

function findLast(
  last: Candidates,
  { node, atWallMs }: ClusterEvent,
  { codes, withinMs, isOwn }: Rule,
): ClusterEvent | undefined {
  return codes
    .flatMap((code) => last.get(code) ?? [])
    .filter(({ untilWallMs }) => atWallMs <= untilWallMs)
    .map(({ event }) => event)
    .filter((event) => (!isOwn && !OWN_ONLY.includes(event.code)) || event.node === node)
    .filter((event) => atWallMs - event.atWallMs <= withinMs)
    .reduce<ClusterEvent | undefined>(
      (a, b) => (a === undefined || b.atWallMs >= a.atWallMs ? b : a),
      undefined,
    );
}

/** Finds a cause on the other node that clock error has dated a moment after its effect. */
function findLate(
  events: readonly ClusterEvent[],
  index: number,
  { codes, isOwn }: Rule,
): ClusterEvent | undefined {
  const event = events[index];
  if (event === undefined || isOwn) return undefined;
  for (const later of events.slice(index + 1, index + 20)) {
    if (later.atWallMs - event.atWallMs > CLOCK_ERROR_MS) return undefined;
    const isOther =
      later.node !== event.node && codes.includes(later.code) && !OWN_ONLY.includes(later.code);
    if (isOther && mayCause(later)) return later;
  }
  return undefined;
}
