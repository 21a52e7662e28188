/** What a node notices of its own host: stray addresses, dead links and pauses. */
import type { Instant } from "../../../../base/index.ts";
import { listPrimitives, type Pause, type ResourceId } from "../../model/index.ts";
import { describePresent } from "../../scheduler/index.ts";
import { dropResources } from "../operations/stopping.ts";
import { hasSucceeded, newestRecordOf } from "../queries/active.ts";
import { schedulerInput } from "../queries/ask-scheduler.ts";
import { listConfigured } from "../queries/dead-nics.ts";
import { hasPeer, isMeetingOver } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { inTurn, log, perform, withoutEffects } from "../updates/effects.ts";
import { send } from "../updates/ring-updates.ts";

// An address on this host although its resource runs on the peer: somebody added it by hand.

/** Parts of the state that decide whether an address is a stray one. */
const GROUNDS = [
  "cib",
  "downNics",
  "isDropping",
  "meeting",
  "orders",
  "peerHistory",
  "ring",
  "survey",
] as const satisfies readonly (keyof AgentState)[];

/** An address that the kernel shows, and a resource that has it as its own. */
export interface SeenAddress {
  readonly resource: ResourceId;
  readonly ip: string;
  readonly prefixLength: number;
  readonly nic: string;
}

/**
 * Removes the address if it is surely a stray one. The peer is told when the drop has ended, and
 * announces it again. In doubt the address stays: see docs/decisions/0023.
 */
export function acceptAddress(state: AgentState, seen: SeenAddress, now: Instant): AgentStep {
  if (!isStray(state, seen, now)) return withoutEffects(state);
  const { resource, ip, prefixLength, nic } = seen;
  const runsOn = state.identity.peer.name;
  const line = log("warning", "strayAddress", { resource, ip, nic, runsOn });
  return inTurn(state, [
    // Two hosts may answer until it is gone, so this comes before the log and the stop.
    (next) => perform(next, { kind: "removeStray", ip, prefixLength, nic }),
    (next) => perform(next, line),
    (next) => dropResources(next, [resource], now),
  ]);
}

/** False when an address that had to stay in the first state may have to go in the second. */
export function hasSameStrayContext(before: AgentState, after: AgentState): boolean {
  const isSame = (part: (typeof GROUNDS)[number]): boolean => before[part] === after[part];
  const answerCount = ({ arbitration }: AgentState): number => arbitration.answers.length;
  return GROUNDS.every(isSame) && answerCount(before) === answerCount(after);
}

function isStray(state: AgentState, { resource, ip, nic }: SeenAddress, now: Instant): boolean {
  if (state.survey !== "done" || state.isDropping) return false;
  if ([...state.orders.values()].some(({ order }) => order.resource === resource)) return false;
  const isMember = hasPeer(state);
  const isAnswered = !isMember && isAnsweredByPeer(state, ip);
  // It reaches no client now, and would answer alongside the peer as soon as the link is back.
  const isCutOff = !isMember && state.downNics.some((one) => one.nic === nic);
  const isStartedThere = isMember && isMeetingOver(state) && isSurelyStarted(state, resource);
  if (!isAnswered && !isCutOff && !isStartedThere) return false;
  const input = schedulerInput(state, now);
  // Resources of a lost peer count as not managed: here only the configuration is to decide that.
  const nodes = input.nodes.map((node) => ({ ...node, presence: "online" as const }));
  const found = describePresent({ ...input, nodes }).find((one) => one.resource === resource);
  const { local, peer } = state.identity;
  if (found === undefined || !found.isManaged || found.activeOn.includes(local.name)) return false;
  return isMember ? found.activeOn.includes(peer.name) : isAnswered || !found.isDisabled;
}

/**
 * The peer is not a member, and still answers for this address. If the nodes have not met since
 * this agent started, the peer's hardware addresses are unknown, and any host that answers counts
 * as the peer.
 */
function isAnsweredByPeer(
  { arbitration, inspections, wereBothSeen }: AgentState,
  ip: string,
): boolean {
  const isOfPeer = (mac: string | null): boolean =>
    mac !== null && (!wereBothSeen || inspections.peerMacs.includes(mac));
  return arbitration.answers.some((answer) => answer.ip === ip && isOfPeer(answer.answeredBy));
}

/** True when the peer last reported it as running, not as being started, moved or stopped. */
function isSurelyStarted({ peerHistory }: AgentState, resource: ResourceId): boolean {
  const newest = newestRecordOf(peerHistory, resource);
  return newest !== null && hasSucceeded(newest);
}

// Network interfaces of this host without a carrier, and which of them matter.

/** Most interfaces that are remembered: those of containers come and go under new names. */
export const DOWN_NICS_MAX = 64;

/**
 * A network interface has lost its carrier, or has it again. Every interface is remembered, because
 * the kernel reports it only once, and an address may be configured on it later.
 */
export function noteNic(
  state: AgentState,
  { nic, isUp }: { readonly nic: string; readonly isUp: boolean },
  now: Instant,
): AgentState {
  const { downNics } = state;
  if (isUp) return { ...state, downNics: downNics.filter((one) => one.nic !== nic) };
  if (downNics.some((one) => one.nic === nic)) return state;
  // One that is down when the agent starts has been so for an unknown time.
  const knownForMs = state.ring === null ? state.identity.config.tokenTimeoutMs : 0;
  const more = [...downNics, { nic, downAt: now - knownForMs }];
  if (more.length <= DOWN_NICS_MAX) return { ...state, downNics: more };
  const configured = listConfigured(state, now);
  const oldest = more.findIndex((one) => !configured.has(one.nic));
  return { ...state, downNics: more.toSpliced(Math.max(0, oldest), 1) };
}

/**
 * Notes the interface on which an address was found. The note stays, because the address would
 * return to the same one.
 */
export function noteAddress(
  state: AgentState,
  { resource, nic }: { readonly resource: ResourceId; readonly nic: string },
): AgentState {
  const { addressNics, cib } = state;
  if (addressNics.get(resource) === nic) return state;
  const known = new Set(listPrimitives(cib).map(({ id }) => id));
  const kept = [...addressNics].filter(([id]) => known.has(id));
  return { ...state, addressNics: new Map([...kept, [resource, nic]]) };
}

// Pauses of a node. Both nodes show them for a while, because nothing else explains what followed.

export function notePause(state: AgentState, pause: Pause, now: Instant): AgentStep {
  const { gapMs, beganAt, isAgentAlone } = pause;
  const pauses = { ...state.pauses, here: { pause, at: now }, toldIn: null };
  const line = log("warning", "paused", { gapMs, beganAt, isAgentAlone });
  return perform({ ...state, pauses }, line);
}

/** Reports the last pause to the peer, as soon as the meeting is over. */
export function settlePauses(state: AgentState, now: Instant): AgentStep {
  const { pauses, ring } = state;
  const { here, toldIn } = pauses;
  const isDue = here !== null && toldIn !== ring && hasPeer(state) && isMeetingOver(state);
  if (!isDue) return withoutEffects(state);
  const told = { ...state, pauses: { ...pauses, toldIn: ring } };
  return send(told, { kind: "stoodStill", pause: here.pause, agoMs: now - here.at }, now);
}

export function acceptPeerPause(
  state: AgentState,
  { pause, agoMs }: { readonly pause: Pause; readonly agoMs: number },
  now: Instant,
): AgentStep {
  return withoutEffects({
    ...state,
    pauses: { ...state.pauses, there: { pause, at: now - agoMs } },
  });
}
