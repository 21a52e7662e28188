import { dirname, isAbsolute } from "node:path";
import { recallWeakly } from "../../base/index.ts";
import { type CommandResult, isDone } from "../../linux/command-result.ts";
import {
  areUnchanged,
  canOpenFiles,
  type FileStamps,
  isOlder,
  stampFile,
  stampFiles,
} from "../../linux/host-checks/index.ts";
import type { ResourceAgentContext } from "../contract.ts";
import { placeFirst } from "../server-process/complaints.ts";
import { runCheck, type TouchedPaths } from "../server-process/run-check.ts";
import { type ConfigFacts, findConfigFacts } from "./config-facts.ts";
import { type Directive, type IncludedFile, readDirectives } from "./directives.ts";
import type { ServerVariables } from "./server-environment.ts";
import type { ApacheSettings } from "./settings.ts";

const DUMP_TIMEOUT_MS = 10_000;
/** Room for the names of 10,000 included files. */
const DUMP_BYTES_MAX = 4 * 1024 * 1024;
const CACHED_MAX = 64;
/** Time for which a refusal is cached: its cause may be in no file, such as a missing folder. */
const REFUSAL_KEPT_MS = 60_000;
/** Differs from the stamp of any file. */
const NOT_STAMPED = "";
/** A file modified this shortly before it was read counts as changed: file times are coarse. */
const JUST_BEFORE_MS = 100;
const DUMPS = ["RUN_CFG", "INCLUDES", "MODULES", "CERTS"].flatMap((name) => ["-D", `DUMP_${name}`]);

/** A configuration: the facts that the server reports, and those read from its files. */
export interface RunConfig extends RunDump {
  /** In the order of reading. */
  readonly files: readonly string[];
  readonly facts: ConfigFacts;
  /** Reads its lines again, unless they are still in memory: they are too many to keep. */
  readonly readLines: () => readonly Directive[];
}

/** The facts that the server reports about itself. */
export interface RunDump {
  readonly pidFile: string | null;
  readonly errorLog: string | null;
  readonly serverRoot: string | null;
  readonly defines: ReadonlyMap<string, string>;
  /** Names such as `ssl_module`. */
  readonly modules: ReadonlySet<string>;
  /** Files of the server's own certificates, as they are written. */
  readonly certificates: readonly string[];
}

export type RunConfigResult =
  | { readonly kind: "config"; readonly config: RunConfig }
  /** `isLate`: the server did not answer in time, which says nothing about the files. */
  | { readonly kind: "refused"; readonly reason: string; readonly isLate: boolean };

/** The parameters by which one server differs from another. */
type ServerFiles = Pick<ApacheSettings, "binary" | "configFile">;

interface CachedConfig {
  readonly stamps: FileStamps;
  readonly result: RunConfigResult;
  readonly atMs: number;
}

/** Results, cached until a file or folder of the configuration changes: asking takes 20 ms. */
const cached = new Map<string, CachedConfig>();

/** The last accepted configuration of each server, even if its files have changed. */
const lastKnown = new Map<string, RunConfig>();

/** The last configuration that the server reported to this process, or null. Runs nothing. */
export function lastRunConfig(settings: ServerFiles): RunConfig | null {
  return lastKnown.get(serverKey(settings)) ?? null;
}

export function serverKey({ binary, configFile }: ServerFiles): string {
  return JSON.stringify([binary, configFile]);
}

/**
 * Asks the server for its PID file, its log, its files and modules, or takes its last answer for
 * the same files. With `isRefusalKept` a refusal is reused too while none of its files has changed,
 * for a minute at most.
 */
