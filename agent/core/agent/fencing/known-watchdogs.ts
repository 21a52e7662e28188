import type { Instant } from "../../../../base/index.ts";
import type { WatchdogFacts, WatchdogFeeding } from "../../model/index.ts";
import type { RingState } from "../ring/ring-part.ts";
import type { AgentState } from "../state.ts";

/** All that is known of the watchdogs of both hosts. */
export interface SelfFencing {
  /** Null: the heartbeat process has not said yet. */
  readonly here: WatchdogFacts | null;
  /** The peer's last report, kept when it is lost; null: none. */
  readonly there: WatchdogFacts | null;
  /** The report that was last sent to the peer, and in which ring. */
  readonly told: {
    readonly ring: RingState | null;
    readonly facts: WatchdogFacts;
    readonly isResetting: boolean;
  } | null;
  /** The order that the heartbeat process was given last. */
  readonly feeding: WatchdogFeeding;
  /** True once this host has to be reset. */
  readonly isResetting: boolean;
  /** Time at which the peer announced its reset; null: it has not, or it was heard again since. */
  readonly peerResetsSince: Instant | null;
  /** Latest time at which a lost peer can have been heard. */
  readonly heardUntil: Instant;
}

/** Notes a sign of life from a lost peer: its token, or its record at the witness. */
export function notePeerSign(state: AgentState, now: Instant): AgentState {
  const { selfFencing } = state;
  return { ...state, selfFencing: { ...selfFencing, heardUntil: now, peerResetsSince: null } };
}

/** Takes in the peer's report of its watchdog, and whether it is being reset. */
export function acceptPeerWatchdog(
  state: AgentState,
  { facts, isResetting }: { readonly facts: WatchdogFacts; readonly isResetting: boolean },
  now: Instant,
): AgentState {
  const peerResetsSince = isResetting ? now : null;
  return { ...state, selfFencing: { ...state.selfFencing, there: facts, peerResetsSince } };
}

/** An agent that has just started: no watchdog is fed. */
export function initialSelfFencing(now: Instant): SelfFencing {
  const unknown = { here: null, there: null, told: null, peerResetsSince: null } as const;
  return { ...unknown, feeding: "off", isResetting: false, heardUntil: now };
}
