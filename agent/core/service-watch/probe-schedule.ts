/** Decides when each probe is sent, and how often the clients are counted. */
import type { Instant } from "../../../base/index.ts";
import { findSilentPrefix, isAllowed, isOnDemand, isRefusing } from "./allowed-requests.ts";
import { isToBeCompared, mayWait } from "./page-timeouts.ts";
import { LANES, type Probe } from "./plan-probes.ts";
import { measureImpact } from "./probe-replies.ts";
import { isBodyHarmless, isSafe } from "./probe-trials.ts";
import {
  change,
  groupKeyOf,
  isTimed,
  LOSS_MS,
  NEVER,
  type Prober,
  type ProberStep,
  type Turn,
  toAnswer,
  withTurn,
} from "./prober-state.ts";
import { hasLoss, listUncovered } from "./report-clients.ts";
import { RUN, STUCK, TIMEOUT, TROUBLE } from "./thresholds.ts";
import { BURST_MS, isMet } from "./tracks.ts";
import { hasSign, LOOK_MS, listTelling } from "./traffic.ts";

const CALM_MS = 1000;
/** Time between two probes that only keep a result fresh. */
const FRESH_MS = 2000;
/** Time between two readings of the kernel's counts while clients may be shut out for long. */
const UNREACHED_MS = 5000;
/** Most open probes of one subject, and in all. */
const OPEN_MAX = { each: 4, all: 48 } as const;
/** Timers are not exact, and a probe that is nearly due should not wait for the next beat. */
const EARLY_MS = 100;
/** Time between two probes that stand in for missing records: 14,400 requests a day. */
const UNCOVERED_MS = 6000;
const UNWANTED_MS = Number.POSITIVE_INFINITY;

/** Time between two beats; the traffic is read at each. */
export function beatMs({ open, focus, traffic }: Prober, now: Instant): number {
  const isYoung = open.some(({ askedAt }) => now - askedAt < 2 * STUCK.ms);
  const isBusy = isYoung || focus.some(({ everyMs }) => everyMs < CALM_MS);
  return isBusy || now < (traffic?.countUntilAt ?? NEVER) ? BURST_MS : CALM_MS;
}

/** Time between two readings of the kernel's counts of ports; null: it need not count. */
export function countMs({ focus, traffic, turns, reach }: Prober, now: Instant): number | null {
  const wanted = focus.filter(({ key }) => traffic || turns.get(key)?.probe.means.kind === "way");
  const isLook = now < (traffic?.countUntilAt ?? NEVER);
  const ms = Math.min(isLook ? 0 : Number.POSITIVE_INFINITY, ...wanted.map((one) => one.everyMs));
  if (ms <= 3 * FRESH_MS) return Math.min(FRESH_MS, Math.max(2 * BURST_MS, ms));
  return traffic !== null && now < reach.countUntilAt ? UNREACHED_MS : null;
}

export function sendDue(step: ProberStep, now: Instant): ProberStep {
  const ended = endCounting(step, now);
  const { prober } = ended;
  const all = [...prober.turns.values()].filter(
    (turn) => turn.probe.means.kind !== "clients" && isAllowed(prober, turn, now),
  );
  const close = all.filter((turn) => isDueClosely(prober, turn, now));
  // A page is judged beside its backends, and a connection that fails beside the gateway.
  const groups = new Set(
    close.filter(({ isHeld }) => !isHeld).map(({ probe }) => groupKeyOf(probe)),
  );
  const isLoss = now - prober.lossAt < LOSS_MS;
  // A prefix is judged beside the main page, which tells a long poll from a hang of the whole site.
  const hasPrefix = close.some(({ probe }) => isOnDemand(probe));
  const beside = all.filter(({ probe: { key, means, lane, isMain }, askedAt }) => {
    if (lane === "page") return hasPrefix && isMain && now - askedAt >= TIMEOUT.pageMs;
    const isRelated = groups.has(key) || (isLoss && means.kind === "gateway" && close.length > 0);
    return isRelated && now - askedAt >= 2 * BURST_MS - EARLY_MS;
  });
  const { lanes, due } = takeLaneTurns(prober, all, now);
  const sent = [...new Set([...close, ...beside, ...due])].reduce(
    (next, turn) => send(next, turn, !due.includes(turn) || close.includes(turn), now),
    change(ended, { lanes }),
  );
  return change(sent, { beatDueAt: now + beatMs(sent.prober, now) });
}

/** What the kernel no longer counts is no longer known. */
function endCounting(step: ProberStep, now: Instant): ProberStep {
  const { traffic, turns } = step.prober;
  if (!traffic?.ports.length || countMs(step.prober, now) !== null) return step;
  const told = [...turns.values()].filter((one) => one.probe.means.kind === "clients" && one.told);
  const answers = [...step.answers, ...told.map(({ probe }) => toAnswer(probe.subject, "gone"))];
  const ended = change({ ...step, answers }, { traffic: { ...traffic, ports: [] } });
  return told.reduce((next, turn) => withTurn(next, { ...turn, bad: null, told: null }), ended);
}

