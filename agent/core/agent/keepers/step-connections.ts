/**
 * Looks after the connections of clients (docs/reference/servers.md), in three kinds of work of
 * which one each runs at a time:
 *
 *   hold:  keeps the rule that makes new connections wait while a server restarts
 *   list:  tells the peer which connections last
 *   reset: resets the connections that the peer has left behind
 *
 * The first two need no timer: the agent takes a turn each second on an idle node too.
 *
 * The list travels encrypted and stays in memory. With many thousands of connections it is updated
 * less often, so it may lack those of the last 20 s, or of the last 70 s if few open and close. A
 * reset begins with a packet that provokes an answer of the client. The agent cannot tell whether
 * that packet arrives.
 */
import {
  earliest,
  type Instant,
  inTurn,
  isSameContent,
  type ServedListener,
  type Step,
} from "../../../../base/index.ts";
import type { Channel } from "../../messaging/index.ts";
import { type OperationRequest, type ResourceId, withoutNumber } from "../../model/index.ts";
import { type ConnectionDuties, describeConnectionDuties } from "../queries/connection-duties.ts";
import { isWorkUnderWay, restingResources } from "../queries/inspected.ts";
import { hasSameWatchContext } from "../queries/watched-service.ts";
import type { AgentState } from "../state/agent-state.ts";

/** A change is followed after this long, when a takeover is over. */
const FOLLOW_AFTER_MS = 100;
/** A server that is not running keeps its rule until nothing has changed for this long. */
const HOLD_ON_MS = 2000;
/** Least time between two readings of the connections; a long one gets this many times its own. */
const LIST_GAP_MS = 900;
const LIST_GAP_TIMES = 30;
const LIST_GAP_MAX_MS = 10_000;
const CHANGES_OF_TEXT = 4096;
const CHANGE_LINES = /^([+-])(\S{13,37}) (\S{13,37})$/gm;
/** A second round makes up for lost packets, and for a handover that still passed them on. */
const RESET_AGAIN_MS = 2500;

/** Connections, each as `LOCAL REMOTE` in the kernel's spelling. */
type Keys = ReadonlySet<string>;
type Listeners = ReadonlyMap<ResourceId, readonly ServedListener[]>;

interface HoldRule {
  readonly addresses: readonly string[];
  readonly exempt: readonly string[];
  readonly listeners: readonly ServedListener[];
}

/** The effects. Each but `tellPeer` ends in one event, also if it fails. */
export type ConnectionsEffect =
  | { readonly kind: "readListeners"; readonly orders: readonly OperationRequest[] }
  | { readonly kind: "loadHold"; readonly rule: HoldRule | null }
  /** `isSettled`: the reading may be skipped if the kernel's counters have not changed. */
  | {
      readonly kind: "list";
      readonly own: readonly string[];
      readonly known: Keys;
      readonly isSettled: boolean;
    }
  | { readonly kind: "tellPeer"; readonly text: string }
  | { readonly kind: "reset"; readonly keys: readonly string[]; readonly isRepeat: boolean };

/** The events. `turn` comes after each turn of the agent, and at the deadline. */
export type ConnectionsEvent =
  | { readonly kind: "turn" | "holdLoaded" | "resetDone" }
  /** A server whose files are broken is left out: it still runs as they were. */
  | { readonly kind: "listenersRead"; readonly listeners: Listeners }
  /** Null: skipped, or failed. */
  | { readonly kind: "listed"; readonly found: Keys | null }
  /** `notSent`: the channel to the peer was full. */
  | { readonly kind: "peerTold" | "notSent"; readonly text: string };

/** The agent's state, and facts about the kernel's part. */
interface Facts {
  readonly agent: AgentState;
  readonly now: Instant;
  /** The rule is loaded again this often: it expires, and a firewall reload may remove it. */
  readonly holdAgainMs: number;
  readonly listedMax: number;
  readonly kernelForms: (ip: string) => readonly string[];
}

interface Connections {
  readonly ends: Channel["ends"] | undefined;
  readonly followed: AgentState | null;
  readonly followAt: Instant | null;
  readonly changedAt: Instant;
  readonly duties: ConnectionDuties | null;
  readonly hold: {
    readonly rule: HoldRule | null;
    readonly listeners: Listeners;
    readonly loadedAt: Instant;
    readonly dueAt: Instant;
    readonly isBusy: boolean;
  };
  /** `seen`: the last reading; `told`: the part that the peer knows. */
  readonly list: {
    readonly seen: Keys;
    readonly told: Keys;
    readonly beganAt: Instant;
    readonly dueAt: Instant;
    readonly isBusy: boolean;
  };
  /** The peer's connections. They outlast the ring, until the next one. */
  readonly theirs: Keys;
  readonly reset: {
    readonly again: readonly string[];
    readonly againAt: Instant | null;
    readonly isDue: boolean;
    readonly isBusy: boolean;
  };
}

type ConnectionsStep = Step<Connections, ConnectionsEffect>;

