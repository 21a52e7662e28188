/** The listeners of httpd, the paths that they pass on, and the logs that record their answers. */
import type { ServedListener, ServedLog, ServedPage } from "../../base/index.ts";
import {
  joinListeners,
  joinLogs,
  type LogField,
  toLog,
  toPages,
} from "../server-process/served-parts.ts";
import { type Member, parseMember, showMember } from "../web-checks/index.ts";
import type { Directive } from "./directives.ts";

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
  [/^%t$/, "time"],
  [/^%.*[Ceinotux]$/, "text"],
];
/** mod_evasive counts requests for one page in each second. */
const EVASIVE_MS = 1000;

/** Each listener, with the paths that its virtual hosts pass on. `scopes`: directives by host. */
export function findServed(
  listens: readonly { host: string | null; port: number; isTls: boolean; isIpv4Only?: boolean }[],
  scopes: ReadonlyMap<string, readonly Directive[]>,
  absolute: (path: string) => string,
): { served: readonly ServedListener[]; accessLogs: readonly ServedLog[] } {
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
    return {
      host: host ?? (isIpv4Only === true ? "0.0.0.0" : "*"),
      port,
      speaks: isOn("remoteipproxyprotocol") ? "tcp" : isSecure ? "https" : "http",
      pages: listPages(sites),
    };
  });
  return { served: joinListeners(all), accessLogs: joinLogs(logs) };
}

/** The first word that names a backend by its URL. */
export function firstMember(args: readonly string[]): Member | null {
  for (const word of args) {
    const [, scheme = "", place = ""] = PLACE.exec(word) ?? [];
    const port = PORTS.get(scheme.toLowerCase());
    if (port !== undefined) return parseMember(place, port);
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

function listPages(
  sites: readonly { all: readonly Directive[]; log: ServedLog | null }[],
): readonly ServedPage[] {
  const factsOf = ({ all, log }: (typeof sites)[number]) => {
    return { log, spacingMs: all.some(({ name }) => name === "dospagecount") ? EVASIVE_MS : null };
  };
  const passed = sites.flatMap((site) => {
    const [name, facts] = [lastValue(site.all, "servername"), factsOf(site)];
    return site.all.flatMap(({ name: directive, args, sections }) => {
      if (directive !== "proxypass") return [];
      const location = sections.findLast((one) => one.name === "location")?.args[0];
      const [path = "", target = ""] = location === undefined ? args : [location, ...args];
      const member = firstMember([target]);
      const balancer = /^balancer:\/\/([^/]+)/i.exec(target)?.[1]?.toLowerCase();
      const group = balancer ?? (member && showMember(member));
      return ASKED_TARGET.test(target) ? toPages(name, path, { ...facts, group }) : [];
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

function parseFormat(format: string): Parameters<typeof toLog>[1] {
  const parts = format.replaceAll("\\t", "\t").split(FIELD);
  return parts.flatMap((part, at): Parameters<typeof toLog>[1] => {
    if (at % 2 === 0 || part === "%%") return part === "" ? [] : [part.replace("%%", "%")];
    return [{ field: FIELDS.find(([form]) => form.test(part))?.[1] ?? "word" }];
  });
}

function lastValue(directives: readonly Directive[], wanted: string): string {
  return directives.findLast(({ name }) => name === wanted)?.args[0] ?? "";
}
