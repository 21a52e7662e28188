// What resource-agents/ipaddr2 does to a host, its handover included
// (docs/develop/moves.md#the-handover).

import type { ActionEnd } from "../../../agent/core/execution/index.ts";
import type { OperationRequest, ResourceId } from "../../../agent/core/model/index.ts";
import {
  CLOSES_POOLS_META,
  DRAIN_LIMIT_META,
  MAY_DECLINE_META,
  NETWORK_WAIT_PERCENT,
  OCF_STATUS,
} from "../../../base/index.ts";
import type { Dice } from "../dice.ts";
import type { SimulatedPath } from "./client-path.ts";
import type { Host } from "./host.ts";
import type { Life } from "./life.ts";
import type { SimulatedProvider } from "./provider.ts";

/** How long an address is asked for before it is added, at a start and at a repair. */
export const OWNER_WAIT_MS = 30;
const OWNER_WAIT_REPAIR_MS = 10;
/** A start asks this often for an address that the other host has, until it stays unanswered. */
const RELEASE = { againMs: 50, silences: 10, mostMs: 10_000 } as const;
/** Least and most time for which the source of a handover waits for its connections. */
const DRAIN_LEAST_MS = 250;
export const DRAIN_MOST_MS = 2000;
const SILENT_MS = DRAIN_MOST_MS + DRAIN_LEAST_MS;
const REFUSALS_MAX = 3;
const REASSIGN_MS = 45_000;
const MARK_VALID_MS = 120_000;

/** Called once with what went wrong; null: nothing did. */
export type Told = (problem: string | null) => void;
export type Done = (end: ActionEnd) => void;

/** What handovers leave in the run folder and in nft: it outlives an agent, and not a boot. */
export class HandoverTraces {
  readonly #clockMs: () => number;
  readonly #marks = new Map<ResourceId, { readonly at: number; readonly isBegun: boolean }>();
  readonly #silences = new Map<ResourceId, { readonly loadedAt: number; untilAt: number }>();

  constructor(clockMs: () => number) {
    this.#clockMs = clockMs;
  }

  /** The next stop hands over, and the next announcement of the other host silences this one. */
  mark(resource: ResourceId): void {
    this.#marks.set(resource, { at: this.#clockMs(), isBegun: false });
    this.#silences.set(resource, { loadedAt: this.#clockMs(), untilAt: Number.NEGATIVE_INFINITY });
  }

  /** True once for a stop that ends a handover; the host is silent from then on. */
  takeMark(resource: ResourceId): boolean {
    const mark = this.#marks.get(resource);
    if (mark === undefined || this.phaseOf(resource) !== "marked") return false;
    this.#marks.set(resource, { ...mark, isBegun: true });
    const now = this.#clockMs();
    this.#silences.set(resource, { loadedAt: now, untilAt: now + SILENT_MS });
    return true;
  }

