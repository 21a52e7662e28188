import { existsSync, readdirSync, statSync } from "node:fs";
import { isIP } from "node:net";
import { dirname, join, resolve } from "node:path";
import {
  parseMs,
  type ServedPage,
  type ServedSource,
  type ServedUdpListener,
} from "../../base/index.ts";
import {
  areUnchanged,
  type CertificatePair,
  canOpenFiles,
  type FileStamps,
  readText,
  stampFiles,
  withoutBrackets,
} from "../../linux/host-checks/index.ts";
import {
  type GatheredGroups,
  gatherGroups,
  originOf,
  parseBackend,
} from "../../linux/web-checks/index.ts";
import type { ResourceAgentContext, ServedListener } from "../contract.ts";
import { joinListeners, toPages } from "../server-process/served-parts.ts";
import { findSources } from "./find-sources.ts";
import { listServerLines, optionOf } from "./server-lines.ts";
import type { HaproxySettings } from "./settings.ts";

const CACHED_MAX = 64;
const CONDITION_TIMEOUT_MS = 5000;
/** Host, port and last port of a TCP socket. Other prefixes, such as `quic4@`, do not match. */
const TCP_PLACE =
  /^(?:(?:(?:stream\+)?ipv[46]|(?:mp)?tcp[46]?)@)?([^@]*):([0-9]{1,5})(?:-([0-9]{1,5}))?$/;
const UDP_PLACE = /^(?:(quic|udp)[46]?@)?([^@]*):([0-9]{1,5})$/;
const SOCKET_PLACE = /^(?:unix@|uxst@)?(\/.*)/;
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

