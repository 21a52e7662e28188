/** Findings about what protects against two owners: witness, watchdogs and fence devices. */

import type { Instant } from "../../../../base/index.ts";
import { isPeerSilent, type TakeoverHold } from "../../arbitration/index.ts";
import {
  type Finding,
  type FindingCode,
  findingOf,
  inSentences,
  KEPT_BY,
  listPrimitives,
  type NodeName,
  readProperty,
  type WatchdogFacts,
  type WatchdogsStatus,
  WITHOUT_END_MS,
  type WitnessStatus,
} from "../../model/index.ts";
import {
  FENCING_FIRST_MS,
  hasMissedGoodbye,
  mayKeep,
  mayTakeOver,
  peerRightEndsAt,
  promiseEndsAt,
  reliesOnPromise,
  takeoverMaxMs,
  type Witness,
} from "../../witness/index.ts";
import { propertiesOf } from "../queries/effective-values.ts";
import {
  isFencingBacked,
  isFencingOffAlone,
  isStonithEnabled,
  mustFencePeer,
  witnessInForce,
} from "../queries/fencing-due.ts";
import { isServing } from "../queries/ownership.ts";
import { promiseTimeoutMs } from "../queries/promise-timeout.ts";
import { hasOtherFiles, hasPeer, isMeetingOver } from "../queries/ring-members.ts";
import { usesShortWait } from "../queries/short-wait.ts";
import { listUnfenceable, type Unfenceable } from "../queries/usable-devices.ts";
import {
  configuredWaitMs,
  lacksDevice,
  mayPeerStillRun,
  peerRunsUntilAt,
  resetWaitMs,
  usesWatchdog,
  WAIT_PROPERTY,
} from "../queries/watchdog-wait.ts";
import type { AgentState } from "../state/agent-state.ts";

// Status and findings about the witness.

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
    takeoverMaxMs: usesShortWait(state) ? times.passesShortMs : takeoverMaxMs(tokenTimeoutMs),
  };
}

/** The facts about the witness that the coverage needs; null: there is none. */
export function witnessCoverage(state: AgentState) {
  const { witness, identity, meeting } = state;
  if (witness === null) return null;
  const { tokenTimeoutMs } = identity.config;
  const startsAfterMs = witness.times.passesStartedMs;
  const { keepsRecords, trouble, times } = witness;
  const isBound = hasPeer(state) ? meeting.peerHello !== null : state.isPeerBound;
  const behindFencing = {
    takeoverMaxMs: takeoverMaxMs(tokenTimeoutMs, FENCING_FIRST_MS),
    deviceMs: FENCING_FIRST_MS + times.apartMs,
  };
  return {
    takeoverMaxMs: usesShortWait(state) ? times.passesShortMs : takeoverMaxMs(tokenTimeoutMs),
    startsAfterMs,
    keepsRecords,
    isSilent: trouble !== null,
    lacksRecord: lacksRecord(witness),
    isPromised: isOwnerCovered(witness),
    ...(isBound && isFencingBacked(state) ? { behindFencing } : {}),
  };
}

/** True when the active node needs no lease, whichever node that is. */
function isOwnerCovered(witness: Witness): boolean {
  return reliesOnPromise(witness) || witness.promises.stored?.isGiven === true;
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
  if (isFencingOffAlone(state)) {
    const reason = `fencing was switched off without ${witness.peer}, which may still serve`;
    return { kind: "fencingOffAlone", reason, advice: explainConfirming(state) };
  }
  return { ...explainRight(witness, now), advice: explainConfirming(state) };
}

