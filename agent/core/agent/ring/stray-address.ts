/** An address on this host although its resource runs on the peer: somebody added it by hand. */

import type { Instant } from "../../../../base/index.ts";
import type { ResourceId } from "../../model/index.ts";
import { describePresent } from "../../scheduler/index.ts";
import { dropResources } from "../operations/drop-resources.ts";
import { schedulerInput } from "../queries/ask-scheduler.ts";
import { findResultOnPeer } from "../queries/recent-results.ts";
import { hasPeer, isMeetingOver } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { inTurn, log, perform, withoutEffects } from "../updates/effects.ts";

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
 * announces it again. In doubt the address stays: see
 * docs/develop/moves.md#when-another-machine-has-the-address.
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
  const isStartedThere =
    isMember && isMeetingOver(state) && findResultOnPeer(state, resource) === "succeeded";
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
