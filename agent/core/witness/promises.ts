/**
 * While the witness answers neither node, the standby promises not to take over by it. The owner
 * then needs no lease (docs/decisions/0028; the model is test/host/model/witness-promise.pml).
 *
 *   owner:    requests ───────────────────▶ relies ──▶ stops relying ──stored──▶ releases
 *                 │                           ▲                                     │
 *   standby:      └──▶ bound ──stored──▶ grants                           free ◀────┘
 *
 * If both nodes run resources, each plays both roles.
 */
import { type Instant, isSameContent } from "../../../base/index.ts";
import type { PromiseReport, StoredPromises } from "../model/index.ts";

const WRITE_AGAIN_MS = 5000;

const NO_PROMISES: StoredPromises = { isGiven: false, isHeld: false };
const EMPTY_REPORT: PromiseReport = {
  isSilent: false,
  request: null,
  isBound: false,
  granted: null,
};

/** The promises in force on this node, and how far the disk and the peer know of them. */
export interface Promises extends StoredPromises {
  /** Content of the disk; null: unknown, because a write has failed. */
  readonly stored: StoredPromises | null;
  readonly writing: StoredPromises | null;
  /** Time before which a failed write is not repeated. */
  readonly retryAt: Instant | null;
  /** Requests are numbered, because a grant may cross a release on its way. */
  readonly request: number | null;
  readonly nextRequest: number;
  /** The last reports in this ring; null: there was none. */
  readonly sent: PromiseReport | null;
  readonly received: PromiseReport | null;
}

/** Facts about two nodes that have met. */
export interface PromiseFacts {
  /** Promises are enabled, and the witness does not answer this node. */
  readonly isSilent: boolean;
  /** This node runs something that would need a lease. */
  readonly isOwner: boolean;
  /** False for a release that neither keeps a promise nor relies on one. */
  readonly isPeerAble: boolean;
}

/** The promises that an earlier agent left on the disk. */
export function initialPromises(stored: StoredPromises = NO_PROMISES): Promises {
  const exchange = {
    request: stored.isHeld ? 0 : null,
    nextRequest: 1,
    sent: null,
    received: null,
  };
  return { ...stored, stored, writing: null, retryAt: null, ...exchange };
}

/** Requests, grants and releases promises. `report` is for the peer; null: nothing is new. */
export function exchangePromises(
  state: Promises,
  { isSilent, isOwner, isPeerAble }: PromiseFacts,
): { readonly state: Promises; readonly report: PromiseReport | null } {
  const peer = isPeerAble ? state.received : EMPTY_REPORT;
  const isWanted = isSilent && isOwner && (peer?.isSilent ?? state.isHeld);
  const isGiven = peer === null ? state.isGiven : peer.request !== null;
  const next = { ...(isWanted ? requestPromise(state, peer) : releasePromise(state)), isGiven };
  const isBound = isGiven && isDurable(next, "isGiven");
  const granted = isBound ? (peer?.request ?? null) : null;
  const report = { isSilent, request: next.request, isBound, granted };
  // A healthy pair exchanges nothing. But any report gets a reply, and a promise needs one to end.
  const known = state.sent ?? (peer === null && !isGiven ? EMPTY_REPORT : null);
  if (!isPeerAble || isSameContent(report, known)) {
    const isSame = next.isHeld === state.isHeld && isGiven === state.isGiven;
    return { state: isSame && next.request === state.request ? state : next, report: null };
  }
  return { state: { ...next, sent: report }, report };
}

function requestPromise(state: Promises, peer: PromiseReport | null): Promises {
  const { request, nextRequest } = state;
  if (request === null) return { ...state, request: nextRequest, nextRequest: nextRequest + 1 };
  // A promise outlasts its ring, unless the peer comes back without it.
  const isKept = state.isHeld && (peer?.isBound ?? true);
  return { ...state, isHeld: isKept || peer?.granted === request };
}

/** The peer is released only when no later agent of this node could rely on its promise. */
function releasePromise(state: Promises): Promises {
  const next = { ...state, isHeld: false };
  return isDurable(next, "isHeld") ? { ...next, request: null } : next;
}

/** True when a crash at this moment would leave that value on the disk. */
function isDurable(state: Promises, name: keyof StoredPromises): boolean {
  const { stored, writing } = state;
  return stored?.[name] === state[name] && (writing ?? stored)[name] === state[name];
}

/** Begins a write if the disk is out of date. One write is open at a time. */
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

/** The open write has ended; `problem` is null if it succeeded. */
export function notePromisesWritten(
  state: Promises,
  problem: string | null,
  now: Instant,
): Promises {
  return problem === null
    ? { ...state, stored: state.writing, writing: null }
    : { ...state, stored: null, writing: null, retryAt: now + WRITE_AGAIN_MS };
}