const NONE: Keys = new Set();

/** The state of a new agent: the lists are in memory only. */
export const NO_CONNECTIONS: Connections = {
  ends: undefined,
  followed: null,
  followAt: null,
  changedAt: 0,
  duties: null,
  hold: { rule: null, listeners: new Map(), loadedAt: 0, dueAt: 0, isBusy: false },
  list: { seen: NONE, told: NONE, beganAt: 0, dueAt: 0, isBusy: false },
  theirs: NONE,
  reset: { again: [], againAt: null, isDue: false, isBusy: false },
};

/** Advances the care for connections by one event. */
export function stepConnections(
  state: Connections,
  event: ConnectionsEvent,
  facts: Facts,
): ConnectionsStep {
  return inTurn<Connections, ConnectionsEffect>(followAgent(followRing(state, facts), facts), [
    (next) => accept(next, event, facts),
    (next) => beginReset(next, facts),
    (next) => beginHold(next, facts),
    (next) => beginList(next, facts),
  ]);
}

/** The time at which a `turn` is due; null: the agent's own turns are enough. */
export function connectionsDeadline({ followAt, reset }: Connections): Instant | null {
  return earliest([followAt, reset.againAt]);
}

/** True if `peerTold` skips a change. Lines with another sign may be those of a newer peer. */
export function hasMalformedChange(text: string): boolean {
  return /^[+-]/m.test(text.replace(CHANGE_LINES, ""));
}

function only(state: Connections, ...effects: readonly ConnectionsEffect[]): ConnectionsStep {
  return { state, effects };
}

/** Each ring of two begins with empty lists on both sides. */
function followRing(state: Connections, { agent }: Facts): Connections {
  const ends = agent.channel?.ends;
  if (ends === undefined || ends === state.ends) return state;
  return { ...state, ends, theirs: NONE, list: { ...state.list, told: NONE, dueAt: 0 } };
}

function followAgent(state: Connections, { agent, now }: Facts): Connections {
  const { followed, followAt, hold, list, reset } = state;
  if (followAt === null && followed !== null && hasSameWatchContext(followed, agent)) return state;
  if (followAt !== null && now < followAt) return state;
  if (followAt === null || agent.burstEndsAt !== null)
    return { ...state, followAt: now + FOLLOW_AFTER_MS };
  const duties = describeConnectionDuties(agent, now + agent.wallAheadMs);
  return {
    ...state,
    followed: agent,
    followAt: null,
    changedAt: now,
    duties,
    hold: { ...hold, dueAt: 0 },
    list: duties.tellsPeer ? list : { ...list, told: NONE },
    theirs: duties.resets ? state.theirs : NONE,
    reset: { ...reset, isDue: true },
  };
}

function accept(state: Connections, event: ConnectionsEvent, facts: Facts): ConnectionsStep {
  const { hold, list, reset } = state;
  switch (event.kind) {
    case "turn":
      return only(state);
    case "listenersRead":
      return loadHold(state, event.listeners, facts);
    case "holdLoaded":
      return only({ ...state, hold: { ...hold, isBusy: false } });
    case "listed":
      return tellPeer(state, event.found, facts);
    case "peerTold":
      return only({
        ...state,
        theirs: withChanges(state.theirs, event.text, "+", facts.listedMax),
      });
    case "notSent": {
      const told = withChanges(list.told, event.text, "-", Number.POSITIVE_INFINITY);
      return only({ ...state, list: { ...list, told, beganAt: 0 } });
    }
    case "resetDone": {
      const againAt = reset.again.length === 0 ? null : facts.now + RESET_AGAIN_MS;
      return only({ ...state, reset: { ...reset, againAt, isBusy: false } });
    }
  }
}

/** The duties; null while they are changing, or a takeover may need the host to itself. */
function calmDuties({ followAt, duties }: Connections, { channel, arbitration }: AgentState) {
  return followAt !== null || (channel !== null && arbitration.isProbing) ? null : duties;
}

function beginHold(state: Connections, { agent, now, holdAgainMs }: Facts): ConnectionsStep {
  const [duties, { hold }] = [calmDuties(state, agent), state];
  if (duties === null || hold.isBusy || now < hold.dueAt) return only(state);
  // The rule stays as it is while a server is stopped and started: that is what it is for.
  if (agent.arbitration.openProbeId !== null || isWorkUnderWay(agent)) return only(state);
  const ids = new Set(duties.holdsFor?.map(withoutNumber));
  const goneAt = duties.holdsFor === null ? 0 : state.changedAt + HOLD_ON_MS;
  const kept = [...hold.listeners].filter(([id]) => ids.has(id) || now < goneAt);
  const againAt = (now - hold.loadedAt >= holdAgainMs ? now : hold.loadedAt) + holdAgainMs;
  const dueAt = kept.every(([id]) => ids.has(id)) ? againAt : goneAt;
  const resting = ids.size === 0 ? [] : restingResources(agent, now + agent.wallAheadMs, "others");
  const orders = (resting ?? []).filter(({ resource }) => ids.has(resource));
  return only(
    { ...state, hold: { ...hold, listeners: new Map(kept), dueAt, isBusy: true } },
    { kind: "readListeners", orders },
  );
}

