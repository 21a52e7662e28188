/**
 * A ring of two: its channel, the meeting of its nodes, and the reports of the heartbeat process.
 */
import { type Instant, isSameContent } from "../../../../base/index.ts";
import { upgradeChanges } from "../../../../migrations/index.ts";
import { describeUnstamped, listAncestors, stampOf } from "../../configuration/index.ts";
import { openChannel, receivePacket, stepTime } from "../../messaging/index.ts";
import {
  type AgentEffect,
  type AgentEvent,
  type ChangeApart,
  compareCibVersion,
  HELLO_FLAGS,
  type HeartbeatReport,
  QUERY_KINDS,
  renderCibVersion,
  standingOf,
  type TokenFacts,
} from "../../model/index.ts";
import {
  decideOwnership,
  electDc,
  type Hello,
  type MalformedMessage,
  type ParsedMessage,
  type PeerMessage,
  packHistory,
  parseMessages,
  type Side,
} from "../../replication/index.ts";
import { giveUpResources } from "../operations/drop-resources.ts";
import { greetHistory } from "../operations/histories.ts";
import { decideClaim } from "../queries/claim.ts";
import { packDrainReport } from "../queries/drains.ts";
import { findPatience } from "../queries/early-takeover.ts";
import { listBesideHistory, listContestable, listUnreleasedIds } from "../queries/ownership.ts";
import {
  explainPeerTooOld,
  hasPeer,
  isDcHere,
  isMeetingOver,
  isRingOfTwo,
} from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { newMeeting, type RingChange, type RingPart, SYNC_COMMIT_ID } from "../state/ring-part.ts";
import { describeVersions, findPeerVersions } from "../status/describe-configuration.ts";
import { forgetUnshared, notePeerLosses } from "../updates/changes-updates.ts";
import { dropEvent, inTurn, log, perform, withoutEffects } from "../updates/effects.ts";
import { planAgain, withPlanDue } from "../updates/plan-updates.ts";
import { packetsOf, send } from "../updates/ring-updates.ts";

// The two members of a new ring agree on DC, configuration and ownership.
//
//   ring of two ──own survey and drop done──▶ hello sent ──peer's hello──▶ DC known
//   DC known ──DC: peer stored the CIB, peer dropped what is kept here──▶ over: the DC may plan

/** A meeting that takes longer, and longer than three token timeouts, is worth a warning. */
const MEETING_MIN_MS = 5000;

/** Says hello once per ring, as soon as this node knows what it has and wants to keep. */
export function greet(state: AgentState, now: Instant): AgentStep {
  const isReady = state.survey === "done" && !state.isDropping && state.openCommit === null;
  if (!hasPeer(state) || state.meeting.sentHello !== null || !isReady) return withoutEffects(state);
  if (state.adopting !== null) return withoutEffects(state);
  const hello: Hello = {
    kind: "hello",
    stamp: stampOf(state.cib),
    memberForMs: now - state.identity.startedAt,
    wasDc: isDcHere(state),
    active: listContestable(state, now),
    history: packHistory(state.localHistory, now),
    holdings: listBesideHistory(state),
    release: state.identity.release,
    ...describeUnstamped(state.cib),
    drainReport: packDrainReport(state, now),
    hasSafeDefaults: true,
    survivesEarlyTakeover: true,
    queries: QUERY_KINDS,
    ancestors: listAncestors(state.cib),
    isUnheard: state.unheard !== null,
    standing: standingOf(state.ownersView.tookOver),
  };
  const greeted = { ...state, meeting: { ...state.meeting, sentHello: hello } };
  return inTurn(greeted, [
    (next) => send(next, { ...hello, ...HELLO_FLAGS }, now),
    (next) => meet(next, now),
  ]);
}

/** Takes in the peer's hello, which may be from another release. */
export function acceptHello(state: AgentState, hello: Hello, now: Instant): AgentStep {
  const told = notePeerLosses(greetHistory(state, hello, now), []);
  return meet({ ...told, meeting: { ...state.meeting, peerHello: hello } }, now);
}

