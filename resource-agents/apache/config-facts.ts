/** The facts that decide whether a server could start and where it shows its status. */

import { isIP } from "node:net";
import { dirname, isAbsolute, join } from "node:path";
import {
  groupBy,
  type LogField,
  type LogFormat,
  type ServedFolder,
  type ServedListener,
  type ServedLog,
  type ServedPage,
  type ServedSource,
} from "../../base/index.ts";
import type { CertificatePair, WantedPort } from "../../linux/host-checks/index.ts";
import {
  type Backend,
  type FoundBackend,
  type GatheredGroups,
  gatherGroups,
  parseBackend,
  showBackend,
} from "../../linux/web-checks/index.ts";
import { findLocalTarget } from "../server-process/local-applications.ts";
import {
  joinListeners,
  joinLogs,
  toFolders,
  toLog,
  toPages,
} from "../server-process/served-parts.ts";
import type { Directive, Section } from "./directives.ts";
import { findDomainStores } from "./managed-domains.ts";

/** One Listen directive. `host` is null when it listens on all addresses. */
export interface Listen {
  readonly host: string | null;
  readonly port: number;
  readonly isTls: boolean;
  /** True: it listens on all IPv4 addresses, but not on IPv6. False by default. */
  readonly isIpv4Only?: boolean;
}

/** The place where the server shows its status. `vhost` is null when every virtual host does. */
export interface StatusPage {
  readonly path: string;
  readonly vhost: {
    readonly address: string;
    readonly serverName: string | null;
    readonly isTls: boolean;
  } | null;
}

/** The facts in the directives, in their order. Paths are absolute. */
export interface ConfigFacts extends GatheredGroups {
  readonly listens: readonly Listen[];
  /** The same places, with the pages that are passed on there. */
  readonly served: readonly ServedListener[];
  readonly accessLogs: readonly ServedLog[];
  readonly servedFolders: readonly ServedFolder[];
  readonly statusPages: readonly StatusPage[];
  readonly certificatePairs: readonly CertificatePair[];
  /** Those that a start loads: TLS is on where they apply. */
  readonly loadedPairs: readonly CertificatePair[];
  /** True: a person is asked for the pass phrase of a key, on a terminal or through systemd. */
  readonly asksForPassPhrase: boolean;
  /** Other certificate files: chains, authorities, and a proxy's client certificates. */
  readonly otherCertificates: readonly string[];
  /** The folders in which mod_md may keep its certificates. */
  readonly domainStores: readonly string[];
  readonly ticketKeys: readonly string[];
  /** `file:line` of each virtual host that has TLS but no certificate. */
  readonly withoutCertificate: readonly string[];
  /** See `ServedParts`. */
  readonly applications: readonly string[];
  /** Hosts that are proxied to. */
  readonly members: readonly string[];
  readonly sources: readonly ServedSource[];
  /** Folders whose files are included by a pattern, even if nothing matches yet. */
  readonly includedFolders: readonly string[];
  /** True when a balancer is used that names no method of its own. */
  readonly usesDefaultMethod: boolean;
}

const OTHER_CERTIFICATES: ReadonlySet<string> = new Set([
  "sslcertificatechainfile",
  "sslcacertificatefile",
  "sslcadnrequestfile",
  "sslproxycacertificatefile",
  "sslproxymachinecertificatefile",
  "sslproxymachinecertificatechainfile",
]);
/** The default, and the programs that Debian and RHEL configure. */
const ASKING_DIALOG = /^builtin$|\/ask-for-passphrase$|\/httpd-ssl-pass-dialog$/i;
const BACKEND_DIRECTIVES: ReadonlySet<string> = new Set([
  "balancermember",
  "proxypass",
  "proxypassmatch",
]);
const BACKEND_URL = /^(?:https?|wss?|h2c?|ajp|s?cgi|fcgi|uwsgi):\/\/(\[[^\]]+\]|[^/:[\]$%]+)/i;

/** Modules that run an application inside of the server. */
const CODE_MODULE = /^(php|wsgi|perl|passenger|fcgid)\d*_module$/;
const BALANCER = /^balancer:\/\/([^/]+)/i;

