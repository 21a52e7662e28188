/** The outages that follow from the events of both nodes. */
import { identifyServer, isSupportAgent } from "../../../base/index.ts";
import {
  type Cib,
  type ClusterEvent,
  type ClusterStatus,
  isAddressAgent,
  listPrimitives,
  type NodeName,
  type Primitive,
  parseServiceCause,
  primitivesOf,
  type ResourceId,
  type ServiceOutcome,
  type WatchTarget,
  withoutNumber,
} from "../model/index.ts";
import { hasClientsAtMeeting, withoutCutOffReports } from "./cut-off-hosts.ts";
import { renderSeconds } from "./event-words.ts";
import { findUnheardTakeover, hasServedThroughSplit } from "./healed-splits.ts";
import { findUnseenOnset, isHostPause, type Onset, onsetOfPause } from "./paused-observers.ts";
import { isCommand, isFoundStopped, numberOf, readState } from "./read-facts.ts";

// An outage, and its length as far as it is known.

/** A length is given as a range if more than this is unsure, and more than a tenth of it. */
const RANGE_LEAST_MS = 500;
/** A shorter lower bound is left out. */
const BOUND_LEAST_MS = 100;

/** The longest time that clients can have been without service. */
export interface Span {
  /** The last moment at which all was known to be well. */
  readonly fromWallMs: number;
  /** Null: it is not over. */
  readonly untilWallMs: number | null;
  /** Clients may have been served for this much of the time. */
  readonly unsureMs: number;
}

/** A period in which a previously active resource was down, or did not serve its clients. */
export interface Outage extends Span {
  /** A resource of the top level of the configuration, such as a group. */
  readonly resource: ResourceId;
  /** The node that had it. */
  readonly node: NodeName;
  /** Ids of the events that showed the beginning and the end. */
  readonly shownBy: string;
  readonly endedBy: string | null;
}

/** The latest moment at which an outage can have begun. It decides what belongs together. */
export function sureFromMs({ fromWallMs, unsureMs }: Span): number {
  return fromWallMs + unsureMs;
}

/** The span of one or more outages that overlap. */
export function joinSpans(spans: readonly Span[]): Span {
  const fromWallMs = Math.min(...spans.map((one) => one.fromWallMs));
  const ends = spans.map((one) => one.untilWallMs);
  const unsureMs = Math.min(...spans.map(sureFromMs)) - fromWallMs;
  const untilWallMs = ends.every((end) => end !== null) ? Math.max(...ends) : null;
  return { fromWallMs, untilWallMs, unsureMs };
}

/** `1.1 s`, `between 1.0 s and 11 s` or `up to 3.2 s`. A single figure is the upper bound. */
export function renderLength(mostMs: number, unsureMs: number): string {
  const [least, most] = [renderSeconds(mostMs - unsureMs), renderSeconds(mostMs)];
  if (unsureMs <= RANGE_LEAST_MS || 10 * unsureMs <= mostMs || least === most) return most;
  return mostMs - unsureMs < BOUND_LEAST_MS ? `up to ${most}` : `between ${least} and ${most}`;
}

// Times in which a resource was down, according to the events of both nodes: from the last moment
// at which it was known to be good to the first one at which it was active again. With them come
// the times in which it ran and did not serve.

/** The place of a resource in the configuration. */
interface TopLevel {
  readonly id: ResourceId;
  /** Copies may be active on both nodes. */
  readonly isClone: boolean;
  /** True if the cluster has addresses, and this is none: it leads no client to its node. */
  readonly isAside?: boolean;
}

/** Facts that the events do not contain. */
export interface OutageFacts {
  /** Null: the resource is no longer in the configuration. */
  readonly topLevelOf: (resource: ResourceId) => TopLevel | null;
  /** Nodes on which each resource is active after the last event. */
  readonly activeNow: ReadonlyMap<ResourceId, readonly NodeName[]>;
  /** The first address of the service, or its group. Absent: there is none. */
  readonly address?: ResourceId | undefined;
  /** The primitives that are addresses. */
  readonly addresses?: readonly ResourceId[];
  /** The interface of each of them that has one configured. */
  readonly nics?: ReadonlyMap<ResourceId, string | undefined>;
  /** True for the first address and for a server, at the top level. Absent: true for all. */
  readonly isMain?: (resource: ResourceId) => boolean;
}

