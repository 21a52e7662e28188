import { readdirSync, statSync } from "node:fs";
import { join, resolve } from "node:path";
import type { ResourceAgentContext, ServedListener } from "../contract.ts";
import {
  areUnchanged,
  type CertificatePair,
  type FileStamps,
  readText,
  stampFiles,
  withoutBrackets,
} from "../host-checks/index.ts";
import { type MemberGroup, originOf } from "../web-checks/index.ts";
import { type ConfigLine, parseHaproxyConfig, splitLine } from "./parse-config.ts";
import { findGroups, findServed } from "./served-listeners.ts";
import type { HaproxySettings } from "./settings.ts";

const CACHED_MAX = 64;
const CONDITION_TIMEOUT_MS = 5000;
/** Host, port and last port of a TCP socket. Other prefixes, such as `quic4@`, do not match. */
const TCP_PLACE =
  /^(?:(?:(?:stream\+)?ipv[46]|(?:mp)?tcp[46]?)@)?([^@]*):([0-9]{1,5})(?:-([0-9]{1,5}))?$/;
/** The files that HAProxy reads in a folder of configurations, and in a folder of certificates. */
const CONFIG_NAME = /^[^.].*\.cfg$/;
const CERTIFICATE_NAME = /^(?!\.|.*\.(?:key|ocsp|sctl|issuer)$)/;

/** A place where the server listens. `host` null: on all addresses of IPv4. */
export interface Bind {
  readonly host: string | null;
  readonly port: number;
  readonly isTls: boolean;
  /** True with `transparent`: it also listens on an address that is not here. */
  readonly isFree: boolean;
}

export interface HaproxyConfig {
  /** In the order of reading. */
  readonly files: readonly string[];
  /** Paths of the stats sockets in the configuration. */
  readonly statsSockets: readonly string[];
  readonly binds: readonly Bind[];
  /** The places of frontends, with the pages that are passed on there. */
  readonly served: readonly ServedListener[];
  /** The address at which `monitor-uri` is answered. */
  readonly monitorUrl: URL | null;
  /** The file of `server-state-file`, when a section loads it. */
  readonly stateFile: string | null;
  readonly certificates: readonly CertificatePair[];
  readonly namedFiles: readonly string[];
  readonly ticketKeys: readonly string[];
  /** The sections whose stick table keeps sessions, and is shared with no peer. */
  readonly unsharedTables: readonly string[];
  /** The first value of each keyword of the global section. */
  readonly global: (keyword: string) => string | null;
  /** The servers of each backend and listen. */
  readonly memberGroups: readonly MemberGroup[];
}

const cached = new Map<string, { readonly stamps: FileStamps; readonly config: HaproxyConfig }>();

/** Reads the configuration; again only after a change. Only an `.if` costs a child process. */
export async function readHaproxyConfig(
  context: Pick<ResourceAgentContext, "run">,
  settings: HaproxySettings,
): Promise<HaproxyConfig> {
  const { binary, configPaths, environment, folder } = settings;
  const key = JSON.stringify([binary, configPaths, environment, folder]);
  const known = cached.get(key);
  if (known !== undefined && areUnchanged(known.stamps)) return known.config;
  const files = configPaths.flatMap((path) => listFiles(path, CONFIG_NAME));
  // Stamped before they are read, so that a file that changes meanwhile is read again.
  const stamps = stampFiles([binary, ...configPaths, ...files]);
  const { lines, isAnswered } = await readHaproxyLines(context, settings, files);
  const config = summarize(lines, files);
  // A list or a folder of certificates changes without the configuration.
  const sources = stampFiles([...config.namedFiles, ...listCertificatePaths(lines, config.global)]);
  if (cached.size >= CACHED_MAX) cached.clear();
  if (isAnswered) cached.set(key, { stamps: new Map([...sources, ...stamps]), config });
  return config;
}

/** The lines that count. `isAnswered`: the server has judged all conditions. */
export async function readHaproxyLines(
  context: Pick<ResourceAgentContext, "run">,
  { binary, environment, folder }: HaproxySettings,
  files: readonly string[],
) {
  let isAnswered = true;
  const holds = async (condition: string, variables: Readonly<Record<string, string>>) => {
    const options = { environment: variables, timeoutMs: CONDITION_TIMEOUT_MS };
    const result = isAnswered ? await context.run(binary, ["-cc", condition], options) : null;
    isAnswered = result?.kind === "exited";
    // Release 2.4 has conditions, but answers -cc with its usage.
    return result?.kind === "exited" && result.stderr === "" ? result.status === 0 : null;
  };
  const lines = await parseHaproxyConfig(files, { environment, folder, holds });
  return { lines, isAnswered };
}

/** The files of a folder whose names are wanted, sorted; any other path stands for itself. */
function listFiles(path: string, wanted: RegExp): string[] {
  try {
    if (!statSync(path).isDirectory()) return [path];
    const names = readdirSync(path).filter((name) => wanted.test(name));
    return names.sort().map((name) => join(path, name));
  } catch {
    return [path];
  }
}

/** Parses the place of `bind`: several with commas, ranges of ports, only TCP sockets. */
export function parseBind(words: readonly string[]): Bind[] {
  const [places = "", ...flags] = words;
  const isTls = flags.includes("ssl");
  const isFree = flags.includes("transparent");
  return places.split(",").flatMap((place) => {
    const match = TCP_PLACE.exec(place);
    if (match === null || match[1]?.startsWith("/")) return [];
    const text = withoutBrackets(match[1] ?? "");
    const host = text === "" || text === "*" || text === "0.0.0.0" ? null : text;
    const first = Number(match[2]);
    const last = Math.min(Number(match[3] ?? first), 65_535);
    const count = Math.max(last - first + 1, 1);
    return Array.from({ length: count }, (_, at) => ({ host, port: first + at, isTls, isFree }));
  });
}

