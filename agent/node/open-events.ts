/** Connects this node's journal with the core, with clients and with the other node. */
import {
  type AgentStart,
  type AgentState,
  describeStatus,
  isMoveUnderWay,
  isPartOff,
} from "../core/agent/index.ts";
import {
  findAllOutages,
  findFailover,
  findStarts,
  isChange,
  type OutageFacts,
  orderEvents,
  outageFacts,
  type ResourceStart,
  toInterruption,
  wordsOf,
} from "../core/journal/index.ts";
import {
  type ClusterEvent,
  type ClusterStatus,
  type EventCode,
  type Interruption,
  isEventCode,
  type NodeName,
  type ShownFile,
} from "../core/model/index.ts";
import { withinMs } from "../shell/clock.ts";
import { fetchEarlierEvents, tellPeerEvents } from "../shell/earlier-events.ts";
import type { EventName, LogEvent } from "../shell/event-log.ts";
import type { FaultBoundary } from "../shell/fault-boundary.ts";
import {
  type Journal,
  openEventTeller,
  openPeerEvents,
  type PeerEvents,
} from "../shell/journal.ts";
import type { OpenRequests } from "../shell/open-requests.ts";
import { type NoteSources, openNotes } from "./journal-notes.ts";
import { type KeyedFacts, RecordReader } from "./read-record.ts";

export interface OpenEvents {
  /** Takes what was written to the log. */
  readonly note: (event: LogEvent) => void;
  /** Begins to fetch the events of the other node, and to write when the core has nothing to do. */
  readonly connect: (core: NoteSources & Pick<OpenRequests, "handle">) => void;
  readonly read: Journal["read"];
  readonly onKept: Journal["onKept"];
  readonly count: Journal["keptCount"];
  /** The last interruption of these resources; null: none is known. Never rejects. */
  readonly lastInterruption: (
    resources: ClusterStatus["resources"],
  ) => Promise<Interruption | null>;
  /** Time at which each node was put into standby, as of the last search for an interruption. */
  readonly standbySince: ReadonlyMap<NodeName, number>;
  /** The starts of the active resources, as of the same search. */
  readonly starts: () => readonly ResourceStart[];
  /** The latest change of any kind, as of the same search; null: none is known. */
  readonly latestChange: () => ClusterEvent | null;
  readonly record: Pick<RecordReader, "summary" | "totals">;
  /** The other node's events after this number, for a host that has replaced it. */
  readonly tellEarlier: (after: number) => Promise<readonly string[]>;
  /** Answers the other node's queries; see `openEventTeller`. */
  readonly tell: (name: string, after: number) => Promise<ShownFile>;
  /** True while there is work that nothing may delay. */
  readonly isBusy: () => boolean;
  /** Writes the pending events. Never rejects. */
  readonly close: () => Promise<void>;
}

/** A search reaches back this much further, so that it includes the cause of an interruption. */
const AROUND_MS = 3_600_000;
/** Most events of each node that are searched: months of a quiet pair. */
const EVENTS_MAX = 3000;
/** A status waits for a search no longer than this, and then shows the previous result. */
const PATIENCE_MS = 100;

/** A search waits for a move, but not for one that hangs. */
const BUSY_MAX_MS = 5000;

/** Finds the last interruption; null: none is known. Never rejects. */
export type TellInterruption = (facts: OutageFacts) => Promise<Interruption | null>;

