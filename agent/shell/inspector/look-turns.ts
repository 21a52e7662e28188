/** The order in which resources are inspected, and the rotation among many addresses. */
import { isAddressAgent, type OperationRequest } from "../../core/model/index.ts";

/** Most addresses that are inspected together, or in one routine pass. Each costs a process. */
export const ADDRESSES_OF_TURN_MAX = 32;

/** The resources of one inspection. */
export interface LookTurns {
  /** One after the other; the resources of a turn are inspected together. */
  readonly turns: readonly (readonly OperationRequest[])[];
  /** Resources that are skipped: their last results stand. */
  readonly resting: readonly OperationRequest[];
}

/** The facts that are known before an inspection. */
export interface LookHistory {
  /** Number of inspections before this one. */
  readonly pass: number;
  /** False for a resource that has to be inspected even out of turn. */
  readonly mayRest: (order: OperationRequest) => boolean;
}

/**
 * Puts addresses last: to ask who else has one takes a second. If they came first, a takeover right
 * after the agent's start would find the servers' configuration unread, and read it during the
 * outage.
 */
export function planTurns(
  orders: readonly OperationRequest[],
  { pass, mayRest }: LookHistory,
): LookTurns {
  const isAddress = ({ agent }: OperationRequest): boolean => isAddressAgent(agent);
  const hasIp = ({ parameters }: OperationRequest): boolean => Boolean(parameters["ip"]);
  const others = orders.filter((order) => !isAddress(order));
  const alone = [...others.filter((order) => !hasIp(order)), ...others.filter(hasIp)];
  const groups = inTurns(orders.filter(isAddress));
  const resting = groups.filter((_, index) => index !== pass % groups.length).flat();
  const left = new Set(resting.filter(mayRest));
  const together = inTurns(groups.flat().filter((order) => !left.has(order)));
  return { turns: [...alone.map((order) => [order]), ...together], resting: [...left] };
}

function inTurns(orders: readonly OperationRequest[]): readonly (readonly OperationRequest[])[] {
  const length = Math.ceil(orders.length / ADDRESSES_OF_TURN_MAX);
  return Array.from({ length }, (_, index) =>
    orders.slice(index * ADDRESSES_OF_TURN_MAX, (index + 1) * ADDRESSES_OF_TURN_MAX),
  );
}
