import { dirname } from "node:path";
import type { RestartRule } from "./restart-rules.ts";
import { type PathRole, pathsOf, type SitePath } from "./site-path.ts";

/** What a deployment has to know of a server's files. */
export interface ServerFiles {
  /** The files and folders with which it is started. */
  readonly configs: readonly string[];
  readonly needsRestart: RestartRule;
  /** True for a file of which any change needs a restart, such as that of its unit. */
  readonly isReadAtStart?: (path: string) => boolean;
  /**
   * The errors that it has logged since a time; "": none. Only a server without a test of its own
   * has this: a start or a reload is its test.
   */
  readonly readErrors?: (sinceWallMs: number) => Promise<string>;
  /** Runs the operator's `probe_command`. Absent: there is none. */
  readonly probe?: () => Promise<ProbeResult>;
  /** True if a document root that does not exist is a typo which no other check would find. */
  readonly needsRoots?: boolean;
  /** Only a server that is known as a unit has this. */
  readonly readWriter?: () => Promise<ServerWriter>;
  /** Lines that must differ between the hosts. */
  readonly hostOnly?: RegExp;
  /** The paths that its configuration names. Null: the server refuses its files. */
  readonly listPaths: () => Promise<readonly SitePath[] | null>;
  /** Null: the server refuses its files. */
  readonly readNeeds: () => Promise<ServerNeeds | null>;
}

/** The end of a `probe_command`. `silent`: it has succeeded without output. */
export interface ProbeResult {
  readonly outcome: "answered" | "silent" | "failed" | "notRun";
  /** The name of the program, with its complaint if it has one. */
  readonly text: string;
}

/** The facts that tell a server's data from its other files. */
export interface ServerWriter {
  /** The users of its processes, by name or else by number. Empty: it runs as root alone. */
  readonly users: readonly string[];
  /** The files that its processes have open for writing. */
  readonly open: readonly string[];
  /** Its program, its main files and its working folder. */
  readonly code: readonly string[];
  /** Its folders of state and its open databases, whether they are included or not. */
  readonly stores?: readonly string[];
  /** The folders that systemd makes for its state, caches and logs. */
  readonly managed?: readonly string[];
  /** True if it does not run, so that only the user of its unit is known. */
  readonly isStopped?: true;
}

/** A name with two definitions, which the server merges. */
export interface DoubledName {
  /** Stays the same while the two definitions are edited or moved. */
  readonly key: string;
  readonly name: string;
  /** `file:line` of each definition. */
  readonly places: readonly string[];
}

/** Facts of a configuration that the server's own test does not check. */
export interface ServerNeeds {
  /** Names that are used and not defined, such as `balancer://shop`. */
  readonly undefinedNames: readonly string[];
  /** Absent: the server refuses a second definition itself, or the peer is too old to tell. */
  readonly doubledNames?: readonly DoubledName[];
  readonly files: readonly NeededFile[];
  /** Backends that get no HTTP. A connection to one of them may count as a failed login. */
  readonly plainBackends: readonly PlainBackend[];
  /** The time between two requests of one client that the strictest rate limit allows. */
  readonly gapMs: number;
  /** Paths behind a login, and paths whose rate limit leaves no room for probes. */
  readonly closedPaths: readonly { readonly path: string; readonly why: "login" | "limit" }[];
  /** The names of its virtual hosts. */
  readonly sites?: readonly string[];
  /** Folders for logs, caches and sockets, which it does not create itself. */
  readonly folders?: readonly string[];
  /** Document roots that depend on the request, as configured. */
  readonly variableRoots?: readonly string[];
  /** True if it caches responses, so that two hosts may serve different versions of a page. */
  readonly hasCache?: boolean;
  /** Absent where the server's files are not parsed. */
  readonly siteRoots?: readonly SiteRoots[];
}

/** A virtual host by its first name, and the folders that it may serve files from. */
export interface SiteRoots {
  readonly name: string;
  readonly roots: readonly string[];
}

/** The folders of the roots among these paths. One with a variable stands for all it could be. */
export function listRootFolders(paths: readonly SitePath[]): readonly string[] {
  const variable = pathsOf(paths, "variable-root").map((path) =>
    path.startsWith("/") ? dirname(path.replace(/[$%].*/s, "x")) : "/",
  );
  return [...pathsOf(paths, "root"), ...variable];
}

/** `data` is read for requests, as passwords are. `content` is served, and may be absent. */
export interface NeededFile {
  readonly path: string;
  readonly kind: "config" | "module" | "data" | "content";
}

export interface PlainBackend {
  readonly host: string;
  readonly port: number;
  readonly isUdp: boolean;
}

/** A path that allows fewer requests than one in this time is not probed. */
export const GAP_MAX_MS = 1000;

const NEEDED_KINDS: Partial<Record<PathRole, NeededFile["kind"]>> = {
  config: "config",
  data: "data",
  module: "module",
  root: "content",
};

/** The paths of a configuration in the form in which all releases send them to each other. */
export function toNeededPaths(
  paths: readonly SitePath[],
): Pick<ServerNeeds, "files" | "folders" | "variableRoots"> {
  return {
    files: paths.flatMap(({ path, role, isPattern }) => {
      const kind = NEEDED_KINDS[role];
      return kind === undefined || isPattern ? [] : [{ path, kind }];
    }),
    folders: pathsOf(paths, "folder"),
    variableRoots: pathsOf(paths, "variable-root"),
  };
}
