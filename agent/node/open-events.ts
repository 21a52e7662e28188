/** Connects this node's journal with the core, with clients and with the other node. */
import { type AgentStart, type AgentState, isWorkUnderWay } from "../core/agent/index.ts";
import { outageFacts } from "../core/journal/index.ts";
import type { ClusterStatus, Interruption, ShownFile } from "../core/model/index.ts";
import {
  type Journal,
  openEventTeller,
  openPeerEvents,
  type PeerEvents,
} from "../shell/journal/index.ts";
import type { LogEvent } from "../shell/log/index.ts";
import type { OpenRequests } from "../shell/requests/index.ts";
import { openInterruptions } from "./last-interruption.ts";

/** The events of both nodes. */
export interface OpenEvents {
  /** Takes what was written to the log. */
  readonly note: (event: LogEvent) => void;
  /** Begins to fetch the events of the other node, and to write when the core has nothing to do. */
  readonly connect: (core: {
    readonly handle: OpenRequests["handle"];
    readonly state: () => AgentState | undefined;
  }) => void;
  /** Reads events for clients. */
  readonly read: Journal["read"];
  readonly onKept: Journal["onKept"];
  readonly count: Journal["keptCount"];
  /** The last interruption of these resources; null: none is known. Never rejects. */
  readonly lastInterruption: (
    resources: ClusterStatus["resources"],
  ) => Promise<Interruption | null>;
  /** Answers the other node's queries; see `openEventTeller`. */
  readonly tell: (name: string, after: number) => Promise<ShownFile>;
  /** True while there is work that nothing may delay. */
  readonly isBusy: () => boolean;
  /** Writes the pending events. Never rejects. */
  readonly close: () => Promise<void>;
}

/** Wraps the journal. Until `connect` is called, events are only stored. */
export function openEvents(
  journal: Journal,
  { config, localNode }: Pick<AgentStart, "config" | "localNode">,
): OpenEvents {
  const peer = config.nodes.find(({ name }) => name !== localNode)?.name ?? "";
  let fetching: PeerEvents | null = null;
  let core = (): AgentState | undefined => undefined;
  const isBusy = (): boolean => {
    const state = core();
    return state !== undefined && isWorkUnderWay(state);
  };
  const interruptions = openInterruptions(journal, [localNode, peer], isBusy);
  return {
    note: (event) => {
      journal.note(event);
      // Both nodes have just met.
      if (event.event === "dcChanged") fetching?.begin();
    },
    connect: ({ handle, state }) => {
      fetching = openPeerEvents(journal, peer, handle);
      core = state;
      journal.waitWhile(isBusy);
    },
    read: (node, query) => {
      if (node === peer) fetching?.begin();
      return journal.read(node, query);
    },
    onKept: (listener) => journal.onKept(listener),
    count: () => journal.keptCount(),
    lastInterruption: async (resources) => {
      const cib = core()?.cib;
      return cib === undefined ? null : interruptions(outageFacts(cib, resources));
    },
    tell: openEventTeller(journal, localNode),
    isBusy,
    close: () => journal.close(),
  };
}
