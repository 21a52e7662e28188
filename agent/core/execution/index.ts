/**
 * Decides whether an operation is skipped, undone or repaired, and whether a unit's stop is
 * planned.
 */
import {
  findNamedPath,
  type Instant,
  OCF_STATUS,
  PATHS,
  rememberFor,
} from "../../../base/index.ts";
import {
  isAddressAgent,
  type OperationOutcome,
  type OperationReport,
  type OperationRequest,
  type ResourceId,
} from "../model/index.ts";

// One run of an order: which calls of its resource agent it makes, and what it reports.
//
//   action ──a start before it has failed──▶ undo
//      └─────a recurring monitor has failed──▶ repair

/** The result of one call of a resource agent. */
export type ActionEnd = Pick<
  OperationReport,
  "outcome" | "reason" | "deep" | "waitsForDisk" | "wasShort"
>;

/** The result of all calls of a job. */
export type JobEnd = ActionEnd & Pick<OperationReport, "wasRepaired" | "wasHeldBack">;

/** A job under way. */
export interface JobFacts {
  readonly orderId: number;
  readonly order: OperationRequest;
  /** Results of the calls made so far. */
  readonly ends: { readonly [call in "action" | "undo" | "repair"]?: ActionEnd };
  /** True for an agent whose start has no effect before it holds an address. */
  readonly startsByHold: boolean;
  /** False if the agent cannot repair, or the other node may hold what it would restore. */
  readonly mayRepair: boolean;
  readonly repairedAt: readonly Instant[];
}

/** The next call of a job, or its end. An undo is a stop. */
export type JobStep =
  | { readonly kind: "action" | "undo" }
  | { readonly kind: "repair"; readonly repairedAt: readonly Instant[] }
  | { readonly kind: "end"; readonly end: JobEnd };

/** The reason of a start that is skipped or undone. */
export const HELD_BACK = "skipped: an earlier start did not succeed, or a stop follows";

/**
 * Time that a running operation gets to end before an urgent one cancels it. Longer: less of the
 * witness's lease is left for the stop. Shorter: more healthy starts are killed halfway.
 */
export const PREEMPT_AFTER_MS = 500;

const PREEMPTED_REASON = "cancelled: this node has to give the resource up";

/** The end of a cancelled operation. It is no failure, and the urgent one decides the state. */
export const PREEMPTED: JobEnd = {
  outcome: { kind: "notSpawned", reason: PREEMPTED_REASON },
  reason: PREEMPTED_REASON,
  wasRepaired: false,
  wasHeldBack: true,
};

/**
 * True when an order cancels an earlier one of its resource, running or queued. One that gives up
 * as much goes on. So does any on an address, which the guard removes in time by itself.
 */
export function preempts(order: OperationRequest, earlier: { order: OperationRequest }): boolean {
  if (order.isUrgent !== true || isAddressAgent(order.agent)) return false;
  const { operation, intervalMs } = earlier.order;
  return intervalMs === 0 && operation !== "stop" && operation !== order.operation;
}

/** Decides how a job goes on; null: it waits for the starts before it. */
export function decideJob(starts: Starts, job: JobFacts, now: Instant): JobStep | null {
  const { action, undo, repair } = job.ends;
  if (action === undefined && job.startsByHold) return { kind: "action" };
  if (action !== undefined && isSuccess(action.outcome)) return endWith(action);
  const stays = mayStay(starts, job.orderId);
  if (stays === null) return null;
  if (!stays) {
    if (action !== undefined && undo === undefined) return { kind: "undo" };
    // What could not be undone may be active, so it counts as a failed start.
    if (action !== undefined && undo !== undefined && !isSuccess(undo.outcome)) {
      return endWith(action);
    }
    const outcome = { kind: "notSpawned", reason: HELD_BACK } as const;
    return endWith({ outcome, reason: HELD_BACK, wasHeldBack: true });
  }
  if (action === undefined) return { kind: "action" };
  if (repair !== undefined) {
    const repaired = { ...repair, reason: action.reason, wasRepaired: true };
    return endWith(isSuccess(repair.outcome) ? repaired : action);
  }
  const mayRepair = job.mayRepair && isRepairable(job.order, action.outcome);
  const repairedAt = mayRepair ? countRepair(job.repairedAt, now) : null;
  return repairedAt === null ? endWith(action) : { kind: "repair", repairedAt };
}

