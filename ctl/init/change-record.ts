/**
 * The record of what `init` and `join` have changed on this host, for the next run and for
 * `cluster destroy`. An entry is on the disk before its change begins.
 */

import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { execa } from "execa";
import { REVISIONS_FOLDER } from "../../agent/core/deployment/index.ts";
import { type FixStep, hasShape, VALUES } from "../../agent/core/model/index.ts";
import { parseJson, visibleLine } from "../../base/index.ts";
import { listFolder, readText, statOf } from "../../linux/host-checks/index.ts";
import { type ChangeRecord, openInitRecord } from "../../migrations/index.ts";
import {
  copyFormer,
  findTops,
  type Listing,
  listChanged,
  listFiles,
  listOwnData,
  restoreFormer,
} from "../../site/files/former-files.ts";
import { toStop } from "../../site/files/stopped.ts";
import { commandLine } from "../command-line.ts";
import { BACKUP_ENDING, REMOVED_FOLDER } from "../commands/cluster/join-cluster.ts";
import { CtlError, failed, orError } from "../ctl-error.ts";
import { replaceFile } from "../host/cluster-texts.ts";
import { makeSharedFolder } from "../host/shared-folder.ts";
import type { Paths } from "../paths.ts";
import { renderCause, renderPutBack } from "../render/render-deployment.ts";
import { openSession, type Session } from "../session.ts";
import { namePaths } from "./host-needs.ts";
import type { InitStep } from "./plan-steps.ts";

/** The key of the entry for the files that a join or a restore brings. */
export const BROUGHT = "brought files";
const LISTING = "listing.json";
const COMMAND_MAX_MS = 600_000;

type Entry = ChangeRecord["entries"][number];

/** Null: neither command has run here. */
export function readRecord(paths: Paths): ChangeRecord | null {
  const path = recordPath(paths);
  if (!existsSync(path)) return null;
  const opened = openInitRecord(path, parseJson(readFileSync(path, "utf8")));
  if (opened.kind === "opened") return opened.value;
  if (opened.kind === "newer") throw failed(opened.problem);
  throw failed(`${opened.problem}; remove it, and undo the preparation of this host by hand`);
}

export function changeRecord(paths: Paths, change: (old: ChangeRecord) => Partial<ChangeRecord>) {
  const old = readRecord(paths) ?? { entries: [], running: {}, unfinished: [] };
  const next = { ...old, ...change(old) };
  const text = `${JSON.stringify(next, null, 1)}\n`;
  if (text === readText(recordPath(paths))) return;
  makeSharedFolder(paths.etc);
  replaceFile(recordPath(paths), text, 0o600);
}

/** Writes a step down, with copies of its files. A repeated step keeps the first copies. */
export function noteBegun(paths: Paths, step: Omit<InitStep, "text" | "run"> & { key: string }) {
  const { key, undo = [], reload = [] } = step;
  const files = findTops(step.files ?? []);
  const known = readRecord(paths)?.entries.find((one) => one.key === key);
  const folder = copiesOf(paths, key);
  const isOutdated = known === undefined || (known.after !== "" && !isUntouched(known));
  if (files.length > 0 && isOutdated) {
    rmSync(folder, { recursive: true, force: true });
    mkdirSync(paths.lib, { recursive: true, mode: 0o750 });
    onFiles(() => copyFormer(folder, files));
    replaceFile(join(folder, LISTING), JSON.stringify(listFiles(files)), 0o600);
  }
  const all = [...(known?.undo ?? []), ...undo.map(({ words }) => words)];
  const entry = {
    key,
    undo: [...new Map(all.map((words) => [words.join(" "), words])).values()],
    reload: reload.map(({ words }) => words),
    files: isOutdated ? files : known.files,
    after: "",
  };
  changeRecord(paths, ({ entries }) => ({
    entries: known ? entries.map((one) => (one.key === key ? entry : one)) : [...entries, entry],
  }));
}

/** Notes how a step has left its files; returns those that it has changed. */
export function noteEnded(paths: Paths, key: string): readonly string[] {
  const entry = readRecord(paths)?.entries.find((one) => one.key === key);
  if (entry === undefined || entry.after !== "") return [];
  const folder = copiesOf(paths, key);
  const [before, now] = [readListing(folder), listFiles(entry.files)];
  const ended = { ...entry, after: digest(JSON.stringify(now)) };
  changeRecord(paths, ({ entries }) => ({
    entries: entries.map((one) => (one.key === key ? ended : one)),
  }));
  return listChanged(before, now);
}

/** Undoes one step and forgets it. A command that fails is a warning: the others still run. */
export async function undoEntry({ paths, terminal }: Session, key: string): Promise<void> {
  const entry = readRecord(paths)?.entries.find((one) => one.key === key);
  if (entry === undefined) return;
  const folder = copiesOf(paths, key);
  const mayRestore = canRestore(paths, entry);
  // From here on the files differ from `after`, and a repeated undo has to restore them anyway.
  const begun = { ...entry, after: "" };
  if (mayRestore) {
    changeRecord(paths, ({ entries }) => ({
      entries: entries.map((one) => (one.key === key ? begun : one)),
    }));
  }
  await tryEach({ terminal }, entry.undo);
  if (mayRestore) {
    // The other host may be gone, and the files that it has brought the last copies.
    const keptFolder = key === BROUGHT ? join(paths.lib, REMOVED_FOLDER) : null;
    const former = readFormer(paths, entry);
    const { spared } = former;
    if (spared.length > 0)
      terminal.out(visibleLine(`Left in place, because it may have data: ${namePaths(spared)}`));
    const { isKept, left } = onFiles(() => restoreFormer(former, keptFolder));
    if (isKept && keptFolder !== null)
      terminal.out(`The files that the join had brought are ${renderPutBack([keptFolder])}`);
    for (const path of left)
      terminal.out(visibleLine(`Left in place, because its earlier copy is incomplete: ${path}`));
    await tryEach({ terminal }, entry.reload);
  } else if (entry.files.length > 0 && entry.undo.length === 0) {
    const left = namePaths(entry.files.filter((path) => existsSync(path)));
    if (left !== "") terminal.out(visibleLine(`Left in place, because of a later change: ${left}`));
  }
  changeRecord(paths, ({ entries }) => ({ entries: entries.filter((one) => one.key !== key) }));
  rmSync(folder, { recursive: true, force: true });
}

