/**
 * The agent: one event in, a new state and the effects out. `dispatch/` gives the event to the
 * parts that it concerns. Then every part draws its conclusions, in the phases below.
 * A pass looks at the state alone, and does nothing if nothing is due.
 */

import { earliest, type Instant, joinSteps } from "../../../base/index.ts";
import { arbitrationDeadline } from "../arbitration/index.ts";
import { fencingDeadline } from "../fencing/index.ts";
import { nextDeadline as channelDeadline } from "../messaging/index.ts";
import type { AgentEvent, OperationRequest, OptionalPart } from "../model/index.ts";
import { asideDeadline, settleAsides } from "./aside/settle-asides.ts";
import { settleCommits, takingBackDeadline } from "./changes/commit.ts";
import { settleCorrections } from "./changes/correct-defaults.ts";
import { settleHeldAnswers } from "./changes/held-answers.ts";
import { settleForwarded } from "./changes/plan-changes.ts";
import { settleReload } from "./changes/reload.ts";
import { keepUnshared, settleLosses } from "./changes/unshared-changes.ts";
import { settleChecks } from "./checks/check-now.ts";
import { deepDeadline, settleDeepChecks } from "./checks/deep-checks.ts";
import { shareInspection } from "./checks/inspect.ts";
import { optionalDeadline, runOptional, settleOptional } from "./checks/optional-parts.ts";
import { settleSlow } from "./checks/slow-servers.ts";
import { serviceWatchDeadline, settleServiceWatch } from "./checks/watch-service.ts";
import { acceptEvent } from "./dispatch/agent-events.ts";
import { beginAction } from "./dispatch/requests.ts";
import { drainsDeadline, settleDrains } from "./drains/settle-drains.ts";
import { settleDrill } from "./drill/settle-drill.ts";
import { settleFencing, shareFencings } from "./fencing/fence-peer.ts";
import { letGoDeadline, settleSelfFencing } from "./fencing/reset-host.ts";
import { settleDrop } from "./operations/drop-resources.ts";
import { settleKept } from "./operations/kept-resources.ts";
import { settleSurvey } from "./operations/local-operations.ts";
import { settleStopping } from "./operations/stopping.ts";
import { expireDeclines } from "./plan/roll-back-moves.ts";
import { planDeadline, settlePlan } from "./plan/settle-plan.ts";
import { isPartOff } from "./queries/failed-parts.ts";
import { countVotes, hasManyResources, isMeetingOver } from "./queries/ring-members.ts";
import { selfFencingDeadline } from "./queries/watchdog-wait.ts";
import { greet, meetingDeadline, settleChannel, settleFacts, settleMeeting } from "./ring/meet.ts";
import { settlePauses } from "./ring/node-pauses.ts";
import type { AgentState, AgentStep } from "./state/agent-state.ts";
import { announcingDeadline, settleAnnouncing } from "./takeover/announce-again.ts";
import { offerDeadline, settleOffer } from "./takeover/answer-offer.ts";
import { clientSearchDeadline, settleClientSearch } from "./takeover/client-rank.ts";
import { settleArbitration } from "./takeover/decide-takeover.ts";
import { pingMember } from "./takeover/gather-evidence.ts";
import { settleGrant } from "./takeover/grant-right.ts";
import { settleTerms } from "./takeover/guard-terms.ts";
import { settleWithheld } from "./takeover/log-withheld.ts";
import { ownLinkDeadline, settleOwnLink } from "./takeover/own-link.ts";
import { settleExemptions } from "./takeover/peer-exemptions.ts";
import { settlePrepared } from "./takeover/prepare-takeover.ts";
import { settleOwners } from "./takeover/report-owners.ts";
import { settleQuorum } from "./takeover/settle-quorum.ts";
import { earlyTakeoverDeadline, settleEarlyTakeover } from "./takeover/take-over-early.ts";
import { settleUnheard, unheardDeadline } from "./takeover/unheard-takeover.ts";
import { settleWitness, settleWitnessAt } from "./takeover/witness-events.ts";
import { settlePromises } from "./takeover/witness-promises.ts";
import { withBurstEnd } from "./updates/effects.ts";
import { sendGathered } from "./updates/ring-updates.ts";

type Pass = (state: AgentState, now: Instant) => AgentStep;

/**
 * What ends by itself. First, because the later phases wait for the survey and for a drop, and must
 * go on in the step in which these end: no further event may come.
 */
const CATCH_UP: readonly Pass[] = [
  settleDrill, // May set standby, or clean up: the plan below has to see that.
  settleChannel, // Repeats old packets before this step sends new ones.
  settleSurvey,
  settleDrop,
  settleMeeting,
  settleOptional, // The peer hears of a restarted part before it gets its results.
];

/**
 * Whether this node may keep what it has, and take over from a lost peer. Before the plan, which
 * starts what this phase frees. Giving up comes before taking: a drop vetoes a takeover.
 */
const ARBITRATE: readonly Pass[] = [
  settleOwnLink,
  settleQuorum, // May begin the probes of a node that starts alone.
  settlePromises,
  settleWitness, // Its consent is a condition of the next pass.
  settleArbitration,
  settleEarlyTakeover,
  settleFencing, // Is due by the evidence of the pass before.
];