/** Wraps the journal. Until `connect` is called, events are only stored. */
export function openEvents(
  journal: Journal,
  { config, localNode }: Pick<AgentStart, "config" | "localNode">,
  boundary: FaultBoundary,
): OpenEvents {
  const peer = config.nodes.find(({ name }) => name !== localNode)?.name ?? "";
  let fetching: PeerEvents | null = null;
  let core = (): AgentState | undefined => undefined;
  const isBusy = (): boolean => {
    const state = core();
    return state !== undefined && isMoveUnderWay(state);
  };
  const standbySince = new Map<NodeName, number>();
  let starts: readonly ResourceStart[] = [];
  let latestChange: ClusterEvent | null = null;
  const interruptions = openInterruptions(journal, [localNode, peer], isBusy, (events) => {
    for (const event of events) noteStandby(standbySince, event);
    starts = findStarts(starts, events);
    latestChange = events.findLast(isChange) ?? latestChange;
  });
  const record = new RecordReader(journal, [localNode, peer], () => readFacts(core()));
  let served: NoteSources["countServed"] = () => undefined;
  const note = openNotes(journal, { state: () => core(), countServed: () => served() }, boundary);
  return {
    standbySince,
    starts: () => starts,
    latestChange: () => latestChange,
    record,
    // Events are stored during a backoff too: the failure itself is one of them.
    note: (event) =>
      boundary.run("timeline", () => {
        note(event);
        // Both nodes have just met.
        if (event.event === "dcChanged") fetching?.begin();
      }),
    connect: ({ handle, state, countServed }) => {
      const source = { node: localNode, peer, ask: handle };
      fetching = openPeerEvents(journal, peer, handle, {
        isPeerHere: () => state()?.ring?.hasPeer === true,
        onAnswer: untilDone(async (clockAheadMs) => {
          const isDone = await fetchEarlierEvents(journal, { ...source, clockAheadMs });
          if (isDone) record.forget();
          return isDone;
        }),
      });
      [core, served] = [state, countServed];
      journal.waitWhile(isBusy);
    },
    tellEarlier: (after) => tellPeerEvents(journal, peer, after),
    read: (node, query) => {
      if (node === peer) fetching?.begin();
      return journal.read(node, query);
    },
    onKept: (listener) => journal.onKept(listener),
    count: () => journal.keptCount(),
    lastInterruption: async (resources) => {
      const state = core();
      if (state === undefined || isPartOff(state, "timeline")) return null;
      const search = () => interruptions(outageFacts(state.cib, resources));
      return (await boundary.runAsync("timeline", search)) ?? null;
    },
    tell: openEventTeller(journal, localNode),
    isBusy,
    close: () => journal.close(),
  };
}

function readFacts(state: AgentState | undefined): KeyedFacts {
  if (state === undefined || isPartOff(state, "timeline"))
    throw new Error("the timeline is not available now; see: lbctl status");
  const { resources } = describeStatus(state, Math.floor(performance.now()));
  const key = resources.map(({ id, agent, group, clone }) => [id, agent, group, clone]).join(" ");
  return { facts: outageFacts(state.cib, resources), key };
}

/** Returns a function that begins `work`, unless that is under way or has succeeded. */
function untilDone<Given>(work: (given: Given) => Promise<boolean>): (given: Given) => void {
  let isDue = true;
  return (given) => {
    if (!isDue) return;
    isDue = false;
    void work(given).then((isDone) => {
      isDue = !isDone;
    });
  };
}

/** Follows since when each node has been in standby. */
export function noteStandby(
  since: Map<NodeName, number>,
  { code, fields, atWallMs }: ClusterEvent,
): void {
  const nodes = code === "cibCommitted" ? fields["standby"]?.split(" ") : undefined;
  if (nodes === undefined) return;
  for (const node of since.keys()) if (!nodes.includes(node)) since.delete(node);
  const entering = fields["intoStandby"]?.split(" ") ?? [];
  for (const node of nodes)
    if (entering.includes(node) || !since.has(node)) since.set(node, atWallMs);
}

/**
 * The last interruption, known without reading days of events for each status. Searches new events
 * only on request: an idle node does nothing.
 */