/**
 * The peer has the configuration that the DC sent at the beginning of the ring. If it reports a
 * problem, the configuration is only in its memory and is lost at its next restart.
 */
export function notePeerSynced(state: AgentState, problem: string | null): AgentStep {
  const shared = problem === null ? forgetUnshared(state) : state;
  return planAgain({ ...shared, meeting: { ...state.meeting, awaitsCib: false } }, "meeting");
}

/** Takes in the changes that the DC made while it was alone; its configuration comes next. */
export function noteMadeThere(
  state: AgentState,
  made: readonly ChangeApart[],
  now: Instant,
): AgentState {
  const wallMs = now + state.wallAheadMs;
  const madeThere = made.map(({ changes, agoMs }) => ({
    changes: upgradeChanges(changes, state.cib),
    atWallMs: wallMs - agoMs,
  }));
  return { ...state, meeting: { ...state.meeting, madeThere } };
}

/**
 * The peer has dropped what this side keeps. Until then it may have answered for the addresses too,
 * so they are announced again.
 */
export function notePeerDropped(state: AgentState): AgentStep {
  const noted = withPlanDue(
    { ...state, meeting: { ...state.meeting, awaitsDrop: false } },
    "meeting",
  );
  const resources = listUnreleasedIds(state, "local");
  return resources.length === 0
    ? withoutEffects(noted)
    : perform(noted, { kind: "announceAgain", resources });
}

/** Logs when the nodes take too long to agree: messages may not get through, or a probe hangs. */
export function settleMeeting(state: AgentState, now: Instant): AgentStep {
  const deadline = meetingDeadline(state);
  if (deadline === null || now < deadline) return withoutEffects(state);
  const { config, peer } = state.identity;
  const { sentHello, peerHello } = state.meeting;
  const cause =
    sentHello === null
      ? "this node is still busy with its earlier operations"
      : peerHello === null
        ? `its agent does not answer: is UDP port ${config.port + 1} open both ways?`
        : `waiting until ${peer.name} has stored the configuration and stopped what is kept here`;
  const problem = explainPeerTooOld(state) ?? cause;
  const line = log("error", "meetingStalled", { problem });
  return perform({ ...state, meeting: { ...state.meeting, problem } }, line);
}

/** Time at which a meeting has taken too long; null: it is over, or that was logged already. */
export function meetingDeadline(state: AgentState): Instant | null {
  if (isMeetingOver(state) || state.meeting.problem !== null) return null;
  if (explainPeerTooOld(state) !== null) return state.meeting.beganAt;
  const limitMs = Math.max(MEETING_MIN_MS, 3 * state.identity.config.tokenTimeoutMs);
  return state.meeting.beganAt + limitMs;
}

function meet(state: AgentState, now: Instant): AgentStep {
  const { sentHello, peerHello } = state.meeting;
  if (sentHello === null || peerHello === null) return withoutEffects(state);
  const { local, peer } = state.identity;
  const here: Side = { nodeId: local.id, hello: sentHello };
  const there: Side = { nodeId: peer.id, hello: peerHello };
  const dc = electDc(here, there) === local.id ? local.name : peer.name;
  const ownership = decideOwnership(here, there);
  const keepsHere = ownership.keeper === local.id;
  const keepsThere = ownership.keeper === peer.id;
  const isDc = dc === local.name;
  // A hello says nothing of the notes, so a change that awaits its confirmation is always sent.
  const isSame =
    sentHello.newer === peerHello.newer &&
    isSameContent(sentHello.properties, peerHello.properties) &&
    state.cibNotes.unconfirmed === null &&
    sentHello.stamp.digest === peerHello.stamp.digest &&
    renderCibVersion(sentHello.stamp.version) === renderCibVersion(peerHello.stamp.version);
  const meeting = {
    ...state.meeting,
    awaitsCib: isDc && !isSame,
    awaitsDrop: keepsHere,
  };
  const met = withPlanDue({ ...state, dc, meeting }, "meeting");
  const again: AgentEffect = { kind: "announceAgain", resources: ownership.shared };
  return inTurn(met, [
    (next) => perform(next, log("info", "dcChanged", { dc })),
    (next) =>
      isSame
        ? withoutEffects(forgetUnshared(next))
        : isDc
          ? shareCib(next, now)
          : withoutEffects(next),
    (next) => (keepsHere ? perform(next, again) : withoutEffects(next)),
    (next) => (keepsThere ? giveUpResources(next, ownership.shared, now) : withoutEffects(next)),
  ]);
}