export function findConfigFacts(
  directives: readonly Directive[],
  serverRoot: string,
  modules: ReadonlySet<string>,
): ConfigFacts {
  const absolute = (path: string): string => (isAbsolute(path) ? path : join(serverRoot, path));
  const isFile = (word: string): boolean => word !== "" && !/^(?:-|[a-z0-9]+:)/i.test(word);
  const byVhost = groupBy(directives, (each) => vhostOf(each)?.id ?? "");
  const scopes = [...byVhost.values()];
  const certificates = modules.has("ssl_module") ? scopes.map(tlsOf(directives)) : [];
  const pairsOf = (hosts: typeof certificates): CertificatePair[] =>
    uniquePairs(
      hosts
        .flatMap(({ pairs }) => pairs)
        .filter(({ certificateFile, keyFile }) => isFile(certificateFile) && isFile(keyFile ?? "/"))
        .map(({ certificateFile, keyFile, chainFile }) => ({
          certificateFile: absolute(certificateFile),
          keyFile: keyFile === null ? null : absolute(keyFile),
          ...(chainFile !== undefined && { chainFile: absolute(chainFile) }),
        })),
    );
  const dialog = directives.findLast(({ name }) => name === "sslpassphrasedialog")?.args[0];
  const listens = directives.flatMap(({ name, args }) =>
    name === "listen" ? (parseListen(args.join(" ")) ?? []) : [],
  );
  return {
    listens,
    ...findServed(listens, byVhost, absolute),
    statusPages: findStatusPages(directives),
    certificatePairs: pairsOf(certificates),
    loadedPairs: pairsOf(certificates.filter(({ isLoaded }) => isLoaded)),
    asksForPassPhrase: ASKING_DIALOG.test(dialog ?? "builtin"),
    otherCertificates: unique(
      directives
        .filter(({ name, args }) => OTHER_CERTIFICATES.has(name) && isFile(args[0] ?? ""))
        .map(({ args }) => absolute(args[0] ?? "")),
    ),
    domainStores: findDomainStores(directives, serverRoot),
    ticketKeys: directives.flatMap(({ name, args }) =>
      name === "sslsessionticketkeyfile" ? args.map(absolute) : [],
    ),
    // A server that fetches its certificates itself has none in its files.
    withoutCertificate: modules.has("md_module")
      ? []
      : certificates.flatMap(({ place }) => (place === null ? [] : [place])),
    members: unique(directives.flatMap(backendOf)),
    applications: findApplications(directives, modules),
    ...findBackendGroups(directives),
    sources: findSources(directives),
    includedFolders: unique(
      directives
        .filter(({ name }) => name === "include" || name === "includeoptional")
        .map(({ args }) => absolute(folderOf(args[0] ?? ""))),
    ),
    usesDefaultMethod: usesDefaultMethod(directives),
  };
}

function findApplications(directives: readonly Directive[], modules: ReadonlySet<string>) {
  const passing = directives.filter(
    ({ name }) => BACKEND_DIRECTIVES.has(name) || name === "sethandler",
  );
  const running = [...modules].flatMap((name) => CODE_MODULE.exec(name)?.[1] ?? []);
  return [
    ...passing.flatMap(({ args }) => args.flatMap(findLocalTarget)),
    ...running.map((name) => `mod_${name}`),
  ];
}

/** Parses the words after `Listen`: `80`, `10.0.0.1:80`, `[::1]:80`, with a protocol or not. */
export function parseListen(words: string): Listen | null {
  const match = /^(?:\[([^\]]+)\]:|([^\s:]+):)?([0-9]{1,5})(?:\s+(\S+))?\s*$/.exec(words.trim());
  if (match === null) return null;
  const host = match[1] ?? match[2] ?? null;
  const port = Number(match[3]);
  const isAny = host === "*" || host === "0.0.0.0" || host === "::";
  const isTls = match[4]?.toLowerCase() === "https" || (match[4] === undefined && port === 443);
  const family = host === "0.0.0.0" ? { isIpv4Only: true } : {};
  return { host: isAny ? null : host, port, isTls, ...family };
}

/** A Listen directive in the form that the checks of ports take. */
export function toWantedPort({ host, port, isIpv4Only }: Listen): WantedPort {
  return { ip: isIpv4Only === true ? "0.0.0.0" : host, port };
}