export interface HaproxyConfig extends GatheredGroups {
  /** In the order of reading. */
  readonly files: readonly string[];
  /** Paths of the stats sockets in the configuration. */
  readonly statsSockets: readonly string[];
  /** Those of level admin. */
  readonly adminSockets: readonly string[];
  /** True if operators can set a server's state, by a socket of any kind or the stats page. */
  readonly takesOrders: boolean;
  readonly binds: readonly Bind[];
  /** The places of frontends, with the pages that are passed on there. */
  readonly served: readonly ServedListener[];
  readonly udpListeners: readonly ServedUdpListener[];
  /** The address at which `monitor-uri` is answered. */
  readonly monitorUrl: URL | null;
  /** The file of `server-state-file`, when a section loads it. */
  readonly stateFile: string | null;
  readonly certificates: readonly CertificatePair[];
  readonly namedFiles: readonly string[];
  readonly ticketKeys: readonly string[];
  /** The sections whose stick table keeps sessions, and is shared with no peer. */
  readonly unsharedTables: readonly string[];
  /** The names of the members of each `peers` section that a stick table uses. */
  readonly peers: ReadonlyMap<string, readonly string[]>;
  /** The first value of each keyword of the global section. */
  readonly global: (keyword: string) => string | null;
  /** The unix sockets of other programs that it passes requests to. */
  readonly backendSockets: readonly string[];
  readonly sources: readonly ServedSource[];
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
  const sources = stampFiles([
    ...config.namedFiles,
    ...listCertificatePaths(lines, config.global),
    ...listStored(lines, config.global).map(({ file }) => file),
  ]);
  if (cached.size >= CACHED_MAX) cached.clear();
  if (isAnswered && canOpenFiles())
    cached.set(key, { stamps: new Map([...sources, ...stamps]), config });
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
  const sockets = globals.filter(([first, second]) => first === "stats" && second === "socket");
  const ofAdmin = sockets.filter((words) => words[words.lastIndexOf("level") + 1] === "admin");
  const pathOf = ([, , place = ""]: readonly string[]) =>
    /^(?:unix@)?(\/.*)/.exec(place)?.[1] ?? [];
  const hasAdminPage = lines.some(({ words }) => words[0] === "stats" && words[1] === "admin");
  const stateFile = global("server-state-file");
  const loadsState = lines.some(
    ({ words: [first, second] }) => first === "load-server-state-from-file" && second === "global",
  );
  const enabled = lines.filter(({ section }) => !section.isDisabled || section.kind === "defaults");
  return {
    files,
    statsSockets: sockets.flatMap(pathOf),
    adminSockets: ofAdmin.flatMap(pathOf),
    takesOrders: ofAdmin.length > 0 || hasAdminPage,
    global,
    binds: enabled.flatMap(bindsOf),
    served: findServed(enabled, parseBind),
    udpListeners: enabled.flatMap(udpBindsOf),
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
    peers: findPeers(enabled),
    ...findGroups(lines),
    backendSockets: findBackendSockets(enabled, global("chroot") ?? "/"),
    sources: findSources(lines),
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

function findPeers(lines: readonly ConfigLine[]): HaproxyConfig["peers"] {
  const used = lines.flatMap(({ words, section }) => {
    if (words[0] === "stick-table") return valuesOf(words, ["peers"]);
    return words[0] === "table" && section.kind === "peers" ? section.name : [];
  });
  const members = lines.filter(
    ({ words: [first], section }) =>
      section.kind === "peers" && (first === "peer" || first === "server"),
  );
  const namesIn = (name: string) =>
    members.flatMap(({ words, section }) => (section.name === name ? (words[1] ?? []) : []));
  return new Map([...new Set(used)].map((name) => [name, namesIn(name)]));
}

function bindsOf({ words }: ConfigLine): Bind[] {
  return words[0] === "bind" && !words.includes("namespace") ? parseBind(words.slice(1)) : [];
}

function udpBindsOf({ words: [first, places = ""] }: ConfigLine): readonly ServedUdpListener[] {
  return places.split(",").flatMap((place) => {
    const [, prefix, host = "", port] = UDP_PLACE.exec(place) ?? [];
    const isUdp = first === "dgram-bind" || (first === "bind" && prefix !== undefined);
    if (!isUdp || port === undefined) return [];
    return { host: withoutBrackets(host) || "*", port: Number(port), isQuic: prefix === "quic" };
  });
}

/** HAProxy binds its own sockets outside of its `chroot`, and connects to others inside. */
function findBackendSockets(lines: readonly ConfigLine[], root: string): readonly string[] {
  const socketsOf = (keyword: string, at: number): readonly string[] =>
    lines
      .filter(({ words }) => words[0] === keyword && !words.includes("disabled"))
      .flatMap(({ words }) => words[at]?.split(",") ?? [])
      .flatMap((place) => SOCKET_PLACE.exec(place)?.[1] ?? []);
  const own = socketsOf("bind", 1);
  return socketsOf("server", 2)
    .map((path) => join(root, path))
    .filter((path) => !own.includes(path));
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
    // `@STORE/NAME` refers to a line of a `crt-store`.
    const paths = [...valuesOf(words, ["crt"]), ...listed].filter((path) => path[0] !== "@");
    return paths.map((path) => resolve(folder, global("crt-base") ?? "", path));
  });
}

/** The `load` lines of all `crt-store` sections. A section may have base folders of its own. */
function listStored(lines: readonly ConfigLine[], global: HaproxyConfig["global"]) {
  const bases = new Map<string, string>();
  return lines.flatMap(({ words, section, folder }) => {
    const [first = "", second = ""] = words;
    if (section.kind !== "crt-store") return [];
    if (first === "crt-store") bases.clear();
    if (first.endsWith("-base")) bases.set(first, second);
    const pathsOf = (what: string): readonly string[] => {
      const base = bases.get(`${what}-base`) ?? global(`${what}-base`) ?? "";
      return valuesOf(words, [what]).map((path) => resolve(folder, base, path));
    };
    // A `bind` may refer to it by one of these names, which then is not a path.
    const names = valuesOf(words, ["crt", "alias"]).map((name) =>
      resolve(folder, global("crt-base") ?? "", name),
    );
    return pathsOf("crt").map((file) => ({ file, keyFile: pathsOf("key")[0], names }));
  });
}