/** Sends the changes that this DC made alone, then its configuration. */
function shareCib(state: AgentState, now: Instant): AgentStep {
  const wallMs = now + state.wallAheadMs;
  const { cib, cibNotes: notes } = state;
  const made = state.unshared.map(({ changes, atWallMs = wallMs }) => {
    return { changes, agoMs: wallMs - atWallMs };
  });
  return inTurn({ ...state, meeting: { ...state.meeting, madeHere: state.unshared } }, [
    (next) => send(next, { kind: "madeApart", made }, now),
    (next) => send(next, { kind: "cib", commitId: SYNC_COMMIT_ID, cib, notes }, now),
  ]);
}

/** A ring of two starts without a DC; a node that is alone is its own. */
export function ringAfterRing(
  state: AgentState,
  change: RingChange,
  now: Instant,
): Partial<RingPart> {
  const { ring, reason, peerIncarnation } = change;
  const hasPeer = isRingOfTwo(change);
  const entered = { ring: { ring, hasPeer, reason, peerIncarnation }, meeting: newMeeting(now) };
  if (!hasPeer) return { ...entered, channel: null, dc: state.identity.local.name };
  const { incarnation: ownIncarnation } = state.heartbeat;
  const isKnown = ownIncarnation !== null && peerIncarnation !== null;
  const mayTalk = isKnown && explainPeerTooOld(state) === null;
  return {
    ...entered,
    channel: mayTalk ? openChannel({ ring, ownIncarnation, peerIncarnation }) : null,
    dc: null,
    heartbeat: { ...state.heartbeat, refused: [] },
    wereBothSeen: true,
  };
}

// The channel to the peer of this ring: packets in, and repetitions out.

/** Sends again what the peer has not acknowledged in time. */
export function settleChannel(state: AgentState, now: Instant): AgentStep {
  if (state.channel === null) return withoutEffects(state);
  const stepped = stepTime(state.channel, now);
  if (stepped.state === state.channel) return withoutEffects(state);
  return { state: { ...state, channel: stepped.state }, effects: packetsOf(stepped.effects) };
}

/** One packet of the message channel; packets of another ring are dropped by the channel. */
export function acceptPacket(
  state: AgentState,
  { packet, isAfterPause }: AgentEvent & { readonly kind: "packetReceived" },
  now: Instant,
  acceptMessage: (state: AgentState, message: PeerMessage, now: Instant) => AgentStep,
): AgentStep {
  if (state.channel === null) return dropEvent(state);
  const received = receivePacket(state.channel, packet, now, state.burstEndsAt !== null);
  const messages = received.effects.flatMap((effect): readonly ParsedMessage[] => {
    if (effect.kind === "dropText") return [{ kind: "malformed", problem: effect.reason }];
    return effect.kind === "deliverText" ? parseMessages(effect.text) : [];
  });
  // The peer may have reported such a request as failed long ago. Without an acknowledgement it
  // sends the packet again, but only if it is still in this ring.
  if (isAfterPause && messages.some(({ kind }) => kind === "forward")) return dropEvent(state);
  const ring = state.ring;
  const parts = messages.map((message) => (next: AgentState): AgentStep => {
    // A message may end the ring for this node: the rest of the packet is then ignored.
    if (next.ring !== ring) return withoutEffects(next);
    return message.kind === "malformed"
      ? dropMalformed(next, message, now)
      : acceptMessage(next, message, now);
  });
  const taken = inTurn({ ...state, channel: received.state }, parts);
  const effects = [...packetsOf(received.effects), ...taken.effects];
  return { state: taken.state, effects };
}