/** The nodes on which each resource is active, and the open outages; updated event by event. */
interface Picture {
  readonly facts: OutageFacts;
  readonly active: Map<ResourceId, Set<NodeName>>;
  /** By resource, and for a clone by node too. */
  readonly open: Map<string, Outage>;
  readonly outages: Outage[];
  /** Nodes that were lost, for as long as their fate is unknown. */
  readonly lost: Map<NodeName, Loss>;
  /** Time since which clients have waited for a server, by resource and node. */
  readonly waiting: Map<string, number>;
  /** The last event of each node, and the last start of its agent. */
  readonly heardAtMs: Map<NodeName, number>;
  readonly starts: Map<NodeName, AgentStart>;
  /** The peer of each node that is in a ring of two, and is not being stopped. */
  readonly peers: Map<NodeName, NodeName>;
  /** The last pause of each host. */
  readonly pauses: Map<NodeName, HostPause>;
  /** The keys of open outages in which the resource could not be checked: it may have served. */
  readonly unchecked: Set<string>;
}

interface HostPause extends Onset {
  readonly untilWallMs: number;
  /** True if the host has lost its addresses by it. */
  readonly hasLapsed: boolean;
}

interface AgentStart {
  readonly event: ClusterEvent;
  /** No agent ran then: the boot of the host, if it has booted. */
  readonly absentAtMs: number;
  readonly hasMetPeer?: boolean;
}

interface Loss {
  readonly shownBy: ClusterEvent;
  /** The node was heard until then. */
  readonly atWallMs: number;
  /** Its resources may have served until then, because the takeover was held back. */
  readonly heldUntilMs: number;
  readonly had: readonly ResourceId[];
  /** The nodes met again; null: not yet. */
  readonly backAtMs: number | null;
  /** True if somebody has given a command since then. */
  readonly hasCommandFollowed?: boolean;
}

/** Operations by which a resource comes to a node. */
const COMES: ReadonlySet<string> = new Set(["start", "migrate_from"]);

/** A node that is back has probed its resources within this time. */
const LOOKED_WITHIN_MS = 30_000;
/** A host has dealt with the addresses that it lost in a pause within this time. */
const RESUMED_WITHIN_MS = 10_000;

/** Finds the outages in ordered events, in the order in which they began. */
export function findOutages(
  events: readonly ClusterEvent[],
  facts: OutageFacts,
): readonly Outage[] {
  const picture: Picture = {
    facts,
    active: placesBefore(events, facts),
    open: new Map(),
    outages: [],
    lost: new Map(),
    waiting: new Map(),
    heardAtMs: new Map(),
    starts: new Map(),
    peers: new Map(),
    pauses: new Map(),
    unchecked: new Set(),
  };
  for (const event of events) takeEvent(picture, event);
  noteNeverTakenOver(picture);
  const open = [...picture.open].flatMap(([key, one]) => (picture.unchecked.has(key) ? [] : one));
  const all = withUnseenTime([...withoutSplits(picture, events), ...open], events);
  const known = all.filter(
    ({ resource, untilWallMs }) => untilWallMs !== null || facts.topLevelOf(resource) !== null,
  );
  const reports = withoutCutOffReports(events, facts.addresses ?? []);
  const unserved = findUnserved(reports, facts.address ?? null);
  const joined = joinOverlapping(blameFailures(known, unserved, events));
  return joined.toSorted((a, b) => a.fromWallMs - b.fromWallMs);
}

/**
 * In a split brain clients miss only a server that starts after its address. They miss nothing if
 * they have not followed the takeover. A host that is cut off may notice nothing of it, so the time
 * before the takeover stays on record, as unsure, unless the old host is seen to have clients.
 */
function withoutSplits({ outages, facts }: Picture, events: readonly ClusterEvent[]) {
  const losses = new Map(
    events
      .filter(({ code }) => code === "ringChanged" || code === "agentStarted")
      .map((one) => [one.id, one]),
  );
  const isOfAddress = ({ fields }: ClusterEvent): boolean =>
    fields["operation"] === "start" && facts.addresses?.includes(fields["resource"] ?? "") === true;
  return outages.flatMap((outage): readonly Outage[] => {
    const loss = losses.get(outage.shownBy);
    if (loss === undefined) return [outage];
    const end = events.findIndex(({ id }) => id === outage.endedBy);
    const unheard = findUnheardTakeover(events, events.indexOf(loss), end);
    if (unheard === "undecided") return [];
    if (!hasServedThroughSplit(events, loss, outage)) return [outage];
    if (unheard === "decided") return [];
    const starts = events.slice(events.indexOf(loss), end + 1).filter(isOfAddress);
    const [first] = starts;
    const isOfOldHost = ({ node }: ClusterEvent): boolean => node === outage.node;
    const hasKeptClients = hasClientsAtMeeting(events, end, isOfOldHost, loss.atWallMs);
    if (loss.code === "ringChanged" && !hasKeptClients) {
      const untilMs = first?.atWallMs ?? outage.untilWallMs ?? outage.fromWallMs;
      return [{ ...outage, unsureMs: Math.max(outage.unsureMs, untilMs - outage.fromWallMs) }];
    }
    if (first === undefined || starts.at(-1)?.id === outage.endedBy) return [];
    return [{ ...outage, fromWallMs: first.atWallMs, unsureMs: 0 }];
  });
}