  phaseOf(resource: ResourceId): "marked" | "draining" | null {
    const mark = this.#marks.get(resource);
    if (mark === undefined || this.#clockMs() - mark.at >= MARK_VALID_MS) return null;
    return mark.isBegun ? "draining" : "marked";
  }

  forgetMark(resource: ResourceId): void {
    this.#marks.delete(resource);
  }

  hearAnnouncement(resource: ResourceId): void {
    const silence = this.#silences.get(resource);
    if (silence !== undefined) silence.untilAt = this.#clockMs() + SILENT_MS;
  }

  /** True while the host answers no request about the address. */
  isSilent(resource: ResourceId): boolean {
    const silence = this.#silences.get(resource);
    return silence !== undefined && this.#clockMs() < silence.untilAt;
  }

  clearSilence(resource: ResourceId, olderThanMs: number): void {
    const loadedAt = this.#silences.get(resource)?.loadedAt ?? 0;
    if (this.#clockMs() - loadedAt >= olderThanMs) this.#silences.delete(resource);
  }
}

/** One call of the agent, and what it may use. */
export interface AddressCall {
  readonly order: OperationRequest;
  readonly ip: string;
  readonly host: Host;
  readonly life: Life;
  readonly dice: Dice;
  readonly path: SimulatedPath;
  readonly provider: SimulatedProvider;
  readonly isChangeWaiting: () => boolean;
  /** True once the call was told to end. */
  readonly isAborted: () => boolean;
  readonly hold: (then: Told) => void;
  readonly release: (then: () => void) => void;
  readonly isLeased: () => boolean;
  readonly countRings: () => number;
  readonly announce: () => void;
  /** True when the other host answers for the address, asked for in that time. */
  readonly isOwnedElsewhere: (waitMs: number) => boolean;
  readonly isUncontested: () => boolean;
}

/** The result of a call that has exited. */
export function exited(status: number, reason = ""): ActionEnd {
  return { outcome: { kind: "exited", status }, reason };
}

/** A success, or a failure for this reason. */
export function endOf(problem: string | null): ActionEnd {
  return problem === null ? exited(OCF_STATUS.ok) : exited(OCF_STATUS.error, problem);
}

export const NOT_RUNNING = exited(OCF_STATUS.notRunning, "not running");

/** Does the work of an operation. */
export function actOnAddress(call: AddressCall, done: Done): void {
  const { host, order } = call;
  const isHere = host.active.has(order.resource);
  switch (order.operation) {
    case "start":
      if (isHere || !call.isOwnedElsewhere(OWNER_WAIT_MS)) add(call, done);
      else if (host.drains.isForwarding(order.resource)) awaitRelease(call, done);
      else done(endOf("in use elsewhere"));
      return;
    case "migrate_from":
      migrateFrom(call, done);
      return;
    case "migrate_to":
      if (isHere) host.handovers.mark(order.resource);
      done(isHere ? endOf(null) : NOT_RUNNING);
      return;
    case "stop":
      stop(call, done);
      return;
    case "monitor":
      if (isHere) monitor(call, done);
      else if (order.intervalMs > 0 || !call.isLeased()) done(NOT_RUNNING);
      else call.release(() => done(NOT_RUNNING));
      return;
    default:
      done(endOf(order.operation === "reload" && !isHere ? "not running" : null));
  }
}

function add(call: AddressCall, done: Done): void {
  const isHere = call.host.active.has(call.order.resource);
  if (!isHere && call.isChangeWaiting()) done(endOf("ended before it was added"));
  else take(call, later(call, call.path.startMs, done));
}

/** Waits for the other host to let go, as `findLastOwner` does. */
function awaitRelease(call: AddressCall, done: Done): void {
  const mostMs = Math.min(RELEASE.mostMs, call.order.timeoutMs / 2);
  const ask = (waitedMs: number, before: number): void => {
    const silences = call.isOwnedElsewhere(OWNER_WAIT_MS) ? 0 : before + 1;
    const nextMs = RELEASE.againMs + (silences > 0 ? OWNER_WAIT_MS : 0);
    if (call.isAborted() || waitedMs >= mostMs) done(endOf("in use elsewhere"));
    else if (silences >= RELEASE.silences) add(call, done);
    else call.life.after(nextMs, () => ask(waitedMs + nextMs, silences));
  };
  call.life.after(RELEASE.againMs, () => ask(RELEASE.againMs, 0));
}

/** Puts a removed address back, if nobody else has it. */
export function repairAddress(call: AddressCall, done: Done): void {
  const asks = !call.isUncontested();
  const isOwned = asks && call.isOwnedElsewhere(OWNER_WAIT_REPAIR_MS);
  call.life.after(isOwned || !asks ? 1 : OWNER_WAIT_REPAIR_MS, () => {
    if (isOwned || call.isAborted()) done(endOf("in use elsewhere"));
    else take(call, done);
  });
}

/** An address that is removed while the network follows is put back, as in `arriveOffSegment`. */
function migrateFrom(call: AddressCall, done: Done): void {
  const { host, order, path } = call;
  const isHere = (): boolean => host.active.has(order.resource);
  const rings = call.countRings();
  const putBack: Done = (end) => {
    const isOutdated = call.countRings() !== rings || call.isChangeWaiting() || call.isAborted();
    if (end.reason !== "" || path.hasArp || isHere() || isOutdated) done(end);
    else take(call, done);
  };
  if (!isHere() && drainLimitOf(order)) host.drains.noteForwarding(order.resource);
  take(call, (end) => (end.reason === "" ? arrive(call, putBack) : done(end)));
}

/** The target of a handover waits for the network, as `awaitProvider` does. */
function arrive(call: AddressCall, done: Done): void {
  const { path, provider, order, host, life } = call;
  const ask = (turn: number, wasAccepted: boolean): void => {
    const isAccepted = wasAccepted || provider.assign(order.resource, host.side);
    const to = provider.whereTo(order.resource, host.side);
    const isDropped = to === "elsewhere" && turn * path.startMs === REASSIGN_MS;
    if (isDropped) provider.assign(order.resource, host.side);
    const isLate = 100 * turn * path.startMs >= order.timeoutMs * NETWORK_WAIT_PERCENT;
    const isRefused = !isAccepted && turn >= REFUSALS_MAX;
    const mayDecline = order.meta?.[MAY_DECLINE_META] === "true" && (isRefused || to !== "unknown");
    if (call.isAborted() || call.isChangeWaiting()) done(endOf(null));
    else if (to === "here") life.after(path.arrivalMs - path.startMs, () => done(endOf(null)));
    else if (!isLate && !isRefused) life.after(path.startMs, () => ask(turn + 1, isAccepted));
    else done(mayDecline ? { ...NOT_RUNNING, reason: "the network did not follow" } : endOf(null));
  };
  if (path.name === "api") life.after(path.startMs, () => ask(1, false));
  else later(call, path.arrivalMs, done)(endOf(null));
}

/** Ends an operation once the network has had its time. */
function later({ life }: AddressCall, ms: number, done: Done): Done {
  return ms === 0 ? done : (end) => life.after(ms, () => done(end));
}

function take(call: AddressCall, done: Done): void {
  call.hold((problem) => {
    if (problem === null) {
      call.announce();
      if (call.path.name === "api") call.provider.assign(call.order.resource, call.host.side);
      call.host.handovers.forgetMark(call.order.resource);
    }
    done(endOf(problem));
  });
}

function monitor(call: AddressCall, done: Done): void {
  const { host, order } = call;
  host.handovers.clearSilence(order.resource, DRAIN_MOST_MS);
  if (order.intervalMs > 0) done(endOf(null));
  else if (host.handovers.phaseOf(order.resource) === "draining") {
    remove(call, () => done({ ...NOT_RUNNING, reason: "handed over" }));
  } else {
    // A fresh agent takes over the renewal, or the address of its predecessor would run out.
    call.hold((problem) => done(endOf(problem)));
  }
}

function stop(call: AddressCall, done: Done): void {
  const { host, order, dice, life } = call;
  const limitMs = drainLimitOf(order);
  const end = (): void => {
    if (limitMs !== null && host.active.has(order.resource)) {
      const closesPools = order.meta?.[CLOSES_POOLS_META] === "true";
      host.drains.begin(order.resource, { limitMs, leastMs: DRAIN_MOST_MS, closesPools });
    }
    remove(call, () => {
      host.handovers.clearSilence(order.resource, 0);
      done(endOf(null));
    });
  };
  const isHere = host.active.has(order.resource);
  if (!host.handovers.takeMark(order.resource) || call.isAborted() || !isHere) end();
  else if (limitMs !== null) life.after(call.path.leavingMs + DRAIN_LEAST_MS, end);
  else life.after(call.path.leavingMs + dice.between(DRAIN_LEAST_MS, DRAIN_MOST_MS), end);
}

/** Null: this is no planned move. */
function drainLimitOf({ meta }: OperationRequest): number | null {
  const text = meta?.[DRAIN_LIMIT_META];
  return text === undefined ? null : Number(text);
}

function remove({ host, order, release }: AddressCall, then: () => void): void {
  release(() => {
    host.deactivate(order.resource); // What was not leased is removed by the agent itself.
    host.handovers.forgetMark(order.resource);
    then();
  });
}
