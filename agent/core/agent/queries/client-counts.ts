/** What the service watch has counted of clients, for the events that begin and end outages. */
import type { Instant } from "../../../../base/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { judgeClients } from "./judge-clients.ts";

const MINUTE_MS = 60_000;
/** A smaller share of errors may be usual for a site. */
const MANY_ONE_IN = 20;

/** The counts of both hosts. They arrive every 10 s, and whenever the watch finds something. */
interface CountedClients {
  readonly answersLastMinute: number;
  /** A running total, which begins again with each agent. */
  readonly errors: number;
  /** The errors of the last reports in a row that had many, and the age of the first of those. */
  readonly lastErrors: { readonly count: number; readonly msAgo: number };
}

/** The counts at this moment. */
export function countClients(state: AgentState, now: Instant): CountedClients {
  const { reported, recent } = state.serviceWatch.answers;
  const lastMinute = recent.filter(({ at }) => now - at < MINUTE_MS);
  const calm = lastMinute.findLastIndex(({ good, bad }) => MANY_ONE_IN * bad < good + bad);
  const failing = lastMinute.slice(calm + 1);
  return {
    answersLastMinute: lastMinute.reduce((sum, { good, bad }) => sum + good + bad, 0),
    errors: (reported.here?.bad ?? 0) + (reported.there?.bad ?? 0),
    lastErrors: {
      count: failing.reduce((sum, { bad }) => sum + bad, 0),
      msAgo: now - (failing[0]?.at ?? now),
    },
  };
}

/** The age of the worst fault that clients meet; 0: there is none. */
export function findFaultAgeMs(state: AgentState, now: Instant): number {
  return now - (judgeClients(state)[0]?.faults[0]?.probeState.sinceAt ?? now);
}