function loadHold(
  state: Connections,
  read: Listeners,
  { now, holdAgainMs }: Facts,
): ConnectionsStep {
  const hold = { ...state.hold, listeners: new Map([...state.hold.listeners, ...read]) };
  const { addresses = [], peerAddresses = [] } = state.duties ?? {};
  const exempt = peerAddresses.filter((ip) => !addresses.includes(ip));
  const listeners = [...hold.listeners.values()].flat();
  const rule = listeners.length === 0 ? null : { addresses, exempt, listeners };
  const isOld = rule !== null && now - hold.loadedAt >= holdAgainMs;
  if (!isOld && isSameContent(rule, hold.rule)) {
    return only({ ...state, hold: { ...hold, isBusy: false } });
  }
  return only({ ...state, hold: { ...hold, rule, loadedAt: now } }, { kind: "loadHold", rule });
}

function beginList(state: Connections, { agent, now }: Facts): ConnectionsStep {
  const [duties, { list }] = [calmDuties(state, agent), state];
  if (!duties?.tellsPeer || duties.listed.length === 0 || list.isBusy || now < list.dueAt)
    return only(state);
  const isSettled = list.told.size === list.seen.size && list.beganAt > state.changedAt;
  return only(
    { ...state, list: { ...list, beganAt: now, isBusy: true } },
    { kind: "list", own: duties.listed, known: list.told, isSettled },
  );
}

/** Sends the changes in the connections that have lasted from one reading to the next. */
function tellPeer(
  state: Connections,
  found: Keys | null,
  { now, listedMax }: Facts,
): ConnectionsStep {
  const { seen, told, beganAt } = state.list;
  const gapMs = Math.max(LIST_GAP_MS, Math.min(LIST_GAP_MAX_MS, (now - beganAt) * LIST_GAP_TIMES));
  const list = { ...state.list, dueAt: beganAt + gapMs, isBusy: false };
  if (found === null) return only({ ...state, list });
  const staying = [...told].filter((key) => found.has(key));
  const gone = [...told].filter((key) => !found.has(key));
  const room = Math.max(0, listedMax - staying.length);
  const added = [...found].filter((key) => seen.has(key) && !told.has(key)).slice(0, room);
  const lines = [...gone.map((key) => `-${key}`), ...added.map((key) => `+${key}`)];
  const effects = Array.from({ length: Math.ceil(lines.length / CHANGES_OF_TEXT) }, (_, index) => {
    const text = lines.slice(index * CHANGES_OF_TEXT, (index + 1) * CHANGES_OF_TEXT).join("\n");
    return { kind: "tellPeer", text } as const;
  });
  const known = lines.length === 0 ? told : new Set([...staying, ...added]);
  return { state: { ...state, list: { ...list, seen: found, told: known } }, effects };
}

/** Adds the connections of a text that have the sign `adding`, and removes the others. */
function withChanges(keys: Keys, text: string, adding: "+" | "-", sizeMax: number): Keys {
  const next = new Set(keys);
  for (const [, sign, local, remote] of text.matchAll(CHANGE_LINES)) {
    // A new string: a part of the text would keep all of it in memory.
    const key = [local, remote].join(" ");
    if (sign !== adding) next.delete(key);
    else if (next.size < sizeMax) next.add(key);
  }
  return next;
}

/** Resets the peer's connections to the addresses that have come here. */
function beginReset(state: Connections, { agent, now, kernelForms }: Facts): ConnectionsStep {
  // While the peer drains, its connections are alive.
  if (agent.drains.forwarding.length > 0) {
    return only({ ...state, reset: { ...state.reset, again: [], againAt: null } });
  }
  const { again, againAt, isDue, isBusy } = state.reset;
  const isAgainDue = againAt !== null && now >= againAt;
  if (isBusy || !(isDue || isAgainDue)) return only(state);
  const own = new Set(state.duties?.own.flatMap((ip) => kernelForms(ip)));
  const isOwn = (key: string): boolean => own.has(key.slice(0, key.indexOf(":")));
  const fresh = own.size === 0 ? [] : [...state.theirs].filter(isOwn);
  const begun = { againAt: null, isDue: false, isBusy: true };
  if (fresh.length > 0) {
    const theirs = new Set([...state.theirs].filter((key) => !isOwn(key)));
    const reset = { ...begun, again: [...again, ...fresh] };
    return only({ ...state, theirs, reset }, { kind: "reset", keys: fresh, isRepeat: false });
  }
  if (!isAgainDue) return only({ ...state, reset: { ...state.reset, isDue: false } });
  return only(
    { ...state, reset: { ...begun, again: [] } },
    { kind: "reset", keys: again.filter(isOwn), isRepeat: true },
  );
}