export function openInterruptions(
  journal: Journal,
  nodes: readonly NodeName[],
  isBusy: () => boolean,
  onRead: (events: readonly ClusterEvent[]) => void = () => {},
): TellInterruption {
  let known: Interruption | null = null;
  let awaitsPeer = false;
  let seenCount = 0;
  let searchedAtMs = 0;
  let putOffAtMs: number | null = null;
  const openedAtMs = Date.now();
  let search: Promise<void> | null = null;

  const lookAgain = async (facts: OutageFacts): Promise<void> => {
    const count = journal.keptCount();
    const nowMs = Date.now();
    const isOpen = known?.untilWallMs === 0;
    // The events of a lost peer may yet show that it went on serving.
    const mayChange = isOpen || awaitsPeer;
    // The clock may have been set back since the last search.
    const lastMs = Math.min(searchedAtMs, nowMs);
    const fromMs = mayChange ? Math.min(lastMs, known?.fromWallMs ?? 0) : lastMs;
    // What a new agent finds stopped may have been started long ago.
    const isNewAgent = fromMs - AROUND_MS < openedAtMs;
    const query = { sinceMs: isNewAgent ? 0 : fromMs - AROUND_MS, countMax: EVENTS_MAX };
    const lists = await Promise.all(nodes.map((node) => journal.readNewest(node, query)));
    const all = orderEvents(lists);
    onRead(all);
    // Without the events of one node, a resource that ran there would seem to have been down.
    const cuts = lists.filter(({ length }) => length >= EVENTS_MAX).map(([first]) => first?.id);
    const isWhole = cuts.length === 0;
    const events = isWhole ? all : all.slice(all.findLastIndex(({ id }) => cuts.includes(id)));
    const found = findFailover(events, findAllOutages(events, facts));
    // The resource seemed to be down only because its state was unknown.
    if (found === null && mayChange && isWhole) known = null;
    if (found !== null) known = toInterruption(events, found);
    // Both nodes log their meeting, so their events are complete up to it.
    const hasMetSince = ({ code, atWallMs }: ClusterEvent): boolean =>
      code === "dcChanged" && atWallMs > (known?.fromWallMs ?? 0);
    const isOfLoss = found?.chain.some(({ fields }) => fields["reason"] === "tokenLost") === true;
    const isUntold = ["unknown", "draining"].includes(known?.lostHost?.connections ?? "");
    awaitsPeer = isUntold || (isOfLoss && !lists.every((list) => list.some(hasMetSince)));
    [searchedAtMs, seenCount] = [nowMs, count];
  };
  return async (facts) => {
    const isNew = searchedAtMs === 0 || journal.keptCount() !== seenCount;
    const isPutOff = isNew && isBusy();
    putOffAtMs = isPutOff ? (putOffAtMs ?? performance.now()) : null;
    const mayWait = putOffAtMs !== null && performance.now() - putOffAtMs < BUSY_MAX_MS;
    if (search === null && isNew && !mayWait) {
      search = lookAgain(facts).finally(() => {
        search = null;
      });
    }
    if (search !== null) await withinMs(search, PATIENCE_MS);
    return known;
  };
}

// Events of the log as sentences, for `journalctl -u lb-agent`.

/** The beginning of the sentence for each event that the timeline does not keep. */
const WORDS: Readonly<Record<Exclude<EventName, EventCode>, string>> = {
  agentSaid: "a resource agent says",
  alertFailed: "an alert was not delivered",
  cibDamaged: "the stored configuration is damaged",
  connectionsUnkept: "connections of clients cannot be held or reset",
  deployerFailed: "lb-deploy has failed",
  diskCleaned: "a leftover file was removed",
  diskFailed: "the state folder cannot be used",
  drainFailed: "connection draining failed",
  forwardingUntried: "a trial of forwarding could not be made",
  ipCommandFailed: "a command for the network failed",
  journalFailed: "events were not stored",
  kernelWatchEnded: "the watch of addresses and links ended",
  linesDropped: "lines of the log were left out",
  logFailed: "the log file cannot be written",
  logResumed: "the log file is written again",
  nodeLeftOff: "the fenced node was not switched on again",
  notifyFailed: "systemd was not notified",
  orderRefused: "an operation was refused",
  peerTextDropped: "a malformed message of the other node was dropped",
  probeFailed: "the service watch could not count or probe",
  recordingFailed: "the decisions were not recorded",
  rehearsalFailed: "the rehearsal of a takeover failed",
  restartFailed: "lb-agent could not restart itself",
  routesUnkept: "routes from a virtual address were not restored",
  storeRefused: "a file of a newer release is not used",
  unmanagedUnsaved: "the list of unmanaged resources was not saved",
  watchRefused: "a resource is not fully watched",
};
/** Fields that are sentences themselves. */
const TOLD = ["reason", "problem", "line", "text"];

/** The sentence for an event of this node; null: a harmless detail, which only the log file has. */
export function tellJournal({ level, event: code, fields }: LogEvent, node: string): string | null {
  const given = Object.entries(fields).filter(([, value]) => value !== "");
  if (isEventCode(code)) {
    const texts = Object.fromEntries(given.map(([name, value]) => [name, String(value)]));
    const words = wordsOf({ id: "", node, code, atWallMs: 0, atMonotonicMs: 0, fields: texts });
    if (words !== null || level === "info") return words;
  }
  const subject = isEventCode(code) ? code.replace(/[A-Z]/g, " $&").toLowerCase() : WORDS[code];
  const told = given.filter(([name]) => TOLD.includes(name)).map(([, text]) => `: ${text}`);
  const facts = given.filter(([name]) => !TOLD.includes(name)).map((pair) => pair.join(" "));
  return `${subject}${facts.length === 0 ? "" : ` (${facts.join(", ")})`}${told.join("")}`;
}