/** A file holds a certificate and its key, or the key is beside it; a folder holds many files. */
function findCertificates(lines: readonly ConfigLine[], global: HaproxyConfig["global"]) {
  const stored = listStored(lines, global);
  const aliases = new Set(stored.flatMap(({ names }) => names));
  const keyFiles = new Map(stored.map(({ file, keyFile }) => [file, keyFile]));
  const paths = [...new Set(listCertificatePaths(lines, global))].filter(
    (path) => !aliases.has(path) || existsSync(path),
  );
  const dropsEnding = lines.some(({ words }) => words[0] === "ssl-load-extra-del-ext");
  const files = paths.flatMap((path) => listFiles(path, CERTIFICATE_NAME));
  return [...new Set([...files, ...keyFiles.keys()])].map((certificateFile): CertificatePair => {
    const stem = dropsEnding ? certificateFile.replace(/\.crt$/, "") : certificateFile;
    const hasKey = readText(certificateFile).includes("PRIVATE KEY-----");
    const keyFile = hasKey ? null : (keyFiles.get(certificateFile) ?? `${stem}.key`);
    return { certificateFile, keyFile };
  });
}

const CRT_LINES: ReadonlySet<string> = new Set(["bind", "server", "default-server", "ssl-f-use"]);

function findNamedFiles(lines: readonly ConfigLine[], caBase: string): string[] {
  const found = lines.flatMap(({ words, folder }) => {
    const [first = "", second = "", third = ""] = words;
    const own = first === "errorfile" ? [third] : first.startsWith("lua-load") ? [second] : [];
    // A virtual list has no file, and an optional one need not have any.
    const patterns = listPatternFiles(words).flatMap(({ file }) => {
      const path = resolve(folder, file.replace(/^(?:opt|file)@/, ""));
      return file.startsWith("virt@") || (file.startsWith("opt@") && !existsSync(path)) ? [] : path;
    });
    const authorities = valuesOf(words, ["ca-file", "crl-file", "ca-verify-file"]);
    return [
      ...[...own, ...patterns, ...valuesOf(words, ["crt-list"])].map((one) => resolve(folder, one)),
      ...authorities.map((path) => resolve(folder, caBase, path)),
    ];
  });
  return [...new Set(found)];
}

/** The maps and ACL files that a line uses, as it spells them. */
export function listPatternFiles(words: readonly string[]) {
  const maps = [...words.join(" ").matchAll(/\bmap(?:_\w+)?\(([^,)]+)/g)];
  const isCondition = words[0] === "acl" || words.includes("if") || words.includes("unless");
  return [
    ...maps.map(([, file = ""]) => ({ kind: "map", file }) as const),
    ...valuesOf(words, isCondition ? ["-f"] : []).map((file) => ({ kind: "acl", file }) as const),
  ];
}

function valuesOf(words: readonly string[], names: readonly string[]): string[] {
  return words.flatMap((word, at) => {
    const value = names.includes(word) ? words[at + 1] : undefined;
    return value === undefined ? [] : [value];
  });
}

// The listeners of HAProxy, the paths that they pass on, their backends and limits.

/** The spacing of requests where clients are tracked, and no rate is found. */
const TRACKED_MS = 1000;

type Words = readonly string[];

/** A frontend, backend or listen. */
interface Proxy {
  readonly kind: string;
  readonly name: string;
  readonly isHttp: boolean;
  readonly lines: readonly Words[];
}

