// Defects of one line each, which the simulator has to find: `npm run sim -- --defects`.

import type { Protection } from "./faults/protection.ts";

/** A defect, planted by putting `wrong` where `right` stands once in a file of the core. */
export interface Defect {
  /** What the defective product does. */
  readonly name: string;
  /** Below `agent/core/`. */
  readonly file: string;
  readonly right: string;
  readonly wrong: string;
  /** The clusters that it concerns; left out: all. */
  readonly in?: Protection;
  /** The kind of fault that shows it, which is made to happen often; left out: all of them do. */
  readonly by?: string;
}

/** The list, by module. */
export const DEFECTS: readonly Defect[] = [
  {
    name: "an agent that hangs is not noticed",
    file: "guard/agent-watch.ts",
    right: "due: silentMs >= watch.limitMs",
    wrong: "due: silentMs >= 100 * watch.limitMs",
    by: "agent-hang",
  },
  {
    name: "leases are renewed after they have run out",
    file: "guard/take-turns.ts",
    right: "export const RENEW_AFTER_MS = 390;",
    wrong: "export const RENEW_AFTER_MS = 3900;",
  },
  {
    name: "a lone ring has the number of the node's own proposal",
    file: "membership/change-ring.ts",
    right: "Math.max(state.ring.seq, state.proposal?.seq ?? 0) + 1",
    wrong: "state.ring.seq + 1",
    by: "host-pause",
  },
  {
    name: "a silence from before a standstill counts",
    file: "arbitration/arbitration.ts",
    right: "if (silentProbes === 0 || now <= countsUntilAt) return state;",
    wrong: "if (silentProbes >= 0 || now <= countsUntilAt) return state;",
    by: "host-pause",
  },
  {
    name: "a lost peer counts as gone at once",
    file: "arbitration/arbitration.ts",
    right: 'return state.peer === "gone" ? "offline" : "held";',
    wrong: 'return "offline";',
    by: "heartbeat-cut",
  },
  {
    name: "a node starts without quorum",
    file: "quorum/decide-quorum.ts",
    right: "isQuorate: votesPresent >= votesNeeded && !isWaiting,\n    isWaiting,",
    wrong: "isQuorate: votesPresent >= votesNeeded,\n    isWaiting: false,",
  },
  {
    name: "a fence device that failed counts as one that worked",
    file: "fencing/fencing-steps.ts",
    right: 'if (outcome.kind !== "done" && step.isNeeded) {',
    wrong: 'if (outcome.kind === "otherNodes" && step.isNeeded) {',
    in: "fencing",
    by: "partition",
  },
  {
    name: "a node keeps for too long what it has a lease for",
    file: "witness/step-witness.ts",
    right: "open.sentAt + state.times.holdMs",
    wrong: "open.sentAt + 5 * state.times.holdMs",
    in: "witness",
  },
  {
    name: "the lease of the peer is over before its address is gone",
    file: "witness/witness-times.ts",
    right: "leaseMs: Math.ceil(withDrift(holdMs + goneMs) / 100) * 100,",
    wrong: "leaseMs: Math.floor(holdMs / 2),",
    in: "witness",
  },
  {
    name: "a node without a lease keeps what it has",
    file: "witness/witness.ts",
    right: "return Math.max(keepsUntilAt, heldUntilAt ?? keepsUntilAt);",
    wrong: "return null;",
    in: "witness",
  },
  {
    name: "a node keeps what it has after its peer has won",
    file: "witness/witness.ts",
    right: "  if (isPassed) return beganAt;\n",
    wrong: "  if (isPassed) return null;\n",
    in: "witness",
  },
  {
    name: "an older configuration replaces a newer one",
    file: "replication/choose.ts",
    right: "if (byCib !== 0) return byCib > 0 ? a.nodeId : b.nodeId;",
    wrong: "if (byCib !== 0) return byCib < 0 ? a.nodeId : b.nodeId;",
  },
  {
    name: "each node takes itself for the DC",
    file: "replication/choose.ts",
    right: "if (byAge !== 0) return byAge > 0 ? a.nodeId : b.nodeId;",
    wrong: "if (byAge !== 0) return a.nodeId;",
  },
  {
    name: "both nodes keep what both have after a split",
    file: "replication/choose.ts",
    right: "const keeper = byAge === 0 ? tie : byAge < 0 ? a.nodeId : b.nodeId;",
    wrong: "const keeper = byAge === tie ? tie : a.nodeId;",
  },
  {
    name: "an action does not wait for those before it",
    file: "transition/walk.ts",
    right: "action.after.every((id) => walk.done.has(id))",
    wrong: "action.after.every((id) => walk.begun.has(id))",
    by: "operation-hangs",
  },
  {
    name: "a message that was lost is not sent again",
    file: "messaging/step-channel.ts",
    right: "resendAt <= now || gapAcks >= GAP_ACKS",
    wrong: "gapAcks >= GAP_ACKS",
    by: "bad-weather",
  },
  {
    name: "the silence of addresses is enough where the peer has to be fenced",
    file: "agent/takeover/weigh-evidence.ts",
    right: "mustFence: mustFencePeer(state),",
    wrong: "mustFence: false,",
    in: "fencing",
    by: "partition",
  },
  {
    name: "the witness is not waited for",
    file: "agent/takeover/weigh-evidence.ts",
    right: "lacksWitness: witness !== null && !mayTakeOver(witness, now),",
    wrong: "lacksWitness: false,",
    in: "witness",
  },
  {
    name: "a change is in force that the disk has refused",
    file: "agent/changes/commit.ts",
    right: "  if (problem !== null) {\n    const text = `configuration not changed",
    wrong: '  if (problem === "") {\n    const text = `configuration not changed',
    by: "failing-disk",
  },
  {
    name: "a change is said to be on both disks when the peer's has refused it",
    file: "agent/changes/commit.ts",
    right: "savedOnPeer: problem === null, problem, now",
    wrong: "savedOnPeer: true, problem, now",
    by: "failing-disk",
  },
  {
    name: "a configuration that lost is kept nowhere",
    file: "agent/changes/unshared-changes.ts",
    right: "const isNothingLost = missing.length === 0 &&",
    wrong: "const isNothingLost = missing.length >= 0 ||",
  },
  {
    name: "an address is put back that the lost peer may have",
    file: "agent/queries/addresses-elsewhere.ts",
    right: "return hasPeer(state) || hasLeft;",
    wrong: "return hasPeer(state) || !hasLeft;",
    by: "service-loss",
  },
  {
    name: "an address whose monitor failed counts as here",
    file: "agent/queries/addresses-elsewhere.ts",
    right: "(entry) => !hasFailed(entry) && !isBeingProbed(entry)",
    wrong: "(entry) => !isBeingProbed(entry)",
    by: "host-pause",
  },
  {
    name: "a lone node says that a change is on both disks",
    file: "agent/changes/commit.ts",
    right: "if (isAlone) return finishCommit(written, { savedOnPeer: false,",
    wrong: "if (isAlone) return finishCommit(written, { savedOnPeer: true,",
    by: "cluster-cut",
  },
  {
    name: "a DC does not send its configuration to the node that it meets",
    file: "agent/ring/meet.ts",
    right: "? shareCib(next, now)",
    wrong: "? withoutEffects(next)",
    by: "partition",
  },
  {
    name: "a node refuses a newer configuration",
    file: "agent/changes/adopt-cib.ts",
    right: "message.cib.version, state.cib.version) < 0;",
    wrong: "message.cib.version, state.cib.version) > 0;",
  },
  {
    name: "a node says that it has stored what its disk refused",
    file: "agent/changes/adopt-cib.ts",
    right: 'send(next, { kind: "cibStored", commitId, problem }, now);\n  return inTurn(adopted',
    wrong:
      'send(next, { kind: "cibStored", commitId, problem: null }, now);\n  return inTurn(adopted',
    by: "failing-disk",
  },
  {
    name: "only the node that is not the DC changes the configuration",
    file: "agent/changes/commit.ts",
    right: "if (hasPeer(state) && !isDcHere(state)) return refuseCommits",
    wrong: "if (hasPeer(state) && isDcHere(state)) return refuseCommits",
  },
  {
    name: "an address that is gone here is watched until it can be put back",
    file: "agent/takeover/lost-address.ts",
    right: "return cancelRecurring(doubted, resource, () => true, now);",
    wrong: "return withoutEffects(doubted);",
  },
  {
    name: "an address that could not be started is not asked for",
    file: "agent/takeover/lost-address.ts",
    right: 'return operation === "start" || (operation',
    wrong: "return (operation",
  },
  {
    name: "a hanging agent keeps what the witness no longer allows",
    file: "guard/step-guard.ts",
    right: "now + forMs + BOUND_SLACK_MS",
    wrong: "now + forMs + 100 * BOUND_SLACK_MS",
  },
  {
    name: "silence counts although the peer has no address",
    file: "agent/takeover/weigh-evidence.ts",
    right: "isSilentEarly(arbitration, now) && hasPeerAddress(state)",
    wrong: "isSilentEarly(arbitration, now)",
  },
  {
    name: "a node takes over as soon as its own link is back",
    file: "arbitration/arbitration.ts",
    right: "const hasLinkAgain = couldAsk && !state.couldAsk;",
    wrong: "const hasLinkAgain = couldAsk && state.openProbeId === null;",
  },
  {
    name: "an address that an agent left behind a dead link is taken over",
    file: "arbitration/arbitration.ts",
    right: "leftUntilAt !== null && now < leftUntilAt",
    wrong: "leftUntilAt !== null && now < 0",
  },
  {
    name: "a node that leaves says that it holds nothing",
    file: "guard/guard.ts",
    right: "return holdings.filter(mayBeHere).map(({ place }) => place.ip);",
    wrong: 'return holdings.length < 0 ? [""] : [];',
    by: "agent-kill",
  },
  {
    name: "a node that stood still does not notice",
    file: "membership/step-membership.ts",
    right: "if (gapMs <= toldFromMs) return unchanged(awake);",
    wrong: "if (gapMs >= 0) return unchanged(awake);",
    by: "host-pause",
  },
  {
    name: "a node does not notice that its peer went on without it",
    file: "membership/judge-peer.ts",
    right:
      "return peer.ring.seq > state.ring.seq && !peer.memberIds.includes(state.settings.localId);",
    wrong: "return peer.ring.seq < 0;",
    by: "host-pause",
  },
  {
    name: "what a peer has left behind counts as released",
    file: "membership/judge-peer.ts",
    right: "const hasPeerReleased = peer.facts.holds.length === 0;",
    wrong: "const hasPeerReleased = true;",
    by: "agent-kill",
  },
  {
    name: "a ring of two counts before both have it",
    file: "membership/judge-peer.ts",
    right: "if (proposal !== null && isSameRing(proposal, peer.ring)) return joinPeer",
    wrong: "if (proposal !== null) return joinPeer",
    by: "bad-weather",
  },
  {
    name: "a peer that stops and still holds an address is free at once",
    file: "arbitration/arbitration.ts",
    right: 'hasReleased && (reason === "goodbye" || reason === "peerUnwell")',
    wrong: '(reason === "goodbye" || reason === "peerUnwell")',
    by: "agent-kill",
  },
  {
    name: "a fence device is believed although the node is heard",
    file: "fencing/fencing-steps.ts",
    right: 'open.method === "on" || targetLife === null || targetLife !== open.life;',
    wrong: "open !== null;",
    in: "lying device",
    by: "operation-fails",
  },
  {
    name: "a peer without a lease gets no time to let go",
    file: "witness/witness-times.ts",
    right: "passesLostMs: withDrift(tokenTimeoutMs + goneMs),",
    wrong: "passesLostMs: 0,",
    in: "witness",
  },
  {
    name: "a right without an end is passed over",
    file: "witness/witness.ts",
    right: 'if (records.peer === null || records.peer.right === "sole") return null;',
    wrong: "if (records.peer === null) return null;",
    in: "witness",
  },
  {
    name: "a lost record of the peer counts as no right",
    file: "witness/witness.ts",
    right: 'if (records.peer === null || records.peer.right === "sole") return null;',
    wrong: 'if (records.peer === null || records.peer.right === "sole") return passesAt;',
    in: "witness",
  },
  {
    name: "both nodes may win, since neither names what it replaces",
    file: "witness/step-witness.ts",
    right: "return { expected: records, write: { own: write(right)",
    wrong: "return { expected: {}, write: { own: write(right)",
    in: "witness",
  },
  {
    name: "a gateway gives a right without an end",
    file: "agent/state/takeover-part.ts",
    right: 'const keepsRecords = witness.model !== "gateway";',
    wrong: "const keepsRecords = true;",
    in: "gateway",
  },
  {
    name: "a plan goes on after a failure",
    file: "transition/walk.ts",
    right: "actionId], isAborting: true }",
    wrong: "actionId] }",
    by: "operation-fails",
  },
  {
    name: "a plan that was given up goes on",
    file: "transition/walk.ts",
    right: "walk.isAborting ? restOfHandovers(walk) : walk.actions",
    wrong: "walk.actions",
    by: "operation-hangs",
  },
  {
    name: "messages of a former ring count",
    file: "messaging/step-channel.ts",
    right: "    isSameRing(packet.ring, ends.ring) &&\n",
    wrong: "",
    by: "bad-weather",
  },
  {
    name: "a node gives way too late to a peer that does not hear it",
    file: "membership/hear-peer.ts",
    right: "(3 * tokenTimeoutMs) / 4);",
    wrong: "3 * tokenTimeoutMs);",
    by: "one-way",
  },
  {
    name: "the source of a handover lets go before the target has the address",
    file: "scheduler/act/primitive-actions.ts",
    right: 'operations.orderings.push([receiving, [resource, "stop"], { migrates: "half" }]);',
    wrong: 'operations.orderings.push([first, [resource, "stop"], { migrates: "half" }]);',
    by: "handover",
  },
  {
    name: "the target of a handover takes the address before the source knows",
    file: "scheduler/act/primitive-actions.ts",
    right: "if (sending !== null) operations.orderings.push([sending, receiving,",
    wrong: "if (sending !== null) operations.orderings.push([receiving, sending,",
    by: "handover",
  },
  {
    name: "a handover gives the address to the node that has it",
    file: "scheduler/act/primitive-actions.ts",
    right: 'add("migrate_from", migration.target);',
    wrong: 'add("migrate_from", migration.source);',
    by: "handover",
  },
];