/**
 * The nodes may know different things from now on, so the status says so until the next ring, whose
 * hellos have the whole state. A problem that repeats is logged once.
 */
function dropMalformed(state: AgentState, message: MalformedMessage, now: Instant): AgentStep {
  const { problem, requestId } = message;
  const { local, peer } = state.identity;
  const noted = { ...state, meeting: { ...state.meeting, malformed: problem } };
  const line = log("error", "messageMalformed", { peer: peer.name, problem });
  const text = `${local.name} does not understand this request; both hosts need the same release`;
  const reply = { kind: "failed", text } as const;
  return inTurn(noted, [
    (next) => (state.meeting.malformed === problem ? dropEvent(next) : perform(next, line)),
    (next) =>
      requestId === undefined
        ? withoutEffects(next)
        : send(next, { kind: "forwardReply", requestId, reply }, now),
  ]);
}

// The exchange with the heartbeat process: what it reports, and what its tokens are to say.

export function noteView(
  state: AgentState,
  report: HeartbeatReport & { readonly kind: "ready" | "peerFacts" | "linkChanged" | "counters" },
): AgentState {
  const { heartbeat } = state;
  switch (report.kind) {
    case "ready": {
      const { scheduling, incarnation } = report;
      return { ...state, heartbeat: { ...heartbeat, scheduling, incarnation } };
    }
    case "peerFacts":
      return { ...state, peerFacts: report.facts };
    case "linkChanged": {
      const linksUp = state.identity.local.addresses.map((_address, link) =>
        link === report.link ? report.isUp : (heartbeat.linksUp[link] ?? false),
      );
      return { ...state, heartbeat: { ...heartbeat, linksUp } };
    }
    case "counters":
      return { ...state, heartbeat: { ...heartbeat, counters: report.counters } };
  }
}

/** Notes refused packets. A peer whose protocol this release does not speak is logged once. */
export function noteRefused(
  state: AgentState,
  { refused, ours }: HeartbeatReport & { readonly kind: "packetsRefused" },
): AgentStep {
  const before = findPeerVersions(state.identity, state.heartbeat.refused);
  const noted = { ...state, heartbeat: { ...state.heartbeat, refused, speaks: ours } };
  const theirs = findPeerVersions(state.identity, refused);
  const isKnown = isSameContent(before, theirs);
  if (theirs === null || isKnown) return withoutEffects(noted);
  const text = describeVersions(state.identity, { theirs, ours });
  return perform(noted, log("warning", "versionRefused", { text }));
}

/** Tells the peer, through the tokens, what this node is and holds. */
export function settleFacts(state: AgentState, before: AgentState, now: Instant): AgentStep {
  // Only the `leave` effect announces a leave: such a token lets the peer take over at once.
  const facts: TokenFacts = {
    state: "member",
    configHash: state.identity.configHash,
    cibVersion: state.cib.version,
    holds: [],
    release: state.identity.release,
    stance:
      state.offer?.refusal === null && state.peerFacts?.stance === "offers" ? "accepts" : "idle",
  };
  const claims = decideClaim(state, now);
  const { isPeerPatient, isWaitExtended } = findPatience(state, before, now);
  const isKnown =
    claims === state.claims &&
    isPeerPatient === state.isPeerPatient &&
    isWaitExtended === state.isWaitExtended;
  if (isKnown && isAdvertised(facts, state.advertised)) return withoutEffects(state);
  const waits = {
    ...(isPeerPatient && { isPeerPatient }),
    ...(isWaitExtended && { isWaitExtended }),
  };
  return perform(
    { ...state, advertised: facts, claims, isPeerPatient, isWaitExtended },
    { kind: "advertise", facts, claims, ...waits },
  );
}

function isAdvertised(a: TokenFacts, b: TokenFacts | null): boolean {
  if (b === null) return false;
  return (
    a.state === b.state &&
    a.stance === b.stance &&
    compareCibVersion(a.cibVersion, b.cibVersion) === 0
  );
}