/** Adds the time in which the host that took over was paused itself, and so saw nothing. */
function withUnseenTime(outages: readonly Outage[], events: readonly ClusterEvent[]) {
  if (!events.some(({ code }) => code === "paused")) return outages;
  const losses = new Map(
    events.flatMap((one) => (one.code === "ringChanged" ? [[one.id, one]] : [])),
  );
  return outages.map((outage): Outage => {
    const loss = losses.get(outage.shownBy);
    const isTakenOver = loss !== undefined && loss.node !== outage.node;
    const onset = isTakenOver ? findUnseenOnset(events, loss, outage.node) : null;
    if (onset === null || onset.fromWallMs >= outage.fromWallMs) return outage;
    const unsureMs = Math.min(onset.sureFromMs, sureFromMs(outage)) - onset.fromWallMs;
    return { ...outage, fromWallMs: onset.fromWallMs, unsureMs };
  });
}

/** Where each resource was active before the events: by its first event, or else as now. */
export function placesBefore(
  events: readonly ClusterEvent[],
  { activeNow }: OutageFacts,
): Map<ResourceId, Set<NodeName>> {
  const active = new Map<ResourceId, Set<NodeName>>();
  const seen = new Set<string>();
  const note = (resource: string, node: NodeName, wasActive: boolean): void => {
    const key = `${resource} ${node}`;
    if (seen.has(key)) return;
    seen.add(key);
    if (wasActive) active.set(resource, (active.get(resource) ?? new Set()).add(node));
  };
  for (const event of events) {
    const end = readState(event);
    // Only an active resource is stopped or has a recurring monitor.
    if (end !== null) {
      const wasActive = end.isRecurring || end.operation === "stop";
      note(withoutNumber(end.resource), event.node, wasActive);
    }
    const { peerHad, peer } = event.fields;
    for (const id of wordsOf(peerHad)) note(withoutNumber(id), peer ?? "", true);
  }
  for (const [resource, nodes] of activeNow) {
    for (const node of nodes) note(withoutNumber(resource), node, true);
  }
  return active;
}

function takeEvent(picture: Picture, event: ClusterEvent): void {
  const { node, atWallMs } = event;
  noteAgentStart(picture, event);
  noteLosses(picture, event);
  noteCeded(picture, event);
  noteGivenWay(picture, event);
  noteLinkDown(picture, event);
  noteWaiting(picture, event);
  noteUnitRestart(picture, event);
  notePause(picture, event);
  const end = readState(event);
  if (end === null) return;
  const resource = withoutNumber(end.resource);
  if (event.code === "operationRepaired") {
    const goodUntilMs = atWallMs - numberOf(event, "lastGoodMsAgo");
    const failedAtMs = atWallMs - numberOf(event, "ranForMs");
    const down = { resource, node, atWallMs: goodUntilMs, failedAtMs };
    if (goodUntilMs < atWallMs) noteDown(picture, down, event);
  }
  const isUnchecked = event.fields["wasShort"] === "true";
  if (end.isActive && !isUnchecked && event.fields["waitsForDisk"] !== "true") {
    // A node that starts a lost node's resource has made sure that it is gone there.
    if (end.operation === "start") giveUpLost(picture, { resource, node });
    if (end.operation === "start") giveUpUnseen(picture, { resource, node });
    if (COMES.has(end.operation)) leaveOthers(picture, resource);
    findAgain(picture, { resource, node });
    noteUp(picture, { resource, node, atWallMs }, event);
  } else if (end.operation !== "stop" || !end.isFailure) {
    if (end.operation === "stop") noteSurvived(picture, { resource, node });
    const loss = lossOf(picture, { resource, node, atWallMs });
    const goodMsAgo = numberOf(event, "lastGoodMsAgo") || numberOf(event, "ranForMs");
    // A server that hangs was seen to be good long ago, but clients have waited for less.
    const waitingAtMs = picture.waiting.get(`${resource} ${node}`);
    const goodUntilMs = loss?.atWallMs ?? Math.max(atWallMs - goodMsAgo, waitingAtMs ?? -Infinity);
    // A monitor shows that the resource is down, but not since when.
    const foundAtMs = waitingAtMs ?? atWallMs - numberOf(event, "ranForMs");
    const failedAtMs = end.operation === "monitor" ? foundAtMs : (loss?.heldUntilMs ?? goodUntilMs);
    // What is found stopped after a boot was down before it, as after a power cut.
    const start =
      isFoundStopped(event) && loss === undefined ? picture.starts.get(node) : undefined;
    const isFound =
      start !== undefined &&
      start.absentAtMs < start.event.atWallMs &&
      atWallMs - start.event.atWallMs < LOOKED_WITHIN_MS;
    const down = {
      resource,
      node,
      ...(isFound ? { atWallMs: start.absentAtMs } : { atWallMs: goodUntilMs, failedAtMs }),
    };
    noteDown(picture, { ...down, isUnchecked }, loss?.shownBy ?? event);
  }
}

