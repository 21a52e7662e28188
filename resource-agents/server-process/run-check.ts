/**
 * Runs a server's configuration test without changing the host. `nginx -t` creates logs, folders
 * and a PID file, and changes owners. It runs unconfined, so under SELinux those files would get
 * labels that keep the real server from starting.
 *
 * In a private mount namespace, each affected folder is covered by a tmpfs with links to the real
 * entries. New files end with the test. An overlay would copy each log that is opened for writing.
 */

import { accessSync, constants, existsSync } from "node:fs";
import { dirname, resolve } from "node:path";
import { listParents } from "../../base/index.ts";
import type { CommandResult, RunOptions } from "../../linux/command-result.ts";
import { readLink } from "../../linux/host-checks/index.ts";
import type { ResourceAgentContext } from "../contract.ts";
import { makeFolder, realPath } from "./processes/find-processes.ts";

/** The kernel's limit on a chain of symbolic links. */
const LINKS_MAX = 40;
/** Tells a failure of the test from a failure to isolate it. */
const ISOLATED = "isolated\n";
/** Arguments: pairs of a step and a folder, then `--` and the command. */
const ISOLATE = `
isolate() (
  PATH=/usr/sbin:/usr/bin:/sbin:/bin
  case $1 in
    cover) exec mount -n -t tmpfs -o mode=755 lb-check "$2" ;;
    create) exec mkdir -p "$2" ;;
  esac
  for entry in "/proc/$PPID/root$2"/* "/proc/$PPID/root$2"/.*; do
    [ -e "$entry" ] || [ -L "$entry" ] || continue
    [ -d "$2/\${entry##*/}" ] || printf '%s\\0' "$entry"
  done | xargs -0r ln -st "$2"
)
[ -d "/proc/$PPID/root/" ] || exit
until [ "$1" = -- ]; do isolate "$1" "$2" || exit; shift 2; done
shift; printf '${ISOLATED}'; exec "$@"`;

/** The paths that a test touches, all absolute. */
export interface TouchedPaths {
  /** Folders that it needs and a start would create, such as that of the PID file. */
  readonly needed: readonly string[];
  /** Folders that it may need. They exist only in isolation, because a start sets their owner. */
  readonly optional?: readonly string[];
  /** Files and folders that it creates if they are missing. */
  readonly created?: readonly string[];
  /** Existing folders whose owner or mode it would change. */
  readonly altered?: readonly string[];
}

/** Runs the command directly if it would change nothing, or if this host cannot isolate it. */
export async function runCheck(
  context: Pick<ResourceAgentContext, "run" | "log">,
  command: readonly [string, ...string[]],
  { touched, ...options }: RunOptions & { readonly touched: TouchedPaths },
): Promise<CommandResult> {
  const steps = planIsolation(touched);
  if (steps.length > 0) {
    const shell = ["/bin/sh", "-c", ISOLATE, "sh", ...steps.flat(), "--", ...command];
    const words = ["--mount", "--propagation=private", ...shell];
    const result = await context.run("unshare", words, options);
    if (result.kind === "timedOut") return result;
    if (result.kind === "exited" && result.stdout.startsWith(ISOLATED)) {
      return { ...result, stdout: result.stdout.slice(ISOLATED.length) };
    }
  }
  for (const folder of touched.needed) makeFolder(context, folder);
  return context.run(command[0], command.slice(1), options);
}

function planIsolation(touched: TouchedPaths): string[][] {
  const { needed, optional = [], created = [], altered = [] } = touched;
  const missing = (paths: readonly string[]) =>
    paths.filter((path) => !existsSync(path)).map((path) => resolveLinks(path));
  const parents = missing([...needed, ...optional, ...created]).map(existingParent);
  const folders = [...new Set([...parents, ...altered.map(realPath)])].filter(canCover);
  const tops = folders.filter((folder) => !listParents(folder).some((up) => folders.includes(up)));
  const isCovered = (path: string) => tops.some((top) => path.startsWith(`${top}/`));
  if (!missing(needed).every(isCovered)) return [];
  // A link on the way to an inner folder would lead back to the real one.
  const inner = new Set(folders.flatMap((one) => [...listParents(one), one]).filter(isCovered));
  const added = missing([...needed, ...optional]).filter(isCovered);
  return [
    ...tops.map((folder) => ["cover", folder]),
    ...[...inner, ...added].map((folder) => ["create", folder]),
    ...[...tops, ...inner].map((folder) => ["link", folder]),
  ];
}

/** The place where a missing path would be created, also behind a dangling link. */
function resolveLinks(path: string, linksLeft = LINKS_MAX): string {
  const parent = existingParent(path);
  const [name = "", ...below] = path.slice(parent.length).split("/").filter(Boolean);
  const folder = realPath(parent);
  const target = linksLeft > 0 ? readLink(resolve(folder, name)) : null;
  const resolved = resolve(folder, target ?? name, ...below);
  return target === null ? resolved : resolveLinks(resolved, linksLeft - 1);
}

function existingParent(path: string): string {
  return listParents(path).findLast((parent) => existsSync(parent)) ?? "/";
}

/** A folder that refuses new files stays as it is, so that the test fails as a start would. */
function canCover(folder: string): boolean {
  if (folder === dirname(folder) || /^\/(?:proc|sys)(?:\/|$)/.test(folder)) return false;
  try {
    accessSync(`${folder}/`, constants.W_OK);
    return true;
  } catch {
    return false;
  }
}
