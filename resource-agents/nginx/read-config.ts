import { isIP } from "node:net";
import { dirname, resolve } from "node:path";
import type {
  LogField,
  LogFormat,
  ServedFolder,
  ServedListener,
  ServedLog,
  ServedPage,
  ServedSource,
  ServedUdpListener,
} from "../../base/index.ts";
import { groupBy, recallWeakly, rememberFor } from "../../base/index.ts";
import {
  areUnchanged,
  type CertificatePair,
  canOpenFiles,
  type FileStamps,
  stampFile,
  withoutBrackets,
} from "../../linux/host-checks/index.ts";
import {
  type FoundBackend,
  type GatheredGroups,
  gatherGroups,
  originOf,
  parseBackend,
  showBackend,
} from "../../linux/web-checks/index.ts";
import { DISK, expandGlob } from "../server-process/expand-glob.ts";
import type { FileView } from "../server-process/file-access.ts";
import { findLocalTarget } from "../server-process/local-applications.ts";
import {
  joinListeners,
  joinLogs,
  toFolders,
  toLog,
  toPages,
} from "../server-process/served-parts.ts";
import type { NginxBuild } from "./build.ts";
import type { NginxSettings } from "./settings.ts";
import { findWrittenPaths, type NginxWrittenPaths } from "./written-paths.ts";

const CACHED_MAX = 64;
/** An include that includes itself would never end. */
const DEPTH_MAX = 20;
/** Directives for certificates with keys, which are compared by digest and not as plain files. */
const CERTIFICATE_NAMES = /^(?:(?:proxy|grpc|uwsgi)_)?ssl_certificate$/;
const FILE_NAMES: ReadonlySet<string> = new Set([
  "ssl_client_certificate",
  "ssl_trusted_certificate",
  "ssl_crl",
  "ssl_dhparam",
  "proxy_ssl_trusted_certificate",
  "proxy_ssl_crl",
  "grpc_ssl_trusted_certificate",
  "uwsgi_ssl_trusted_certificate",
  "auth_basic_user_file",
  "geoip_country",
  "geoip_city",
]);

/** A place where the server listens. `host` null: on all addresses of IPv4. */
export interface Listen {
  readonly host: string | null;
  readonly port: number;
  readonly isTls: boolean;
  readonly isHttp: boolean;
  readonly isUdp: boolean;
}

/** The status page of stub_status, and the name of its server block. */
export interface StatusPage {
  readonly url: URL;
  readonly host: string | null;
}

export interface NginxConfig extends GatheredGroups {
  /** In the order of reading. */
  readonly files: readonly string[];
  readonly pidFile: string;
  /** Null when it goes to standard error or to a log service. */
  readonly errorLog: string | null;
  readonly written: NginxWrittenPaths;
  /** The values of `daemon` and `master_process`; null: not set. */
  readonly daemon: string | null;
  readonly masterProcess: string | null;
  /** The values of `worker_connections` and `worker_rlimit_nofile`; NaN: not set. */
  readonly connectionsMax: number;
  readonly openFilesMax: number;
  readonly listens: readonly Listen[];
  /** The same places, with the pages that are passed on there. */
  readonly served: readonly ServedListener[];
  /** See `ServedParts`. */
  readonly applications: readonly string[];
  readonly accessLogs: readonly ServedLog[];
  readonly servedFolders: readonly ServedFolder[];
  readonly statusPage: StatusPage | null;
  readonly certificates: readonly CertificatePair[];
  /** Other files that the configuration names. */
  readonly namedFiles: readonly string[];
  /** Those of them with users and passwords, which it reads for each request. */
  readonly userFiles: readonly string[];
  readonly ticketKeys: readonly string[];
  readonly modules: readonly string[];
  readonly sources: readonly ServedSource[];
  /** Reads its directives again, unless they are still in memory: they are too many to keep. */
  readonly readTree: () => ReturnType<typeof readNginxTree>;
}

interface Reader {
  readonly view: FileView;
  readonly prefix: string;
  readonly folder: string;
  readonly files: string[];
  /** Stamps of folders and files, taken before they were read. */
  readonly stamps: Map<string, string | null>;
}

const cached = new Map<string, { readonly stamps: FileStamps; readonly config: NginxConfig }>();

/**
 * Reads the configuration without asking nginx, which would not print one that cannot start now
 * (because an address is not on this node). Cached until a file changes.
 */
