/**
 * In a split brain both hosts hold the address, and each one's service watch sees only that host.
 * A host that is cut off finds that it serves nobody, although its peer serves everybody. So only
 * one host speaks for the clients, from the takeover until the split ends:
 *
 * 1. the one that has clients at the end, if the other has none;
 * 2. otherwise the one that took over, if the gateway answered it;
 * 3. otherwise the old owner.
 */
import type { ClusterEvent, NodeName, ResourceId } from "../model/index.ts";
import { numberOf, readOperation } from "./read-facts.ts";

/** Once the hosts have met, they agree on the owner and on the clients within this time. */
const SETTLED_MS = 3000;
/** No count shows that a host has missed its clients for a shorter time. */
const MISSED_MS = 3000;

/** A time in which one host does not speak for the clients. */
interface CutOff {
  /** The start of an address by a host whose peer may still hold it, or else its drop. */
  readonly takeover: ClusterEvent;
  /** True if the host that took over speaks, and false if the old owner does. */
  readonly isTakerReached: boolean;
  /** The last contact of the hosts. */
  readonly fromWallMs: number;
  /** Infinite while the split lasts. */
  readonly untilWallMs: number;
}

/** The events, with the reports of outages corrected that are about a host that was cut off. */
export function withoutCutOffReports(
  events: readonly ClusterEvent[],
  addresses: readonly ResourceId[],
): readonly ClusterEvent[] {
  const starts = events.filter(({ code }) => code === "clientsUnserved");
  const cuts = starts.length === 0 ? [] : listCutOffs(events, addresses);
  return starts.reduce((corrected, start) => {
    const node = start.fields["node"] ?? start.node;
    const cut = cuts.findLast((one) => isCutOffIn(one, node, start.atWallMs));
    // What the other host reports while they are apart, it also follows to its true end.
    const isOfSpeaker = start.node !== node && start.atWallMs < (cut?.untilWallMs ?? 0);
    return cut === undefined || isOfSpeaker ? corrected : overrule(corrected, start, cut);
  }, events);
}

/** True if what this host saw of its clients at that time does not count. */
export function wasCutOff(
  events: readonly ClusterEvent[],
  addresses: readonly ResourceId[],
  { node, atWallMs }: Pick<ClusterEvent, "node" | "atWallMs">,
): boolean {
  return listCutOffs(events, addresses).some((cut) => isCutOffIn(cut, node, atWallMs));
}

/**
 * True if a host was serving clients when it met its peer again, after the event at `index`.
 * `apartFromMs`: the time at which they gave each other up.
 */
export function hasClientsAtMeeting(
  events: readonly ClusterEvent[],
  index: number,
  isOfHost: (event: ClusterEvent) => boolean,
  apartFromMs = -Infinity,
): boolean {
  const meeting = events.slice(index).find((event) => isOfHost(event) && isMeeting(event));
  if (meeting === undefined || meeting.atWallMs - apartFromMs < MISSED_MS) return false;
  return meeting.fields["hasClients"] === "true" && !("missedClients" in meeting.fields);
}

function isCutOffIn(cut: CutOff, node: NodeName, atWallMs: number): boolean {
  const speaks = (node === cut.takeover.node) === cut.isTakerReached;
  return !speaks && atWallMs >= cut.fromWallMs && atWallMs <= cut.untilWallMs + SETTLED_MS;
}

/** Of a cut-off host's outage there remains the time before the takeover, and after the split. */
function overrule(
  events: readonly ClusterEvent[],
  start: ClusterEvent,
  { takeover, isTakerReached, untilWallMs }: CutOff,
): readonly ClusterEvent[] {
  const own = events.slice(events.indexOf(start)).filter(({ node }) => node === start.node);
  const end = own.find(({ code }) => code === "clientsServed" || code === "agentStarted");
  const isOver = end !== undefined && end.atWallMs <= untilWallMs + SETTLED_MS;
  const isBeforeTakeover = isTakerReached && start.atWallMs < takeover.atWallMs;
  if (isBeforeTakeover && end !== undefined && end.atWallMs <= takeover.atWallMs) return events;
  // Only the DC logs. After the meeting it goes on with an outage that it has begun.
  const elected = start.atWallMs >= untilWallMs ? start : own.find(isElection);
  const resumed = !isOver && (elected?.fields["dc"] ?? start.node) === start.node && elected;
  const { failedMsAgo: _failed, servedMsAgo: _served, ...cause } = start.fields;
  return events.flatMap((event): readonly ClusterEvent[] => {
    if (event === resumed) {
      const again = { ...start, atWallMs: event.atWallMs, fields: cause };
      return event === start ? [again] : [event, again];
    }
    if (event === start) return isBeforeTakeover ? [start] : [];
    if (event === end) return isOver && end.code === "clientsServed" ? [] : [end];
    if (event !== takeover || !isBeforeTakeover) return [event];
    return [takeover, { ...takeover, code: "clientsServed", fields: {} }];
  });
}

