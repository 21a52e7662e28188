/**
 * Decides whether a page may be requested now. We cannot know what a request does to an
 * application, so there are few, and `plan-probes.ts` takes no path from a log.
 *
 * - `/` and the operator's own paths may always be requested.
 * - A proxied prefix may be requested while clients fail or wait there. They fail if its own counts
 *   have errors or cancelled requests. They wait if its own backend owes answers. Counts and
 *   backends that several paths share do not tell which of them is meant, so they permit nothing.
 * - A backend that has refused a request gets one an hour, except for the operator's paths. Until
 *   then a probe of its root ends with the handshake, which shows the certificate.
 */
import type { Instant } from "../../../base/index.ts";
import { lastMinute } from "./client-meters.ts";
import { weighPart } from "./failing-share.ts";
import type { Probe } from "./plan-probes.ts";
import {
  change,
  FIRST_TURN,
  groupKeyOf,
  NEVER,
  type Prober,
  type ProberStep,
  type Reply,
  type Turn,
  toAnswer,
  withTurn,
} from "./prober-state.ts";
import { REFUSED, SHARE, TROUBLE } from "./thresholds.ts";
import { judge, listParts, type Watched } from "./traffic.ts";

/** True if a probe may be sent. Only requests for pages are restricted. */
export function isAllowed(prober: Prober, turn: Turn, now: Instant): boolean {
  if (!isOnDemand(turn.probe)) return true;
  return isInDemand(prober, turn) && !isRefusing(prober, turn.probe, now);
}

/** True for a page that is requested only while clients have trouble there. */
export function isOnDemand({ means, lane }: Probe): boolean {
  return means.kind === "page" && lane === null;
}

/** The keys of the pages at which this host's clients fail or wait. */
export function listTroubledPages(prober: Prober): readonly string[] {
  const { traffic, turns, failing } = prober;
  if (traffic === null) return [];
  const isTroubled = ({ probe, bad }: Turn): boolean => {
    const isAt = ({ resource, part }: Pick<Watched, "resource" | "part">): boolean =>
      resource === probe.subject.resource && part !== "" && part === probe.parts?.[0];
    // An alarm outlasts its clients, and ends when the probe passes.
    const hasAlarm = failing.some(
      (one) =>
        one.state !== "recovered" &&
        (one.part === null ? bad !== null : isAt(one) && (bad !== null || !probe.sharesCounts)),
    );
    const hasTrouble = (one: Watched): boolean =>
      (!probe.sharesCounts && hasFailures(one)) || isAwaited(prober, probe, one);
    return hasAlarm || [...traffic.watched, ...traffic.pages].filter(isAt).some(hasTrouble);
  };
  return [...turns.values()]
    .filter((turn) => isOnDemand(turn.probe) && isTroubled(turn))
    .map(({ probe }) => probe.key);
}

/**
 * The only prefix of a group of backends, if it is large and has stopped answering. Its clients may
 * wait or have gone home, and only the server's open connections to that group can tell.
 */
export function findSilentPrefix({ traffic, turns }: Prober, group: Probe): Watched | undefined {
  if (traffic === null || group.means.kind !== "members") return undefined;
  const [part] = [traffic.watched, traffic.pages].flatMap((meters) =>
    listParts(meters, group).filter(
      (one) => one.part !== "" && judge(one) === "missing" && weighPart(meters, one) >= SHARE.large,
    ),
  );
  if (part === undefined) return undefined;
  const isItsPrefix = ({ probe }: Turn): boolean =>
    isOnDemand(probe) && !probe.sharesBackend && groupKeyOf(probe) === group.key;
  return [...turns.values()].some(isItsPrefix) ? part : undefined;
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

/** True while the backend of a page must not get a request. */
export function isRefusing(prober: Prober, probe: Probe, now: Instant): boolean {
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

function hasFailures({ meter, doubted, gaveUp }: Watched): boolean {
  const sinceAt = meter.countedAt - TROUBLE.forMs;
  const hasErrors = lastMinute(meter, sinceAt).bad + lastMinute(doubted, sinceAt).bad > 0;
  // Impatient clicks also come between two answers of a busy site.
  const waitedAt = Math.max(sinceAt, (meter.goodAt ?? NEVER) + TROUBLE.waitingMs);
  // One closed tab cancels all its requests at the same moment.
  const isGivenUp = gaveUp !== null && gaveUp.firstAt < gaveUp.lastAt && gaveUp.lastAt > waitedAt;
  return hasErrors || isGivenUp;
}

/** True if the backend of a prefix has lately owed an answer, and none has come since. */
function isAwaited({ turns }: Prober, probe: Probe, { meter }: Watched): boolean {
  const awaitedAt = turns.get(groupKeyOf(probe))?.awaitedAt ?? NEVER;
  const sinceAt = Math.max(meter.goodAt ?? NEVER, meter.countedAt - TROUBLE.forMs);
  return !probe.sharesBackend && awaitedAt > sinceAt;
}
