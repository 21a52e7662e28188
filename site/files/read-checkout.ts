/** What Git says of a folder in a work tree. All paths are full ones. */
import { existsSync } from "node:fs";
import type { Commit } from "../../agent/core/deployment/index.ts";
import { listParents } from "../../base/index.ts";
import { lstatOf } from "./real-paths.ts";
import { type Git, openGit } from "./run-git.ts";

const SUBJECT_LENGTH_MAX = 200;
const SUBMODULE_MODE = "160000";
const LINK_MODE = "120000";
const STICKY = 0o1000;
/** The starts of files as LFS, git-crypt and git-annex store them. */
const STORED_FORM =
  /^(?:version https:\/\/git-lfs\.github\.com\/spec\/v1\r?\n|\0GITCRYPT\0|\/annex\/objects\/)/;
/** Their files are recognized by that start, so the configuration need not be asked. */
const KNOWN_FILTER = /^(?:lfs|git-crypt(?:-.*)?|annex)$/;

export interface Checkout {
  /** The top of the work tree. */
  readonly top: string;
  /** The files that Git tracks or does not ignore, and the folders above them. */
  readonly listed: ReadonlySet<string>;
  readonly submodules: readonly string[];
  /** Files with a conflict that is not resolved. */
  readonly unmerged: readonly string[];
  /** Tracked paths that a sparse checkout lacks. */
  readonly sparse: readonly string[];
  /** Files that are still as Git stores them, because it does not know their filter. */
  readonly unfiltered: ReadonlySet<string>;
  /** The paths that differ from the commit: changed, added and removed ones. */
  readonly uncommitted: readonly string[];
  /** Those of them that were never added. */
  readonly untracked: ReadonlySet<string>;
  /** Null before the first commit. */
  readonly commit: Pick<Commit, "id" | "subject"> | null;
}

/** True for the top of a work tree. Like Git, it passes over a `.git` without a repository. */
export function isWorkTree(folder: string): boolean {
  const stat = lstatOf(`${folder}/.git`);
  return stat !== null && (!stat.isDirectory() || existsSync(`${folder}/.git/HEAD`));
}

/** The top of the work tree that has this real folder. */
export function findWorkTree(folder: string): string | undefined {
  // Any user can put a `.git` into a folder like /tmp.
  const isShared = (one: string): boolean => ((lstatOf(one)?.mode ?? 0) & STICKY) !== 0;
  return [...listParents(folder), folder].findLast(
    (one) => isWorkTree(one) && (one === folder || !isShared(one)),
  );
}

/** Asks Git about the part of a work tree that is in `folder`. */
export function readCheckout(top: string, folder = top): Checkout {
  const git = openGit(top);
  const part = ["--", folder.slice(top.length + 1) || "."];
  const placeOf = (name: string): string => `${top}/${name.replace(/\/$/, "")}`;
  const tracked = git(["ls-files", "-z", "--stage", "-t", ...part]).map((line) => {
    const [tag, mode, , stage] = line.split(/[ \t]/, 4);
    const name = line.slice(line.indexOf("\t") + 1);
    return { tag, mode, stage, name, place: placeOf(name) };
  });
  // Git must not enter a submodule by itself, because another user may own it.
  const asked = ["--untracked-files=all", "--ignore-submodules=dirty", "--no-renames", ...part];
  const status = git(["status", "--porcelain", "-z", ...asked]);
  const uncommitted = status.map((line) => placeOf(line.slice(3)));
  const untracked = uncommitted.filter((_, at) => status[at]?.startsWith("??"));
  const having = (fits: (one: (typeof tracked)[number]) => boolean) =>
    tracked.filter(fits).map(({ place }) => place);
  const changed = new Set(uncommitted);
  const asStored = tracked.filter(
    ({ mode, place }) => mode !== SUBMODULE_MODE && mode !== LINK_MODE && !changed.has(place),
  );
  const files = [...tracked.map(({ place }) => place), ...untracked];
  return {
    ...{ top, uncommitted, untracked: new Set(untracked), commit: readCommit(git) },
    listed: new Set(files.flatMap((place) => [...listParents(place), place])),
    submodules: having(({ mode, tag }) => mode === SUBMODULE_MODE && tag !== "S"),
    unmerged: having(({ stage }) => stage !== "0"),
    sparse: having(({ tag, place }) => tag === "S" && lstatOf(place) === null),
    unfiltered: new Set(
      listWithUnknownFilter(
        git,
        asStored.map(({ name }) => name),
      ).map(placeOf),
    ),
  };
}

/** True for a pointer or for ciphertext in place of a file. */
export function isStoredForm(bytes: Buffer): boolean {
  return STORED_FORM.test(bytes.toString("latin1", 0, 64));
}

/** The folders that a `.gitmodules` names, for an export that has lost its repository. */
export function listSubmodules(gitmodules: string): readonly string[] {
  return gitmodules.split("\n").flatMap((line) => /^path ?= ?(.+)/.exec(line.trim())?.[1] ?? []);
}

function listWithUnknownFilter(git: Git, names: readonly string[]): readonly string[] {
  // Each file has three records: its name, the attribute and its value.
  const records = git(["check-attr", "-z", "--cached", "--stdin", "filter"], names);
  const filtered = names
    .map((name, at) => ({ name, filter: records[3 * at + 2] ?? "" }))
    .filter(({ filter }) => !/^(?:unspecified|unset|set|)$/.test(filter))
    .filter(({ filter }) => !KNOWN_FILTER.test(filter));
  if (filtered.length === 0) return [];
  const keys = new Set(git(["config", "-z", "--list", "--name-only"]));
  const isDefined = (filter: string): boolean =>
    ["smudge", "process", "clean"].some((key) => keys.has(`filter.${filter}.${key}`));
  return filtered.flatMap(({ name, filter }) => (isDefined(filter) ? [] : name));
}

function readCommit(git: Git): Checkout["commit"] {
  const format = ["--encoding=UTF-8", "--format=%x00%H%x00%s%x00"];
  const asked = ["rev-list", "--max-count=1", "--ignore-missing", ...format, "HEAD", "--"];
  const [, id, subject = ""] = git(asked);
  if (id === undefined) return null;
  const letters = [...subject.slice(0, 4 * SUBJECT_LENGTH_MAX)];
  const isLong = letters.length > SUBJECT_LENGTH_MAX;
  return { id, subject: isLong ? `${letters.slice(0, SUBJECT_LENGTH_MAX).join("")}…` : subject };
}
