/** Explains, for the status and the log, why the resources of a lost peer are not taken over. */

import type { Instant } from "../../../base/index.ts";
import type { ProbeAnswer } from "../model/index.ts";
import type { Arbitration } from "./arbitration.ts";
import { mayAddressesReturn } from "./judge-silence.ts";

/** The reason why a takeover is held back. */
export interface TakeoverHold {
  /** Identifies the reason without its counts and times. It is `probing` if no other is known. */
  readonly kind: string;
  /** The reason in words, as a clause that goes into a longer sentence. */
  readonly reason: string;
  /** A sentence that says what an operator can do about it. */
  readonly advice?: string;
}

/** Returns why the takeover is held back; null unless the peer is lost and its wait is over. */
export function explainHold(
  state: Arbitration,
  now: Instant,
  peerMacs: readonly string[] = [],
): TakeoverHold | null {
  if (state.peer !== "lost" || now < state.lostUntilAt) return null;
  if (state.peerVoice !== "silent") {
    return { kind: "heard", reason: "its packets show that it is running" };
  }
  const [answer] = state.answers;
  if (answer !== undefined) return explainAnswer(answer, peerMacs);
  if (!state.couldAsk) {
    const reason = "this node cannot probe its addresses: its own service link is down";
    return { kind: "ownLinkDown", reason };
  }
  if (state.isolatedSince !== null) {
    const reason =
      "no other machine on the service network answers either, so this node may be cut off";
    return { kind: "isolated", reason };
  }
  if (mayAddressesReturn(state, now)) {
    const reason = "its agent left its addresses there a moment ago, and they do not answer";
    return { kind: "leftUnheard", reason };
  }
  return { kind: "probing", reason: "its addresses are being probed on the service network" };
}

function explainAnswer({ ip, answeredBy }: ProbeAnswer, peerMacs: readonly string[]): TakeoverHold {
  if (answeredBy === ip) {
    return { kind: "hostAnswers", reason: `the host answers at ${ip}: only its agent is silent` };
  }
  if (peerMacs.length > 0 && !peerMacs.includes(answeredBy ?? "")) {
    const stranger = `${answeredBy}, which is not a node of the cluster`;
    const reason = `the address ${ip} is in use by ${stranger}`;
    return { kind: "stranger", reason, advice: "Remove it from that machine" };
  }
  const reason = `its address ${ip} still answers on the service network (from ${answeredBy})`;
  return { kind: "addressAnswers", reason };
}
