/** The paths that a server's configuration names. Each server's `site-paths.ts` finds them. */
import { existsSync, statSync } from "node:fs";
import { dirname, resolve } from "node:path";

/** The use that a server makes of a path. */
export type PathRole =
  /** Parsed as configuration. */
  | "config"
  /** Read with the configuration: maps, error pages, authorities. */
  | "loaded"
  /** Read by a module, or for each request: passwords, scripts, mod_jk's workers. */
  | "data"
  | "certificate"
  | "key"
  | "ticket-key"
  /** A document root or an alias. */
  | "root"
  /** A root that depends on the request; the path still has its variables. */
  | "variable-root"
  | "module"
  /** A unit file or an environment file. */
  | "unit"
  /** A folder for logs, caches or sockets, which the server does not create itself. */
  | "folder"
  /** A log, cache or state file, which differs on every pair. */
  | "state"
  /** A word of an unknown directive that may name a file. */
  | "guessed";

/** The roles of the files that a server reads when it starts or reloads. */
export const LOADED_ROLES: readonly PathRole[] = [
  "config",
  "loaded",
  "unit",
  "certificate",
  "key",
  "ticket-key",
];

export interface SitePath {
  readonly path: string;
  readonly role: PathRole;
  /** For a certificate whose key is in another file. */
  readonly keyFile?: string;
  /** For a certificate whose chain is in another file. */
  readonly chainFile?: string;
  /** For a root of which only a part is served: the start of the served paths. */
  readonly served?: string;
  /** The path is a glob pattern, and need not match anything. */
  readonly isPattern?: true;
}

/** Directives and paths of files that a server writes. */
const WRITING =
  /log(?!in|out)|pid|(?<!b)lock|shm|sock|cache(?!file)|temp(?!l)|tmp|state|scoreboard/i;
const VOLATILE = /^\/(?:run|tmp|dev|proc|sys|var\/(?:run|lock|log|tmp|cache|spool))\//;

export function withRole(role: PathRole, paths: readonly string[]): SitePath[] {
  return paths.map((path) => ({ path, role }));
}

/** The paths that have one of the roles, each once. */
export function pathsOf(paths: readonly SitePath[], ...roles: readonly PathRole[]): string[] {
  return [...new Set(paths.filter(({ role }) => roles.includes(role)).map(({ path }) => path))];
}

/** The words that begin with a variable, so that not even their folder is known. */
export function listUnresolved(paths: readonly SitePath[]): string[] {
  return pathsOf(paths, "variable-root", "guessed").filter((path) => !path.startsWith("/"));
}

export function pairPaths(
  pairs: readonly { certificateFile: string; keyFile: string | null; chainFile?: string }[],
): SitePath[] {
  return pairs.flatMap(({ certificateFile, keyFile, ...chain }): SitePath[] => [
    { path: certificateFile, role: "certificate", ...(keyFile !== null && { keyFile }), ...chain },
    { path: keyFile ?? certificateFile, role: "key" },
  ]);
}

/** A file that the server writes, and the folder that it needs for that. */
export function writtenPaths(path: string): SitePath[] {
  return [
    { path, role: "state" },
    { path: dirname(path), role: "folder" },
  ];
}

/**
 * The words of a directive that may name files, such as the path in `key=/etc/app/secret`. A full
 * path need not exist: this may be the host that lacks it.
 */
export function guessPaths(directive: string, words: readonly string[], folder: string) {
  const found = words
    .flatMap((word) => (word.includes("://") ? [] : word.split(/[\s=:,|()@"']+/)))
    .filter((word) => !/[$%*?\\\0]|\/$/.test(word))
    .filter((word) => {
      const [top] = /^\/[^/]+(?=\/)/.exec(word) ?? [];
      if (top !== undefined) return existsSync(top) && !VOLATILE.test(word);
      const path = resolve(folder, word);
      return (
        /\.[a-z]+$/.test(word) &&
        existsSync(path) &&
        statSync(path, { throwIfNoEntry: false })?.isFile()
      );
    })
    .map((word) => resolve(folder, word));
  return withRole(WRITING.test(directive) ? "state" : "guessed", found);
}

/** Removes repetitions: hundreds of virtual hosts may name the same log. */
export function uniquePaths(paths: readonly SitePath[]): readonly SitePath[] {
  const keyOf = ({ role, path, served = "" }: SitePath): string => `${role}\0${path}\0${served}`;
  return [...new Map(paths.map((one) => [keyOf(one), one])).values()];
}
