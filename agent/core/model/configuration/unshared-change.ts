import type { Change } from "./change.ts";
import type { CibStamp } from "./cib.ts";

/** The request for a change, as people read it. */
export interface Asked {
  /** The typed command without secrets: `lbctl node unstandby ip1`; "": another client asked. */
  readonly command: string;
  /** The time of day on the node that took it: `2026-11-20 20:24`. */
  readonly at: string;
  /** The terminal of the person, `pts/0`; left out: there was none, or it is not known. */
  readonly terminal?: string;
}

/** A change that was lost in a split. */
export interface LostChange extends Asked {
  readonly by: string;
  /** The other side created the same resource, so the command would be refused. Absent: no. */
  readonly isReplacing?: true;
}

/** A change that one node alone has on its disk: it may be lost in a split. */
export interface UnsharedChange extends LostChange {
  /** The configuration after it. */
  readonly stamp: CibStamp;
  /** Empty: too long to be kept, or written by a newer release. */
  readonly changes: readonly Change[];
  /** By the clock of the node that took it; left out by older releases. */
  readonly atWallMs?: number;
  /** The change had no effect here, but may have one on the other side. Absent: it had one. */
  readonly isRepeated?: true;
}

/** A change that the winning side of a split made while it was alone, as sent to the other side. */
export interface ChangeApart {
  /** Empty: too long to be sent. */
  readonly changes: readonly Change[];
  readonly agoMs: number;
}

/** A configuration that gave way to the other one after a split. */
export interface SetAsideCopy {
  /** Its file name, or its version until the file is written. */
  readonly name: string;
  /** Changes that were accepted on this side and were lost with it. */
  readonly lost: readonly UnsharedChange[];
}
