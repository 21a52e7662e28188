/** Status and findings about the witness. */

import type { Instant } from "../../../../base/index.ts";
import { isPeerSilent, type TakeoverHold } from "../../arbitration/index.ts";
import { type Finding, findingOf, inSentences, type WitnessStatus } from "../../model/index.ts";
import {
  FENCING_FIRST_MS,
  hasMissedGoodbye,
  mayKeep,
  mayTakeOver,
  peerPassesAt,
  takeoverMaxMs,
  type Witness,
} from "../../witness/index.ts";
import { isFencingBacked, mustFencePeer, witnessInForce } from "../queries/fencing-due.ts";
import { hasPeer } from "../queries/ring-members.ts";
import type { AgentState } from "../state/agent-state.ts";

/** Share of its quota from which the store is called nearly full. */
const NEARLY_FULL_PERCENT = 80;

/** The facts that `lbctl quorum device status` shows; null: there is no witness. */
export function describeWitness(state: AgentState): WitnessStatus | null {
  const { witness, identity, wallAheadMs } = state;
  const { witness: config, tokenTimeoutMs } = identity.config;
  if (witness === null || config === undefined) return null;
  const { records, answeredAt, trouble, times } = witness;
  const isKnown = answeredAt !== null || trouble !== null;
  return {
    model: config.model,
    hosts: config.hosts,
    state: isKnown ? (trouble === null ? "answers" : "silent") : "unknown",
    problem: trouble?.problem ?? "",
    answeredAtWallMs: answeredAt === null ? 0 : answeredAt + wallAheadMs,
    ownRight: rightOf(records?.own),
    peerRight: witness.keepsRecords ? rightOf(records?.peer) : "",
    leaseMs: times.leaseMs,
    holdMs: times.holdMs,
    takeoverMaxMs: takeoverMaxMs(tokenTimeoutMs),
  };
}

/** The facts about the witness that the coverage needs; null: there is none. */
export function witnessCoverage(state: AgentState) {
  const { witness, identity, meeting } = state;
  if (witness === null) return null;
  const { tokenTimeoutMs } = identity.config;
  const startsAfterMs = witness.times.passesStartedMs;
  const { keepsRecords, trouble, times } = witness;
  const isBound = hasPeer(state) ? meeting.peerHello?.backsFencing === true : state.isPeerBound;
  const behindFencing = {
    takeoverMaxMs: takeoverMaxMs(tokenTimeoutMs, FENCING_FIRST_MS),
    deviceMs: FENCING_FIRST_MS + times.apartMs,
  };
  return {
    takeoverMaxMs: takeoverMaxMs(tokenTimeoutMs),
    startsAfterMs,
    keepsRecords,
    isSilent: trouble !== null,
    lacksRecord: lacksRecord(witness),
    ...(isBound && isFencingBacked(state) ? { behindFencing } : {}),
  };
}

/** Nothing is taken over from a node without a record: it may have said that it runs alone. */
function lacksRecord({ keepsRecords, records }: Witness): boolean {
  return keepsRecords && records !== null && records.peer === null;
}

/** The command with which an operator says that the peer is off. */
function explainConfirming(state: AgentState): string {
  const { name } = state.identity.peer;
  const command = mustFencePeer(state) ? `stonith confirm ${name}` : "quorum unblock";
  return `If you know that ${name} is off, run "lbctl ${command}"`;
}

function rightOf(record: { readonly right: string } | null | undefined): string {
  return record?.right ?? "";
}

/** Explains why the witness holds back the takeover of what the peer had; null: it does not. */
export function explainWitnessHold(state: AgentState, now: Instant): TakeoverHold | null {
  const { arbitration } = state;
  const witness = witnessInForce(state);
  if (witness === null || mayTakeOver(witness, now) || !isPeerSilent(arbitration, now)) return null;
  return { ...explainRight(witness, now), advice: explainConfirming(state) };
}