function endWith(end: ActionEnd & Partial<JobEnd>): JobStep {
  return { kind: "end", end: { wasRepaired: false, ...end } };
}

/**
 * Most repairs in place that may hide a failure within the time below; after more the failure is
 * reported. A person who tries things out stays below this limit, a script that fights for an
 * address does not.
 */
const REPAIRS_MAX = 12;
const REPAIRS_WITHIN_MS = 60_000;

/** Exit statuses of the failures that a repair can fix. */
const REPAIRABLE: readonly number[] = [OCF_STATUS.notRunning, OCF_STATUS.error];

/** True when a recurring monitor has found a failure that its agent may repair in place. */
export function isRepairable(order: OperationRequest, found: OperationOutcome): boolean {
  if (order.operation !== "monitor" || order.intervalMs === 0) return false;
  return found.kind === "exited" && REPAIRABLE.includes(found.status);
}

/**
 * The repairs of a resource that count, including this one; null: it was repaired so often that the
 * failure has to be reported (docs/develop/moves.md#a-deleted-address-is-repaired-in-place).
 */
export function countRepair(
  repairedAt: readonly Instant[],
  now: Instant,
): readonly Instant[] | null {
  const recent = repairedAt.filter((at) => now - at < REPAIRS_WITHIN_MS);
  return recent.length < REPAIRS_MAX ? [...recent, now] : null;
}

/** The last run of a recurring monitor. */
export interface LastRun {
  /** Its exit status, or why it has none; null: whatever comes next is news. */
  readonly result: number | string | null;
  /** Last time at which the resource was surely good; null: it has failed since, or never was. */
  readonly goodAt: Instant | null;
}

/** Before the first run, and for an order that runs once. */
export const NO_RUN: LastRun = { result: null, goodAt: null };

/** Decides what to report of a run; `news` is null if it only repeats the one before. */
export function decideReport(before: LastRun, end: JobEnd, now: Instant) {
  const { outcome, deep, wasRepaired } = end;
  const ended = outcome.kind === "exited" ? outcome.status : outcome.kind;
  // A failure that outlasts its excuse is news.
  const status = end.waitsForDisk ? "waitsForDisk" : end.wasShort ? "wasShort" : ended;
  // The other node may describe the result of a deep check differently each time.
  const result = deep === undefined || end.waitsForDisk ? status : null;
  const isGood = isSuccess(outcome) && deep === undefined;
  const last: LastRun = { result, goodAt: isGood ? now : null };
  if (result !== null && result === before.result && !wasRepaired) return { last, news: null };
  if ((isGood && !wasRepaired) || before.goodAt === null) return { last, news: end };
  return { last, news: { ...end, lastGoodMsAgo: Math.round(now - before.goodAt) } };
}

/** True for a call after which the resource is as it should be. */
export function isSuccess(outcome: OperationOutcome): boolean {
  if (outcome.kind !== "exited") return false;
  return outcome.status === OCF_STATUS.ok || outcome.status === OCF_STATUS.promoted;
}

// Starts that were handed over together, each behind others
// (docs/develop/moves.md#many-addresses-move-together). All of them look and ask at the same time;
// their addresses are added in order, without a wait for each answer, and a start stays only where
// all before it have succeeded:
//
//   looking ──all before it have asked to hold──▶ holding ──all before it are held──▶ held
//      └──────────────────one before it has failed──────────┴──▶ held back