/** True if a probe is to be sent now, outside the turns of its lane. */
function isDueClosely(prober: Prober, turn: Turn, now: Instant): boolean {
  const { traffic } = prober;
  const { probe, askedAt } = turn;
  if (isDueForPeer(prober, turn, now) || isDueForPrefix(prober, turn, now)) return true;
  // One request at a time is enough for a page that is allowed to be slow.
  if (turn.hasWaited && now - askedAt < 3 * TIMEOUT.pageMs && mayWait(prober, turn)) return false;
  const periodMs = findPeriodMs(prober, turn, now);
  const isSuspected = periodMs < UNWANTED_MS;
  // Workers are looked at on each beat, which costs nobody anything.
  if (probe.means.kind === "workers")
    return (isSuspected || isLooking(prober, now) || isInDoubt(prober)) && now - askedAt > EARLY_MS;
  if (isSuspected && now - askedAt >= periodMs - EARLY_MS) return true;
  return traffic !== null && (hasSign(traffic, probe, askedAt) || isOutdated(prober, turn, now));
}

/** True if the other host needs this result, or has made it safe to get one. */
function isDueForPeer(prober: Prober, turn: Turn, now: Instant): boolean {
  const { context, peerBackAt } = prober;
  const { probe, askedAt, isHeld, failures } = turn;
  const isWantedThere = askedAt === NEVER && context?.peerPages?.[probe.key] === "wanted";
  if ((isHeld || isWantedThere) && isSafe(prober, turn, now)) return true;
  if (!isHeld && isToBeCompared(context, turn, now)) return true;
  // This host may have been cut off. What failed then must not keep it from being ready for long.
  return failures > 0 && askedAt < peerBackAt;
}

/** True for a prefix whose clients have trouble, or for the backends of one that is silent. */
function isDueForPrefix(prober: Prober, { probe, askedAt, failures }: Turn, now: Instant): boolean {
  if (askedAt === NEVER && prober.troubledPages.includes(probe.key)) return true;
  // A prefix has no lane, so nothing else might find that it works again.
  if (isOnDemand(probe) && failures > 0 && now - askedAt >= TROUBLE.forMs) return true;
  // The longer a prefix is silent, the rarer are the looks at its backends.
  const silentAt = findSilentPrefix(prober, probe)?.meter.goodAt ?? null;
  return silentAt !== null && now - askedAt >= Math.max(FRESH_MS, (now - silentAt) / 3);
}

/** The time between two probes while something is suspected; `UNWANTED_MS`: nothing is. */
function findPeriodMs(prober: Prober, turn: Turn, now: Instant): number {
  const { probe } = turn;
  const periods = [findSuspectPeriodMs(prober, turn)];
  // Clients may only have gone home, so a page gets one request in each look.
  if (probe.isMain && isLooking(prober, now))
    periods.push(probe.means.kind === "page" ? LOOK_MS + CALM_MS : CALM_MS);
  // Before the service moves here, the rest of this host has to be known too.
  if (probe.isMain && isInDoubt(prober)) periods.push(2 * FRESH_MS);
  return Math.max(isTimed(probe) ? 0 : 2 * BURST_MS, Math.min(...periods));
}

/** True for some seconds after the clients of this host have failed or stopped. */
function isLooking({ traffic }: Prober, now: Instant): boolean {
  return now < (traffic?.wideUntilAt ?? NEVER);
}

function isInDoubt({ focus }: Prober): boolean {
  return focus.some(({ everyMs }) => everyMs <= CALM_MS);
}

/** The period that the agent has asked for. A burst slows down once its result is settled. */
function findSuspectPeriodMs(prober: Prober, { probe, streak, hadBody }: Turn): number {
  const wantedMs = prober.focus.find(({ key }) => key === probe.key)?.everyMs ?? UNWANTED_MS;
  const isSameRequest = hadBody || !wantsBody(prober, probe);
  if (wantedMs >= CALM_MS || !isSameRequest) return wantedMs;
  if (streak >= RUN.probes) return FRESH_MS;
  return streak <= -RUN.unseen ? CALM_MS : wantedMs;
}

/** True when clients have begun or ceased to meet a fault since its last report. */
function isOutdated(prober: Prober, turn: Turn, now: Instant): boolean {
  const { bad, told, askedAt } = turn;
  if (bad === null || told === null || now - askedAt < CALM_MS) return false;
  const impact = measureImpact(prober, turn);
  return isMet(told) ? impact === "none" : isMet({ impact });
}