export function readNginxConfig(settings: NginxSettings, build: NginxBuild): NginxConfig {
  const key = JSON.stringify([settings.configFile, settings.options, build.prefix, build.pidFile]);
  const known = cached.get(key);
  if (known !== undefined && areUnchanged(known.stamps)) return known.config;
  const tree = readNginxTree(settings, build);
  const { directives, ...reader } = tree;
  const readTree = recallWeakly(() => readNginxTree(settings, build), tree);
  const config = { ...summarize(directives, reader, build), readTree };
  if (cached.size >= CACHED_MAX) cached.clear();
  if (canOpenFiles()) cached.set(key, { stamps: reader.stamps, config });
  return config;
}

/** Reads all directives, with those of the included files in their places. */
export function readNginxTree(settings: NginxSettings, build: NginxBuild) {
  const reader: Reader = {
    view: DISK,
    prefix: optionValue(settings.options, "-p") ?? build.prefix,
    folder: dirname(settings.configFile),
    files: [],
    stamps: new Map(),
  };
  const ofFiles = readFileTree(settings.configFile, reader, 0);
  const ofOptions = parseNginxConfig(optionValue(settings.options, "-g") ?? "");
  return { ...reader, directives: [...ofOptions, ...ofFiles] };
}

/** The same for files that need not be in place. */
export function readNginxFiles(configFile: string, view: FileView): readonly Directive[] {
  const folder = dirname(configFile);
  return readFileTree(
    configFile,
    { view, prefix: folder, folder, files: [], stamps: new Map() },
    0,
  );
}

/** The places where the server listens for TCP. */
export function tcpListens({ listens }: NginxConfig): readonly Listen[] {
  return listens.filter(({ isUdp }) => !isUdp);
}

/** The places where the server listens for UDP, which is QUIC in the context `http`. */
export function udpListens({ listens }: NginxConfig): readonly ServedUdpListener[] {
  return listens.flatMap(({ host, port, isUdp, isHttp }) =>
    isUdp ? { host: host ?? "0.0.0.0", port, isQuic: isHttp } : [],
  );
}

/** The TCP places that get a socket: one on all addresses serves the single addresses too. */
export function boundListens(config: NginxConfig): readonly Listen[] {
  const all = tcpListens(config);
  return all.filter(({ host, port }) => {
    const wildcard = host?.includes(":") ? "::" : null;
    return host === wildcard || !all.some((each) => each.host === wildcard && each.port === port);
  });
}

/** The address at which this host reaches the socket. */
export function hostOfListen({ host }: Listen): string {
  return host === null ? "127.0.0.1" : host === "::" ? "::1" : host;
}

/** Parses the words after `listen`; null for a unix socket. Of a range, the first port counts. */
export function parseListen(args: readonly string[], isHttp: boolean): Listen | null {
  const [place = "", ...flags] = args;
  const match = /^(?:(\[[^\]]+\]|[^\s:]+):)?([0-9]{1,5})(?:-[0-9]+)?$/.exec(place);
  const hostOnly = /^(\[[^\]]+\]|[^\s:]*[^\s:0-9][^\s:]*|[0-9]+(?:\.[0-9]+){3})$/.exec(place);
  if (match === null && hostOnly === null) return null;
  const text = withoutBrackets((match ?? hostOnly)?.[1] ?? "");
  const host = text === "" || text === "*" || text === "0.0.0.0" ? null : text;
  const isTls = flags.includes("ssl") || flags.includes("quic");
  const isUdp = flags.includes("udp") || flags.includes("quic");
  return { host, port: Number(match?.[2] ?? 80), isTls, isHttp, isUdp };
}

function readFileTree(path: string, reader: Reader, depth: number): readonly Directive[] {
  if (depth > DEPTH_MAX) return [];
  // Each file counts once, however often it is included.
  if (!reader.stamps.has(path)) {
    reader.files.push(path);
    reader.stamps.set(path, stampFile(path));
  }
  const directives = parseNginxConfig(reader.view.readText(path), path);
  return directives.flatMap((each) => splice(each, reader, depth));
}

/** An include is replaced by what it includes. */
function splice(directive: Directive, reader: Reader, depth: number): readonly Directive[] {
  const { name, args, block } = directive;
  if (name === "include" && args[0] !== undefined) {
    const { paths, folders } = expandGlob(resolve(reader.folder, args[0]), reader.view);
    for (const folder of folders) reader.stamps.set(folder, stampFile(folder));
    return paths.flatMap((path) => readFileTree(path, reader, depth + 1));
  }
  if (block === null) return [directive];
  return [{ name, args, block: block.flatMap((each) => splice(each, reader, depth)) }];
}