/** The places of frontends. Their pages are `/`, and those that `use_backend` names. */
function findServed(
  lines: readonly ConfigLine[],
  parseBind: (words: Words) => readonly { host: string | null; port: number; isTls: boolean }[],
): readonly ServedListener[] {
  const proxies = listProxies(lines);
  const fronts = proxies.filter(({ kind }) => kind !== "backend");
  // With `observe`, the answers to requests count as health checks.
  const canEject = lines.some(({ words }) => words.includes("observe"));
  const all = fronts.flatMap((front) => {
    const pages = listPages(front, proxies).map((page) =>
      canEject ? { ...page, canEject } : page,
    );
    const logging = logsEmptyConnections(front, lines) && ({ logsEmptyConnections: true } as const);
    return valuesOfKeyword(front, "bind").flatMap((words) =>
      parseBind(words).map(({ host, port, isTls }): ServedListener => {
        const isAsked = front.isHttp && !words.includes("accept-proxy") && !words.includes("proto");
        const isBoth = host === "::" && !words.includes("v6only");
        const speaks = isAsked ? (isTls ? "https" : "http") : "tcp";
        return { host: isBoth ? "*" : (host ?? "0.0.0.0"), port, speaks, pages, ...logging };
      }),
    );
  });
  return joinListeners(all);
}

/** The servers of each backend and listen. One whose port depends on the client's is left out. */
function findGroups(lines: readonly ConfigLine[]): GatheredGroups {
  const resolving = new Set(
    listServerLines(lines).flatMap((one) => (optionOf(one, "resolvers") ? one.group : [])),
  );
  const members = listProxies(lines).flatMap(({ name: group, isHttp, lines: own }) =>
    own.flatMap((words) => {
      const [first, , second = "", third = ""] = words;
      const place = first === "server" ? second : first === "server-template" ? third : "";
      const backend = parseBackend(place.replace(/^(?:ipv[46]|tcp[46]?)@/, ""), null);
      if (backend === null || words.includes("disabled")) return [];
      const hasOwnResolver = resolving.has(group) && isIP(backend.host) === 0;
      return [
        { ...backend, group, hasOwnResolver, ...(isHttp ? {} : ({ speaks: "tcp" } as const)) },
      ];
    }),
  );
  return gatherGroups(members);
}

/** With several `defaults` sections this may err, which costs a line in the log or a knock. */
function logsEmptyConnections(front: Proxy, all: readonly ConfigLine[]): boolean {
  const defaults = all.flatMap(({ section, words }) =>
    section.kind === "defaults" ? [words] : [],
  );
  const lines = [...defaults, ...front.lines].map((words) => words.join(" "));
  const last = (pattern: RegExp): string => lines.findLast((line) => pattern.test(line)) ?? "no";
  const isQuiet = !last(/^(no )?option (dontlognull|http-ignore-probes)$/).startsWith("no");
  return !isQuiet && last(/^(no )?log( |$)/).startsWith("log");
}

/** A section without a mode has that of the defaults that it names, or else of the last ones. */
function listProxies(lines: readonly ConfigLine[]): readonly Proxy[] {
  const modes = new Map<string | undefined, string | undefined>();
  const sections = new Map<ConfigLine["section"], Words[]>();
  for (const { section, words } of lines) {
    if (sections.get(section)?.push(words) === undefined) sections.set(section, [words]);
  }
  return [...sections].flatMap(([{ kind, name }, all]) => {
    const from = all[0]?.[2] === "from" ? all[0][3] : undefined;
    const given = all.findLast(([first]) => first === "mode")?.[1];
    const mode = given ?? (kind === "defaults" && from === undefined ? "tcp" : modes.get(from));
    if (kind === "defaults") modes.set(name, mode).set(undefined, mode);
    const isProxy = ["frontend", "backend", "listen"].includes(kind);
    return isProxy ? [{ kind, name, isHttp: mode === "http", lines: all }] : [];
  });
}

function valuesOfKeyword({ lines }: Proxy, keyword: string): readonly Words[] {
  return lines.flatMap(([first, ...rest]) => (first === keyword ? [rest] : []));
}