function explainRight(witness: Witness, now: Instant): TakeoverHold {
  const { trouble, records, separation, peer } = witness;
  const hold = (kind: string, words: string) => ({ kind, reason: `the witness ${words}` });
  if (witness.promises.isGiven) {
    const endsAt = promiseEndsAt(witness);
    if (endsAt !== null) {
      const leftSec = Math.max(1, Math.ceil((endsAt - now) / 1000));
      return hold("promiseEnding", `is back, and ${peer} has to stay silent for ${leftSec} s more`);
    }
    return hold("promised", `went down, and this node promised ${peer} not to take over`);
  }
  if (trouble !== null) return hold("witnessSilent", `does not answer (${trouble.problem})`);
  if (records === null) return hold("witnessUnheard", "has not answered yet");
  if (records.peer === null) return hold("noRecord", `has no record of ${peer}`);
  if (records.peer.right === "sole") {
    const endsAt = records.peer.canExpire ? promiseEndsAt(witness) : null;
    if (endsAt === null) return hold("peerAlone", `says that ${peer} carries on alone`);
    const leftSec = Math.max(1, Math.ceil((endsAt - now) / 1000));
    const words = `says that ${peer} ran alone, so it has to stay silent for ${leftSec} s more`;
    return hold("promiseEnding", words);
  }
  if (hasMissedGoodbye(witness)) {
    return hold("peerAlone", `has heard nothing of ${peer} since this node was stopped`);
  }
  const passesAt = peerRightEndsAt(witness);
  if (separation?.isPassed === true || (passesAt !== null && now < passesAt)) {
    return hold("peerLease", `says that ${peer} may still run resources`);
  }
  return hold("witnessAsked", "is being asked");
}

/** Findings about a witness that is silent, or that withholds its consent. */
export function explainWitness(state: AgentState, now: Instant): readonly Finding[] {
  const witness = witnessInForce(state);
  if (witness === null) return [];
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
  if (trouble === null) return explainSilenceAtOwner(state, witness);
  const text = inSentences(
    `The witness does not answer (${trouble.problem})`,
    ...explainSilence(state, witness, now),
  );
  const lookAt = "lbctl quorum device status";
  return [findingOf("witness-silent", { summary: "the witness does not answer", text, lookAt })];
}

/** Readiness reports a standby that has lost the witness, but says nothing about the owner. */
function explainSilenceAtOwner(state: AgentState, witness: Witness): readonly Finding[] {
  const { node, peer, isPeerAnswered } = witness;
  if (!hasPeer(state) || isPeerAnswered !== false || !isServing(state, "peer")) return [];
  const text = inSentences(
    `The witness does not answer ${peer}`,
    mustFencePeer(state) ? "" : `If ${node} is lost now, ${peer} stops serving`,
  );
  const lookAt = `on ${peer}: lbctl quorum device status`;
  return [findingOf("witness-silent", { summary: "the witness does not answer", text, lookAt })];
}

/** Says what the loss of a node would lead to while the witness is down. */
function explainSilence(state: AgentState, witness: Witness, now: Instant): readonly string[] {
  const { node, peer } = witness;
  const until = `until it answers${mustFencePeer(state) ? ` or ${peer} is fenced` : ""}`;
  const isRelying = reliesOnPromise(witness);
  if (!hasPeer(state)) {
    const kept = `${node} keeps serving, because ${peer} promised not to take over`;
    return [isRelying ? kept : `Nothing is taken over ${until}`];
  }
  if (!isOwnerCovered(witness))
    return [`If ${peer} is lost now, nothing runs on this node ${until}`];
  const [owner, standby] = isRelying ? [node, peer] : [peer, node];
  const timeoutSec = Math.ceil((promiseTimeoutMs(state, now) ?? 0) / 1000);
  const needed = mustFencePeer(state) ? "fencing" : '"lbctl quorum unblock"';
  return [
    `${standby} has promised not to take over, so ${owner} keeps serving if ${standby} is lost`,
    timeoutSec > 0
      ? `If ${owner} is lost, ${standby} takes over ${timeoutSec} s after the witness is back`
      : `If ${owner} is lost, a takeover needs ${needed}, even after the witness is back`,
  ];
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
  if (!isSilent) {
    // The promise outlasts the outage if the owner cannot write its disk to release it.
    const isBound = isHere ? witness.promises.isGiven : witness.promises.received?.isBound === true;
    const text = `${node} is still bound by its promise not to take over`;
    return isBound ? [findingOf("witness-withholds", { ...about, text, lookAt })] : [];
  }
  const { local } = state.identity;
  // If this node cannot read the witness, it cannot know whether the other one can.
  const text = `unreachable from ${trouble === null ? node : local.name}`;
  return [findingOf("witness-silent", { ...about, text, lookAt })];
}