function listCutOffs(
  events: readonly ClusterEvent[],
  addresses: readonly ResourceId[],
): readonly CutOff[] {
  const takeovers = listTakeovers(events, addresses);
  const cuts = takeovers.map(({ loss, takeover, isUnheard }, turn) => {
    const index = events.indexOf(takeover);
    const next = takeovers[turn + 1]?.takeover;
    const isOfTaker = ({ node }: ClusterEvent): boolean => node === takeover.node;
    const [hasTakerClients, hasOwnerClients] = [true, false].map((isTaker) =>
      hasClientsAtMeeting(events, index, (event) => isOfTaker(event) === isTaker),
    );
    const isClear = hasTakerClients !== hasOwnerClients;
    return {
      takeover,
      isTakerReached: isClear ? hasTakerClients === true : !isUnheard,
      fromWallMs: loss.atWallMs - numberOf(loss, "silentForMs"),
      untilWallMs: Math.min(next?.atWallMs ?? Infinity, findEndMs(takeover, events.slice(index))),
    };
  });
  return [...findEarlierCutOff(events, addresses), ...cuts];
}

/** A split that began before the first of the events shows in the host that gives way after it. */
function findEarlierCutOff(
  events: readonly ClusterEvent[],
  addresses: readonly ResourceId[],
): readonly CutOff[] {
  const ring = events.find(({ code }) => code === "ringChanged");
  if (ring === undefined || !isMeeting(ring)) return [];
  const drop = events.find(
    ({ code, atWallMs, fields: { resources = "" } }) =>
      code === "resourcesDropped" &&
      Math.abs(atWallMs - ring.atWallMs) <= SETTLED_MS &&
      resources.split(" ").some((id) => addresses.includes(id)),
  );
  const span = { fromWallMs: -Infinity, untilWallMs: ring.atWallMs };
  return drop === undefined ? [] : [{ takeover: drop, isTakerReached: false, ...span }];
}

/** The first start of an address by a host that is alone, and that did not have it before. */
function listTakeovers(events: readonly ClusterEvent[], addresses: readonly ResourceId[]) {
  const alone = new Map<NodeName, { readonly loss: ClusterEvent; readonly isUnheard: boolean }>();
  return events.flatMap((event) => {
    const { node, code, fields } = event;
    if (isMeeting(event)) alone.delete(node);
    else if (code === "ringChanged") alone.set(node, { loss: event, isUnheard: false });
    const known = alone.get(node);
    if (known === undefined) return [];
    if (code === "takeoverAllowed") alone.set(node, { ...known, isUnheard: "reach" in fields });
    const { operation, resource = "", isActive } = readOperation(event) ?? {};
    if (operation !== "start" || !isActive || !addresses.includes(resource)) return [];
    const { reason, peerHad = "" } = known.loss.fields;
    if (reason !== "started" && !peerHad.split(" ").includes(resource)) return [];
    alone.delete(node);
    return [{ ...known, takeover: event }];
  });
}

/** A split ends when the hosts meet, or when the one that took over no longer has the address. */
function findEndMs(takeover: ClusterEvent, later: readonly ClusterEvent[]): number {
  let heardAtMs = takeover.atWallMs;
  for (const event of later) {
    const { code, node, atWallMs, fields } = event;
    if (isMeeting(event)) return atWallMs;
    if (node !== takeover.node) continue;
    const isStop =
      fields["operation"] === "stop" && fields["resource"] === takeover.fields["resource"];
    if (isStop) return atWallMs;
    const hasBooted =
      code === "agentStarted" && atWallMs - numberOf(event, "bootedMsAgo") > heardAtMs;
    if (hasBooted) return heardAtMs;
    // Other events may come a moment before an agent reports its start.
    if (code === "agentStarted" || readOperation(event) !== null) heardAtMs = atWallMs;
  }
  return Infinity;
}

function isMeeting({ code, fields }: ClusterEvent): boolean {
  return code === "ringChanged" && fields["reason"] === "joined";
}

function isElection({ code }: ClusterEvent): boolean {
  return code === "dcChanged";
}
