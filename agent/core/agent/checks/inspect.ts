/**
 * Results of the readiness checks of both nodes. Each node inspects itself regularly and informs
 * the peer: with the whole result if it has changed, otherwise only with the time.
 */

import {
  groupBy,
  type Instant,
  isSameContent,
  type Obstacle,
  type SiteReport,
} from "../../../../base/index.ts";
import type { AgentEvent, Inspection } from "../../model/index.ts";
import type { PeerMessage } from "../../replication/index.ts";
import { watchAfterRing } from "../../service-watch/index.ts";
import { compareNodes, differenceKey } from "../queries/inspected.ts";
import { hasPeer, isMeetingOver } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { withoutPeer } from "../state/asker.ts";
import type { ChecksPart, Inspections, KnownInspection } from "../state/checks-part.ts";
import { inTurn, log, perform, withoutEffects } from "../updates/effects.ts";
import { send } from "../updates/ring-updates.ts";
import { runOptional } from "./optional-parts.ts";

/** Longest time that a message takes to arrive, unless it was lost and had to be sent again. */
const WAY_MAX_MS = 2000;
const NAMES_LOGGED = 5;

export function acceptInspection(
  state: AgentState,
  found: Pick<AgentEvent & { readonly kind: "inspected" }, "inspection" | "hostFacts" | "wallMs">,
  now: Instant,
): AgentStep {
  const { inspection, wallMs } = found;
  const { here, isShared } = state.inspections;
  const hostHere = found.hostFacts ?? state.inspections.hostHere;
  const isSame = here !== null && isSameContent(here.inspection, inspection);
  // The comparison of the nodes is repeated for each new object.
  const known = { inspection: isSame ? here.inspection : inspection, atWallMs: wallMs };
  const noted = withInspections(state, { here: known, hostHere, isShared: isSame && isShared });
  return inTurn(noted, [
    (next) =>
      isSame ? withoutEffects(next) : logReadiness(next, here?.inspection ?? null, inspection),
    (next) => (isSame && isShared ? tellPeer(next, null, now) : shareInspection(next, now)),
    (next) => runOptional(next, "drift", now, () => noteDifferences(next, wallMs)),
  ]);
}

/** Sends the last inspection to the peer, unless it was sent in this ring already. */
export function shareInspection(state: AgentState, now: Instant): AgentStep {
  const { here, isShared } = state.inspections;
  if (here === null || isShared || !hasPeer(state) || !isMeetingOver(state))
    return withoutEffects(state);
  return tellPeer(withInspections(state, { isShared: true }), here.inspection, now);
}

/** Takes in the peer's inspection; null: the result is the same as before. */
export function acceptPeerInspection(
  state: AgentState,
  message: Omit<PeerMessage & { readonly kind: "inspection" }, "kind">,
  now: Instant,
): AgentStep {
  const { inspection, wallMs, hostFacts: hostThere = null } = message;
  const found = inspection ?? state.inspections.there?.inspection;
  if (found === undefined) return withoutEffects(state);
  const atWallMs = now + state.wallAheadMs;
  const peerMacs = found.macs ?? state.inspections.peerMacs;
  const clock = judgeClock(state.inspections, wallMs - atWallMs);
  const there = { inspection: found, atWallMs };
  const noted = withInspections(state, { there, hostThere, peerMacs, ...clock });
  return runOptional(noted, "drift", now, () => noteDifferences(noted, atWallMs));
}

/** Takes in the comparisons of the servers' files. Each node makes its own. */
export function acceptSiteReports(
  state: AgentState,
  sites: readonly SiteReport[],
  now: Instant,
): AgentStep {
  const noted = withInspections(state, { sites });
  return runOptional(noted, "drift", now, () => noteDifferences(noted, now + state.wallAheadMs));
}

/**
 * A retransmitted message makes the peer's clock seem to be behind. So that clock counts as behind
 * only when two messages in a row show the same gap.
 */
function judgeClock(
  { peerAheadMs, toldAheadMs: before }: Inspections,
  toldAheadMs: number,
): Pick<Inspections, "peerAheadMs" | "toldAheadMs"> {
  const isSure =
    before === null || toldAheadMs > -WAY_MAX_MS || Math.abs(toldAheadMs - before) <= WAY_MAX_MS;
  return { peerAheadMs: isSure ? toldAheadMs : peerAheadMs, toldAheadMs };
}

/** This node's clock was set forward by `byMs`, or back. */
export function noteClockSet(state: AgentState, byMs: number): AgentState {
  return withInspections(state, inspectionsAfterClockSet(state.inspections, byMs));
}

export function withInspections(state: AgentState, changes: Partial<Inspections>): AgentState {
  return { ...state, inspections: { ...state.inspections, ...changes } };
}