function notePause({ pauses }: Picture, event: ClusterEvent): void {
  const { code, node, atWallMs } = event;
  if (isHostPause(event)) {
    pauses.set(node, { ...onsetOfPause(event), untilWallMs: atWallMs, hasLapsed: false });
  }
  const pause = pauses.get(node);
  if (pause === undefined) return;
  const isOver = atWallMs - pause.untilWallMs > RESUMED_WITHIN_MS || code === "addressAnnounced";
  if (isOver) pauses.delete(node);
  else if (code === "leaseLost" || code === "resourcesDropped") {
    pauses.set(node, { ...pause, hasLapsed: true });
  }
}

/** What a host lost in a pause has been down since then, although it notices that afterwards. */
function sincePause({ pauses }: Picture, down: Down): Down {
  const pause = pauses.get(down.node);
  if (pause?.hasLapsed !== true || down.atWallMs < pause.fromWallMs) return down;
  return { ...down, atWallMs: pause.fromWallMs, failedAtMs: pause.sureFromMs };
}

function noteAgentStart({ heardAtMs, starts }: Picture, event: ClusterEvent): void {
  const { code, node, atWallMs } = event;
  if (code === "agentStarted") {
    const bootedAtMs = atWallMs - numberOf(event, "bootedMsAgo");
    const hasBooted = bootedAtMs > (heardAtMs.get(node) ?? atWallMs);
    starts.set(node, { event, absentAtMs: hasBooted ? bootedAtMs : atWallMs });
  }
  // Other events may come a moment before an agent reports its start.
  if (code === "agentStarted" || readState(event) !== null) heardAtMs.set(node, atWallMs);
  // From now on the loss of the other node is seen.
  const start = code === "ringChanged" && event.fields["reason"] === "joined" && starts.get(node);
  if (start) starts.set(node, { ...start, hasMetPeer: true });
}

/** Both nodes were off, and the one that is back first starts what the other one had. */
function giveUpUnseen(picture: Picture, { resource, node }: Pick<Change, "resource" | "node">) {
  const start = picture.starts.get(node);
  if (start === undefined || start.hasMetPeer || picture.facts.topLevelOf(resource)?.isClone)
    return;
  for (const other of [...(picture.active.get(resource) ?? [])].filter((one) => one !== node)) {
    const atWallMs = Math.max(start.absentAtMs, picture.heardAtMs.get(other) ?? 0);
    noteDown(picture, { resource, node: other, atWallMs }, start.event);
  }
}

/** A restart by systemd without a handover is no failure, but clients notice it. */
function noteUnitRestart(picture: Picture, event: ClusterEvent): void {
  const { code, node, atWallMs, fields } = event;
  const fromMs = atWallMs - numberOf(event, "downMs");
  if (code !== "unitBack" || fromMs === atWallMs) return;
  const resource = withoutNumber(fields["resource"] ?? "");
  noteDown(picture, { resource, node, atWallMs: fromMs, failedAtMs: fromMs }, event);
  noteUp(picture, { resource, node, atWallMs }, event);
}