function listPages(front: Proxy, proxies: readonly Proxy[]): readonly ServedPage[] {
  const toPage = (site: string, path: string, group: string | undefined) => {
    const back = proxies.find(({ kind, name }) => kind !== "frontend" && name === group);
    const spacingMs = findSpacingMs([...front.lines, ...(back?.lines ?? [])], proxies);
    return toPages(site, path, { group: back?.name ?? null, spacingMs });
  };
  const pathsOf = (words: Words): Words =>
    words.includes("path_beg") ? words.filter((word) => word.startsWith("/")) : [];
  const acls = valuesOfKeyword(front, "acl");
  const chosen = valuesOfKeyword(front, "use_backend").flatMap(([group, word, ...condition]) => {
    const terms = [condition, ...acls.filter(([name = ""]) => condition.includes(name))];
    const site = /\bhdr\(host\) (?:-i )?([\w.-]+)/i.exec(terms.flat().join(" "))?.[1];
    const paths = terms.flatMap(pathsOf);
    if (word !== "if" || condition.some((one) => one.startsWith("!"))) return [];
    const own = paths.length === 0 && site !== undefined ? ["/"] : paths;
    return own.flatMap((path) => toPage(site ?? "", path, group));
  });
  const usual = valuesOfKeyword(front, "default_backend").at(-1)?.[0] ?? front.name;
  const others = ["/", ...front.lines.flatMap(pathsOf)]
    .filter((path) => !chosen.some((one) => one.site === "" && one.path === path))
    .flatMap((path) => toPage("", path, path === "/" ? usual : undefined));
  // Without a default backend, `/` of no site is answered with 503 on purpose.
  return others[0]?.group === undefined ? [...chosen, ...others] : [...others, ...chosen];
}

/** The period of the slowest rate in any table, over the lowest limit; null: nobody is tracked. */
function findSpacingMs(lines: readonly Words[], proxies: readonly Proxy[]): number | null {
  const text = lines.map((words) => words.join(" ")).join("\n");
  if (!/\btrack-sc/.test(text)) return null;
  const tables = proxies.flatMap((proxy) => valuesOfKeyword(proxy, "stick-table")).join(" ");
  const periods = [...tables.matchAll(/_rate\((\w+)\)/g)].map(
    ([, time = ""]) => parseMs(time) ?? 0,
  );
  const limits = [...text.matchAll(/_rate\S* g[te] ([1-9]\d*)/g)].map(([, count]) => Number(count));
  return Math.ceil(Math.max(0, ...periods) / Math.min(...limits)) || TRACKED_MS;
}

// The lines of an HAProxy configuration that count, with their variables filled in.

type Variables = Readonly<Record<string, string>>;

/** A section, by its keyword and its name, such as `frontend` and `web`. */
export interface Section {
  readonly kind: string;
  readonly name: string;
  isDisabled: boolean;
}

export interface ConfigLine {
  readonly words: readonly string[];
  readonly section: Section;
  /** The folder in which its relative paths begin. */
  readonly folder: string;
}

/** What the server has before it reads its first line. */
export interface Surroundings {
  readonly environment: Variables;
  readonly folder: string;
  /** Judges the condition of an `.if`; null: not known. */
  readonly holds: (condition: string, variables: Variables) => Promise<boolean | null>;
}

const SECTIONS: ReadonlySet<string> = new Set(
  `global defaults frontend backend listen peers userlist resolvers mailers program cache ring
  http-errors fcgi-app log-forward crt-store traces`.split(/\s+/),
);
/** `$NAME`, `${NAME}`, `${NAME[*]}` for several words, or `${NAME-DEFAULT}`. */
const VARIABLE = /^\$(?:\{([\w.]+)(\[\*\])?(?:-([^}]*))?\}|(\w+))/;