export async function readRunConfig(
  context: Pick<ResourceAgentContext, "run" | "log" | "clusterMounts" | "isStaged"> & {
    readonly timeoutMs?: number;
  },
  settings: ServerFiles,
  { variables, options, isRefusalKept }: ServerVariables & { readonly isRefusalKept: boolean },
): Promise<RunConfigResult> {
  const key = JSON.stringify([settings.binary, settings.configFile, options, variables]);
  const known = cached.get(key);
  if (known !== undefined && isCurrent(known, isRefusalKept)) return known.result;
  // A file that changes meanwhile may differ from what the server has read.
  const settledAtMs = context.isStaged ? Number.POSITIVE_INFINITY : Date.now() - JUST_BEFORE_MS;
  const before = { stamps: stampFiles(known?.stamps.keys() ?? []), settledAtMs };
  const command = [settings.binary, "-f", settings.configFile, ...options] as const;
  const ask = (more: readonly string[]) =>
    runCheck(context, [...command, ...more, "-t", ...DUMPS], {
      touched: listTouchedByTest(variables),
      environment: variables,
      // The action needs time for its other work too.
      timeoutMs: Math.max(DUMP_TIMEOUT_MS, (context.timeoutMs ?? 0) / 2),
      outputBytesMax: DUMP_BYTES_MAX,
    });
  const ran = await ask([]);
  if (!isDone(ran)) {
    const reason = explainRefusal(ran);
    const paths = [settings.configFile, ...(lastRunConfig(settings)?.files ?? [])];
    const named = [...reason.matchAll(/\/[^\s'":;]+/g)].map(([path]) => path);
    const refused: RunConfigResult = { kind: "refused", reason, isLate: ran.kind === "timedOut" };
    if (ran.kind === "exited") keep(key, refused, [settings.binary, ...paths, ...named], before);
    // The cause of an earlier refusal may have gone, or nobody would have asked again.
    else cached.delete(key);
    return refused;
  }
  const dump = parseDump(ran.stdout);
  const included = parseIncludes(ran.stdout, settings.configFile);
  // The dump has the definitions as they are after the last line.
  const words = options.flatMap((word) => word.replace(/^-D/, "").split(/\s+/));
  const defines = new Map([...dump.defines].filter(([name]) => words.includes(name)));
  const surroundings = { modules: dump.modules, defines, environment: variables };
  let readLines = (): Directive[] => [];
  const directives = await readJudged((holds) => {
    readLines = () => readDirectives(included, { ...surroundings, holds });
    return readLines();
  }, ask);
  const serverRoot = dump.serverRoot ?? dirname(settings.configFile);
  const facts = findConfigFacts(directives, serverRoot, dump.modules);
  const files = included.map(({ path }) => path);
  const config = { ...dump, files, facts, readLines: recallWeakly(readLines, directives) };
  const keyFiles = facts.certificatePairs.flatMap((pair) => [
    pair.certificateFile,
    pair.keyFile ?? pair.certificateFile,
  ]);
  const watched = [settings.binary, ...files, ...keyFiles, ...facts.includedFolders];
  if (canOpenFiles()) {
    keep(key, { kind: "config", config }, watched, before);
    lastKnown.set(serverKey(settings), config);
  }
  return { kind: "config", config };
}

/** Debian's configuration is refused without its run folders, which are gone after a boot. */
export function listTouchedByTest(variables: ServerVariables["variables"]): TouchedPaths {
  const { APACHE_RUN_DIR = "", APACHE_LOCK_DIR = "" } = variables;
  return {
    needed: [APACHE_RUN_DIR].filter(isAbsolute),
    optional: [APACHE_LOCK_DIR].filter(isAbsolute),
  };
}

/** Reads the directives. If they have conditions, the server says which hold by defining a name. */
async function readJudged(
  read: (holds: (line: string) => boolean) => Directive[],
  ask: (words: readonly string[]) => Promise<CommandResult>,
): Promise<Directive[]> {
  const lines: string[] = [];
  const all = read((line) => lines.push(line) > 0);
  if (lines.length === 0) return all;
  const tests = lines.flatMap((line, at) => [
    line,
    `Define LB_HOLDS_${at}`,
    line.replace(/^<(\w+).*/, "</$1>"),
  ]);
  const ran = await ask(tests.flatMap((line) => ["-c", line]));
  if (!isDone(ran)) return all;
  const { defines } = parseDump(ran.stdout);
  return read((line) => defines.has(`LB_HOLDS_${lines.indexOf(line)}`));
}

/** Caches an answer of the server until one of its files changes. */
function keep(
  key: string,
  result: RunConfigResult,
  paths: readonly string[],
  before: { readonly stamps: FileStamps; readonly settledAtMs: number },
): void {
  if (cached.size >= CACHED_MAX) {
    cached.clear();
    lastKnown.clear();
  }
  // Folders count too: a new file in one of them may be included by a pattern.
  const watched = [...paths, ...paths.map((path) => dirname(path))];
  const stampOf = (path: string): string | null => {
    if (before.stamps.has(path)) return before.stamps.get(path) ?? null;
    return isOlder(path, before.settledAtMs) ? stampFile(path) : NOT_STAMPED;
  };
  const stamps = new Map(watched.map((path) => [path, stampOf(path)]));
  cached.set(key, { result, stamps, atMs: performance.now() });
}

/** The server's complaint in one line, without its warning that it does not know its own name. */
export function explainRefusal(result: CommandResult): string {
  if (result.kind !== "exited")
    return result.kind === "notSpawned" ? result.reason : "did not finish in time";
  // Standard output holds the dump, so it is used only when standard error has no complaint.
  const linesOf = (text: string): string[] =>
    text
      .split("\n")
      .map((line) => line.trim())
      .filter((line) => line !== "" && !/AH00558|:warn\]|^Action '/.test(line));
  const complaint = linesOf(result.stderr);
  const lines = complaint.length > 0 ? complaint : linesOf(result.stdout);
  return placeFirst(lines.join("; ")) || `exit status ${result.status}`;
}

/** Parses the output of `httpd -t -D DUMP_…`. */
export function parseDump(text: string): RunDump {
  const value = (name: string) => new RegExp(`^${name}: "(.*)"$`, "m").exec(text)?.[1] ?? null;
  const all = (pattern: RegExp) => [...text.matchAll(pattern)];
  const certificates = /^Server certificates:\n((?: {2}.+\n?)*)/m.exec(text)?.[1] ?? "";
  return {
    pidFile: value("PidFile"),
    errorLog: value("Main ErrorLog"),
    serverRoot: value("ServerRoot"),
    defines: new Map(all(/^Define: ([^=\n]+)(?:=(.*))?$/gm).map((m) => [m[1] ?? "", m[2] ?? ""])),
    modules: new Set(all(/^ (\w+_module) \((?:static|shared)\)$/gm).map((m) => m[1] ?? "")),
    certificates: certificates.split("\n").flatMap((line) => line.trim() || []),
  };
}

/** Parses the part that `-D DUMP_INCLUDES` prints: files in the order of reading. */
export function parseIncludes(text: string, configFile: string): IncludedFile[] {
  const files = [...text.matchAll(/^( *)\((\*|[0-9]+)\) (.+)$/gm)].map(
    ([, indent = "", line = "", path = ""]) => ({
      path,
      depth: Math.max(indent.length / 2 - 1, 0),
      line: line === "*" ? 0 : Number(line),
    }),
  );
  return files.length > 0 ? files : [{ path: configFile, depth: 0, line: 0 }];
}

function isCurrent({ result, stamps, atMs }: CachedConfig, isRefusalKept: boolean): boolean {
  if (result.kind === "refused") {
    if (!isRefusalKept || performance.now() - atMs > REFUSAL_KEPT_MS) return false;
  }
  return areUnchanged(stamps);
}
