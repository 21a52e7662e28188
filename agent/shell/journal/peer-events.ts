/**
 * The events of the other node, so that they are known here when it is gone. This node asks for
 * those after the last one it has, and the other one answers as soon as there are any: each event
 * is here a moment after it was written there, and an idle pair exchanges one question a minute.
 */
import { asObject, parseJson } from "../../../base/index.ts";
import {
  type ApiReply,
  type ApiRequest,
  type ClusterEvent,
  eventNumber,
  eventsFileName,
  type NodeName,
  type ShownFile,
} from "../../core/model/index.ts";
import { decodeEvent, encodeEvent } from "../../wire/index.ts";
import type { Journal } from "./journal.ts";

/** Time for which a question waits for an event: less than the asking node waits for an answer. */
const WAIT_MAX_MS = 60_000;
const EVENTS_AT_ONCE = 100;
/** A message between the nodes has to stay small; one event is never cut. */
const ANSWER_CHARACTERS_MAX = 30_000;

/**
 * The clock of the answering node when the question came, and when it was answered. Both use the
 * clock's setting at the time of the answer: somebody may have set it while the question waited.
 */
interface AnswerTimes {
  readonly askedAtWallMs: number;
  readonly answeredAtWallMs: number;
}

/** Answers the other node's questions for events of this one; `readClock` in milliseconds. */
export function openEventTeller(
  journal: Journal,
  node: NodeName,
  readClock: () => number = Date.now,
): (name: string, after: number) => Promise<ShownFile> {
  const waiting = new Set<() => void>();
  journal.onWritten(() => {
    for (const goOn of waiting) goOn();
  });
  return async (name, after) => {
    const askedAt = performance.now();
    const query = { after, sinceMs: 0, countMax: EVENTS_AT_ONCE };
    const read = async () => (await journal.read(node, query)).events;
    let wake = (): void => {};
    const written = new Promise<void>((resolve) => {
      wake = resolve;
    });
    // Listens before it reads, so that an event written in between is not missed.
    const timer = setTimeout(wake, WAIT_MAX_MS).unref();
    waiting.add(wake);
    const known = await read();
    if (known.length === 0) await written;
    clearTimeout(timer);
    waiting.delete(wake);
    const events = known.length === 0 ? await read() : known;
    const answeredAtWallMs = readClock();
    const askedAtWallMs = answeredAtWallMs - Math.round(performance.now() - askedAt);
    const times: AnswerTimes = { askedAtWallMs, answeredAtWallMs };
    return { name, text: [JSON.stringify(times), ...linesOf(events)].join("\n"), problem: "" };
  };
}

function linesOf(events: readonly ClusterEvent[]): readonly string[] {
  const lines = events.map(encodeEvent);
  let length = 0;
  const end = lines.findIndex((line) => {
    length += line.length;
    return length > ANSWER_CHARACTERS_MAX;
  });
  return end < 0 ? lines : lines.slice(0, Math.max(1, end));
}

/** Fetches the events of the other node for as long as it is there. */
export interface PeerEvents {
  /** The other node is there: resumes fetching, if that has stopped. Returns at once. */
  begin(): void;
}

/** Opens the fetcher; `ask` passes a request to the core and never rejects. */
export function openPeerEvents(
  journal: Journal,
  peer: NodeName,
  ask: (request: ApiRequest) => Promise<ApiReply>,
): PeerEvents {
  let isAsking = false;
  const fetchAll = async (): Promise<void> => {
    let after = await journal.lastNumber(peer);
    for (;;) {
      const askedAt = performance.now();
      const names = [eventsFileName(after)];
      const reply = await ask({ kind: "readFiles", node: peer, names });
      // The node is gone, or its release does not send events.
      if (reply.kind !== "files") return;
      const events = readAnswer(reply.files[0]?.text ?? "", performance.now() - askedAt);
      if (events === null) return;
      await journal.keep(peer, events);
      const last = events.at(-1);
      if (last !== undefined) after = eventNumber(last);
    }
  };
  return {
    begin: () => {
      if (isAsking) return;
      isAsking = true;
      void fetchAll().finally(() => {
        isAsking = false;
      });
    },
  };
}

/** The events with their times on this node's clock; null: not an answer. */
function readAnswer(text: string, waitedMs: number): readonly ClusterEvent[] | null {
  const [first = "", ...lines] = text.split("\n");
  const times = readTimes(first);
  if (times === null) return null;
  // The way there and the way back take about the same time.
  const nowWallMs = Date.now();
  const there = times.askedAtWallMs - (nowWallMs - waitedMs);
  const back = times.answeredAtWallMs - nowWallMs;
  const clockAheadMs = Math.round((there + back) / 2);
  const events = lines.map(decodeEvent).filter((event) => event !== null);
  // A line that cannot be read now will not be readable next time either.
  if (events.length < lines.length) return null;
  return events.map((event) => {
    return { ...event, atWallMs: event.atWallMs - clockAheadMs, clockAheadMs };
  });
}

function readTimes(line: string): AnswerTimes | null {
  const { askedAtWallMs, answeredAtWallMs } = asObject(parseJson(line));
  if (typeof askedAtWallMs !== "number" || typeof answeredAtWallMs !== "number") return null;
  return { askedAtWallMs, answeredAtWallMs };
}