interface Start {
  readonly orderId: number;
  readonly resource: ResourceId;
  /** It takes an address without asking who has it. */
  readonly isUnchecked: boolean;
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
  if (operation === "stop") return holdBackUnchecked(starts, resource);
  const isHandover = operation === "migrate_from" && isAddressAgent(order.agent);
  if (operation !== "start" && !isHandover) return starts;
  const known = behind.flatMap((id) => starts.open.findLast((x) => x.resource === id) ?? []);
  const before = known.length < behind.length ? null : known.map((start) => start.orderId);
  const lacksArp =
    isAddressAgent(order.agent) &&
    !PATHS[findNamedPath(order.parameters) ?? "segment"].isArpEvidence;
  const open = [...starts.open, { orderId, resource, isUnchecked: isHandover || lacksArp, before }];
  return { open, looking: [...starts.looking, orderId] };
}

/**
 * A handover, and a start where ARP proves nothing, take an address without asking who has it. Once
 * a stop waits behind one, the other node may have gone on alone, so it is held back. So is a start
 * that waits for its turn: it has asked, but that may be long ago.
 */
function holdBackUnchecked(starts: Starts, id: ResourceId): Starts {
  const open = starts.open.map((x) =>
    x.resource === id && (x.isUnchecked || mayHold(starts, x.orderId) === null)
      ? { ...x, before: null }
      : x,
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

/** Every waiting start is looked up again whenever one of them goes on. */
const byOrderId = rememberFor((open: Starts["open"]) => {
  const found = new Map<number, Start>();
  for (const start of open) found.set(start.orderId, start);
  return found;
});

function listBefore({ open }: Starts, orderId: number): Start["before"] {
  const start = byOrderId(open).get(orderId);
  return start === undefined ? [] : start.before;
}

// A stop or restart that somebody else asks of a server's unit, and that is held up until the agent
// releases it:
//
//   noted ──▶ aside (or refused) ──▶ released ──▶ the job has ended ──▶ started, unless it runs

/** Longest wait for systemd: its default limits for a stop and a start together. */
const JOB_MAX_MS = 180_000;

/** A unit whose stop has been noted. */
export interface NotedStop {
  /** This agent has found its server running, or has waited for that in vain. */
  readonly isKnown: boolean;
  readonly isUnitActive: boolean;
  /** The cluster's server still runs in the unit. */
  readonly isServerRunning: boolean;
  /** How the cluster would stop it; null: it leaves the resource alone. */
  readonly plan: "aside" | "inPlace" | null;
}

/** Whether a noted stop is a planned one. `wait`: a new agent has not found its server yet. */
export function decideUnitStop(stop: NotedStop): "wait" | "release" | "aside" | "inPlace" {
  if (!stop.isKnown && stop.isUnitActive) return "wait";
  // systemd also restarts a server that has crashed: that is a failure, for the monitor.
  return (stop.isServerRunning ? stop.plan : null) ?? "release";
}

/** A stop that has been released. `killsAt`: null until the unit is seen to stop. */
export interface UnitStop {
  readonly releasedAt: Instant;
  readonly lingerMaxMs: number;
  readonly killsAt: Instant | null;
}

/** One look at the unit; null: systemd has not answered. */
export type UnitLook = { readonly hasJob: boolean; readonly activeState: string } | null;

/**
 * Follows systemd's job. A server that has closed its ports ends only with its last connection, and
 * the new one waits for that, so it is killed when its time is over. `stopped`: the job has left
 * the unit stopped. `over`: the unit runs again, or nothing is known.
 */
export function stepUnitStop(state: UnitStop, look: UnitLook, now: Instant) {
  const end = (next: "wait" | "kill" | "stopped" | "over", after = state) => ({
    state: after,
    next,
  });
  if (look?.hasJob === false && look.activeState !== "deactivating") {
    return end(look.activeState === "active" ? "over" : "stopped");
  }
  if (now >= state.releasedAt + JOB_MAX_MS) return end("over");
  if (look?.activeState !== "deactivating") return end("wait");
  const killsAt = state.killsAt ?? now + state.lingerMaxMs;
  return end(now >= killsAt ? "kill" : "wait", { ...state, killsAt });
}
