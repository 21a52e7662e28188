/** Notes that are kept beside a configuration, on the disks and in messages. */
import { CIB } from "./cib.ts";
import { COUNT, list, nullable, object, TEXT, type ValueOf } from "./shape.ts";

const UNCONFIRMED = object({
  /** The configuration without them, but with what others changed meanwhile. */
  without: CIB,
  /** The commands that were typed, oldest first. */
  commands: list(TEXT),
  /** The time for which people wanted to wait, and its end by the clock of the DC. */
  withinMs: COUNT,
  untilWallMs: COUNT,
  /** That end for people, as the clock of their host shows it. */
  until: TEXT,
});

/** Changes that the cluster takes back unless somebody confirms them in time. */
export interface Unconfirmed extends ValueOf<typeof UNCONFIRMED> {}

/** The shape of the notes. */
export const CIB_NOTES = object({
  /** The command that made this configuration, without secrets; "": it is not known. */
  command: TEXT,
  unconfirmed: nullable<Unconfirmed>(UNCONFIRMED),
});

/** Notes beside a configuration; a release that does not know them does without. */
export interface CibNotes extends ValueOf<typeof CIB_NOTES> {}

/** The notes of a configuration of which nothing more is known. */
export const NO_NOTES: CibNotes = { command: "", unconfirmed: null };