/** The end of a split brain proves that the peer serves, although its events cannot arrive. */
function noteCeded({ active, lost }: Picture, event: ClusterEvent): void {
  if (event.code !== "resourcesCeded") return;
  const { atWallMs, fields } = event;
  const { peer = "", resources } = fields;
  const had = wordsOf(resources).map(withoutNumber);
  for (const id of had) active.set(id, (active.get(id) ?? new Set()).add(peer));
  lost.set(peer, { shownBy: event, atWallMs, heldUntilMs: atWallMs, had, backAtMs: null });
}

/** In a ring of two, a node drops only resources that its peer has kept through a split brain. */
function noteGivenWay(
  { active, lost, peers }: Picture,
  { code, node, fields }: ClusterEvent,
): void {
  if (code === "ringChanged" || code === "stopping" || code === "agentStarted") peers.delete(node);
  const joined = code === "ringChanged" && wordsOf(fields["members"]).find((one) => one !== node);
  if (joined) peers.set(node, joined);
  const peer = peers.get(node);
  if (code !== "resourcesDropped" || peer === undefined) return;
  const kept = [...wordsOf(fields["resources"]).map(withoutNumber), ...(lost.get(peer)?.had ?? [])];
  for (const id of kept) active.set(id, (active.get(id) ?? new Set()).add(peer));
  lost.delete(peer);
}

/** Addresses have been down since their link was, although they are dropped only later. */
function noteLinkDown(picture: Picture, event: ClusterEvent): void {
  const { code, node, fields } = event;
  if (code !== "resourcesDropped" || fields["linkDownForMs"] === undefined) return;
  const atWallMs = event.atWallMs - numberOf(event, "linkDownForMs");
  for (const resource of wordsOf(fields["resources"]).map(withoutNumber)) {
    if (picture.facts.addresses?.includes(resource))
      noteDown(picture, { resource, node, atWallMs }, event);
  }
}

function noteLosses({ lost }: Picture, event: ClusterEvent): void {
  const { code, fields } = event;
  const { peer = "", peerHad } = fields;
  if (code === "ringChanged" && peerHad !== undefined) {
    const had = wordsOf(peerHad).map(withoutNumber);
    const atWallMs = event.atWallMs - numberOf(event, "silentForMs");
    lost.set(peer, { shownBy: event, atWallMs, heldUntilMs: atWallMs, had, backAtMs: null });
  }
  for (const [node, loss] of lost) {
    if (loss.backAtMs !== null) {
      if (isCommand(event)) lost.set(node, { ...loss, hasCommandFollowed: true });
      continue;
    }
    if (code === "ringChanged" && fields["reason"] === "joined") {
      lost.set(node, { ...loss, backAtMs: event.atWallMs });
    }
    const isHeld = code === "takeoverAllowed" && loss.heldUntilMs > loss.atWallMs;
    if (event.node !== node && (code === "takeoverWithheld" || isHeld)) {
      lost.set(node, { ...loss, heldUntilMs: event.atWallMs });
    }
  }
}

/** The loss of its node that took a resource away; undefined: something else did. */
function lossOf({ lost }: Picture, { resource, node, atWallMs }: Change): Loss | undefined {
  const loss = lost.get(node);
  if (loss === undefined || !loss.had.includes(resource)) return undefined;
  return atWallMs - (loss.backAtMs ?? atWallMs) < LOOKED_WITHIN_MS ? loss : undefined;
}

/**
 * A resource that may run only once has left the other node when it comes to this one. The events
 * of the last stops are missing if a host was replaced.
 */
function leaveOthers({ active, facts }: Picture, resource: ResourceId): void {
  if (facts.topLevelOf(resource)?.isClone === false) active.delete(resource);
}

/** A resource found active on a lost node has survived or runs again; the others may not. */
function findAgain({ lost }: Picture, { resource, node }: Pick<Change, "resource" | "node">): void {
  const loss = lost.get(node);
  if (loss === undefined) return;
  lost.set(node, { ...loss, had: loss.had.filter((one) => one !== resource) });
}

/** What a command stops after the nodes have met again has run while they were apart. */
function noteSurvived(picture: Picture, stopped: Pick<Change, "resource" | "node">): void {
  if (picture.lost.get(stopped.node)?.hasCommandFollowed === true) findAgain(picture, stopped);
}

function noteWaiting({ waiting }: Picture, event: ClusterEvent): void {
  const { code, node, atWallMs, fields } = event;
  const key = `${withoutNumber(fields["resource"] ?? "")} ${node}`;
  if (code === "serverSlow") waiting.set(key, atWallMs - numberOf(event, "forMs"));
  if (code === "serverTakesConnections") waiting.delete(key);
}