/** The probes whose lane has its turn, and the main ones that were never sent. */
function takeLaneTurns(prober: Prober, all: readonly Turn[], now: Instant) {
  const counts = listTelling(prober.report.clients?.counts ?? []);
  const isServed = counts.length > 0 && counts.every(({ state }) => state === "served");
  const lanes = { ...prober.lanes };
  const uncovered = listUncovered(prober, "all");
  const due = [...new Set(all.flatMap(({ probe }) => probe.lane ?? []))].flatMap((lane) => {
    const { batch, ms, servedMs } = LANES[lane];
    const own = all.filter((one) => one.probe.lane === lane && !one.isHeld);
    const fresh = own.slice(0, batch + 1).filter(({ askedAt, probe, isHeld }) => {
      return (
        askedAt === NEVER &&
        !isHeld &&
        (probe.isMain || ["way", "folder"].includes(probe.means.kind))
      );
    });
    // Where errors are in no log, connections of clients say nothing about the backends.
    const periodMs = isServed && (lane !== "members" || uncovered.length === 0) ? servedMs : ms;
    if (
      fresh.length === 0 &&
      (periodMs === null || now - (lanes[lane] ?? NEVER) < periodMs - EARLY_MS)
    ) {
      return [];
    }
    lanes[lane] = now;
    const rest = own.filter((one) => !uncovered.includes(one));
    return fresh.length > 0 ? fresh : rest.toSorted(byAge).slice(0, batch);
  });
  if (now - (lanes.uncovered ?? NEVER) < UNCOVERED_MS - EARLY_MS) return { lanes, due };
  // Where the page must not be requested, a connection to its backends stands in.
  const [next] = uncovered
    .flatMap((one) =>
      !isRefusing(prober, one.probe, now) && isSafe(prober, one, now)
        ? one
        : (prober.turns.get(groupKeyOf(one.probe)) ?? []),
    )
    .toSorted(byAge);
  return next ? { lanes: { ...lanes, uncovered: now }, due: [...due, next] } : { lanes, due };
}

function byAge(a: Turn, b: Turn): number {
  return Number(a.askedAt > b.askedAt) - Number(a.askedAt < b.askedAt);
}

/** Holds back an unsafe probe. The impact of its last failure is kept up to date. */
function hold(step: ProberStep, turn: Turn): ProberStep {
  const held = { ...turn, isHeld: true };
  const { told, bad, probe } = turn;
  const impact = measureImpact(step.prober, turn);
  const isSame = told?.impact === impact || (impact === "unknown" && told?.impact === "most");
  if (told === null || bad === null || isSame) return turn.isHeld ? step : withTurn(step, held);
  const answers = [...step.answers, { ...toAnswer(probe.subject, told.outcome), ...told, impact }];
  return withTurn({ ...step, answers }, { ...held, told: { ...told, impact } });
}

function send(step: ProberStep, turn: Turn, isClose: boolean, now: Instant): ProberStep {
  const { open, turns, nextId: id, lossAt, context } = step.prober;
  const { probe } = turn;
  const isHandshake = isRefusing(step.prober, probe, now);
  if (!isHandshake && !isSafe(step.prober, turn, now)) return hold(step, turn);
  const own = open.filter(({ key }) => key === probe.key);
  // Requests for a slow page would queue up at its backend, in front of those of clients.
  const isInTime =
    probe.means.kind === "page" && turn.failures === 0 && !own.some((one) => one.told);
  const mayOverlap = isClose && !isInTime;
  const isFull = own.length >= (mayOverlap ? OPEN_MAX.each : 1);
  // The paths of a server may share one limit. Probes stay below it.
  const isTooSoon = (other: Turn): boolean =>
    other.probe.subject.resource === probe.subject.resource &&
    4 * (now - other.askedAt) < 5 * Math.min(spacingOf(probe), spacingOf(other.probe));
  if (isFull || open.length >= OPEN_MAX.all) return step;
  if (spacingOf(probe) > 0 && [...turns.values()].some(isTooSoon)) return step;
  // Both hosts take the same test, and only that test can clear one of a loss.
  const isLossSeen =
    now - lossAt < LOSS_MS || context?.hasPeerLoss === true || hasLoss(step.prober, now);
  const how = { isClose, isLossSeen, isHandshake };
  const opened = [...open, { id, key: probe.key, askedAt: now, told: null, ...how }];
  const hadBody = wantsBody(step.prober, probe) || (!isClose && isBodyHarmless(step.prober, turn));
  const wantsWaiting = findSilentPrefix(step.prober, probe) !== undefined;
  const orders = [...step.orders, { id, probe, wantsBody: hadBody, wantsWaiting, ...how }];
  const streak =
    now - turn.askedAt > 2 * FRESH_MS ? Math.min(0, Math.sign(turn.streak)) : turn.streak;
  const next = change({ ...step, orders }, { open: opened, nextId: id + 1 });
  const marks = { isUsed: false, isHeld: false };
  return withTurn(next, { ...turn, askedAt: now, streak, hadBody, ...marks });
}

function wantsBody({ report, context }: Prober, { key }: Probe): boolean {
  return [report.clients?.bodies, context?.peerBodies].some((keys) => keys?.includes(key));
}

function spacingOf({ means }: Probe): number {
  return means.kind === "page" ? (means.spacingMs ?? 0) : 0;
}