/** The deepest folder of a pattern that has no wildcard. */
function folderOf(pattern: string): string {
  return dirname(pattern.replace(/[*?[].*$/, "x"));
}

function vhostOf({ sections }: Directive): Section | null {
  return sections.find(({ name }) => name === "virtualhost") ?? null;
}

/** Certificates and keys are inherited from the main server, independently of each other. */
function tlsOf(all: readonly Directive[]) {
  const main = all.filter((directive) => vhostOf(directive) === null);
  return (scope: readonly Directive[]) => {
    const own = (name: string, group: readonly Directive[]): string[] =>
      group.flatMap((each) => (each.name === name ? [each.args[0] ?? ""] : []));
    const inherited = (name: string): string[] => {
      const ofScope = own(name, scope);
      return ofScope.length > 0 ? ofScope : own(name, main);
    };
    const keys = inherited("sslcertificatekeyfile");
    const chainFile = inherited("sslcertificatechainfile").at(-1);
    const pairs = inherited("sslcertificatefile").map((certificateFile, at) => ({
      certificateFile,
      keyFile: keys[at] ?? null,
      ...(chainFile !== undefined && { chainFile }),
    }));
    const engine = scope.filter(({ name }) => name === "sslengine").at(-1);
    const isOn = /^(?:on|optional)$/i.test(engine?.args[0] ?? "");
    // Without SSLEngine a host has TLS if the main server has, or by its port.
    const isHttps = scope.some((each) => vhostOf(each)?.args.some((arg) => arg.endsWith(":443")));
    const isLoaded =
      (inherited("sslengine").at(-1) ?? (isHttps ? "on" : "off")).toLowerCase() !== "off";
    return { pairs, isLoaded, place: isOn && pairs.length === 0 ? (engine?.place ?? "") : null };
  };
}

function findStatusPages(directives: readonly Directive[]): StatusPage[] {
  return directives.flatMap((directive): StatusPage[] => {
    const { name, args, sections } = directive;
    if (name !== "sethandler" || args[0] !== "server-status") return [];
    const path = sections.findLast((section) => section.name === "location")?.args[0];
    if (path === undefined || !path.startsWith("/")) return [];
    const vhost = vhostOf(directive);
    if (vhost === null) return [{ path, vhost: null }];
    const inside = directives.filter((each) => vhostOf(each)?.id === vhost.id);
    const argument = (wanted: string) => inside.find((each) => each.name === wanted)?.args[0];
    const isTls = /^(?:on|optional)$/i.test(argument("sslengine") ?? "");
    const address = vhost.args[0] ?? "*";
    return [{ path, vhost: { address, serverName: argument("servername") ?? null, isTls } }];
  });
}

function backendOf({ name, args }: Directive): string[] {
  if (!BACKEND_DIRECTIVES.has(name)) return [];
  const host = args.map((arg) => BACKEND_URL.exec(arg)?.[1]).find((each) => each !== undefined);
  return host === undefined ? [] : [host.toLowerCase()];
}

function usesDefaultMethod(directives: readonly Directive[]): boolean {
  const balancers = new Set<string>();
  const withMethod = new Set<string>();
  for (const { args, sections } of directives) {
    const proxy = sections.findLast(({ name }) => name === "proxy")?.args[0] ?? "";
    for (const word of [proxy, ...args]) {
      const balancer = /^balancer:\/\/([^/]+)/i.exec(word)?.[1]?.toLowerCase();
      if (balancer === undefined) continue;
      balancers.add(balancer);
      if (args.some((arg) => /^lbmethod=/i.test(arg))) withMethod.add(balancer);
    }
  }
  return [...balancers].some((balancer) => !withMethod.has(balancer));
}

function unique(values: readonly string[]): string[] {
  return [...new Set(values)];
}

function uniquePairs(pairs: readonly CertificatePair[]): CertificatePair[] {
  return [...new Map(pairs.map((pair) => [JSON.stringify(pair), pair])).values()];
}

/**
 * The backends of each balancer, and proxy targets outside of balancers. Targets in variables and
 * unix sockets are left out.
 */
function findBackendGroups(directives: readonly Directive[]): GatheredGroups {
  return gatherGroups(directives.flatMap(backendsOf));
}

/** `ProxySourceAddress` counts for its virtual host, and outside of any for all of them. */
function findSources(directives: readonly Directive[]): readonly ServedSource[] {
  const hostOf = ({ sections }: Directive) =>
    sections.find(({ name }) => name === "virtualhost")?.id;
  const given = directives.filter(({ name }) => name === "proxysourceaddress");
  return (given.length === 0 ? [] : directives).flatMap((one) => {
    const own = given.findLast((each) => hostOf(each) === hostOf(one));
    const address = (own ?? given.findLast((each) => hostOf(each) === undefined))?.args[0] ?? "";
    if (isIP(address) === 0) return [];
    const line = `ProxySourceAddress ${address}`;
    return gatherGroups(backendsOf(one)).backendGroups.map(({ name: group }) => ({
      group,
      address,
      line,
    }));
  });
}

function backendsOf(directive: Directive): FoundBackend[] {
  const { name, args, sections } = directive;
  if (name !== "balancermember" && name !== "proxypass") return [];
  const backend = firstBackend(args);
  if (backend === null) return [];
  if (name === "proxypass") return [{ ...backend, group: null }];
  const section = sections.findLast((each) => each.name === "proxy")?.args[0] ?? "";
  const balancer = [...args, section].map((word) => BALANCER.exec(word)?.[1]).find(Boolean);
  return balancer === undefined ? [] : [{ ...backend, group: balancer.toLowerCase() }];
}

// The listeners of httpd, the paths that they pass on, and the logs that record their answers.

/** Targets that answer a plain request; a WebSocket does not. */
const ASKED_TARGET = /^(?:balancer|https?|h2c?|ajp|fcgi|scgi|uwsgi):\/\//i;
const PLACE = /^([a-z0-9]+):\/\/([^/]+)/i;
/** Default ports of proxy targets, by scheme. */
const PORTS: ReadonlyMap<string, number> = new Map(
  Object.entries({
    ...{ http: 80, https: 443, ws: 80, wss: 443, h2: 443, h2c: 80 },
    ...{ ajp: 8009, fcgi: 8000, scgi: 4000 },
  }),
);
const COMMON_FORMAT = '%h %l %u %t "%r" %>s %b';
/** A field of a format: modifiers, a name in braces, and its letter. */
const FIELD = /(%[<>!\d,]*(?:\{[^}]*\})?[<>]?(?:\^t[io]|[a-zA-Z%]))/;
const FIELDS: readonly (readonly [RegExp, LogField])[] = [
  [/^%[<>]?s$/, "status"],
  [/^%(?:\{c\})?[ah]$/, "client"],
  [/^%[<>]?r$/, "request"],
  [/^%m$/, "method"],
  [/^%[<>]?U$/, "path"],
  [/^%(?:[vV]|\{[Hh]ost\}i)$/, "site"],
  [/^%\{user-agent\}i$/i, "agent"],
  [/^%.*[Ceinotux]$/, "text"],
];
/** mod_evasive counts requests for one page in each second. */
const EVASIVE_MS = 1000;