/** Notes withheld takeovers: a node is still lost, and its resources are active nowhere. */
function noteNeverTakenOver(picture: Picture): void {
  for (const [node, { atWallMs, had, backAtMs, shownBy }] of picture.lost) {
    // A node that lost contact with this one, or won a split brain, still runs its resources.
    const { reason } = shownBy.fields;
    const isServing =
      reason === "evicted" || reason === "peerTimedOut" || shownBy.code === "resourcesCeded";
    const isGone = backAtMs === null && !isServing;
    for (const resource of isGone ? had : []) {
      const isActive = (picture.facts.activeNow.get(resource) ?? []).length > 0;
      if (!isActive) noteDown(picture, { resource, node, atWallMs }, shownBy);
    }
  }
}

interface Change {
  readonly resource: ResourceId;
  readonly node: NodeName;
  readonly atWallMs: number;
}

/** A resource that was good until `atWallMs`. `failedAtMs` absent: it failed right then. */
interface Down extends Change {
  readonly failedAtMs?: number;
  readonly isUnchecked?: boolean;
}

function giveUpLost(picture: Picture, { resource, node }: Pick<Change, "resource" | "node">): void {
  for (const [lostNode, loss] of picture.lost) {
    const { atWallMs, heldUntilMs: failedAtMs, had, backAtMs, shownBy } = loss;
    if (lostNode === node || backAtMs !== null || !had.includes(resource)) continue;
    // Clones come last: once the address has gone, nothing leads clients to a copy on that node.
    const isClone = (id: ResourceId) => picture.facts.topLevelOf(id)?.isClone === true;
    for (const each of [...had.filter((id) => !isClone(id)), ...had.filter(isClone)]) {
      noteDown(picture, { resource: each, node: lostNode, atWallMs, failedAtMs }, shownBy);
    }
  }
}

function noteDown(picture: Picture, down: Down, by: ClusterEvent): void {
  const {
    resource,
    node,
    atWallMs: fromWallMs,
    failedAtMs = fromWallMs,
  } = sincePause(picture, down);
  const nodes = picture.active.get(resource);
  const top = picture.facts.topLevelOf(resource) ?? { id: resource, isClone: false };
  const key = keyOf(top, resource, node);
  // A resource that could not be checked is now known to be down.
  if (down.isUnchecked !== true) picture.unchecked.delete(key);
  if (nodes?.delete(node) !== true) return;
  // Clients miss a clone's copy only on a node that another resource, such as an address, leads
  // them to.
  const isMissed = top.isClone ? hasOthers(picture, node) : nodes.size === 0;
  if (!isMissed || picture.open.has(key)) return;
  const span = { fromWallMs, untilWallMs: null, unsureMs: Math.max(0, failedAtMs - fromWallMs) };
  picture.open.set(key, { resource: top.id, node, ...span, shownBy: by.id, endedBy: null });
  if (down.isUnchecked === true) picture.unchecked.add(key);
}

function noteUp(picture: Picture, { resource, node, atWallMs }: Change, by: ClusterEvent): void {
  const nodes = picture.active.get(resource) ?? new Set();
  // The node on which it was seen last comes last.
  nodes.delete(node);
  picture.active.set(resource, nodes.add(node));
  const top = picture.facts.topLevelOf(resource) ?? { id: resource, isClone: false };
  close(picture, keyOf(top, resource, node), atWallMs, by);
  if (top.isClone) return;
  // Clients follow the resource to this node, so they no longer miss clones' copies elsewhere.
  for (const [key, outage] of picture.open) {
    const isCopy = key.endsWith(` ${outage.node}`) && outage.node !== node;
    if (isCopy && !hasOthers(picture, outage.node)) close(picture, key, atWallMs, by);
  }
}

function close(picture: Picture, key: string, atWallMs: number, by: ClusterEvent): void {
  const open = picture.open.get(key);
  if (open === undefined) return;
  picture.open.delete(key);
  const untilWallMs = Math.max(atWallMs, sureFromMs(open));
  const unsureMs = picture.unchecked.delete(key) ? untilWallMs - open.fromWallMs : open.unsureMs;
  picture.outages.push({ ...open, untilWallMs, unsureMs, endedBy: by.id });
}

function keyOf({ isClone }: TopLevel, resource: ResourceId, node: NodeName): string {
  return isClone ? `${resource} ${node}` : resource;
}

