/**
 * Tells a runtime change from an edit of the file. In both cases the server differs from the file,
 * so the last digest that they had in common is kept. It is kept in the run folder, where it
 * outlives the agent and other processes find it.
 */
import { createHash } from "node:crypto";
import { renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import {
  compareText,
  messageOf,
  nameFirst,
  type RuntimeEntry,
  type RuntimeItem,
} from "../../../base/index.ts";
import { readText } from "../../../linux/host-checks/index.ts";
import type { ResourceAgentContext } from "../../contract.ts";

const DIGEST_CHARACTERS = 16;
const EARLIER_MAX = 8;
const NAMED_MAX = 3;

/** An item as the server has it now. */
export interface Reading extends Omit<RuntimeItem, "state" | "changedAtWallMs" | "earlier"> {
  readonly matchesFiles: boolean;
  /** True if its file was touched after the server read it. */
  readonly isEdited: boolean;
  readonly isAutomatic?: boolean;
}

/** What earlier readings of one item have shown. */
export interface ItemHistory extends Pick<RuntimeItem, "digest" | "changedAtWallMs" | "earlier"> {
  readonly worker: string;
  /** The last digest that matched the files. */
  readonly saved: string;
  /** True once the item was read while its file was known, so that later changes can be told. */
  readonly isKnown: boolean;
}

/** The order of different keys does not count: two hosts may get the same bans in any order. */
export function digestEntries(entries: readonly RuntimeEntry[]): string {
  const sorted = entries.toSorted(([a], [b]) => compareText(a, b));
  const hash = createHash("sha256").update(JSON.stringify(sorted));
  return hash.digest("hex").slice(0, DIGEST_CHARACTERS);
}

/** The first few names, such as `app/a, app/b, app/c and 4 more`. */
export function nameSome(names: readonly string[]): string {
  return nameFirst(names, NAMED_MAX);
}

/** Judges the readings of one worker, and records them. */
export function judgeReadings(
  context: ResourceAgentContext,
  worker: string,
  readings: readonly Reading[],
): readonly RuntimeItem[] {
  const path = join(context.runFolder, `runtime-${context.resource.replace(/:\d+$/, "")}.json`);
  const before = readText(path);
  const known = parseHistories(before);
  const now = { worker, wallMs: Date.now() };
  const judged = readings.map((one) => judgeReading(one, known.get(one.name), now));
  const after = JSON.stringify(
    judged.flatMap(({ item, history }) => (history ? [[item.name, history]] : [])),
  );
  try {
    if (after !== before) {
      writeFileSync(`${path}.${process.pid}`, after, { mode: 0o600 });
      renameSync(`${path}.${process.pid}`, path);
    }
  } catch (error) {
    context.log(`runtime changes are not recorded: ${messageOf(error)}`, "warning");
  }
  return judged.map(({ item }) => item);
}

/** The state of an item, and its history for the next reading. */
export function judgeReading(
  { matchesFiles, isEdited, isAutomatic, ...item }: Reading,
  last: ItemHistory | undefined,
  { worker, wallMs }: { readonly worker: string; readonly wallMs: number },
): { readonly item: RuntimeItem; readonly history: ItemHistory | undefined } {
  const { digest } = item;
  if (digest === "") return { item: { ...item, state: "unknown" }, history: last };
  if (isAutomatic) {
    return { item: { ...item, state: matchesFiles ? "saved" : "automatic" }, history: undefined };
  }
  const own = last?.worker === worker ? last : undefined;
  const isSaved = matchesFiles || digest === (isEdited ? last : own)?.saved;
  const isNew = own === undefined ? !isSaved && !isEdited : own.digest !== digest;
  const isKnown = isSaved || isNew || own?.isKnown === true;
  const changedAtWallMs = isNew ? wallMs : own?.changedAtWallMs;
  const earlier = [...(own?.earlier ?? []), ...(own && isNew ? [own.digest] : [])];
  const change =
    changedAtWallMs === undefined ? {} : { changedAtWallMs, earlier: earlier.slice(-EARLIER_MAX) };
  const history = {
    worker,
    digest,
    saved: isSaved ? digest : (own?.saved ?? ""),
    isKnown,
    ...change,
  };
  if (isKnown)
    return { item: { ...item, ...change, state: isSaved ? "saved" : "changed" }, history };
  const label = `${item.label} (edited before its first check)`;
  return { item: { ...item, label, state: "unknown" }, history };
}

function parseHistories(text: string): ReadonlyMap<string, ItemHistory> {
  try {
    return new Map(JSON.parse(text));
  } catch {
    return new Map(); // There is none after a boot.
  }
}
