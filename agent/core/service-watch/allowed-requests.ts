/**
 * Decides whether a page may be requested now. We cannot know what a request does to an
 * application, so there are few, and `plan-probes.ts` takes no path from a log.
 *
 * - `/` and the operator's own paths may always be requested.
 * - A proxied prefix may be requested while clients fail or wait there.
 * - A backend that has refused a request gets one an hour, except for the operator's paths.
 */
import type { Instant } from "../../../base/index.ts";
import { lastMinute } from "./client-meters.ts";
import type { Probe } from "./plan-probes.ts";
import {
  change,
  FIRST_TURN,
  NEVER,
  type Prober,
  type ProberStep,
  type Reply,
  type Turn,
  toAnswer,
  withTurn,
} from "./prober-state.ts";
import { MISSING, REFUSED, SHARE, TROUBLE } from "./thresholds.ts";
import { find, judge, type Traffic, type Watched } from "./traffic.ts";

/** True if a probe may be sent. Only requests for pages are restricted. */
export function isAllowed(prober: Prober, turn: Turn, now: Instant): boolean {
  if (isRefusing(prober, turn.probe, now)) return false;
  return !isOnDemand(turn.probe) || isInDemand(prober, turn);
}

/** True for a page that is requested only while clients have trouble there. */
export function isOnDemand({ means, lane }: Probe): boolean {
  return means.kind === "page" && lane === null;
}

/** The keys of the pages at which this host's clients fail or wait. */
export function listTroubledPages({ traffic, turns, failing }: Prober): readonly string[] {
  if (traffic === null) return [];
  const troubled = [...traffic.watched, ...traffic.pages].filter((one) => hasTrouble(traffic, one));
  // An alarm outlasts its clients, and ends when the probe passes.
  const parts = [...troubled, ...failing.filter(({ state }) => state !== "recovered")];
  if (parts.length === 0) return [];
  const isAt = ({ probe, bad }: Turn, { resource, part }: (typeof parts)[number]): boolean =>
    resource === probe.subject.resource &&
    (part === null ? bad !== null : part !== "" && probe.parts?.includes(part) === true);
  return [...turns.values()]
    .filter((turn) => isOnDemand(turn.probe) && parts.some((one) => isAt(turn, one)))
    .map(({ probe }) => probe.key);
}

/** Withdraws the results of prefixes that may no longer be requested, so that none goes stale. */
export function withdrawUnwanted(step: ProberStep): ProberStep {
  const { prober } = step;
  const isUnwanted = (turn: Turn): boolean => {
    const { probe, askedAt, isHeld } = turn;
    if (!isOnDemand(probe) || (askedAt === NEVER && !isHeld)) return false;
    // This result shows that the fault is local to the other host.
    const isReference = turn.bad === null && prober.context?.peerPages?.[probe.key] === "fails";
    return !(isInDemand(prober, turn) || (isReference && turn.usualMs !== null));
  };
  return [...prober.turns.values()].filter(isUnwanted).reduce(withdraw, step);
}

/** True for the reply of a login or a rate limit. More of them may get this host locked out. */
export function isRefusal(prober: Prober, probe: Probe, { status = 0 }: Reply): boolean {
  return REFUSED.statuses.includes(status) && findBackend(prober, probe) !== null;
}

/** Notes a refusal, and withdraws the other pages of that backend, which cannot be renewed. */
export function noteRefusal(step: ProberStep, refused: Probe, now: Instant): ProberStep {
  const backend = findBackend(step.prober, refused) ?? "";
  const recent = [...step.prober.refusedAts].filter(([, at]) => now - at < REFUSED.forMs);
  return [...step.prober.turns.values()]
    .filter(({ probe }) => probe.key !== refused.key && findBackend(step.prober, probe) === backend)
    .reduce(withdraw, change(step, { refusedAts: new Map(recent).set(backend, now) }));
}

/** The backend that a request may reach; null: there is none, or the path is exempt. */
export function findBackend({ context }: Prober, { subject, means }: Probe): string | null {
  if (means.kind !== "page" || means.speaks === "tcp") return null;
  if (context === null || means.isChosen) return null;
  const server = context.known.find(({ resource }) => resource === subject.resource);
  const mayBeProxied = means.group || means.isPassed || server?.applications?.length;
  return mayBeProxied ? `${subject.resource} ${means.group ?? `site ${means.site}`}` : null;
}

function isRefusing(prober: Prober, probe: Probe, now: Instant): boolean {
  if (prober.refusedAts.size === 0) return false;
  return now - (prober.refusedAts.get(findBackend(prober, probe) ?? "") ?? NEVER) < REFUSED.forMs;
}

function isInDemand({ context, traffic, troubledPages }: Prober, { probe, bad }: Turn): boolean {
  // A host that was left for this page is not ready until the page passes there again.
  const keepsHostOut =
    traffic === null && bad !== null && context?.peerPages?.[probe.key] === "works";
  const lists = [troubledPages, context?.peerTroubledPages];
  return keepsHostOut || lists.some((keys) => keys?.includes(probe.key));
}

function withdraw(step: ProberStep, before: Turn): ProberStep {
  const { probe, told, goodAt, wasUsed, isUsed, hasServed } = before;
  const answers = [...step.answers, ...(told ? [toAnswer(probe.subject, "gone")] : [])];
  const open = step.prober.open.filter(({ key }) => key !== probe.key);
  const turn = { ...FIRST_TURN, probe, goodAt, wasUsed, isUsed, hasServed };
  return withTurn(change({ ...step, answers }, { open }), turn);
}

function hasTrouble(traffic: Traffic, one: Watched): boolean {
  const { part, meter, doubted, gaveUp } = one;
  if (part === null) return false;
  const sinceAt = meter.countedAt - TROUBLE.forMs;
  const hasErrors = lastMinute(meter, sinceAt).bad + lastMinute(doubted, sinceAt).bad > 0;
  const isGivenUp = gaveUp !== null && gaveUp.count >= TROUBLE.gaveUp && gaveUp.lastAt > sinceAt;
  return hasErrors || isGivenUp || areClientsWaiting(traffic, one);
}

/**
 * Requests that wait are in no log. They show as connections beyond the logged answers, which keep
 * coming about as often as the silent part used to be requested. Absent clients open none.
 */
function areClientsWaiting({ watched }: Traffic, part: Watched): boolean {
  if (judge(part) !== "missing") return false;
  const [kernel, total] = [watched[0]?.meter, find(watched, part.resource, null)?.meter];
  const { countedAt: now, goodAt, usual } = part.meter;
  if (kernel === undefined || total === undefined || goodAt === null) return false;
  // Streams and uploads of the other parts would outweigh a small one.
  if (100 * usual < SHARE.large * total.usual) return false;
  const surplusSince = (fromAt: Instant): number => {
    const logged = lastMinute(total, fromAt);
    return lastMinute(kernel, fromAt).good - logged.good - logged.bad;
  };
  const halfMs = Math.floor(Math.min(now - goodAt, TROUBLE.forMs) / 2);
  // A backend on this host makes a second connection for each request.
  const usualSurplus = Math.max(0, surplusSince(goodAt - halfMs) - surplusSince(goodAt));
  const late = surplusSince(now - halfMs);
  return [surplusSince(now - 2 * halfMs) - late, late].every((surplus) => {
    const waiting = surplus - usualSurplus;
    return waiting >= MISSING.answers && 2 * waiting * 1_000_000 >= usual * halfMs;
  });
}