/** True when a resource that leads clients to its node was last seen on this one. */
function hasOthers({ active, facts }: Picture, node: NodeName): boolean {
  return [...active].some(([id, nodes]) => {
    const top = facts.topLevelOf(id);
    return [...nodes].at(-1) === node && top?.isClone === false && !top.isAside;
  });
}

/** The members of a group are down one after the other: for clients that is one outage. */
function joinOverlapping(outages: readonly Outage[]): readonly Outage[] {
  const joined: Outage[] = [];
  for (const outage of outages.toSorted((a, b) => sureFromMs(a) - sureFromMs(b))) {
    const index = joined.findLastIndex(({ resource }) => resource === outage.resource);
    const last = joined[index];
    if (last === undefined || (last.untilWallMs ?? Infinity) < sureFromMs(outage)) {
      joined.push(outage);
      continue;
    }
    const isLonger = (outage.untilWallMs ?? Infinity) > (last.untilWallMs ?? Infinity);
    const { endedBy } = isLonger ? outage : last;
    joined[index] = { ...last, ...joinSpans([last, outage]), endedBy };
  }
  return joined;
}

function wordsOf(text: string | undefined): readonly string[] {
  return (text ?? "").split(" ").filter((word) => word !== "");
}

/** Facts about outages that come from the status and the configuration, not from events. */
export function outageFacts(cib: Cib, resources: ClusterStatus["resources"]): OutageFacts {
  const tops = topLevels(cib);
  const addresses = listPrimitives(cib).filter(({ agent }) => isAddressAgent(agent));
  const [address] = addresses;
  const main = new Set(listMain(cib).map(({ id }) => tops.get(id)?.id));
  return {
    isMain: (resource) => main.has(resource) || !tops.has(resource),
    addresses: addresses.map(({ id }) => id),
    nics: new Map(addresses.map(({ id, parameters }) => [id, parameters["nic"]])),
    address: address && tops.get(address.id)?.id,
    topLevelOf: (resource) => tops.get(resource) ?? null,
    // Clients do not miss a fence device.
    activeNow: new Map(
      resources
        .filter(({ agent }) => !agent.startsWith("stonith:"))
        .map(({ id, nodes }) => [id, nodes]),
    ),
  };
}

/** The first address and the servers. Without a known server, any program may be one. */
function listMain(cib: Cib): readonly Primitive[] {
  const all = listPrimitives(cib).filter(({ agent }) => agent.standard !== "stonith");
  const servers = all.filter(identifyServer);
  const programs = all.filter(({ agent }) => !isAddressAgent(agent) && !isSupportAgent(agent.type));
  const addresses = all.filter(({ agent }) => isAddressAgent(agent));
  return [...addresses.slice(0, 1), ...(servers.length > 0 ? servers : programs)];
}

/** The top-level resource of each primitive; a top-level resource maps to itself. */
function topLevels(cib: Cib): ReadonlyMap<ResourceId, TopLevel> {
  const hasAddress = listPrimitives(cib).some(({ agent }) => isAddressAgent(agent));
  return new Map(
    cib.resources.flatMap((resource) => {
      const isAside =
        hasAddress && !primitivesOf(resource).some(({ agent }) => isAddressAgent(agent));
      const top = { id: resource.id, isClone: resource.kind === "clone", isAside };
      const ids = [resource.id, ...primitivesOf(resource).map(({ id }) => id)];
      return ids.map((id) => [id, top] as const);
    }),
  );
}

// Outages in which all resources ran, and the service watch saw that clients were not served.

/** Subjects that may have been probed only after another probe had raised a doubt. */
const ASKED_IN_DOUBT: ReadonlySet<WatchTarget["kind"]> = new Set([
  "clients",
  "largePackets",
  "workers",
]);
/** Time in which a fault raises that doubt: a turn of the probes, and a late answer. */
const UNNOTICED_MS = 3000;
/** Clients may be served for this long before the watch knows it. */
const END_UNSURE_MS = 500;
/** Faults that give no answer. TCP repeats a request after a second, so the last ones succeed. */
const SILENT: ReadonlySet<ServiceOutcome> = new Set([
  "noAnswer",
  "noNeighbour",
  "noRoute",
  "dropped",
]);
const REPEAT_MS = 1000;

/** An outage so far. */
interface Unserved {
  readonly began: ClusterEvent;
  readonly fromWallMs: number;
  readonly end: { readonly by: ClusterEvent; readonly atWallMs: number } | null;
}