function summarize(
  directives: readonly Directive[],
  reader: Reader,
  build: NginxBuild,
): Omit<NginxConfig, "readTree"> {
  const main = (name: string): string | null =>
    directives.find((each) => each.name === name)?.args[0] ?? null;
  const ofPrefix = (path: string): string => resolve(reader.prefix, path);
  const ofFolder = (path: string): string => resolve(reader.folder, path);
  const errorLog = main("error_log") ?? build.errorLog;
  const all = [...walk(directives)];
  const named = all.filter(({ name }) => FILE_NAMES.has(name)).flatMap(({ args }) => args[0] ?? []);
  const pidFile = main("pid");
  return {
    files: reader.files,
    pidFile: pidFile === null ? build.pidFile : ofPrefix(pidFile),
    errorLog: /^(?:stderr|syslog:|memory:)/.test(errorLog) ? null : ofPrefix(errorLog),
    written: findWrittenPaths(all, build, reader.prefix),
    daemon: main("daemon"),
    masterProcess: main("master_process"),
    connectionsMax: Number(all.find(({ name }) => name === "worker_connections")?.args[0]),
    openFilesMax: Number(main("worker_rlimit_nofile") ?? Number.NaN),
    listens: findListens(directives),
    ...findServed(directives, { parseListen, ofPrefix, accessLog: build.accessLog }),
    servedFolders: findFolders(blocksNamed(directives, "http").flat(), build, ofPrefix),
    applications: all.flatMap(({ name, args: [target = ""], block }) =>
      PASSES.test(name) || (name === "server" && block === null) ? findLocalTarget(target) : [],
    ),
    statusPage: findStatusPage(directives),
    certificates: findCertificates(directives, ofFolder),
    namedFiles: [...new Set(named.filter((path) => !path.includes("$")).map(ofFolder))],
    ticketKeys: all.flatMap(({ name, args }) =>
      name === "ssl_session_ticket_key" ? args.map(ofFolder) : [],
    ),
    userFiles: all.flatMap(({ name, args }) =>
      name === "auth_basic_user_file" ? args.map(ofFolder) : [],
    ),
    modules: all.filter(({ name }) => name === "load_module").flatMap(({ args }) => args[0] ?? []),
  };
}

function* walk(directives: readonly Directive[]): Generator<Directive> {
  for (const each of directives) {
    yield each;
    if (each.block !== null) yield* walk(each.block);
  }
}

function serversOf(directives: readonly Directive[], context: "http" | "stream" | "mail") {
  return directives
    .filter(({ name }) => name === context)
    .flatMap(({ block }) => block ?? [])
    .filter(({ name }) => name === "server")
    .map(({ block }) => block ?? []);
}

function findListens(directives: readonly Directive[]): Listen[] {
  const found = (["http", "stream", "mail"] as const).flatMap((context) =>
    serversOf(directives, context).flatMap((server) => listensOf(server, context === "http")),
  );
  const byPlace = new Map(
    found.map((each) => [JSON.stringify([each.host, each.port, each.isUdp]), each]),
  );
  return [...byPlace.values()];
}

function listensOf(server: readonly Directive[], isHttp: boolean): Listen[] {
  const given = server.filter(({ name }) => name === "listen");
  if (given.length === 0 && isHttp) {
    return [{ host: null, port: 80, isTls: false, isHttp, isUdp: false }];
  }
  return given.flatMap(({ args }) => parseListen(args, isHttp) ?? []);
}

/** The first location with stub_status, at the first TCP socket of its server block. */
function findStatusPage(directives: readonly Directive[]): StatusPage | null {
  for (const server of serversOf(directives, "http")) {
    const path = findStatusPath(server);
    const listen = listensOf(server, true).find(({ isUdp }) => !isUdp);
    const isProxied = server.some(({ args }) => args.includes("proxy_protocol"));
    if (path === null || listen === undefined || isProxied) continue;
    const name = server.find((each) => each.name === "server_name")?.args[0] ?? "";
    const text = `${originOf(hostOfListen(listen), listen)}${path}`;
    if (!URL.canParse(text)) continue;
    return { url: new URL(text), host: /^[\w-][\w.-]*$/.test(name) ? name : null };
  }
  return null;
}

function findStatusPath(block: readonly Directive[]): string | null {
  for (const { name, args, block: inner } of block) {
    if (name !== "location" || inner === null) continue;
    const path = args.at(-1) ?? "";
    const isOn = inner.some((each) => each.name === "stub_status" && each.args[0] !== "off");
    // A page behind an expression has no fixed address.
    if (isOn && path.startsWith("/") && !/^~/.test(args[0] ?? "")) return path;
    const nested = findStatusPath(inner);
    if (nested !== null) return nested;
  }
  return null;
}

