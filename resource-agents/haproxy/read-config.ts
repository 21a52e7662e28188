import { readdirSync, statSync } from "node:fs";
import { join, resolve } from "node:path";
import type { ServedListener } from "../contract.ts";
import {
  areUnchanged,
  type CertificatePair,
  type FileStamps,
  readText,
  stampFiles,
  withoutBrackets,
} from "../host-checks/index.ts";
import { joinListeners, toPages } from "../server-process/served-parts.ts";
import {
  type FoundMember,
  gatherGroups,
  type MemberGroup,
  originOf,
  parseMember,
} from "../web-checks/index.ts";
import type { HaproxySettings } from "./settings.ts";

const CACHED_MAX = 64;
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
  /** The servers of each backend and listen. */
  readonly memberGroups: readonly MemberGroup[];
}

const cached = new Map<string, { readonly stamps: FileStamps; readonly config: HaproxyConfig }>();

/** One line of a configuration: its words, and the section that it is in. */
interface ConfigLine {
  readonly words: readonly string[];
  /** The keyword of the section and its name, such as `frontend` and `web`. */
  readonly section: string;
  readonly name: string;
}

const SECTIONS: ReadonlySet<string> = new Set([
  "global",
  "defaults",
  "frontend",
  "backend",
  "listen",
  "peers",
  "userlist",
  "resolvers",
  "mailers",
  "program",
  "cache",
  "ring",
  "http-errors",
  "fcgi-app",
  "log-forward",
  "crt-store",
  "traces",
]);

/** Reads the configuration; again only after a change. */
export function readHaproxyConfig(settings: HaproxySettings): HaproxyConfig {
  const key = JSON.stringify([settings.configPaths, settings.environment]);
  const known = cached.get(key);
  if (known !== undefined && areUnchanged(known.stamps)) return known.config;
  const files = settings.configPaths.flatMap((path) => listFiles(path, CONFIG_NAME));
  // Stamped before they are read, so that a file that changes meanwhile is read again.
  const stamps = stampFiles([...settings.configPaths, ...files]);
  const lines = files.flatMap((path) => parseHaproxyConfig(readText(path), settings.environment));
  const config = summarize(lines, files);
  if (cached.size >= CACHED_MAX) cached.clear();
  cached.set(key, { stamps, config });
  return config;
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
  const globals = lines.filter(({ section }) => section === "global").map(({ words }) => words);
  const global = (name: string): string | null =>
    globals.find(([first]) => first === name)?.[1] ?? null;
  const statsSockets = globals
    .filter(([first, second]) => first === "stats" && second === "socket")
    .flatMap(([, , place = ""]) => (place.startsWith("/") ? [place] : []));
  const stateFile = global("server-state-file");
  const loadsState = lines.some(
    ({ words: [first, second] }) => first === "load-server-state-from-file" && second === "global",
  );
  return {
    files,
    statsSockets,
    binds: lines.filter(({ words }) => words[0] === "bind").flatMap(bindsOf),
    served: findServed(lines),
    monitorUrl: findMonitorUrl(lines),
    stateFile:
      stateFile === null || !loadsState
        ? null
        : resolve(global("server-state-base") ?? "/", stateFile),
    certificates: findCertificates(lines, global("crt-base") ?? "/"),
    namedFiles: findNamedFiles(lines, global("ca-base") ?? "/"),
    memberGroups: gatherGroups(lines.flatMap(memberOf)),
  };
}

function bindsOf({ words }: ConfigLine): Bind[] {
  return parseBind(words.slice(1));
}

/** Paths are known from `path_beg`. A section without a mode has that of the last defaults. */
function findServed(lines: readonly ConfigLine[]): readonly ServedListener[] {
  const fronts: { mode: string; binds: (readonly string[])[]; paths: string[] }[] = [];
  const defaults = { mode: "tcp" };
  for (const { section, words } of lines) {
    const [first, ...rest] = words;
    if (section === "defaults" && (first === section || first === "mode")) {
      defaults.mode = first === section ? "tcp" : (rest[0] ?? "");
    }
    if (section !== "frontend" && section !== "listen") continue;
    if (first === section) fronts.push({ ...defaults, binds: [], paths: ["/"] });
    const front = fronts.at(-1);
    if (front === undefined) continue;
    if (first === "mode") front.mode = rest[0] ?? "";
    if (first === "bind") front.binds.push(rest);
    const at = rest.indexOf("path_beg");
    if (at >= 0) front.paths.push(...rest.slice(at).filter((word) => word.startsWith("/")));
  }
  const all = fronts.flatMap(({ mode, binds, paths }) =>
    binds.flatMap((words) =>
      parseBind(words).map(({ host, port, isTls }): ServedListener => {
        const isAsked =
          mode === "http" && !words.includes("accept-proxy") && !words.includes("proto");
        const isBoth = host === "::" && !words.includes("v6only");
        return {
          host: isBoth ? "*" : (host ?? "0.0.0.0"),
          port,
          speaks: isAsked ? (isTls ? "https" : "http") : "tcp",
          pages: paths.flatMap((path) => toPages("", path)),
        };
      }),
    ),
  );
  return joinListeners(all);
}

