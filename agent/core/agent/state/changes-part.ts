/**
 * The part of the agent's state about the configuration: the one in force, changes that are being
 * written, and requests that wait for an answer.
 */

import type { Instant } from "../../../../base/index.ts";
import {
  type ApiReply,
  type Asked,
  type Change,
  type Cib,
  type CibNotes,
  type Deadline,
  type LostChange,
  NO_NOTES,
  type NodeName,
  type OperationRequest,
  type ResourceId,
  type SetAsideCopy,
  type Unconfirmed,
  type UnsharedChange,
} from "../../model/index.ts";
import type { Asker } from "./asker.ts";
import type { AgentStart } from "./identity.ts";
import type { RingState } from "./ring-part.ts";

/** A change of the configuration that waits for its turn, or is being written. */
export interface Commit {
  readonly asker: Asker;
  readonly changes: readonly Change[];
  readonly by: string;
  readonly atWallMs: number;
  readonly asked?: Asked;
  /** The cluster takes these changes back because they were not confirmed. */
  readonly takesBack?: Unconfirmed;
}

/** The one change that is under way: on this disk first, then on the peer's, then acknowledged. */
export interface OpenCommit {
  readonly commit: Commit;
  readonly writeId: number;
  readonly next: Cib;
  readonly cibNotes: CibNotes;
  readonly notes: readonly string[];
  /** Changes that the peer lacks if it does not get this one. */
  readonly unshared: readonly UnsharedChange[];
  /** With a witness: what is unmanaged in `next`, which the peer puts into force first. */
  readonly unmanaged?: readonly ResourceId[];
  /** The write on this disk has ended; `isCibUnwritten` says whether it failed. */
  readonly isWrittenHere: boolean;
}

/** The answer to a change that is in force, while the exemptions that follow from it are stored. */
export interface HeldAnswer {
  readonly asker: Asker;
  readonly reply: ApiReply & { readonly kind: "applied" };
  readonly endsAt: Instant;
}

/** A request that was passed on to the DC; its answer comes as a message. */
export interface Forwarded {
  readonly requestId: number;
  readonly endsAt: Instant;
}

/** One node's turn in a reload. */
export interface ReloadStep {
  readonly node: NodeName;
  readonly order: OperationRequest;
}

/** A reload that the DC leads: which turns have begun, and the results of those that have ended. */
export interface OpenReload {
  readonly asker: Asker;
  readonly resource: ResourceId;
  readonly transitionId: number;
  /** No more reports arrive once the ring has changed. */
  readonly ring: RingState | null;
  readonly steps: readonly ReloadStep[];
  readonly begun: number;
  readonly ended: readonly { readonly isOk: boolean; readonly reason: string }[];
}

/** The text of `Losses.here` when nothing was lost. */
export const NONE_LOST = "[]";

/** Changes that were lost in splits and have not been made again. */
export interface Losses {
  /** The configuration and the copies from which `here` was found. */
  readonly cib: Cib | null;
  readonly setAside: readonly SetAsideCopy[];
  readonly here: readonly LostChange[];
  /** Names of the copies that somebody should look at. */
  readonly open: readonly string[];
  /** `here` as canonical JSON. */
  readonly text: string;
  /** The peer's own list of lost changes. */
  readonly there: readonly LostChange[];
  /** The list that was last sent to the peer, and in which ring. In a new ring it is sent again. */
  readonly told: { readonly ring: RingState | null; readonly text: string } | null;
}

export interface ChangesPart {
  readonly cib: Cib;
  readonly cibNotes: CibNotes;
  /** Time at which unconfirmed changes are taken back; null: there are none. */
  readonly takeBackAt: Deadline;
  readonly openCommit: OpenCommit | null;
  readonly commits: readonly Commit[];
  readonly heldAnswers: readonly HeldAnswer[];
  /** The version whose correction was queued in this ring, so that a failure is not repeated. */
  readonly upgradeTriedFor: Cib["version"] | null;
  /** The peer's CIB that is being written here before it is adopted. */
  readonly adopting: {
    readonly writeId: number;
    /** Null: the ring in which it came has ended, so no answer is due. */
    readonly commitId: number | null;
    readonly cib: Cib;
    readonly cibNotes: CibNotes;
    readonly isOnlyCopy?: boolean;
  } | null;
  /** Changes that were accepted without the peer, oldest first. */
  readonly unshared: readonly UnsharedChange[];
  /** The same list as it is on the disk. */
  readonly unsharedOnDisk: readonly UnsharedChange[];
  readonly setAside: readonly SetAsideCopy[];
  readonly losses: Losses;
  readonly diskProblem: string | null;
  /** True when that problem is a failed write, which is repeated once the folder is writable. */
  readonly isCibUnwritten: boolean;
  readonly reload: OpenReload | null;
  readonly forwarded: readonly Forwarded[];
}

/** The configuration as it was found on the disk. */
export function initialChanges(start: AgentStart, now: Instant, wallMs: number): ChangesPart {
  const cibNotes = start.cibNotes ?? NO_NOTES;
  return {
    cib: start.cib,
    cibNotes,
    takeBackAt: endOfWait(cibNotes, now, wallMs - now),
    openCommit: null,
    commits: [],
    heldAnswers: [],
    upgradeTriedFor: null,
    adopting: null,
    unshared: start.unshared ?? [],
    unsharedOnDisk: start.unshared ?? [],
    setAside: start.setAside,
    losses: { cib: null, setAside: [], here: [], open: [], text: NONE_LOST, there: [], told: null },
    diskProblem: start.diskProblem,
    isCibUnwritten: false,
    reload: null,
    forwarded: [],
  };
}

/** The end of the wait. Setting the clock cannot make it longer than was requested. */
export function endOfWait({ unconfirmed }: CibNotes, now: Instant, wallAheadMs: number): Deadline {
  if (unconfirmed === null) return null;
  const leftMs = unconfirmed.untilWallMs - now - wallAheadMs;
  return now + Math.min(Math.max(leftMs, 0), unconfirmed.withinMs);
}
