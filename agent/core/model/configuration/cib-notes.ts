/** Notes that are kept beside a configuration, on the disks and in messages. */
import { CIB } from "./cib.ts";
import { COUNT, list, nullable, object, TEXT, type ValueOf } from "./shape.ts";

const UNCONFIRMED = object({
  /** The configuration without them, but with what others changed meanwhile. */
  without: CIB,
  /** The commands that were typed, oldest first. */
  commands: list(TEXT),
  /** The time allowed for the confirmation, and its deadline by the clock of the DC. */
  withinMs: COUNT,
  untilWallMs: COUNT,
  /** The deadline as shown to the user, by the clock of their host. */
  until: TEXT,
});

/** Changes that the cluster rolls back unless somebody confirms them in time. */
export interface Unconfirmed extends ValueOf<typeof UNCONFIRMED> {}

/** The shape of the notes. */
export const CIB_NOTES = object({
  /** The command that made this configuration, without secrets; "": it is not known. */
  command: TEXT,
  unconfirmed: nullable<Unconfirmed>(UNCONFIRMED),
});

/** Notes beside a configuration; releases that do not know them ignore them. */
export interface CibNotes extends ValueOf<typeof CIB_NOTES> {}

/** Empty notes: no known command, and no change that waits for a confirmation. */
export const NO_NOTES: CibNotes = { command: "", unconfirmed: null };