/** Each listener, with the paths that its virtual hosts pass on. `scopes`: directives by host. */
export function findServed(
  listens: readonly { host: string | null; port: number; isTls: boolean; isIpv4Only?: boolean }[],
  scopes: ReadonlyMap<string, readonly Directive[]>,
  absolute: (path: string) => string,
): Pick<ConfigFacts, "served" | "accessLogs" | "servedFolders"> {
  const main = scopes.get("") ?? [];
  const hosts = [...scopes].flatMap(([id, own]) => (id === "" ? [] : [own]));
  const logs: (ServedLog | null)[] = [];
  const all = listens.map(({ host, port, isTls, isIpv4Only }): ServedListener => {
    const own = hosts.filter((directives) => isAtPort(directives, port));
    const sites = (own.length === 0 ? [[]] : own).map((directives) => {
      const log = findLog(main, directives, absolute);
      logs.push(log);
      return { all: [...main, ...directives], log };
    });
    const isOn = (name: string): boolean =>
      sites.some((site) => /^on$/i.test(lastValue(site.all, name)));
    const isSecure = isOn("sslengine") || (isTls && own.length === 0);
    const isForStatus = host === "127.0.0.1" && hosts.some((one) => isStatusHost(one, port));
    const hasNoPages = isForStatus || isOn("remoteipproxyprotocol");
    return {
      host: host ?? (isIpv4Only === true ? "0.0.0.0" : "*"),
      port,
      speaks: hasNoPages ? "tcp" : isSecure ? "https" : "http",
      pages: listPages(sites),
    };
  });
  const roots = [main, ...hosts]
    .flat()
    .filter(({ name }) => name === "documentroot" || name === "alias");
  const servedFolders = toFolders(
    roots.map(({ args }) => absolute(args.at(-1) ?? "")),
    "documents",
  );
  return { served: joinListeners(all), accessLogs: joinLogs(logs), servedFolders };
}

