/**
 * A restart of the other node's agent looks like a failure, until that node is back and its own
 * events tell. So the news of it waits, and is dropped if the restart was intended.
 */
import type { Instant } from "../../../../base/index.ts";
import type { ClusterEvent } from "../../model/index.ts";
import type { SubjectNews } from "./read-news.ts";

/** The wait for an agent that is gone, for one that is expected back, and for its events. */
const WAIT_MS = { gone: 10_000, expected: 120_000, events: 15_000 } as const;
/** A busy agent ends this long after it has logged its restart; the clocks may differ, too. */
const ENDS_WITHIN_MS = 30_000;
const RING_REASONS = ["peerUnwell", "peerRestarted"];

/** An absence of the other node's agent that may be a restart. */
export interface FollowedRestart {
  readonly goneAtWallMs: number;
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
  if (known === null) return { restart: null, news };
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
  if (isBack && wasIntended) return { restart: null, news: others };
  if (now >= dueAt || reason === "tokenLost") return { restart: null, news: [...held, ...others] };
  return { restart: { ...known, isBack, dueAt, held }, news: others };
}

function begin(gone: ClusterEvent, { recent, isAwaited, now }: RestartContext): FollowedRestart {
  const isOrdered = recent.some(
    ({ code, fields, atWallMs }) =>
      code === "commandGiven" &&
      fields["what"] === "useClusterFile" &&
      Math.abs(atWallMs - gone.atWallMs) < WAIT_MS.expected,
  );
  const dueAt = now + (isAwaited || isOrdered ? WAIT_MS.expected : WAIT_MS.gone);
  return { goneAtWallMs: gone.atWallMs, isBack: false, dueAt, held: [] };
}

function isOfAbsence({ code }: SubjectNews): boolean {
  return code === "ringChanged" || code === "takeoverWithheld";
}
