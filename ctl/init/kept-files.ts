/** Copies of files from before a step, and the way back to them. */
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import { dirname, join } from "node:path";
import { codeOf } from "../../base/index.ts";
import { failed } from "../ctl-error.ts";
import { runHost } from "../host/run-host.ts";

/** Kind, content, mode and owner of each file, link and folder, by its path. */
export type Listing = Readonly<Record<string, string>>;

/** Lists these files and folders, and all below them. Links are not followed. */
export function listFiles(tops: readonly string[]): Listing {
  const found: Record<string, string> = {};
  const visit = (path: string): void => {
    const stat = fs.lstatSync(path, { throwIfNoEntry: false });
    if (stat === undefined) return;
    const access = `${stat.mode} ${stat.uid} ${stat.gid}`;
    if (stat.isSymbolicLink()) found[path] = `link ${fs.readlinkSync(path)}`;
    if (stat.isFile()) found[path] = `file ${access} ${digest(fs.readFileSync(path))}`;
    if (!stat.isDirectory()) return;
    found[path] = `folder ${access}`;
    for (const name of fs.readdirSync(path).sort()) visit(join(path, name));
  };
  for (const top of tops) visit(top);
  return found;
}

export function digest(content: string | Buffer): string {
  return createHash("sha256").update(content).digest("hex");
}

/** The paths at which two listings differ, each folder before its files. */
export function listChanged(one: Listing, other: Listing): readonly string[] {
  return Object.keys({ ...one, ...other })
    .filter((path) => one[path] !== other[path])
    .sort();
}

/** Copies files below a folder that only root may enter, with their owners and labels. */
export function copyInto(folder: string, paths: readonly string[]): void {
  fs.mkdirSync(folder, { recursive: true, mode: 0o700 });
  const present = paths.filter((path) => fs.lstatSync(path, { throwIfNoEntry: false }));
  // Some releases of cp fail with `--parents` and a full path.
  const words = ["-a", "--parents", "-t", folder, "--", ...present.map((path) => path.slice(1))];
  if (present.length > 0) must("env", ["--chdir=/", "cp", ...words]);
  must("find", [folder, "!", "-type", "l", "-exec", "sync", "{}", "+"]);
}

/** The highest folder above a file that does not exist yet, or else the file. */
export function topOf(path: string): string {
  return fs.existsSync(dirname(path)) ? path : topOf(dirname(path));
}

/** Makes the files as they were. It can be repeated. */
export function restoreFiles(folder: string, before: Listing, now: Listing): void {
  const changed = listChanged(before, now);
  const isFolder = (listing: Listing, path: string) => listing[path]?.startsWith("folder") === true;
  for (const path of changed.toReversed()) {
    if (!isFolder(now, path)) fs.rmSync(path, { force: true });
    else if (!isFolder(before, path)) removeIfEmpty(path);
  }
  for (const path of changed.filter((one) => before[one] !== undefined)) {
    fs.mkdirSync(isFolder(before, path) ? path : dirname(path), { recursive: true });
    if (isFolder(before, path)) {
      const { mode, uid, gid } = fs.statSync(folder + path);
      fs.chownSync(path, uid, gid);
      fs.chmodSync(path, mode);
    } else must("cp", ["-a", "-T", "--", folder + path, path]);
  }
}

function removeIfEmpty(path: string): void {
  try {
    fs.rmdirSync(path);
  } catch (error) {
    if (codeOf(error) !== "ENOTEMPTY") throw error;
  }
}

function must(program: string, words: readonly string[]): void {
  const { isDone, said } = runHost(program, words);
  if (!isDone) throw failed(said);
}