/** The rest of the scheduler's input, so that no plan is out of date as soon as it is made. */
const UPDATE_INPUT: readonly Pass[] = [
  greet, // Waits for an open commit, so it goes before the next one begins.
  settleCorrections,
  settleCommits,
  settleKept, // A stop below has to know what is unmanaged by now.
  expireDeclines,
  settleDeepChecks,
  settleSlow, // Looks at the history, in which the pass before may have recorded a result.
  optional("watch", settleWatch), // The two passes before are among its sources.
  settleAsides, // Hands over only to a peer in which the pass before sees no fault.
];

/** Starts and stops resources. Before all reports, because effects are performed in order. */
const ACT: readonly Pass[] = [
  (state, now) => settlePlan(state, now, beginAction),
  settleReload,
  settleDrains, // Keeps the connections of an address that the plan is just bringing back.
  settleStopping, // Leaves only if the plan has begun nothing more.
];

/** Tells clients, the network, the disk and the peer. Nothing here changes what was decided. */
const REPORT: readonly Pass[] = [
  settleForwarded,
  settleUnheard,
  settleClientSearch,
  settleAnnouncing,
  settleChecks,
  shareInspection,
  keepUnshared,
  settleLosses,
  shareFencings,
  settleExemptions,
  settleHeldAnswers, // Must not overtake the report of the pass before.
  settlePauses,
  optional("status", settleWithheld),
  pingMember,
];

/**
 * The watchdog and the tokens. Last, because the peer acts on them: they must follow from the final
 * state of the step, such as a reset that the plan has ordered.
 */
const SIGNAL: readonly Pass[] = [settleSelfFencing, settleOffer, settleGrant, settleTerms];

const PASSES = [CATCH_UP, ARBITRATE, UPDATE_INPUT, ACT, REPORT, SIGNAL].flat();

/**
 * A pass costs time for each resource, and a move brings a dozen events for each. So with many
 * resources, such events share their passes for a few milliseconds
 * (docs/develop/moves.md#many-addresses-move-together).
 */
const BURST_MS = 10;
const BURST_KINDS: readonly AgentEvent["kind"][] = [
  "packetReceived",
  "operationReported",
  "operationsReported",
  "addressPlaced",
];

/**
 * Advances the agent by one event. `now` never goes back. Pure: the driver performs the effects.
 */
export function stepAgent(state: AgentState, event: AgentEvent, now: Instant): AgentStep {
  const endsAt = state.burstEndsAt ?? now + BURST_MS;
  if (now < endsAt && isOfBurst(state, event)) {
    const taken = acceptEvent(withBurstEnd(state, endsAt), event, now);
    // The guard has to know of a handover as soon as it begins.
    const hasBegun = taken.effects.some(
      (one) => one.kind === "runOperation" && !isPassive(one.order),
    );
    return hasBegun ? joinSteps(taken, settleOwners(taken.state, state, now)) : taken;
  }
  let step = acceptEvent(withBurstEnd(state, null), event, now);
  for (const pass of PASSES) step = joinSteps(step, pass(step.state, now));
  step = joinSteps(step, settleFacts(step.state, state, now));
  // The guard is told last what has changed in the whole step.
  step = joinSteps(step, settleOwners(step.state, state, now));
  step = joinSteps(step, sendGathered(step.state, now));
  return joinSteps(step, settlePrepared(step.state, state, now, stepAgent));
}

function settleWatch(state: AgentState, now: Instant): AgentStep {
  const step = settleServiceWatch(state, now);
  // If this throws, it has to do so here: `agentDeadline` cannot switch the watch off.
  serviceWatchDeadline(step.state, now);
  return step;
}

function optional(part: OptionalPart, pass: Pass): Pass {
  return (state, now) => runOptional(state, part, now, (next) => pass(next, now));
}

function isPassive({ operation }: OperationRequest): boolean {
  return operation === "monitor" || operation === "stop";
}

function isOfBurst(state: AgentState, { kind }: AgentEvent): boolean {
  if (!hasManyResources(state)) return false;
  return BURST_KINDS.includes(kind) && isMeetingOver(state) && !state.isDropping;
}

/** The next moment at which time alone makes the agent act; null when none is set. */
export function agentDeadline(state: AgentState, now: Instant): Instant | null {
  if (state.burstEndsAt !== null) return state.burstEndsAt;
  return earliest([
    state.channel === null ? null : channelDeadline(state.channel),
    arbitrationDeadline(state.arbitration, now),
    earlyTakeoverDeadline(state, now),
    countVotes(state, now).waitsUntilAt,
    offerDeadline(state, now),
    fencingDeadline(state.fencing),
    planDeadline(state, now),
    state.surveyEndsAt,
    state.kept.recheckAt ?? null,
    earliest(state.forwarded.map(({ endsAt }) => endsAt)),
    earliest(state.heldAnswers.map(({ endsAt }) => endsAt)),
    earliest(state.inspections.checks.map(({ endsAt }) => endsAt)),
    meetingDeadline(state),
    announcingDeadline(state),
    unheardDeadline(state),
    clientSearchDeadline(state),
    ownLinkDeadline(state, now),
    deepDeadline(state),
    isPartOff(state, "watch") ? null : serviceWatchDeadline(state, now),
    optionalDeadline(state, now),
    asideDeadline(state, now),
    drainsDeadline(state, now),
    settleWitnessAt(state, now),
    selfFencingDeadline(state, now),
    letGoDeadline(state, now),
    takingBackDeadline(state, now),
    state.drill?.endsAt ?? null,
    state.prepared.dueAt,
  ]);
}