/** Certificates with their keys, which follow them in the same block in the same order. */
function findCertificates(
  directives: readonly Directive[],
  toPath: (path: string) => string,
): CertificatePair[] {
  const pairs = new Map<string, CertificatePair>();
  for (const block of blocksOf(directives)) {
    for (const name of new Set(block.map((each) => each.name))) {
      if (!CERTIFICATE_NAMES.test(name)) continue;
      const values = (wanted: string): string[] =>
        block.filter((each) => each.name === wanted).flatMap(({ args }) => args[0] ?? []);
      const keys = values(`${name}_key`);
      for (const [at, certificate] of values(name).entries()) {
        const key = keys[at] ?? null;
        // A name with a variable is read at each handshake; engines and data are not files.
        if (/[$]|^(?:data|engine|store):/.test(certificate + (key ?? ""))) continue;
        const keyFile = key === null ? null : toPath(key);
        const pair = { certificateFile: toPath(certificate), keyFile };
        pairs.set(JSON.stringify(pair), pair);
      }
    }
  }
  return [...pairs.values()];
}

function* blocksOf(directives: readonly Directive[]): Generator<readonly Directive[]> {
  yield directives;
  for (const { block } of directives) if (block !== null) yield* blocksOf(block);
}

function optionValue(options: readonly string[], option: string): string | null {
  const at = options.indexOf(option);
  if (at >= 0) return options[at + 1] ?? null;
  return options.find((each) => each.startsWith(option))?.slice(option.length) ?? null;
}

// The listeners of nginx, the paths that they pass on, their backends, limits and logs.

const PASSES = /^(?:proxy|grpc|fastcgi|uwsgi|scgi|memcached)_pass$/;
/** Those that answer a plain request. */
const ASKED_PASSES = /^(?:proxy|fastcgi|uwsgi|scgi)_pass$/;
const COMBINED =
  '$remote_addr - $remote_user [$time_local] "$request" $status $body_bytes_sent ' +
  '"$http_referer" "$http_user_agent"';
const FIELDS: readonly (readonly [RegExp, LogField])[] = [
  [/^status$/, "status"],
  [/^(?:realip_)?remote_addr$/, "client"],
  [/^request$/, "request"],
  [/^request_method$/, "method"],
  [/^(?:request_uri|uri|document_uri)$/, "path"],
  [/^(?:host|server_name|http_host)$/, "site"],
  [/^http_user_agent$/, "agent"],
  [
    /^(?:remote_user|proxy_add_x_|request_body$|ssl_client_|cookie_|(?:sent_|upstream_)?http_)/,
    "text",
  ],
  [/^upstream_/, "list"],
];
/** The spacing of requests where only their number at a time is limited. */
const CONNECTION_LIMIT_MS = 250;

type Block = readonly Directive[];

interface Surroundings {
  readonly parseListen: (
    args: readonly string[],
    isHttp: boolean,
  ) => { host: string | null; port: number; isTls: boolean; isUdp: boolean } | null;
  readonly ofPrefix: (path: string) => string;
  /** The log of a configuration that names none. */
  readonly accessLog: string;
}