function tellPeer(state: AgentState, inspection: Inspection | null, now: Instant): AgentStep {
  if (!hasPeer(state)) return withoutEffects(state);
  const { hostHere } = state.inspections;
  const hostFacts = hostHere === null ? {} : { hostFacts: hostHere };
  const wallMs = now + state.wallAheadMs;
  return send(state, { kind: "inspection", inspection, wallMs, ...hostFacts }, now);
}

/** Notes when each difference was first seen, and logs when the set of differences changes. */
function noteDifferences(state: AgentState, wallMs: number): AgentStep {
  const differences = compareNodes(state)?.differences;
  if (differences === undefined) return withoutEffects(state);
  const before = state.inspections.differsSince;
  const keys = differences.map(differenceKey);
  const differsSince = new Map(keys.map((key) => [key, before.get(key) ?? wallMs]));
  const noted = withInspections(state, { differsSince });
  const isSame = keys.length === before.size && keys.every((key) => before.has(key));
  if (isSame) return withoutEffects(noted);
  const names = keys.slice(0, NAMES_LOGGED).join(", ");
  const level = keys.length === 0 ? "info" : "warning";
  return perform(noted, log(level, "driftChanged", { count: keys.length, names }));
}

function logReadiness(state: AgentState, before: Inspection | null, after: Inspection): AgentStep {
  return inTurn(state, [
    (next) => logBlockers(next, before, after),
    (next) => logWarnings(next, before, after),
  ]);
}

/**
 * Logs each warning once, even if its words change, such as the days until a certificate expires.
 */
function logWarnings(state: AgentState, before: Inspection | null, after: Inspection): AgentStep {
  const was = groupBy(listProblems(before, "warns"), ({ key }) => key);
  const fresh = [...groupBy(listProblems(after, "warns"), ({ key }) => key)].flatMap(
    ([key, same]) => same.slice(was.get(key)?.length ?? 0),
  );
  const lines = fresh.map(({ key: _, ...fields }) => log("warning", "readinessWarned", fields));
  return perform(state, ...lines);
}

function logBlockers(state: AgentState, before: Inspection | null, after: Inspection): AgentStep {
  const is = listProblems(after, "blocks");
  const isSame = isSameContent(listProblems(before, "blocks"), is);
  if (isSame) return withoutEffects(state);
  const first = is[0]?.problem;
  const line =
    first === undefined
      ? log("info", "readinessChanged", { isReady: true })
      : log("warning", "readinessChanged", { isReady: false, problem: first, count: is.length });
  return perform(state, line);
}

/** The `key` says which problem it is: a remedy names the file, unit or address concerned. */
function listProblems(inspection: Inspection | null, wanted: Obstacle["severity"]) {
  return (inspection?.resources ?? []).flatMap(({ resource, findings }) =>
    findings
      .filter(({ severity }) => severity === wanted)
      .map(({ code = "", problem, remedy }) => ({
        key: `${resource} ${code} ${remedy || problem}`,
        problem: `${resource}: ${problem}`,
        resource,
        check: code,
      })),
  );
}

/** The ring has ended: the peer's results are dropped, and it sends them again in the next one. */
export function checksAfterRing({
  failedParts: { here },
  inspections,
  slowServers,
  serviceWatch,
}: ChecksPart): Omit<ChecksPart, "deepQueries" | "unserved" | "servedAgainAt" | "doubtsLogged"> {
  return {
    serviceWatch: watchAfterRing(serviceWatch),
    isWatchShared: false,
    failedParts: { here, there: [], isShared: here.length === 0 },
    inspections: inspectionsAfterRing(inspections),
    // A peer that was restarted never says that connections no longer wait.
    slowServers: slowServers.filter(({ isHere }) => isHere),
  };
}

/** The ring has ended: only what the peer reports in the next one counts. */
export function inspectionsAfterRing(inspections: Inspections): Inspections {
  const queries = [...inspections.queries].map(([id, asker]) => [id, withoutPeer(asker)] as const);
  return {
    ...inspections,
    there: null,
    sites: [],
    hostThere: null,
    peerAheadMs: null,
    toldAheadMs: null,
    isShared: false,
    queries: new Map(queries),
    checks: inspections.checks.map((open) => ({ ...open, asker: withoutPeer(open.asker) })),
  };
}

/** This node's clock was set: the times move with it, so that the ages stay the same. */
function inspectionsAfterClockSet(inspections: Inspections, byMs: number): Inspections {
  const { here, there, peerAheadMs, toldAheadMs, differsSince } = inspections;
  const moved = (known: KnownInspection | null): KnownInspection | null =>
    known && { ...known, atWallMs: known.atWallMs + byMs };
  return {
    ...inspections,
    here: moved(here),
    there: moved(there),
    peerAheadMs: peerAheadMs === null ? null : peerAheadMs - byMs,
    toldAheadMs: toldAheadMs === null ? null : toldAheadMs - byMs,
    differsSince: new Map([...differsSince].map(([key, sinceMs]) => [key, sinceMs + byMs])),
  };
}
