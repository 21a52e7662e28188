/**
 * Starts that were handed over together, each behind others (docs/decisions/0029). All of them look
 * and ask at the same time; their addresses are added in order, without a wait for each answer, and
 * a start stays only where all before it have succeeded:
 *
 *   looking ──all before it have asked to hold──▶ holding ──all before it are held──▶ held
 *      └──────────────────one before it has failed──────────┴──▶ held back
 */
import { isAddressAgent, type OperationRequest, type ResourceId } from "../model/index.ts";

interface Start {
  readonly orderId: number;
  readonly resource: ResourceId;
  readonly isHandover: boolean;
  /** Orders before it that are not held yet; null: it is held back. */
  readonly before: readonly number[] | null;
}

/** Starts that have not ended, and those of them that have not asked to hold yet. */
export interface Starts {
  readonly open: readonly Start[];
  readonly looking: readonly number[];
}

/** No start is under way. */
export const NO_STARTS: Starts = { open: [], looking: [] };

/** Notes an order as it is handed over. A start behind an unknown one is held back. */
export function noteOrder(starts: Starts, orderId: number, order: OperationRequest): Starts {
  const { operation, resource, behind = [] } = order;
  if (operation === "stop") return withoutHandover(starts, resource);
  const isHandover = operation === "migrate_from" && isAddressAgent(order.agent);
  if (operation !== "start" && !isHandover) return starts;
  const known = behind.flatMap((id) => starts.open.findLast((x) => x.resource === id) ?? []);
  const before = known.length < behind.length ? null : known.map((start) => start.orderId);
  const open = [...starts.open, { orderId, resource, isHandover, before }];
  return { open, looking: [...starts.looking, orderId] };
}

/**
 * A handover takes its address without asking who has it. Once a stop waits behind it, the source
 * may have gone on alone, so the handover is held back.
 */
function withoutHandover(starts: Starts, id: ResourceId): Starts {
  const open = starts.open.map((x) =>
    x.isHandover && x.resource === id ? { ...x, before: null } : x,
  );
  return { ...starts, open };
}

/** The order has asked for its address. */
export function noteHolding(starts: Starts, orderId: number): Starts {
  return { ...starts, looking: starts.looking.filter((id) => id !== orderId) };
}

/** The order has its address, or has failed: those behind it go on, or are held back. */
export function noteHeld(starts: Starts, orderId: number, isHeld: boolean): Starts {
  const open = starts.open.map((start) => {
    if (start.before?.includes(orderId) !== true) return start;
    return { ...start, before: isHeld ? start.before.filter((id) => id !== orderId) : null };
  });
  return { ...noteHolding(starts, orderId), open };
}

/** The order is over. */
export function noteEnded(starts: Starts, orderId: number, isSuccess: boolean): Starts {
  const open = starts.open.filter((start) => start.orderId !== orderId);
  return noteHeld({ ...starts, open }, orderId, isSuccess);
}

/** Whether the order may ask for its address; null: not known yet. */
export function mayHold(starts: Starts, orderId: number): boolean | null {
  const before = listBefore(starts, orderId);
  return before?.some((id) => starts.looking.includes(id)) === true ? null : before !== null;
}

/** Whether the work of the order may stay; null: not known yet. */
export function mayStay(starts: Starts, orderId: number): boolean | null {
  const before = listBefore(starts, orderId);
  return before !== null && before.length > 0 ? null : before !== null;
}

function listBefore({ open }: Starts, orderId: number): Start["before"] {
  const start = open.find((each) => each.orderId === orderId);
  return start === undefined ? [] : start.before;
}