/** Parses the files in the order in which the server reads them. */
export async function parseHaproxyConfig(
  files: readonly string[],
  surroundings: Surroundings,
): Promise<ConfigLine[]> {
  const variables: Record<string, string> = { ...surroundings.environment, HAPROXY_MWORKER: "1" };
  const keeps = followConditions((condition) => surroundings.holds(condition, variables));
  const lines: ConfigLine[] = [];
  const defaults: Section[] = [];
  let section: Section = { kind: "", name: "", isDisabled: false };
  let defaultPath: readonly string[] = [];
  for (const file of files) {
    for (const text of readText(file).split("\n")) {
      const words = (await keeps(text)) ? splitLine(text, variables) : [];
      const [first, second = "", third = ""] = words;
      if (first === undefined) continue;
      if (SECTIONS.has(first)) section = openSection(words, defaults);
      if (first === "defaults") defaults.push(section);
      if (first === "disabled" || first === "enabled") section.isDisabled = first === "disabled";
      if (first === "default-path") defaultPath = [second, third];
      if (first === "setenv") variables[second] = third;
      if (first === "presetenv") variables[second] ??= third;
      if (first === "unsetenv") for (const name of words.slice(1)) delete variables[name];
      lines.push({
        words,
        section,
        folder: resolve(surroundings.folder, folderOf(defaultPath, file)),
      });
    }
  }
  return lines;
}

/** A proxy inherits from the defaults that it names after `from`, else from the last ones. */
function openSection(
  [kind = "", ...rest]: readonly string[],
  defaults: readonly Section[],
): Section {
  const isProxy = kind === "frontend" || kind === "listen";
  const parent = rest.includes("from")
    ? defaults.findLast(({ name }) => name === rest.at(-1))
    : defaults.findLast(() => isProxy);
  return { kind, name: rest[0] ?? "", isDisabled: parent?.isDisabled ?? false };
}

function folderOf([policy, origin = ""]: readonly string[], file: string): string {
  if (policy === "config") return dirname(file);
  return policy === "parent" ? dirname(dirname(file)) : origin;
}

/**
 * Makes a function that says of each line in turn whether it counts. After a condition that is not
 * known no branch does: a guess must not become a reason against the server.
 */
function followConditions(holds: (condition: string) => Promise<boolean | null>) {
  const open: ("taken" | "waiting" | "over")[] = [];
  const isTaken = (): boolean => open.every((branch) => branch === "taken");
  return async (text: string): Promise<boolean> => {
    const [, word, condition = ""] = /^\s*\.(if|elif|else|endif)\b(.*)/.exec(text) ?? [];
    if (word === undefined) return isTaken();
    const mayBeTaken = word === "if" ? isTaken() : open.pop() === "waiting";
    if (word === "endif") return false;
    const answer = mayBeTaken
      ? word === "else" || (await holds(condition.replace(/\s#.*/, "")))
      : null;
    open.push(answer === null ? "over" : answer ? "taken" : "waiting");
    return false;
  };
}

/**
 * The words of one line: quotes keep blanks, a backslash keeps the next character, `#` begins a
 * comment, variables are expanded inside double quotes.
 */
export function splitLine(line: string, environment: Variables): string[] {
  const words: string[] = [];
  let word: string | null = null;
  let quote = "";
  for (let at = 0; at < line.length; at++) {
    const char = line.charAt(at);
    if (quote === "" ? char === '"' || char === "'" : char === quote) {
      quote = quote === "" ? char : "";
      word ??= "";
    } else if (char === "\\" && quote !== "'") {
      at += 1;
      word = (word ?? "") + line.charAt(at);
    } else if (char === "$" && quote === '"') {
      const [whole, braced, several, fallback, plain] = VARIABLE.exec(line.slice(at)) ?? ["$"];
      const text: string = (word ?? "") + (environment[braced ?? plain ?? ""] ?? fallback ?? "");
      words.push(...(several === undefined ? [text] : text.split(/\s+/)));
      word = words.pop() ?? "";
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
