/**
 * While the witness answers neither node, the standby promises that it will not use the witness to
 * take over. The owner of the resources then needs no witness lease, and keeps serving even if the
 * standby fails too (docs/develop/witness-and-fencing.md#the-witness; the model is
 * test/host/model/witness-promise.pml).
 *
 *   owner:    requests ───────────────────▶ relies ──▶ stops relying ──stored──▶ releases
 *                 │                           ▲                                     │
 *   standby:      └──▶ bound ──stored──▶ grants                           free ◀────┘
 *
 * If both nodes run resources, each plays both roles.
 */
import { type Instant, isSameContent } from "../../../base/index.ts";
import type { PromiseReport, StoredPromises } from "../model/index.ts";

/** A failed write of the promises to disk is retried after this time. */
const WRITE_AGAIN_MS = 5000;

const NO_PROMISES: StoredPromises = { isGiven: false, isHeld: false };
const EMPTY_REPORT: PromiseReport = {
  isSilent: false,
  request: null,
  isBound: false,
  granted: null,
};

/** The promises in force on this node, and what has been stored and exchanged about them. */
export interface Promises extends StoredPromises {
  /** What the file on disk contains, or null if that is unknown because a write has failed. */
  readonly stored: StoredPromises | null;
  /** What is being written to disk, or null if no write is in progress. */
  readonly writing: StoredPromises | null;
  /** The earliest time at which a failed write is retried. */
  readonly retryAt: Instant | null;
  /**
   * The number of this node's request for a promise, or null if it requests none. The number keeps
   * a late grant of a cancelled request from being taken for a grant of the current one.
   */
  readonly request: number | null;
  readonly nextRequest: number;
  /** The last report sent to the peer in the current ring, or null if none was sent. */
  readonly sent: PromiseReport | null;
  /** The last report received from the peer in the current ring, or null if none has arrived. */
  readonly received: PromiseReport | null;
}

/** The facts that decide about promises. They are exchanged only while both nodes share a ring. */
export interface PromiseFacts {
  /** True if promises are enabled and the witness does not answer this node. */
  readonly isSilent: boolean;
  /** True if this node runs a resource that would need a witness lease during a split. */
  readonly isOwner: boolean;
}

/** The initial state, with any promises that the previous agent left on disk. */
export function initialPromises(stored: StoredPromises = NO_PROMISES): Promises {
  const exchange = {
    request: stored.isHeld ? 0 : null,
    nextRequest: 1,
    sent: null,
    received: null,
  };
  return { ...stored, stored, writing: null, retryAt: null, ...exchange };
}

/**
 * Requests, grants and releases promises. Returns a report for the peer, or null if none is due.
 */
export function exchangePromises(
  state: Promises,
  facts: PromiseFacts,
): { readonly state: Promises; readonly report: PromiseReport | null } {
  const peer = state.received;
  const next = updatePromises(state, facts, peer);
  const report = buildReport(next, facts, peer);
  if (!isSameContent(report, reportKnownToPeer(next, peer))) {
    return { state: { ...next, sent: report }, report };
  }
  const isSame =
    next.isHeld === state.isHeld &&
    next.isGiven === state.isGiven &&
    next.request === state.request;
  return { state: isSame ? state : next, report: null };
}

/** `peer` is null until the peer has reported in this ring. Existing promises stand until then. */
function updatePromises(
  state: Promises,
  { isSilent, isOwner }: PromiseFacts,
  peer: PromiseReport | null,
): Promises {
  const isWanted = isSilent && isOwner && (peer?.isSilent ?? state.isHeld);
  const isGiven = peer === null ? state.isGiven : peer.request !== null;
  return { ...(isWanted ? requestPromise(state, peer) : releasePromise(state)), isGiven };
}

/** A promise is granted only once it is on disk, so that it still binds this node after a crash. */
function buildReport(
  state: Promises,
  { isSilent }: PromiseFacts,
  peer: PromiseReport | null,
): PromiseReport {
  const isBound = state.isGiven && isDurable(state, "isGiven");
  const granted = isBound ? (peer?.request ?? null) : null;
  return { isSilent, request: state.request, isBound, granted };
}

/**
 * The report that need not be sent again, or null if any report must be sent. A healthy pair
 * exchanges no reports at all. But a node replies to the peer's first report, and a node that has
 * given a promise always reports, because only the peer's reply can release it.
 */
function reportKnownToPeer(state: Promises, peer: PromiseReport | null): PromiseReport | null {
  return state.sent ?? (peer === null && !state.isGiven ? EMPTY_REPORT : null);
}

function requestPromise(state: Promises, peer: PromiseReport | null): Promises {
  const { request, nextRequest } = state;
  if (request === null) return { ...state, request: nextRequest, nextRequest: nextRequest + 1 };
  // A promise stays valid in a new ring, unless the peer reports that it is no longer bound.
  const isKept = state.isHeld && (peer?.isBound ?? true);
  return { ...state, isHeld: isKept || peer?.granted === request };
}

/**
 * Stops relying on the peer's promise. The peer is released only once that is on disk, because
 * otherwise the next agent of this node could still rely on the promise.
 */
function releasePromise(state: Promises): Promises {
  const next = { ...state, isHeld: false };
  return isDurable(next, "isHeld") ? { ...next, request: null } : next;
}

/** True if a crash at this moment would leave the current value of this flag on disk. */
function isDurable(state: Promises, name: keyof StoredPromises): boolean {
  const { stored, writing } = state;
  return stored?.[name] === state[name] && (writing ?? stored)[name] === state[name];
}

/** Returns the promises to write if the file is out of date. Only one write runs at a time. */
export function storePromises(
  state: Promises,
  now: Instant,
): { readonly state: Promises; readonly write: StoredPromises | null } {
  const isStored = isDurable(state, "isGiven") && isDurable(state, "isHeld");
  if (isStored || state.writing !== null || now < (state.retryAt ?? now)) {
    return { state, write: null };
  }
  const write = { isGiven: state.isGiven, isHeld: state.isHeld };
  return { state: { ...state, writing: write, retryAt: null }, write };
}

/** Records the result of the write to disk. `problem` is null if the write succeeded. */
export function notePromisesWritten(
  state: Promises,
  problem: string | null,
  now: Instant,
): Promises {
  return problem === null
    ? { ...state, stored: state.writing, writing: null }
    : { ...state, stored: null, writing: null, retryAt: now + WRITE_AGAIN_MS };
}
