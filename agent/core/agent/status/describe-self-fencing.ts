/** Status and findings about the watchdogs of both hosts. */

import type { Instant } from "../../../../base/index.ts";
import { isPeerSilent, type TakeoverHold } from "../../arbitration/index.ts";
import {
  type Finding,
  findingOf,
  type WatchdogFacts,
  type WatchdogsStatus,
  WITHOUT_END_MS,
} from "../../model/index.ts";
import {
  askedWaitMs,
  mayPeerStillRun,
  peerRunsUntilAt,
  resetWaitMs,
  usesWatchdog,
  WAIT_PROPERTY,
} from "../queries/self-fencing.ts";
import type { AgentState } from "../state/agent-state.ts";

const REMEDY = "lbctl stonith watchdog";

/** The facts that `lbctl stonith watchdog` shows; null: hosts do not reset themselves. */
export function describeWatchdogs(state: AgentState): WatchdogsStatus | null {
  if (!usesWatchdog(state)) return null;
  const known = listWatchdogs(state);
  const nodes = known.map(({ node, facts }) => ({ node, ...(facts ?? UNKNOWN) }));
  return { waitMs: longestWaitMs(state), nodes };
}

const UNKNOWN: WatchdogFacts = { timeoutMs: 0, problem: "not known yet" };

/** The wait for a lost node, for the coverage; -1: without end; null: watchdogs are not used. */
export function watchdogCoverage(state: AgentState): number | null {
  return usesWatchdog(state) ? longestWaitMs(state) : null;
}

/**
 * The longest wait, whichever node is lost; one that was never seen is taken to be like this one.
 */
function longestWaitMs(state: AgentState): number {
  const { here, there } = state.selfFencing;
  const waits = [here, there ?? here].map((facts) =>
    resetWaitMs({
      cib: state.cib,
      identity: state.identity,
      wereBothSeen: true,
      selfFencing: { ...state.selfFencing, there: facts },
    }),
  );
  return waits.includes(null) ? WITHOUT_END_MS : Math.max(...waits.map((wait) => wait ?? 0));
}

/**
 * Explains why a lost peer is not taken over yet; null: its watchdog has had its time, or is not
 * used.
 */
export function explainResetHold(state: AgentState, now: Instant): TakeoverHold | null {
  if (!mayPeerStillRun(state, now) || !isPeerSilent(state.arbitration, now)) return null;
  const peer = state.identity.peer.name;
  const untilAt = peerRunsUntilAt(state);
  if (untilAt === null) {
    return {
      kind: "noWatchdog",
      reason: `${peer} may still run them, because no watchdog is known to reset it`,
      advice: `If you know that ${peer} is off, run "lbctl stonith confirm ${peer}"`,
    };
  }
  const seconds = Math.ceil((untilAt - now) / 1000);
  return { kind: "resetDue", reason: `its watchdog may need another ${seconds} s to reset it` };
}

/** Findings about a watchdog that does not work, and about a reset in progress. */
export function explainWatchdogs(state: AgentState): readonly Finding[] {
  if (!usesWatchdog(state)) return [];
  const { selfFencing, identity } = state;
  const resetting = [
    ...(selfFencing.isResetting ? [identity.local.name] : []),
    ...(selfFencing.peerResetsSince === null ? [] : [identity.peer.name]),
  ];
  return [
    ...resetting.map((node) =>
      findingOf("host-resets", {
        node,
        summary: `host resets: ${node}`,
        text: `${node} is being reset by its watchdog, because it cannot stop its resources`,
      }),
    ),
    ...listWatchdogs(state).flatMap(({ node, facts }) =>
      facts === null || facts.problem === ""
        ? []
        : [
            findingOf("watchdog-trouble", {
              node,
              summary: `watchdog of ${node}`,
              text: `The watchdog of ${node} has a problem: ${facts.problem}`,
              lookAt: REMEDY,
            }),
          ],
    ),
  ];
}

/** Readiness findings about watchdogs that would delay or block a takeover by this node. */
export function findWatchdogTrouble(state: AgentState, node: string): readonly Finding[] {
  if (!usesWatchdog(state)) return [];
  const other = listWatchdogs(state).find((each) => each.node !== node);
  const facts = other?.facts ?? null;
  if (other === undefined || facts === null) return [];
  const about = { node, resource: "watchdog" };
  if (facts.timeoutMs === 0) {
    const text = `resources of ${other.node} would not be taken over: ${facts.problem}`;
    return [findingOf("watchdog-trouble", { ...about, severity: "blocks", text, lookAt: REMEDY })];
  }
  const askedMs = askedWaitMs(state.cib);
  const waitMs = longestWaitMs(state);
  if (askedMs === 0 || askedMs >= waitMs) return [];
  const text =
    `${WAIT_PROPERTY} is ${askedMs / 1000} s, too short for a watchdog that resets after ` +
    `${facts.timeoutMs / 1000} s. A lost node is taken over after ${waitMs / 1000} s`;
  const fix = `lbctl property set ${WAIT_PROPERTY}=${Math.ceil(waitMs / 1000)}s`;
  return [findingOf("watchdog-trouble", { ...about, text, fix })];
}

function listWatchdogs({ identity, selfFencing }: AgentState) {
  const { here, there } = selfFencing;
  const both = [
    { node: identity.local.name, facts: here },
    { node: identity.peer.name, facts: there },
  ];
  return identity.local.id === 1 ? both : both.toReversed();
}