/** True if the undo of a step brings its former files back. */
export function canRestore(paths: Paths, entry: Entry): boolean {
  return (
    entry.files.length > 0 &&
    existsSync(join(copiesOf(paths, entry.key), LISTING)) &&
    (entry.after === "" || isUntouched(entry))
  );
}

/** The files from before a step, and when they were copied. */
export function readFormer(paths: Paths, { key, files }: Entry) {
  const folder = copiesOf(paths, key);
  const whole = { folder, listing: readListing(folder), tops: files };
  // The server may have written during the join, or after one that was interrupted.
  const spared = key === BROUGHT ? onFiles(() => listOwnData(paths.lib, whole)) : [];
  return { ...whole, spared, copiedAtMs: statOf(join(folder, LISTING))?.mtimeMs ?? 0 };
}

/** A new folder for the copies of one command on this host. */
export function nameKeptFolder({ lib }: Paths, command: string): string {
  const time = new Date().toISOString().replace(/[-:Z]/g, "");
  return join(lib, REVISIONS_FOLDER, "kept", `${command}-${time}`);
}

/** The folders with the copies that deployments have kept on this host. */
export function listKeptFolders({ lib }: Paths): readonly string[] {
  const kept = join(lib, REVISIONS_FOLDER, "kept");
  return listFolder(kept).map((name) => join(kept, name));
}

function onFiles<Result>(work: () => Result): Result {
  try {
    return work();
  } catch (error) {
    throw failed(renderCause(toStop(error, "this host"), ""));
  }
}

/** Runs all commands, with a warning for each that fails. True: none has. */
export async function tryEach(
  { terminal }: Pick<Session, "terminal">,
  commands: Entry["undo"],
): Promise<boolean> {
  let isWell = true;
  for (const [program = "", ...words] of commands) {
    const error = await orError(runStep({ words: [program, ...words] }));
    if (!(error instanceof CtlError)) continue;
    terminal.err(`Warning: ${error.message}`);
    isWell = false;
  }
  return isWell;
}

/** The line of a plan for the files of the cluster. */
export function describeFiles({ etc }: Paths): string {
  return `write ${etc}/cluster.yaml and authkey; record all changes in init.json`;
}

export function removeRecord(paths: Paths): void {
  rmSync(recordPath(paths), { force: true });
}

/** Runs one command without a shell; `lbctl` is this very program. Throws what it said last. */
export async function runStep({ words, input }: FixStep, within?: Session): Promise<void> {
  const [program, ...args] = words;
  const failure = (why = "") => failed(`${commandLine(words.slice(0, 4))}: ${why}`);
  // A start of Node.js costs more than most commands.
  if (within?.runProgram && program === "lbctl" && input === undefined) {
    const errors: string[] = [];
    const quiet = { out() {}, data() {}, err() {}, fail: (line: string) => void errors.push(line) };
    if ((await within.runProgram(args, openSession(quiet, words))) === 0) return;
    throw failure(errors[0]);
  }
  const [file, first] = program === "lbctl" ? [process.execPath, ownArguments()] : [program, []];
  // In this process group, so that Ctrl-C ends it too.
  const options = { timeout: COMMAND_MAX_MS, reject: false, input: input ?? "" };
  const {
    failed: hasFailed,
    stderr = "",
    shortMessage,
  } = await execa(file, [...first, ...args], options);
  if (!hasFailed) return;
  const lines = stderr.split("\n").filter((line) => line.trim() !== "");
  const why =
    lines.find((line) => line.startsWith("Error: ")) ?? lines.at(-1) ?? shortMessage ?? "";
  throw failure(why.replace(/^Error: /, ""));
}

/** The arguments with which Node.js runs this program again. */
export function ownArguments(): readonly string[] {
  return [...process.execArgv, process.argv[1] ?? ""];
}

function isUntouched({ files, after }: Entry): boolean {
  return after === digest(JSON.stringify(listFiles(files)));
}

function readListing(folder: string): Listing {
  const listing = parseJson(readText(join(folder, LISTING)));
  return hasShape(VALUES, listing) ? listing : {};
}

/** Beside cluster.yaml, because `cluster join` empties the state folder. */
function recordPath({ etc }: Paths): string {
  return join(etc, "init.json");
}

function copiesOf({ lib }: Paths, key: string): string {
  return join(lib, `before-${digest(key).slice(0, 12)}${BACKUP_ENDING}`);
}

function digest(text: string): string {
  return createHash("sha256").update(text).digest("hex");
}

/** The highest folder above a file that does not exist yet, or else the file. */
export function topOf(path: string): string {
  return existsSync(dirname(path)) ? path : topOf(dirname(path));
}
