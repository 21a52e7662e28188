/** The times in which an agent saw the service, and those in which there was no standby. */
import type { ClusterEvent, EventCode, NodeName } from "../model/index.ts";
import type { OutageFacts } from "./find-outages.ts";
import type { Period } from "./periods.ts";
import { membersOf, numberOf, readState } from "./read-facts.ts";

/** Events that only an agent at work logs. Others may come a moment before it reports its start. */
const SIGNS_OF_LIFE: ReadonlySet<EventCode> = new Set([
  "cibCommitted",
  "clientConditionChanged",
  "clientsServed",
  "clientsUnserved",
  "commandGiven",
  "dcChanged",
  "deploymentEnded",
  "operationFinished",
  "restarting",
  "ringChanged",
  "stopping",
  "transitionFinished",
]);

/** One run of an agent. */
interface Run {
  /** Since when it has had the service or met its peer; null: it does not know what clients get. */
  readonly seesFromMs: number | null;
  readonly aliveAtMs: number;
  /** False while it has reported that it could not take over. */
  readonly isReady: boolean;
}

/** What the events so far show. */
export interface Presence {
  readonly runs: ReadonlyMap<NodeName, Run>;
  /** The times in which former runs saw the service. */
  readonly seen: readonly Period[];
  /** The last one is infinite while it lasts. */
  readonly withoutStandby: readonly Period[];
  /** False in a new cluster, until it has started the service. */
  readonly hasService: boolean;
  readonly isApart: boolean;
  readonly hasNodeInStandby: boolean;
}

/** Before the first event. */
export const NO_PRESENCE: Presence = {
  runs: new Map(),
  seen: [],
  withoutStandby: [],
  hasService: false,
  isApart: false,
  hasNodeInStandby: false,
};

/** Takes further events, in their order. */
export function followPresence(
  before: Presence,
  events: readonly ClusterEvent[],
  facts: OutageFacts,
): Presence {
  const runs = new Map(before.runs);
  const [seen, withoutStandby] = [[...before.seen], [...before.withoutStandby]];
  let { hasService, isApart, hasNodeInStandby } = before;
  for (const event of events) {
    const { code, node, atWallMs, fields } = event;
    const run = runs.get(node);
    const serves = isServing(event, facts);
    const isMeeting = code === "ringChanged" && membersOf(event).length > 1;
    // The oldest events have been dropped, if the record does not begin with a start.
    const isOlder = run === undefined && isSignOfLife(event);
    hasService ||= serves || isOlder;
    if (code === "agentStarted") {
      if (run !== undefined) seen.push(...endRun(run, event));
      runs.set(node, { seesFromMs: null, aliveAtMs: atWallMs, isReady: true });
    } else if (code === "standbyJudged" && run !== undefined) {
      runs.set(node, { ...run, isReady: fields["isReady"] === "true" });
    } else if (isSignOfLife(event)) {
      const sees = serves || isOlder || (isMeeting && hasService);
      const seesFromMs = run?.seesFromMs ?? (sees ? atWallMs : null);
      runs.set(node, { seesFromMs, aliveAtMs: atWallMs, isReady: run?.isReady ?? true });
    }
    if (code === "ringChanged") isApart = !isMeeting;
    const standby = code === "cibCommitted" ? fields["standby"] : undefined;
    if (standby !== undefined) hasNodeInStandby = standby !== "-";
    const isWithout = isApart || hasNodeInStandby || [...runs.values()].some((one) => !one.isReady);
    const last = withoutStandby.at(-1);
    if (last?.untilWallMs !== Infinity) {
      if (isWithout) withoutStandby.push({ fromWallMs: atWallMs, untilWallMs: Infinity });
    } else if (!isWithout) withoutStandby.splice(-1, 1, { ...last, untilWallMs: atWallMs });
  }
  return { runs, seen, withoutStandby, hasService, isApart, hasNodeInStandby };
}

/** The times in which an agent saw the service. That of `localNode` still runs. */
export function listSeen({ runs, seen }: Presence, localNode: NodeName): readonly Period[] {
  const present = [...runs].flatMap(([node, run]) =>
    toSeen(run, node === localNode ? Infinity : run.aliveAtMs),
  );
  return [...seen, ...present];
}

/** A new agent knows until when the former one ran, which may be long after its last event. */
function endRun(run: Run, start: ClusterEvent): readonly Period[] {
  const aliveMsAgo = numberOf(start, "formerAliveMsAgo");
  return toSeen(run, Math.max(run.aliveAtMs, aliveMsAgo > 0 ? start.atWallMs - aliveMsAgo : 0));
}

function toSeen({ seesFromMs }: Run, untilWallMs: number): readonly Period[] {
  return seesFromMs === null ? [] : [{ fromWallMs: seesFromMs, untilWallMs }];
}

function isSignOfLife({ code, fields }: ClusterEvent): boolean {
  return SIGNS_OF_LIFE.has(code) && fields["reason"] !== "started";
}

/** True if the event shows an address on its node, or any resource in a cluster without one. */
function isServing(event: ClusterEvent, { addresses = [], topLevelOf }: OutageFacts): boolean {
  const end = readState(event);
  if (end?.isActive !== true) return false;
  // A resource that has been deleted may have been an address.
  const isDeleted = topLevelOf(end.resource) === null;
  return addresses.length === 0 || isDeleted || addresses.includes(end.resource);
}
