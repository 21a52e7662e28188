/**
 * Holds back the answer to a change that leaves resources unmanaged, until their exemptions are
 * stored and reported (`takeover/peer-exemptions.ts`). Before then their host still needs its
 * witness lease, so a script that begins maintenance and then restarts the network would lose them.
 *
 * Only the client waits. The peer's `cibStored` must not, because what the peer concludes from the
 * new configuration would overtake it, and the DC would plan with that and the old configuration.
 */
import type { Instant } from "../../../../base/index.ts";
import type { ResourceId } from "../../model/index.ts";
import { listNotYetExempt } from "../queries/left-at-loss.ts";
import { hasPeer } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import type { HeldAnswer } from "../state/changes-part.ts";
import { answer } from "../updates/answer.ts";
import { inTurn, withoutEffects } from "../updates/effects.ts";

/** The peer does not report a failed write of its exemptions, so the wait needs a limit. */
const HOLD_MAX_MS = 5000;

/** Leaves the answer to `settleHeldAnswers`. */
export function holdAnswer(
  state: AgentState,
  held: Omit<HeldAnswer, "endsAt">,
  now: Instant,
): AgentStep {
  const heldAnswers = [...state.heldAnswers, { ...held, endsAt: now + HOLD_MAX_MS }];
  return withoutEffects({ ...state, heldAnswers });
}

/** Answers once the exemptions hold, or with a warning if the peer is lost or the time is up. */
export function settleHeldAnswers(state: AgentState, now: Instant): AgentStep {
  const { heldAnswers } = state;
  if (heldAnswers.length === 0) return withoutEffects(state);
  const ids = listUnrecorded(state);
  const isDue = ({ endsAt }: HeldAnswer) => ids.length === 0 || !hasPeer(state) || now >= endsAt;
  const warnings = ids.length === 0 ? [] : [warnOfUnrecorded(ids)];
  return inTurn(
    { ...state, heldAnswers: heldAnswers.filter((one) => !isDue(one)) },
    heldAnswers.filter(isDue).map(({ asker, reply }) => (next: AgentState) => {
      return answer(next, asker, { ...reply, notes: [...reply.notes, ...warnings] }, now);
    }),
  );
}

/** Lists the unmanaged resources of either node whose exemption the other one has not stored. */
function listUnrecorded(state: AgentState): readonly ResourceId[] {
  const { peerMark, markOnDisk } = state;
  const ofPeer = peerMark.ids.filter((id) => !markOnDisk.sure.ids.includes(id));
  return [...new Set([...listNotYetExempt(state), ...ofPeer])];
}

function warnOfUnrecorded(ids: readonly ResourceId[]): string {
  return (
    "Warning: the hosts have not both recorded what stays in place. Until they have, a host that " +
    `loses the other one and the witness stops ${ids.join(", ")}`
  );
}