function explainRight(witness: Witness, now: Instant): TakeoverHold {
  const { trouble, records, separation, peer } = witness;
  const hold = (kind: string, words: string) => ({ kind, reason: `the witness ${words}` });
  if (trouble !== null) return hold("witnessSilent", `does not answer (${trouble.problem})`);
  if (records === null) return hold("witnessUnheard", "has not answered yet");
  if (records.peer === null) return hold("noRecord", `has no record of ${peer}`);
  if (records.peer.right === "sole") return hold("peerAlone", `says that ${peer} carries on alone`);
  if (hasMissedGoodbye(witness)) {
    return hold("peerAlone", `has heard nothing of ${peer} since this node was stopped`);
  }
  const passesAt = peerPassesAt(witness);
  if (separation?.isPassed === true || (passesAt !== null && now < passesAt)) {
    return hold("peerLease", `says that ${peer} may still run resources`);
  }
  return hold("witnessAsked", "is being asked");
}

/** Findings about a witness that is silent, or that withholds its consent. */
export function explainWitness(state: AgentState, now: Instant): readonly Finding[] {
  const witness = witnessInForce(state);
  if (witness === null) return [];
  const peer = state.identity.peer.name;
  if (!hasPeer(state) && state.survey === "done" && !mayKeep(witness, now)) {
    const text = inSentences(
      `Nothing may run on this node: ${explainRight(witness, now).reason}`,
      explainConfirming(state),
    );
    return [
      findingOf("witness-withholds", {
        summary: "the witness does not allow resources here",
        text,
      }),
    ];
  }
  const { trouble } = witness;
  if (trouble === null) return [];
  const until = `until it answers${mustFencePeer(state) ? ` or ${peer} is fenced` : ""}`;
  const text = inSentences(
    `The witness does not answer (${trouble.problem})`,
    hasPeer(state)
      ? `If ${peer} is lost now, nothing runs on this node ${until}`
      : `Nothing is taken over ${until}`,
  );
  const lookAt = "lbctl quorum device status";
  return [findingOf("witness-silent", { summary: "the witness does not answer", text, lookAt })];
}

/** A finding about a store that will soon refuse all writes. */
export function explainWitnessSpace({ witness }: AgentState): readonly Finding[] {
  if (witness === null || witness.space === null) return [];
  const { usedBytes, quotaBytes } = witness.space;
  const percent = Math.floor((100 * usedBytes) / quotaBytes);
  if (percent < NEARLY_FULL_PERCENT) return [];
  const text =
    `The witness has used ${percent} % of its quota. When full, it refuses all writes. ` +
    "Compact and defragment that etcd";
  const lookAt = "etcdctl endpoint status";
  const summary = "the witness is nearly full";
  return [findingOf("witness-nearly-full", { summary, text, lookAt })];
}

/** Readiness findings about a witness that would block a takeover by this node. */
export function findWitnessTrouble(
  state: AgentState,
  node: string,
  now: Instant,
): readonly Finding[] {
  const witness = witnessInForce(state);
  // A fence device needs no witness.
  if (witness === null || mustFencePeer(state)) return [];
  const { trouble, peerSeenAt, times, separation } = witness;
  const isHere = node === state.identity.local.name;
  const about = { node, resource: "witness", severity: "blocks" } as const;
  const lookAt = "lbctl quorum device status";
  if (isHere && trouble === null && lacksRecord(witness)) {
    const text = `has no record of ${witness.peer}`;
    return [findingOf("witness-withholds", { ...about, text, lookAt })];
  }
  // A peer that has not said it writes its record at least once in that time.
  const said = separation === null ? witness.isPeerAnswered : null;
  const isPeerAnswered = said ?? now - peerSeenAt < times.leaseMs;
  // A gateway keeps no record of the peer: its answer here tells nothing of the other node.
  const isPeerSilent = witness.keepsRecords && !isPeerAnswered;
  const isSilent = trouble !== null || (!isHere && isPeerSilent);
  if (!isSilent) return [];
  const { local } = state.identity;
  // If this node cannot read the witness, it cannot know whether the other one can.
  const doubt = node === local.name ? "" : `, so whether it answers ${node} is unknown`;
  const text =
    trouble === null ? `does not answer ${node}` : `does not answer ${local.name}${doubt}`;
  return [findingOf("witness-silent", { ...about, text, lookAt })];
}
