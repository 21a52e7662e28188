/** A host that replaces another one gets that host's events from the peer, which has kept them. */
import {
  type ApiReply,
  type ApiRequest,
  type ClusterEvent,
  eventNumber,
  type NodeName,
  parseAnswer,
} from "../core/model/index.ts";
import { decodeEvent, unpackAnswer } from "../wire/index.ts";
import { EVENTS_AT_ONCE, type Journal, linesOf } from "./journal.ts";

/** Answers the query `peerEvents`. */
export async function tellPeerEvents(journal: Journal, peer: NodeName, after: number) {
  const query = { after, sinceMs: 0, countMax: EVENTS_AT_ONCE };
  return linesOf((await journal.read(peer, query)).events);
}

/** The two nodes, the way to the core, and how far the peer's clock is ahead. */
export interface EarlierSource {
  readonly node: NodeName;
  readonly peer: NodeName;
  readonly ask: (request: ApiRequest) => Promise<ApiReply>;
  readonly clockAheadMs: number;
}

/** Fetches this node's events from before its own first one. False: it has to be tried again. */
export async function fetchEarlierEvents(journal: Journal, source: EarlierSource) {
  const { node, peer, ask, clockAheadMs } = source;
  const [first] = (await journal.read(node, { after: 0, sinceMs: 0, countMax: 1 })).events;
  if (first === undefined) return false;
  return journal.prepend(async (after) => {
    const reply = await ask({ kind: "query", node: peer, query: { kind: "peerEvents", after } });
    const result = reply.kind === "answered" ? unpackAnswer(reply.packedJson) : null;
    const lines = result?.kind === "found" ? parseAnswer("peerEvents", result.json) : null;
    if (lines === null) return null;
    return lines.value.flatMap((line): readonly ClusterEvent[] => {
      const event = decodeEvent(line);
      if (event === null || eventNumber(event) >= eventNumber(first)) return [];
      return [{ ...event, atWallMs: event.atWallMs - clockAheadMs, clockAheadMs: 0 }];
    });
  });
}