// Status and findings about the watchdogs of both hosts.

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
  const askedMs = configuredWaitMs(state.cib);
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

// Findings about nodes that could not be fenced, shown before one of them is lost.

/** Why a node would start nothing, in a few words, and the code of the finding that says so too. */
interface Hold {
  readonly reason: string;
  readonly code: FindingCode | "";
}

/** What keeps both nodes from taking anything over; null: nothing. */
export function whyNothingStarts(state: AgentState, now: Instant): Hold | null {
  const isOn = (name: "maintenance-mode" | "stop-all-resources") =>
    readProperty(propertiesOf(state, now), name);
  if (isOn("maintenance-mode")) return { reason: KEPT_BY.maintenance, code: "switched-on" };
  if (isOn("stop-all-resources")) return { reason: KEPT_BY.stopAll, code: "switched-on" };
  if (lacksFenceDevice(state)) return { reason: KEPT_BY.noFenceDevice, code: "no-fence-device" };
  if (hasOtherFiles(state)) return { reason: "cluster.yaml differs", code: "other-files" };
  const isStalled = hasPeer(state) && !isMeetingOver(state) && state.meeting.problem !== null;
  return isStalled ? { reason: "the nodes do not agree", code: "no-agreement" } : null;
}

/** True when there are resources, fencing is on, and there is no device. */
export function lacksFenceDevice(state: AgentState): boolean {
  return listPrimitives(state.cib).length > 0 && lacksDevice(state);
}

/** Why a node could not fence the other one; null: it could. */
export function whyNotFenced(state: AgentState, node: NodeName, now: Instant): Hold | null {
  const other = listUnfenceable(state, now).find((one) => one.node !== node);
  if (other === undefined) return null;
  return { reason: summaryOf(other), code: other.why === "noDevice" ? "no-fence-device" : "" };
}

/** Names each node without a device. Readiness reports devices that do not answer. */
export function explainUnfenceable(state: AgentState, now: Instant): readonly Finding[] {
  if (lacksFenceDevice(state)) return [];
  const lookAt =
    (state.cib.fencingLevels ?? []).length === 0 ? "lbctl stonith config" : "lbctl stonith level";
  return listUnfenceable(state, now)
    .filter(({ why }) => why === "noDevice")
    .map((one) => {
      const summary = summaryOf(one);
      const text = `No fence device can be used for ${one.node}. If it is lost, nothing takes over`;
      return findingOf("no-fence-device", { node: one.node, summary, text, lookAt });
    });
}

/** A device may answer every query and still switch nothing off: only an attempt shows that. */
export function explainFailedFencing({ cib, fencing }: AgentState): readonly Finding[] {
  const [last] = fencing.records;
  const isOver = fencing.open === null && last !== undefined && !last.isOk;
  if (!isOver || !isStonithEnabled(cib)) return [];
  const summary = `fencing of ${last.target} failed`;
  const text = inSentences(
    `The last attempt to fence ${last.target} failed: ${last.reason}`,
    `Once the cause is gone, run "lbctl stonith history cleanup"`,
  );
  return [
    findingOf("failed-fencing", {
      node: last.target,
      summary,
      text,
      lookAt: "lbctl stonith history",
    }),
  ];
}

function summaryOf({ node, why }: Unfenceable): string {
  return why === "noDevice"
    ? `no fence device can be used for ${node}`
    : `no fence device is known to work for ${node}`;
}