function summarize(lines: readonly ConfigLine[], files: readonly string[]): HaproxyConfig {
  const globals = lines
    .filter(({ section }) => section.kind === "global")
    .map(({ words }) => words);
  const global = (name: string): string | null =>
    globals.find(([first]) => first === name)?.[1] ?? null;
  const statsSockets = globals
    .filter(([first, second]) => first === "stats" && second === "socket")
    .flatMap(([, , place = ""]) => /^(?:unix@)?(\/.*)/.exec(place)?.[1] ?? []);
  const stateFile = global("server-state-file");
  const loadsState = lines.some(
    ({ words: [first, second] }) => first === "load-server-state-from-file" && second === "global",
  );
  const enabled = lines.filter(({ section }) => !section.isDisabled || section.kind === "defaults");
  return {
    files,
    statsSockets,
    global,
    binds: enabled.flatMap(bindsOf),
    served: findServed(enabled, parseBind),
    monitorUrl: findMonitorUrl(enabled),
    stateFile:
      stateFile === null || !loadsState
        ? null
        : resolve(global("server-state-base") ?? "/", stateFile),
    certificates: findCertificates(lines, global),
    namedFiles: findNamedFiles(lines, global("ca-base") ?? ""),
    ticketKeys: enabled.flatMap(({ words, folder }) =>
      valuesOf(words, ["tls-ticket-keys"]).map((path) => resolve(folder, path)),
    ),
    unsharedTables: findUnsharedTables(enabled),
    memberGroups: findGroups(lines),
  };
}

/** A table that only counts, as for a rate limit, is left out: no session ends with it. */
function findUnsharedTables(lines: readonly ConfigLine[]): string[] {
  const stuckTo = lines.flatMap(({ words, section }) =>
    words[0] === "stick" ? (valuesOf(words, ["table"])[0] ?? section.name) : [],
  );
  return lines.flatMap(({ words, section: { name } }) => {
    const isAlone = words[0] === "stick-table" && !words.includes("peers");
    return isAlone && (stuckTo.includes(name) || !words.includes("store")) ? [name] : [];
  });
}

function bindsOf({ words }: ConfigLine): Bind[] {
  return words[0] === "bind" && !words.includes("namespace") ? parseBind(words.slice(1)) : [];
}

function findMonitorUrl(lines: readonly ConfigLine[]): URL | null {
  for (const { section, words } of lines) {
    const [first, path = ""] = words;
    if (first !== "monitor-uri") continue;
    const [bind] = lines.filter((line) => line.section === section).flatMap(bindsOf);
    if (bind === undefined) continue;
    const text = `${originOf(bind.host ?? "127.0.0.1", bind)}${path}`;
    if (URL.canParse(text)) return new URL(text);
  }
  return null;
}

/** The files and folders that `crt` names, and the lines of a `crt-list`. */
function listCertificatePaths(lines: readonly ConfigLine[], global: HaproxyConfig["global"]) {
  return lines.flatMap(({ words, folder }) => {
    if (!CRT_LINES.has(words[0] ?? "")) return [];
    const listed = valuesOf(words, ["crt-list"])
      .flatMap((list) => readText(resolve(folder, list)).split("\n"))
      .flatMap((line) => splitLine(line, {}).slice(0, 1));
    const paths = [...valuesOf(words, ["crt"]), ...listed];
    return paths.map((path) => resolve(folder, global("crt-base") ?? "", path));
  });
}

/** A file holds a certificate and its key, or the key is beside it; a folder holds many files. */
function findCertificates(lines: readonly ConfigLine[], global: HaproxyConfig["global"]) {
  const paths = new Set(listCertificatePaths(lines, global));
  const dropsEnding = lines.some(({ words }) => words[0] === "ssl-load-extra-del-ext");
  const files = [...paths].flatMap((path) => listFiles(path, CERTIFICATE_NAME));
  return files.map((certificateFile): CertificatePair => {
    const stem = dropsEnding ? certificateFile.replace(/\.crt$/, "") : certificateFile;
    const hasKey = readText(certificateFile).includes("PRIVATE KEY-----");
    return { certificateFile, keyFile: hasKey ? null : `${stem}.key` };
  });
}

const CRT_LINES: ReadonlySet<string> = new Set(["bind", "server", "default-server", "ssl-f-use"]);

function findNamedFiles(lines: readonly ConfigLine[], caBase: string): string[] {
  const found = lines.flatMap(({ words, folder }) => {
    const [first = "", second = "", third = ""] = words;
    const own = first === "errorfile" ? [third] : first.startsWith("lua-load") ? [second] : [];
    const rest = words.join(" ");
    const maps = [...rest.matchAll(/\bmap(?:_\w+)?\(([^,)]+)/g)].map(([, path = ""]) => path);
    const isFileFlag = first === "acl" || words.includes("if") || words.includes("unless");
    const lists = valuesOf(words, isFileFlag ? ["-f"] : ["crt-list"]);
    const authorities = valuesOf(words, ["ca-file", "crl-file", "ca-verify-file"]);
    return [
      ...[...own, ...maps, ...lists].map((path) => resolve(folder, path)),
      ...authorities.map((path) => resolve(folder, caBase, path)),
    ];
  });
  return [...new Set(found)];
}

function valuesOf(words: readonly string[], names: readonly string[]): string[] {
  return words.flatMap((word, at) => {
    const value = names.includes(word) ? words[at + 1] : undefined;
    return value === undefined ? [] : [value];
  });
}