/** Finds these outages in ordered events. `address`: the resource that clients connect to. */
function findUnserved(
  events: readonly ClusterEvent[],
  address: ResourceId | null,
): readonly Outage[] {
  const all: Unserved[] = [];
  for (const event of events) {
    const last = all.at(-1);
    if (event.code === "clientsUnserved") {
      if (last !== undefined && goesOn(last, event)) all.splice(-1, 1, { ...last, end: null });
      else all.push(begin(event, last));
    } else if (last !== undefined && endsWith(last, event)) {
      const atWallMs = Math.max(last.fromWallMs, event.atWallMs - numberOf(event, "servedMsAgo"));
      all.splice(-1, 1, { ...last, end: { by: event, atWallMs } });
    }
  }
  return all.map((one) => toOutage(one, address));
}

/**
 * The watch may see a closed port before a monitor finds the server failed. That is one outage, and
 * the failure is its cause, if it ends with the recovery.
 */
function blameFailures(
  known: readonly Outage[],
  unserved: readonly Outage[],
  events: readonly ClusterEvent[],
): readonly Outage[] {
  if (unserved.length === 0) return known;
  const failed = new Set(events.flatMap((one) => (readState(one)?.isFailure ? [one.id] : [])));
  const explains = (outage: Outage, seen: Outage): boolean => {
    if (outage.untilWallMs === null || seen.untilWallMs === null) return false;
    const isDuring =
      outage.fromWallMs <= sureFromMs(seen) &&
      seen.fromWallMs < outage.untilWallMs &&
      sureFromMs(outage) <= seen.untilWallMs;
    const isCured = Math.abs(seen.untilWallMs - outage.untilWallMs) <= UNNOTICED_MS;
    return failed.has(outage.shownBy) && outage.node === seen.node && isDuring && isCured;
  };
  const narrowed = known.map((outage) => {
    const sure = [outage, ...unserved.filter((seen) => explains(outage, seen))].map(sureFromMs);
    return { ...outage, unsureMs: Math.min(...sure) - outage.fromWallMs };
  });
  return [...narrowed, ...unserved.filter((seen) => !known.some((one) => explains(one, seen)))];
}

/** True when a fault had begun before the former one was over. */
function goesOn({ end }: Unserved, event: ClusterEvent): boolean {
  return end === null || failedAtMs(event) <= end.atWallMs + END_UNSURE_MS;
}

/** Agents that restart forget an outage. It ends with the ring, unless its end is told later. */
function endsWith({ end }: Unserved, { code }: ClusterEvent): boolean {
  if (code === "clientsServed") return end?.by.code !== "clientsServed";
  return code === "ringChanged" && end === null;
}

function begin(began: ClusterEvent, before: Unserved | undefined): Unserved {
  const cause = parseServiceCause(began.fields);
  // Where packets are lost, one good answer proves nothing.
  const isLate =
    cause !== null &&
    began.fields["clients"] === undefined &&
    (ASKED_IN_DOUBT.has(cause.subject.kind) || cause.outcome === "lossy");
  const goodMsAgo = Math.max(numberOf(began, "servedMsAgo"), numberOf(began, "failedMsAgo"));
  const goodAtMs = isLate ? failedAtMs(began) - UNNOTICED_MS : began.atWallMs - goodMsAgo;
  return { began, fromWallMs: Math.max(goodAtMs, before?.end?.atWallMs ?? goodAtMs), end: null };
}

function toOutage({ began, fromWallMs, end }: Unserved, address: ResourceId | null): Outage {
  const { node = began.node, resource = "" } = began.fields;
  const cause = parseServiceCause(began.fields);
  const isPartial =
    began.fields["clients"] === "some" ||
    cause?.outcome === "lossy" ||
    cause?.subject.kind === "workers";
  const repeatMs = cause !== null && SILENT.has(cause.outcome) ? REPEAT_MS : 0;
  const unseenMs = Math.max(0, failedAtMs(began) - fromWallMs);
  const wholeMs = end === null ? unseenMs : end.atWallMs - fromWallMs;
  return {
    resource: address ?? resource,
    node,
    fromWallMs,
    untilWallMs: end?.atWallMs ?? null,
    unsureMs: isPartial ? wholeMs : Math.min(wholeMs, unseenMs + repeatMs + END_UNSURE_MS),
    shownBy: began.id,
    endedBy: end?.by.id ?? null,
  };
}

function failedAtMs(event: ClusterEvent): number {
  return event.atWallMs - numberOf(event, "failedMsAgo");
}
