/**
 * The verdict, and its damping. A verdict is a preference for the other node, never a ban.
 *
 *   free ──the other host is proven better──▶ leaving ──the service has moved──▶ away
 *   leaving ──the proof has ended, and nothing has moved──▶ free
 *   away ──the host has been well for long enough, or has the service again──▶ free
 */
import type { Instant } from "../../../base/index.ts";
import type { Departure, NodeName } from "../model/index.ts";
import { findReasonToLeave, listFaults, type View } from "./compare-hosts.ts";

/** Time for which a host that was left has to be well; it doubles with each move. */
const DAMPING_FIRST_MS = 15_000;
const DAMPING_MAX_MS = 960_000;
/** After this long without a move, the next one counts as the first. */
const PEACE_MS = 3_600_000;
/** A move gets this long to begin, even if its proof wavers. */
const MOVE_MS = 3000;

/** One host, as the verdict needs it. */
export interface WatchedHost {
  readonly node: NodeName;
  readonly view: View;
  /** True when it has an address of the service, or is getting one. */
  readonly isServing: boolean;
  /** True when nothing else keeps it from taking over. */
  readonly isEligible: boolean;
}

/** The last verdict after the latest evidence; the same object while nothing changes. */
export function decideMove(
  last: Departure | null,
  [a, b]: readonly [WatchedHost, WatchedHost],
  now: Instant,
): Departure | null {
  if (last === null || last.hold === null) {
    return depart(last, [a, b], now) ?? depart(last, [b, a], now) ?? last;
  }
  const [left, other] = a.node === last.node ? [a, b] : [b, a];
  if (last.hold === "leaving") return followMove(last, [left, other], now);
  // An operator or a failure has brought the service back: a preference would undo that.
  if (left.isServing && !other.isServing) return { ...last, hold: null };
  if (listFaults(left.view, other.view).some(({ isShared }) => !isShared)) {
    // Noted in steps, because each change is sent to the peer.
    return now - last.at < MOVE_MS ? last : { ...last, at: now };
  }
  return now < dampedUntil(last) ? last : { ...last, hold: null };
}

/** The next time at which a verdict changes without new evidence; null: it stays. */
export function verdictDeadline(departure: Departure | null, now: Instant): Instant | null {
  if (departure === null || departure.hold === null) return null;
  const at = departure.hold === "leaving" ? departure.at + MOVE_MS : dampedUntil(departure);
  return at > now ? at : null;
}

function dampedUntil({ at, count }: Departure): Instant {
  return at + Math.min(DAMPING_FIRST_MS * 2 ** Math.min(count - 1, 10), DAMPING_MAX_MS);
}

function depart(
  last: Departure | null,
  [from, to]: readonly [WatchedHost, WatchedHost],
  now: Instant,
): Departure | null {
  const reason = from.isServing && to.isEligible ? findReasonToLeave(from.view, to.view) : null;
  if (reason === null) return null;
  const recent = last !== null && now - last.at < PEACE_MS ? last : null;
  // No question can prove that the other host would take the clients that this one drops. A flood,
  // or a client that both hosts shut out, would follow the address.
  const { subject, outcome, detail } = reason;
  if (subject.kind === "clients" && recent?.cause.subject.kind === "clients") return null;
  // The service has come back early, so leaving again at once would be flapping.
  if (recent?.node === from.node && now < dampedUntil(recent)) return null;
  const count = (recent?.count ?? 0) + 1;
  return { node: from.node, cause: { subject, outcome, detail }, at: now, count, hold: "leaving" };
}

function followMove(
  departure: Departure,
  [left, other]: readonly [WatchedHost, WatchedHost],
  now: Instant,
): Departure | null {
  if (!left.isServing && other.isServing) return { ...departure, at: now, hold: "away" };
  const isUnderWay = left.isServing === other.isServing && now < dampedUntil(departure);
  if (isUnderWay || now < departure.at + MOVE_MS) return departure;
  if (other.isEligible && findReasonToLeave(left.view, other.view) !== null) return departure;
  // Nothing has moved, because of a ban for example. So this verdict damps nothing.
  return null;
}
