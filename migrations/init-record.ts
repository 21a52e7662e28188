/** `init.json`: what `init` and `join` have changed on this host. */
import { list, object, TEXT, VALUES, type ValueOf } from "../agent/core/model/index.ts";
import { type Opened, openChecked, refuseNewer } from "./opened.ts";

const ENTRY = object({
  key: TEXT,
  undo: list(list(TEXT)),
  reload: list(list(TEXT)),
  files: list(TEXT),
  /** The digest of the listing of `files` after the step; "": the step has not ended. */
  after: TEXT,
});

/** It is written without the member `format`, because 0.9.0 refuses any further member. */
const RECORD = object({
  entries: list(ENTRY),
  /** The units of the servers that ran before the cluster had them, by resource. */
  running: VALUES,
  /** Resources that a run has begun to add. */
  unfinished: list(TEXT),
});

/** The changes, oldest first. */
export type ChangeRecord = ValueOf<typeof RECORD>;

/** Releases 0.4.0 to 0.9.0 write their format as the key of an entry without an effect. */
const FORMAT_KEY = /^format (\d+)$/;

/** The record, with only the entries that stand for a change. */
export function openInitRecord(file: string, stored: unknown): Opened<ChangeRecord> {
  const opened = openChecked(file, stored, RECORD);
  if (opened.kind !== "opened") return opened;
  const [format = 1] = opened.value.entries.flatMap(({ key }) => FORMAT_KEY.exec(key)?.[1] ?? []);
  const entries = opened.value.entries.filter(({ key }) => !FORMAT_KEY.test(key));
  const value = { ...opened.value, entries };
  return refuseNewer(file, Number(format), 1) ?? { kind: "opened", value };
}
