/**
 * Adds the outages in which nothing has stopped or moved: the host that keeps an address is paused
 * or cut off, or a large share of the clients gets errors. Mail has other messages for them.
 */
import { type ClusterEvent, type EventCode, type NodeName, withoutNumber } from "../model/index.ts";
import { wasCutOff } from "./cut-off-hosts.ts";
import { findOutages, type Outage, type OutageFacts, placesBefore } from "./find-outages.ts";
import { isHostPause, onsetOfPause } from "./paused-observers.ts";
import { listGaps, toPeriod } from "./periods.ts";
import { isPartialBegin, numberOf, readState } from "./read-facts.ts";

/** TCP bridges a shorter time. */
const BRIDGED_MS = 1000;
/** Two views of one outage differ by this much at its edges. */
const EDGE_MS = 5000;
/** Events after which the watch may have left a partial outage without a word. */
const ENDS: readonly EventCode[] = [
  "clientConditionChanged",
  "clientsServed",
  "clientsUnserved",
  "ringChanged",
];

type Absence = Omit<Outage, "resource" | "node">;

/** Finds all outages in ordered events, in the order in which they began. */
export function findAllOutages(
  events: readonly ClusterEvent[],
  facts: OutageFacts,
): readonly Outage[] {
  const all = [...findOutages(events, facts)];
  for (const outage of findAbsences(events, facts)) {
    const same = all.filter(({ resource }) => resource === outage.resource);
    all.push(...cutOut(outage, same));
  }
  const ofClients = all.filter(({ resource }) => facts.isMain?.(resource) ?? true);
  const partial = findPartial(events, facts).flatMap((one) => cutOut(one, ofClients));
  return [...all, ...partial].toSorted((a, b) => a.fromWallMs - b.fromWallMs);
}

/** The times in which a host had an address, and clients could not reach it. */
function findAbsences(events: readonly ClusterEvent[], facts: OutageFacts): readonly Outage[] {
  const places = placesBefore(events, facts);
  const found: Outage[] = [];
  const losses = new Map<NodeName, ClusterEvent>();
  /** By address, the absence that a dead link has begun. */
  const unlinked = new Map<string, Outage>();
  const toOutage = (address: string, node: NodeName, absence: Absence): Outage => {
    return { resource: facts.topLevelOf(address)?.id ?? address, node, ...absence };
  };
  for (const event of events) {
    const { id, node, code, atWallMs, fields } = event;
    const end = readState(event);
    if (end?.isActive) places.set(withoutNumber(end.resource), new Set([node]));
    else if (end !== null) places.get(withoutNumber(end.resource))?.delete(node);
    // A host that has taken over had no clients to miss before.
    if (end?.operation === "start" && facts.addresses?.includes(end.resource)) losses.delete(node);
    const isOfLink = (address: string): boolean =>
      code === "linkChanged" && fields["nic"] === facts.nics?.get(address);
    for (const [address, open] of unlinked) {
      const isUp = isOfLink(address) && node === open.node && fields["isUp"] === "true";
      if (!isUp && places.get(address)?.has(open.node)) continue;
      found.push({ ...open, untilWallMs: atWallMs, endedBy: id });
      unlinked.delete(address);
    }
    const absence = readPause(event) ?? readCut(event, losses);
    if (absence === null && fields["isUp"] !== "false") continue;
    for (const address of facts.addresses?.filter((one) => places.get(one)?.has(node)) ?? []) {
      const open = { fromWallMs: atWallMs, untilWallMs: null, unsureMs: 0, endedBy: null };
      if (absence !== null) found.push(toOutage(address, node, absence));
      else if (isOfLink(address) && !unlinked.has(address))
        unlinked.set(address, toOutage(address, node, { ...open, shownBy: id }));
    }
  }
  return [...found, ...unlinked.values()].filter(
    ({ fromWallMs, untilWallMs }) => (untilWallMs ?? Infinity) - fromWallMs >= BRIDGED_MS,
  );
}

function readPause(event: ClusterEvent): Absence | null {
  if (!isHostPause(event)) return null;
  const { fromWallMs, sureFromMs } = onsetOfPause(event);
  const ids = { shownBy: event.id, endedBy: event.id };
  return { fromWallMs, untilWallMs: event.atWallMs, unsureMs: sureFromMs - fromWallMs, ...ids };
}

/** The cut of a host whose clients stayed away. Keeps the last ring of each node in `losses`. */
function readCut(event: ClusterEvent, losses: Map<NodeName, ClusterEvent>): Absence | null {
  const { id, node, code, atWallMs, fields } = event;
  if (code !== "ringChanged") return null;
  const loss = losses.get(node);
  losses.set(node, event);
  if (!("missedClients" in fields) || loss?.fields["reason"] !== "tokenLost") return null;
  const fromWallMs = loss.atWallMs - numberOf(loss, "silentForMs");
  const span = { fromWallMs, untilWallMs: atWallMs, unsureMs: atWallMs - fromWallMs };
  return { ...span, shownBy: id, endedBy: id };
}

/** Agents that restart forget such an outage. It ends with the ring, unless its end is told. */
function findPartial(events: readonly ClusterEvent[], facts: OutageFacts): readonly Outage[] {
  const all: Outage[] = [];
  let isEndDue = false;
  for (const event of events) {
    const { id, code, atWallMs, fields } = event;
    const last = all.at(-1);
    const isEnd = isEndDue && code === "clientConditionChanged" && fields["before"] === "partial";
    if (last !== undefined && (isEnd || (last.untilWallMs === null && ENDS.includes(code)))) {
      const unsureMs = atWallMs - last.fromWallMs;
      all.splice(-1, 1, { ...last, untilWallMs: atWallMs, unsureMs, endedBy: id });
    }
    if (isEnd) isEndDue = false;
    if (!isPartialBegin(event)) continue;
    const { node = event.node, resource = "" } = fields;
    isEndDue = !wasCutOff(events, facts.addresses ?? [], { node, atWallMs });
    const beganAtMs = atWallMs - numberOf(event, "failedMsAgo");
    const fromWallMs = Math.max(beganAtMs, all.at(-1)?.untilWallMs ?? beganAtMs);
    const open = { fromWallMs, untilWallMs: null, unsureMs: 0, shownBy: id, endedBy: null };
    if (isEndDue) all.push({ resource: facts.address ?? resource, node, ...open });
  }
  return all;
}

/** The parts of an outage that the known ones leave, unless they are only its edges. */
function cutOut(outage: Outage, known: readonly Outage[]): readonly Outage[] {
  const period = toPeriod(outage);
  const near = known
    .map(toPeriod)
    .filter(({ fromWallMs }) => fromWallMs < period.untilWallMs + BRIDGED_MS)
    .filter(({ untilWallMs }) => untilWallMs > period.fromWallMs - BRIDGED_MS);
  if (near.length === 0) return [outage];
  return listGaps(period, near).flatMap(({ fromWallMs, untilWallMs }): readonly Outage[] => {
    if (untilWallMs === Infinity) return [{ ...outage, fromWallMs }];
    const unsureMs = untilWallMs - fromWallMs;
    const endedBy = known.find((one) => one.fromWallMs === untilWallMs)?.shownBy ?? outage.endedBy;
    return unsureMs > EDGE_MS ? [{ ...outage, fromWallMs, untilWallMs, unsureMs, endedBy }] : [];
  });
}
