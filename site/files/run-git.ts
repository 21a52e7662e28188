/**
 * Runs Git in a work tree. Its configuration can name programs, so Git gets only the rights of
 * whoever can change that tree (docs/develop/site.md#git-never-gains-rights).
 */
import type { Stats } from "node:fs";
import { resolve } from "node:path";
import { execaSync } from "execa";
import { listParents, oneLine } from "../../base/index.ts";
import { readBytes } from "./read-entry.ts";
import { isOwn, lstatOf, openResolver } from "./real-paths.ts";
import { Stopped } from "./stopped.ts";

const GIT_MAX_MS = 60_000;
const OUTPUT_BYTES_MAX = 256_000_000;
/** The user and the group `nobody`. */
const NOBODY = 65_534;
const [GROUP_WRITES, OTHERS_WRITE, STICKY] = [0o020, 0o002, 0o1000];
/** Options with which Git writes nothing, and starts no daemon. */
const READ_ONLY = ["--no-optional-locks", "-c", "core.fsmonitor=", "--literal-pathspecs"];

/** Gives the records of the output, which has to have a zero byte after each. */
export type Git = (words: readonly string[], input?: readonly string[]) => readonly string[];

type Ids = Pick<Stats, "uid" | "gid">;

/** Returns Git for the work tree whose `.git` is in this real folder. It throws if Git fails. */
export function openGit(top: string): Git {
  const ids = chooseGitUser(top);
  const uid = ids?.uid ?? process.geteuid?.() ?? 0;
  const account = execaSync("getent", ["passwd", String(uid)], { reject: false }).stdout ?? "";
  const [name = "", , , ownGid, , home = "/nonexistent"] = account.split(":");
  const hasGroups = name !== "" && uid !== NOBODY;
  const groups = hasGroups
    ? [`--regid=${ownGid}`, "--init-groups"]
    : [`--regid=${ids?.gid}`, "--clear-groups"];
  const become = ids ? ["setpriv", `--reuid=${uid}`, ...groups, "--no-new-privs"] : [];
  const env = {
    ...{ PATH: process.env["PATH"] ?? "", HOME: home, LC_ALL: "C" },
    // Git looks for no other repository, and a partial clone fetches nothing.
    ...{ GIT_DIR: `${top}/.git`, GIT_WORK_TREE: top, GIT_ALLOW_PROTOCOL: "none" },
  };
  return (words, input = []) => {
    const [program = "", ...rest] = [...become, "git", "-C", top, ...READ_ONLY, ...words];
    const { failed, stdout, stderr, shortMessage } = execaSync(program, rest, {
      ...{ env, extendEnv: false, cwd: "/", input: input.map((one) => `${one}\0`).join("") },
      ...{ reject: false, timeout: GIT_MAX_MS, killSignal: "SIGKILL", maxBuffer: OUTPUT_BYTES_MAX },
    });
    if (!failed) return stdout.split("\0").slice(0, -1);
    const said = oneLine(stderr || (shortMessage ?? "").replace(/: .*/s, ""), 300);
    throw new Stopped("gitFailed", top, { detail: `as user ${name || uid}: ${said}` });
  };
}

/**
 * The user who can change the repository or replace a folder on the way to it; `nobody` if only a
 * mode lets others do so. Null: nobody but the user of this process can.
 */
function chooseGitUser(top: string): Ids | null {
  if (process.geteuid?.() !== 0) return null;
  const dotGit = `${top}/.git`;
  const own = findWriter([dotGit, top]);
  if (own !== null) return own;
  // A linked work tree and a submodule have their repository elsewhere.
  const named = readPointer(dotGit)?.replace(/^gitdir: /, "");
  const gitFolder = named === undefined ? dotGit : resolve(top, named);
  const common = resolve(gitFolder, readPointer(`${gitFolder}/commondir`) ?? "");
  return findWriter([gitFolder, common, `${common}/config`, `${gitFolder}/config.worktree`]);
}

function readPointer(path: string): string | undefined {
  return lstatOf(path)?.isFile() ? readBytes(path, 4096)?.toString().trimEnd() : undefined;
}

function findWriter(paths: readonly string[]): Ids | null {
  const places = paths.map(openResolver()).flatMap(({ real, links }) => [...links, real]);
  const found = places.flatMap((place) =>
    [place, ...listParents(place).toReversed()].flatMap((path) => {
      const stat = lstatOf(path);
      return stat === null ? [] : { path, stat, isAbove: path !== place };
    }),
  );
  const owned = found.find(({ stat }) => !isOwn(stat));
  if (owned !== undefined) return owned.stat;
  const isShut = (folder: string): boolean => ((lstatOf(folder)?.mode ?? 0o777) & 0o011) === 0;
  // With an ACL, the group's bits stand for its entries too.
  const open = found.find(
    ({ path, stat, isAbove }) =>
      !stat.isSymbolicLink() &&
      (stat.mode & (GROUP_WRITES | OTHERS_WRITE)) !== 0 &&
      !(isAbove && stat.mode & STICKY) &&
      !listParents(path).some(isShut),
  )?.stat;
  if (open === undefined) return null;
  return { uid: NOBODY, gid: open.gid === 0 || open.mode & OTHERS_WRITE ? NOBODY : open.gid };
}