/** Finds all that the service watch needs in the directives of the main context. */
export function findServed(
  directives: Block,
  around: Surroundings,
): GatheredGroups & {
  served: readonly ServedListener[];
  accessLogs: readonly ServedLog[];
  sources: readonly ServedSource[];
} {
  const logs: (ServedLog | null)[] = [];
  const lateLogs = new Set(listLateLogs(directives).map(around.ofPrefix));
  const members: FoundBackend[] = [];
  const sources: ServedSource[] = [];
  const all = (["http", "stream", "mail"] as const).flatMap((context) => {
    const outer = blocksNamed(directives, context).flat();
    const isHttp = context === "http";
    const servers = blocksNamed(outer, "server");
    const upstreams = new Set(named(outer, "upstream").map(({ args }) => args[0] ?? ""));
    members.push(...listBackends({ outer, servers, upstreams, isHttp }));
    const backendsOf = new Map(
      named(outer, "upstream").map(({ args, block }) => [args[0], named(block ?? [], "server")]),
    );
    const hasPool = [...backendsOf.values()].some(
      (own) => own.length > 1 || /^[a-z]/i.test(own[0]?.args[0] ?? ""),
    );
    const toPage = (
      path: string,
      scopes: readonly Block[],
      isExact = false,
    ): readonly ServedPage[] => {
      const site = named(scopes[1] ?? [], "server_name")[0]?.args[0] ?? "";
      const pass = scopes.at(-1)?.find(({ name }) => PASSES.test(name));
      const target = pass && targetOf(pass, upstreams);
      const group = typeof target === "object" && target !== null ? showBackend(target) : target;
      const log = isHttp ? findLog(scopes, around, lateLogs) : null;
      logs.push(log);
      sources.push(...findSource(pass, scopes, group));
      const backends = backendsOf.get(group ?? "") ?? [];
      const limits = {
        spacingMs: findSpacingMs(scopes),
        connectionsMax: findConnectionsMax(backends),
      };
      // nginx ejects a backend whenever there is another. A name may have several addresses.
      const isNamed = typeof target === "object" && target !== null && isIP(target.host) === 0;
      return toPages(site, path, {
        group: group ?? null,
        isPassed: pass !== undefined && !isLocalGateway(pass, backends),
        log,
        canEject: hasPool || isNamed,
        isExact,
        isCached: isCachedForAllNames(scopes),
        ...limits,
      });
    };
    return servers.flatMap((server) => {
      const passed = listPassed([outer, server]).flatMap(({ path, scopes, isExact }) =>
        toPage(path, scopes, isExact),
      );
      const pages = passed.length > 0 ? passed : toPage("/", [outer, server]);
      const given = named(server, "listen").map(({ args }) => args);
      return (given.length === 0 && isHttp ? [["80"]] : given).flatMap((args) => {
        const listen = around.parseListen(args, isHttp);
        if (listen === null || listen.isUdp) return [];
        const isPlainHttp2 = args.includes("http2") && !listen.isTls;
        const isAsked = isHttp && !args.includes("proxy_protocol") && !isPlainHttp2;
        const speaks = isAsked ? (listen.isTls ? "https" : "http") : "tcp";
        const host = args.includes("ipv6only=off") ? "*" : (listen.host ?? "0.0.0.0");
        return [{ host, port: listen.port, speaks, pages } as const];
      });
    });
  });
  const groups = gatherGroups(members);
  return { served: joinListeners(all), accessLogs: joinLogs(logs), ...groups, sources };
}

