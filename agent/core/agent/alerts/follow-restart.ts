/**
 * A restart of the other node's agent looks like a failure, until that node is back and its own
 * events tell. So the news of it waits, and is dropped if the restart was intended. A node that was
 * stopped cleanly is news only if it stays away.
 */
import type { Instant } from "../../../../base/index.ts";
import { numberOf, renderSeconds } from "../../journal/index.ts";
import type { ClusterEvent } from "../../model/index.ts";
import type { SubjectNews } from "./read-news.ts";

/**
 * The wait for an agent that is gone, for one that is expected back, for its events, and for a node
 * that was stopped: long enough for an update and a reboot.
 */
const WAIT_MS = { gone: 30_000, expected: 120_000, events: 15_000, stopped: 600_000 } as const;
/** An agent that starts this long after the boot of its host was started by a command. */
const BOOT_MS = 180_000;
/** A busy agent ends this long after it has logged its restart; the clocks may differ, too. */
const ENDS_WITHIN_MS = 30_000;
const RING_REASONS = ["peerUnwell", "peerRestarted", "goodbye"];

/** An absence of the other node's agent that may be a restart. */
export interface FollowedRestart {
  readonly goneAtWallMs: number;
  /** True when the node has left cleanly. */
  readonly wasStopped: boolean;
  readonly isBack: boolean;
  readonly dueAt: Instant;
  readonly held: readonly SubjectNews[];
}

interface RestartContext {
  /** This node's new events, and the recent ones of both nodes. */
  readonly own: readonly ClusterEvent[];
  readonly recent: readonly ClusterEvent[];
  readonly peer: string;
  /** True while the other node's heartbeat process waits for the next agent. */
  readonly isAwaited: boolean;
  /** True when a message about clients goes out now. It takes the news of its cause along. */
  readonly isOutageTold: boolean;
  readonly now: Instant;
}

/** Takes this node's `news`, and returns what of it, and of the waiting news, is to be sent now. */
export function followRestart(
  before: FollowedRestart | null,
  news: readonly SubjectNews[],
  context: RestartContext,
): { readonly restart: FollowedRestart | null; readonly news: readonly SubjectNews[] } {
  const { own, recent, peer, now } = context;
  const rings = own.filter(({ code }) => code === "ringChanged");
  const gone = rings.find(({ fields }) => RING_REASONS.includes(fields["reason"] ?? ""));
  const known = before ?? (gone === undefined ? null : begin(gone, context));
  if (known === null) {
    return { restart: null, news: news.filter((one) => !isOfOrderedStart(one, recent)) };
  }
  const reason = rings.at(-1)?.fields["reason"];
  const isBack = reason === undefined ? known.isBack : reason === "joined";
  const dueAt = isBack && !known.isBack ? now + WAIT_MS.events : known.dueAt;
  const held = [...known.held, ...news.filter(isOfAbsence)];
  const others = news.filter((one) => !isOfAbsence(one));
  const wasIntended = recent.some(
    ({ code, node, atWallMs }) =>
      code === "restarting" &&
      node === peer &&
      Math.abs(atWallMs - known.goneAtWallMs) < ENDS_WITHIN_MS,
  );
  if (isBack && (wasIntended || known.wasStopped)) return { restart: null, news: others };
  if (now >= dueAt && known.wasStopped)
    return { restart: null, news: [...held.map(tellStaysAway), ...others] };
  if (now >= dueAt || reason === "tokenLost") return { restart: null, news: [...held, ...others] };
  const restart = { ...known, isBack, dueAt, held };
  if (!context.isOutageTold || known.wasStopped) return { restart, news: others };
  return { restart: { ...restart, held: [] }, news: [...held, ...others] };
}

function begin(gone: ClusterEvent, { recent, isAwaited, now }: RestartContext): FollowedRestart {
  const isOrdered = recent.some(
    ({ code, fields, atWallMs }) =>
      code === "commandGiven" &&
      fields["what"] === "useClusterFile" &&
      Math.abs(atWallMs - gone.atWallMs) < WAIT_MS.expected,
  );
  const wasStopped = gone.fields["reason"] === "goodbye";
  const restartMs = isAwaited || isOrdered ? WAIT_MS.expected : WAIT_MS.gone;
  const dueAt = now + (wasStopped ? WAIT_MS.stopped : restartMs);
  return { goneAtWallMs: gone.atWallMs, wasStopped, isBack: false, dueAt, held: [] };
}

function tellStaysAway(news: SubjectNews): SubjectNews {
  if (news.code !== "ringChanged") return news;
  const waited = renderSeconds(WAIT_MS.stopped);
  const text = `${news.text}, and is not back after ${waited}: ${news.node} has no standby`;
  return { ...news, text };
}

/** True for the first meeting after `cluster start`. After a boot, both hosts may have crashed. */
function isOfOrderedStart(news: SubjectNews, recent: readonly ClusterEvent[]): boolean {
  if (news.code !== "ringChanged") return false;
  const own = recent.filter(({ node }) => node === news.node);
  const start = own.find(({ code }) => code === "agentStarted");
  const first = own.find(
    ({ code, fields }) => code === "ringChanged" && fields["reason"] !== "started",
  );
  return (
    start !== undefined &&
    first?.atWallMs === news.atWallMs &&
    first.fields["reason"] === "joined" &&
    news.atWallMs - start.atWallMs < WAIT_MS.expected &&
    numberOf(start, "bootedMsAgo") > BOOT_MS
  );
}

function isOfAbsence({ code }: SubjectNews): boolean {
  return code === "ringChanged" || code === "takeoverWithheld";
}