/** The first word that names a backend by its URL. */
export function firstBackend(args: readonly string[]): Backend | null {
  for (const word of args) {
    const [, scheme = "", place = ""] = PLACE.exec(word) ?? [];
    const port = PORTS.get(scheme.toLowerCase());
    if (port !== undefined) return parseBackend(place, port);
  }
  return null;
}

/** A host for loopback alone, as for the status page, has no clients. */
function isAtPort([first]: readonly Directive[], port: number): boolean {
  const places = first?.sections.find(({ name }) => name === "virtualhost")?.args ?? [];
  return places.some((place) => {
    const given = /:(\d+)$/.exec(place)?.[1];
    return !/^(?:127\.|\[::1\])/.test(place) && (given === undefined || Number(given) === port);
  });
}

/** The listener of the status page refuses all other paths, and logs an error for each request. */
function isStatusHost(directives: readonly Directive[], port: number): boolean {
  return findStatusPages(directives).some(
    ({ vhost }) => vhost?.address === `127.0.0.1:${port}` && vhost.serverName === "localhost",
  );
}

function listPages(
  sites: readonly { all: readonly Directive[]; log: ServedLog | null }[],
): readonly ServedPage[] {
  const factsOf = ({ all, log }: (typeof sites)[number]) => {
    const canEject = all.some(({ args }) =>
      args.some((word) => /^failon(?:status|timeout)=/i.test(word)),
    );
    return {
      log,
      canEject,
      spacingMs: all.some(({ name }) => name === "dospagecount") ? EVASIVE_MS : null,
    };
  };
  const passed = sites.flatMap((site) => {
    const [name, facts] = [lastValue(site.all, "servername"), factsOf(site)];
    return site.all.flatMap(({ name: directive, args, sections }) => {
      if (directive !== "proxypass") return [];
      const location = sections.findLast((one) => one.name === "location")?.args[0];
      const [path = "", target = ""] = location === undefined ? args : [location, ...args];
      const backend = firstBackend([target]);
      const balancer = /^balancer:\/\/([^/]+)/i.exec(target)?.[1]?.toLowerCase();
      const group = balancer ?? (backend && showBackend(backend));
      const isPassed = !/^(?:fcgi|scgi|uwsgi):/i.test(target) || !findLocalTarget(target)[0];
      return ASKED_TARGET.test(target) ? toPages(name, path, { ...facts, group, isPassed }) : [];
    });
  });
  const [first] = sites;
  if (passed.length > 0 || first === undefined) return passed;
  return toPages(lastValue(first.all, "servername"), "/", factsOf(first));
}

/**
 * The first log of a virtual host that is a file, and gets nearly every request at once. A host
 * without logs of its own writes to those of the main server.
 */
function findLog(
  main: readonly Directive[],
  own: readonly Directive[],
  absolute: (path: string) => string,
): ServedLog | null {
  if (/^on$/i.test(lastValue(main, "bufferedlogs"))) return null;
  const isLog = ({ name }: Directive): boolean => name === "customlog" || name === "transferlog";
  const formats = [...main, ...own].filter(({ name }) => name === "logformat");
  const named = (name?: string) =>
    formats.findLast(({ args }) => args[1]?.toLowerCase() === name?.toLowerCase())?.args[0];
  const global = main.filter(({ name }) => name === "globallog");
  for (const { args } of [...(own.some(isLog) ? own : main).filter(isLog), ...global]) {
    const [file = "|", format, condition = "env=!"] = args;
    if (file.startsWith("|") || !condition.startsWith("env=!")) continue;
    const log = toLog(absolute(file), parseFormat(named(format) ?? format ?? COMMON_FORMAT));
    if (log !== null) return log;
  }
  return null;
}

function parseFormat(format: string): LogFormat {
  const parts = format.replaceAll("\\t", "\t").split(FIELD);
  return parts.flatMap((part, at): LogFormat => {
    if (at % 2 === 0 || part === "%%") return part === "" ? [] : [part.replace("%%", "%")];
    if (part === "%t") return ["[", { field: "word" }, " ", { field: "word" }, "]"];
    return [{ field: FIELDS.find(([form]) => form.test(part))?.[1] ?? "word" }];
  });
}

function lastValue(directives: readonly Directive[], wanted: string): string {
  return directives.findLast(({ name }) => name === wanted)?.args[0] ?? "";
}