/** True if the backend learns the name of a site, and the cache's key lacks it, as by default. */
function isCachedForAllNames(scopes: readonly Block[]): boolean {
  const hasName = (name: string): boolean =>
    inherited(scopes, name).some(({ args }) => /\$\{?(?:http_)?host\b/.test(args.join(" ")));
  const zone = inherited(scopes, "proxy_cache")[0]?.args[0] ?? "off";
  return zone !== "off" && hasName("proxy_set_header") && !hasName("proxy_cache_key");
}

const SOURCE_VARIABLES: ReadonlyMap<string, string> = new Map([
  ["$remote_addr", "client"],
  ["$server_addr", "listener"],
]);

/** The innermost `proxy_bind`, or its relative for another kind of `pass`. */
function findSource(
  pass: Directive | undefined,
  scopes: readonly Block[],
  group: string | null | undefined,
): readonly ServedSource[] {
  const name = pass?.name.replace(/_pass$/, "_bind") ?? "";
  const { args = [] } = scopes.flatMap((scope) => named(scope, name)).at(-1) ?? {};
  const given = (args[0] ?? "").replace(/^\[(.*)\].*|^([^:]*):[^:]*$/, "$1$2");
  const other = args[1] === "transparent" ? "client" : undefined;
  const address = isIP(given) === 0 ? (SOURCE_VARIABLES.get(given) ?? other) : given;
  return group && address ? [{ group, address, line: [name, ...args].join(" ") }] : [];
}

/** True for FastCGI and its relatives, if the application runs on this host. */
function isLocalGateway(pass: Directive, backends: Block): boolean {
  const isLocal = ({ args: [target = ""] }: Directive) => findLocalTarget(target).length > 0;
  const targets = backends.length > 0 ? backends : [pass];
  return /^(?:fastcgi|uwsgi|scgi)_pass$/.test(pass.name) && targets.every(isLocal);
}

/** Each site looks its settings up in the block that has all sites. */
const groupByName = rememberFor((block: Block) => groupBy(block, ({ name }) => name));
const INDEXED_MIN = 50;

function named(block: Block, wanted: string): Block {
  if (block.length < INDEXED_MIN) return block.filter(({ name }) => name === wanted);
  return groupByName(block).get(wanted) ?? [];
}

function blocksNamed(block: Block, wanted: string): readonly Block[] {
  return named(block, wanted).map((one) => one.block ?? []);
}

/** The directives of the innermost scope that has any of this name: they replace the outer ones. */
function inherited(scopes: readonly Block[], wanted: string): Block {
  return scopes.map((scope) => named(scope, wanted)).findLast(({ length }) => length > 0) ?? [];
}

/** Locations with a fixed path that pass requests on, each with the blocks that it lies in. */
function listPassed(
  outer: readonly Block[],
): { path: string; scopes: readonly Block[]; isExact: boolean }[] {
  return named(outer.at(-1) ?? [], "location").flatMap(({ args, block }) => {
    if (block === null || /^~/.test(args[0] ?? "")) return [];
    const scopes = [...outer, block];
    const has = (wanted: RegExp): boolean => block.some(({ name }) => wanted.test(name));
    const isAsked = has(ASKED_PASSES) && !has(/^internal$/);
    return [
      ...(isAsked ? [{ path: args.at(-1) ?? "", scopes, isExact: args[0] === "=" }] : []),
      ...listPassed(scopes),
    ];
  });
}

/** The upstream or the single backend of a pass; null: a variable or a unix socket. */
function targetOf({ args }: Directive, upstreams: ReadonlySet<string>) {
  const [, scheme = "", place = ""] = /^(?:(\w+):\/\/)?([^/]*)/.exec(args[0] ?? "") ?? [];
  return upstreams.has(place) ? place : parseBackend(place, /s$/.test(scheme) ? 443 : 80);
}

/** The servers of each upstream that are not marked as down, and targets outside of upstreams. */
function listBackends(context: {
  readonly outer: Block;
  readonly servers: readonly Block[];
  readonly upstreams: ReadonlySet<string>;
  readonly isHttp: boolean;
}): readonly FoundBackend[] {
  const { outer, servers, upstreams, isHttp } = context;
  const passesOf = (block: Block): Block =>
    block.flatMap((one) => (PASSES.test(one.name) ? [one] : passesOf(one.block ?? [])));
  const targets = servers.flatMap((server) => {
    const isUdp = named(server, "listen").every(({ args }) => args.includes("udp"));
    return passesOf(server).map((pass) => ({ target: targetOf(pass, upstreams), isUdp }));
  });
  const speaksOf = (users: Readonly<typeof targets>): Pick<FoundBackend, "speaks"> => {
    if (isHttp) return {};
    return { speaks: users.length > 0 && users.every(({ isUdp }) => isUdp) ? "udp" : "tcp" };
  };
  const byTarget = groupBy(targets, ({ target }) => target);
  const ofUpstreams = named(outer, "upstream").flatMap(({ args: [group = ""], block }) => {
    const speaks = speaksOf(byTarget.get(group) ?? []);
    return named(block ?? [], "server").flatMap(({ args }) => {
      const backend = args.includes("down") ? null : parseBackend(args[0] ?? "", 80);
      const hasOwnResolver = args.includes("resolve");
      return backend === null ? [] : [{ ...backend, group, hasOwnResolver, ...speaks }];
    });
  });
  const direct = targets.flatMap((one) =>
    typeof one.target === "string" || one.target === null
      ? []
      : [{ ...one.target, group: null, ...speaksOf([one]) }],
  );
  // A value without a port may be a name of an upstream, a flag, or a part of an address.
  const mapped = listPassedValues(outer).flatMap(({ value, variable }) => {
    const place = /^(?:\w+:\/\/)?([^/]*)/.exec(value)?.[1] ?? "";
    const backend = variable === null ? null : parseBackend(place, null);
    return backend === null
      ? []
      : [
          {
            ...backend,
            group: variable,
            hasOwnResolver: isIP(backend.host) === 0,
            ...speaksOf([]),
          },
        ];
  });
  return [...ofUpstreams, ...direct, ...mapped];
}

/**
 * The words that say where requests go: the target of each pass, and the values of the variables in
 * its host part. `variable`: the `map` that has the value; null: it stands in another line.
 */
export function listPassedValues(outer: Block) {
  const all = [...blocksOf(outer)].flat();
  const definitions = groupBy(
    all.filter(({ name }) => ["map", "geo", "split_clients", "set"].includes(name)),
    ({ name, args }) => (name === "set" ? args[0] : args.at(-1)) ?? "",
  );
  const found = all
    .filter(({ name }) => PASSES.test(name))
    .map((line): { line: Directive; value: string; variable: string | null } => {
      return { line, value: line.args[0] ?? "", variable: null };
    });
  const followed = new Set<string>();
  // The list grows while it is walked, and each variable is followed once.
  for (const { value } of found) {
    const [, name] = /^(?:\w+:\/\/|\$scheme:\/\/)?\$\{?(\w+)/.exec(value) ?? [];
    const variable = `$${name}`;
    if (followed.has(variable)) continue;
    for (const one of definitions.get(variable) ?? []) {
      if (one.block === null) found.push({ line: one, value: one.args[1] ?? "", variable: null });
      for (const line of one.block ?? []) found.push({ line, value: line.args[0] ?? "", variable });
    }
    followed.add(variable);
  }
  return found;
}

/** The lowest `max_conns` of the servers of an upstream; null: none has a limit. */
function findConnectionsMax(servers: Block): number | null {
  const words = servers.flatMap(({ args }) => args.filter((word) => word.startsWith("max_conns=")));
  const limits = words.map((word) => Number(word.split("=")[1])).filter((limit) => limit > 0);
  return limits.length === 0 ? null : Math.min(...limits);
}

/** The spools of uploads and of proxied answers, and the document roots. */
function findFolders(http: Block, build: NginxBuild, ofPrefix: (path: string) => string) {
  const listValues = (block: Block, wanted: RegExp, place = ""): string[] =>
    block.flatMap(({ name, args, block: inner }) => {
      if (inner !== null) {
        const prefix = /^~|^=/.test(args[0] ?? "") ? "" : (args.at(-1) ?? "");
        return listValues(
          inner,
          wanted,
          name === "location" && prefix.startsWith("/") ? prefix : "",
        );
      }
      return wanted.test(name) ? ofPrefix((args[0] ?? "") + (name === "root" ? place : "")) : [];
    });
  const spools = ["client_body", "proxy"].flatMap((kind) => {
    const given = listValues(http, new RegExp(`^${kind}_temp_path$`));
    const option = `--http-${kind.replace("_", "-")}-temp-path=`;
    const built = build.options.find((word) => word.startsWith(option))?.slice(option.length);
    return given.length > 0 ? given : ofPrefix(built ?? `${kind}_temp`);
  });
  return [
    ...toFolders(spools, "spool"),
    ...toFolders(listValues(http, /^(?:root|alias)$/), "documents"),
  ];
}

/** The time between two requests at the lowest rate that applies; null: there is no limit. */
function findSpacingMs(scopes: readonly Block[]): number | null {
  const zones = named(scopes[0] ?? [], "limit_req_zone").map(({ args }) => args.join(" "));
  const spacings = inherited(scopes, "limit_req").map(({ args }) => {
    const zone = args.find((word) => word.startsWith("zone="));
    const own = zones.find((text) => text.includes(`${zone}:`)) ?? "";
    const [, count = "1", unit] = /rate=(\d+)r\/([sm])/.exec(own) ?? [];
    return Math.ceil((unit === "m" ? 60_000 : 1000) / Math.max(1, Number(count)));
  });
  if (inherited(scopes, "limit_conn").length > 0) spacings.push(CONNECTION_LIMIT_MS);
  return spacings.length === 0 ? null : Math.max(...spacings);
}

/** Logs that are written late. A buffer belongs to the file, whichever directive asks for it. */
function listLateLogs(directives: Block): readonly string[] {
  return directives.flatMap(({ name, args: [file = "", ...flags], block }) => {
    if (block !== null) return listLateLogs(block);
    const has = (wanted: RegExp): boolean => flags.some((flag) => wanted.test(flag));
    const isLate = has(/^gzip(?:=|$)/) || (has(/^buffer=/) && !has(/^flush=(?:1s?|\d{1,3}ms)$/));
    return name === "access_log" && isLate ? file : [];
  });
}

/** The first log that is a file with a fixed name, and gets every request within a second. */
function findLog(
  scopes: readonly Block[],
  around: Surroundings,
  lateLogs: ReadonlySet<string>,
): ServedLog | null {
  const given = inherited(scopes, "access_log").map(({ args }) => args);
  if (given.some(([file]) => file === "off")) return null;
  for (const [file = "", name = "combined", ...flags] of given[0] ? given : [[around.accessLog]]) {
    if (/^syslog:|\$/.test(file) || lateLogs.has(around.ofPrefix(file))) continue;
    if (flags.some((flag) => flag.startsWith("if="))) continue;
    const own = named(scopes[0] ?? [], "log_format").find(({ args }) => args[0] === name);
    const words = own?.args.slice(1).filter((word) => !word.startsWith("escape="));
    const parts = (words?.join("") ?? COMBINED).replaceAll("\\t", "\t").split(/\$(\{\w+\}|\w+)/);
    const format = parts.flatMap((part, at): LogFormat => {
      if (at % 2 === 0) return part === "" ? [] : [part];
      const variable = part.replace(/[{}]/g, "");
      if (variable === "time_local") return [{ field: "word" }, " ", { field: "word" }];
      return [{ field: FIELDS.find(([form]) => form.test(variable))?.[1] ?? "word" }];
    });
    const log = toLog(around.ofPrefix(file), format);
    if (log !== null) return log;
  }
  return null;
}

/** One directive of an nginx configuration. `block` is null for one that ends with a semicolon. */
export interface Directive {
  readonly name: string;
  readonly args: readonly string[];
  readonly block: readonly Directive[] | null;
  /** `FILE:LINE` of a directive without a block. */
  readonly place?: string;
}

interface Token {
  readonly kind: "word" | "end" | "open" | "close";
  /** The index at which a word begins. */
  readonly at?: number;
  readonly text: string;
}

/** Blocks whose content is not nginx's own language. */
const FOREIGN_BLOCK = /_by_lua_block$/;

/**
 * Parses the text of one file, as far as it is well formed: nginx itself tells what is wrong with a
 * configuration, and this tells only what a good one says. Braces that do not match end it early.
 */
export function parseNginxConfig(text: string, file?: string): readonly Directive[] {
  let [line, lineEndsAt] = [1, endOfLine(text, 0)];
  const root: Directive[] = [];
  const open: Directive[][] = [root];
  let words: string[] = [];
  for (const token of tokenize(text)) {
    const inside = open.at(-1);
    if (inside === undefined) break;
    const [name, ...args] = words;
    switch (token.kind) {
      case "word":
        for (; name === undefined && lineEndsAt < (token.at ?? 0); line++) {
          lineEndsAt = endOfLine(text, lineEndsAt + 1);
        }
        words.push(token.text);
        continue;
      case "end":
        if (name !== undefined)
          inside.push({ name, args, block: null, ...(file && { place: `${file}:${line}` }) });
        break;
      case "open": {
        const block: Directive[] = [];
        if (name !== undefined) inside.push({ name, args, block });
        open.push(block);
        break;
      }
      case "close":
        open.pop();
        break;
    }
    words = [];
  }
  return root;
}

function* tokenize(text: string): Generator<Token> {
  let at = 0;
  let isFirst = true;
  let isForeign = false;
  while (at < text.length) {
    const char = text.charAt(at);
    if (/\s/.test(char)) at += 1;
    else if (char === "#") at = endOfLine(text, at);
    else if (char === ";" || char === "}") {
      yield { kind: char === ";" ? "end" : "close", text: char };
      at += 1;
      isFirst = true;
    } else if (char === "{") {
      yield { kind: "open", text: char };
      at += 1;
      isFirst = true;
      if (isForeign) at = endOfForeign(text, at);
      isForeign = false;
    } else {
      const word = readWord(text, at);
      if (isFirst) isForeign = FOREIGN_BLOCK.test(word.text);
      isFirst = false;
      yield { kind: "word", text: word.text, at };
      at = word.endsAt;
    }
  }
}

/** A word, quoted or not. A backslash keeps the next character; `${` opens a variable's name. */
function readWord(text: string, from: number): { readonly text: string; readonly endsAt: number } {
  const first = text.charAt(from);
  const quote = first === '"' || first === "'" ? first : null;
  let at = quote === null ? from : from + 1;
  let word = "";
  while (at < text.length) {
    const char = text.charAt(at);
    if (char === "\\") {
      const next = text.charAt(at + 1);
      word += /["'\\]/.test(next) ? next : `\\${next}`;
      at += 2;
      continue;
    }
    if (quote !== null ? char === quote : /[\s;{}]/.test(char)) {
      return { text: word, endsAt: quote === null ? at : at + 1 };
    }
    const variable =
      quote === null && char === "$" ? /^\$\{\w+\}/.exec(text.slice(at, at + 80)) : null;
    word += variable === null ? char : variable[0];
    at += variable === null ? 1 : variable[0].length;
  }
  return { text: word, endsAt: at };
}

function endOfLine(text: string, from: number): number {
  const end = text.indexOf("\n", from);
  return end < 0 ? text.length : end;
}

/** The index of the brace that closes the block. */
function endOfForeign(text: string, from: number): number {
  let depth = 1;
  for (let at = from; at < text.length; at++) {
    if (text.charAt(at) === "{") depth += 1;
    if (text.charAt(at) === "}") depth -= 1;
    if (depth === 0) return at;
  }
  return text.length;
}