/** A server whose port depends on that of the client's connection cannot be asked. */
function memberOf({ words, section, name }: ConfigLine): FoundMember[] {
  const [first, , second = "", third = ""] = words;
  if (section !== "backend" && section !== "listen") return [];
  if (words.includes("disabled")) return [];
  const place = first === "server" ? second : first === "server-template" ? third : "";
  const member = parseMember(place.replace(/^(?:ipv[46]|tcp[46]?)@/, ""), null);
  return member === null ? [] : [{ ...member, group: name }];
}

function findMonitorUrl(lines: readonly ConfigLine[]): URL | null {
  for (const { section, name, words } of lines) {
    const [first, path = ""] = words;
    if (first !== "monitor-uri" || (section !== "frontend" && section !== "listen")) continue;
    const [bind] = lines
      .filter((line) => line.section === section && line.name === name && line.words[0] === "bind")
      .flatMap(bindsOf);
    if (bind === undefined) continue;
    const text = `${originOf(bind.host ?? "127.0.0.1", bind)}${path}`;
    if (URL.canParse(text)) return new URL(text);
  }
  return null;
}

/** Each file of a `crt` holds a certificate and its key; a folder holds many such files. */
function findCertificates(lines: readonly ConfigLine[], base: string): CertificatePair[] {
  const paths = lines
    .filter(({ words: [first] }) => first !== undefined && CRT_LINES.has(first))
    .flatMap(({ words }) => valuesOf(words, ["crt"]))
    .map((path) => resolve(base, path));
  const files = [...new Set(paths)].flatMap((path) => listFiles(path, CERTIFICATE_NAME));
  return files.map((certificateFile) => ({
    certificateFile,
    keyFile: readText(certificateFile).includes("PRIVATE KEY-----")
      ? null
      : `${certificateFile}.key`,
  }));
}

const CRT_LINES: ReadonlySet<string> = new Set(["bind", "server", "default-server"]);

function findNamedFiles(lines: readonly ConfigLine[], caBase: string): string[] {
  const found = lines.flatMap(({ words }) => {
    const [first = "", second = "", third = ""] = words;
    if (first === "errorfile") return [third];
    if (first === "errorfiles" || first.startsWith("lua-load")) return [second];
    const rest = words.join(" ");
    const maps = [...rest.matchAll(/\bmap(?:_\w+)?\(([^,)]+)/g)].map(([, path = ""]) => path);
    const isFileFlag = first === "acl" || words.includes("if") || words.includes("unless");
    const ofAcl = isFileFlag ? valuesOf(words, ["-f"]) : [];
    const authorities = valuesOf(words, ["ca-file", "crl-file", "crt-list", "ca-verify-file"]);
    return [...maps, ...ofAcl, ...authorities.map((path) => resolve(caBase, path))];
  });
  return [...new Set(found)].filter((path) => path.startsWith("/"));
}

function valuesOf(words: readonly string[], names: readonly string[]): string[] {
  return words.flatMap((word, at) => {
    const value = names.includes(word) ? words[at + 1] : undefined;
    return value === undefined ? [] : [value];
  });
}

/** Parses one file. Files are read one after another, and each begins a section of its own. */
export function parseHaproxyConfig(
  text: string,
  environment: Readonly<Record<string, string>>,
): ConfigLine[] {
  let section = "";
  let name = "";
  return text.split("\n").flatMap((line) => {
    const words = splitLine(line, environment);
    const [first = "", second = ""] = words;
    if (first === "") return [];
    if (SECTIONS.has(first)) {
      section = first;
      name = second;
    }
    return [{ words, section, name }];
  });
}

/**
 * The words of one line: quotes keep blanks, a backslash keeps the next character, `#` begins a
 * comment, variables are expanded inside double quotes.
 */
function splitLine(line: string, environment: Readonly<Record<string, string>>): string[] {
  const words: string[] = [];
  let word: string | null = null;
  let quote = "";
  for (let at = 0; at < line.length; at++) {
    const char = line.charAt(at);
    if (quote === "'" ? char === "'" : char === '"' && quote !== "'") {
      quote = quote === "" ? char : "";
      word ??= "";
    } else if (quote === "" && char === "'") {
      quote = char;
      word ??= "";
    } else if (char === "\\" && quote !== "'") {
      at += 1;
      word = (word ?? "") + line.charAt(at);
    } else if (char === "$" && quote === '"') {
      const [whole, braced, plain] = /^\$(?:\{(\w+)[^}]*\}|(\w+))/.exec(line.slice(at)) ?? ["$"];
      word = (word ?? "") + (environment[braced ?? plain ?? ""] ?? "");
      at += whole.length - 1;
    } else if (quote === "" && char === "#") {
      break;
    } else if (quote === "" && /\s/.test(char)) {
      if (word !== null) words.push(word);
      word = null;
    } else {
      word = (word ?? "") + char;
    }
  }
  if (word !== null) words.push(word);
  return words;
}
