/** The listeners of nginx, the paths that they pass on, their backends, limits and logs. */
import type { ServedListener, ServedLog, ServedPage } from "../../base/index.ts";
import {
  joinListeners,
  joinLogs,
  type LogField,
  toLog,
  toPages,
} from "../server-process/served-parts.ts";
import {
  type FoundMember,
  gatherGroups,
  type MemberGroup,
  parseMember,
  showMember,
} from "../web-checks/index.ts";
import type { Directive } from "./parse-config.ts";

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
  [/^time_local$/, "localTime"],
  [/^(?:remote_user|ssl_client_|cookie_|(?:sent_|upstream_)?http_)/, "text"],
  [/^upstream_/, "list"],
];
/** The spacing of requests where only their number at a time is limited. */
const CONNECTION_LIMIT_MS = 250;

type Block = readonly Directive[];

interface SenderPorts {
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
  around: SenderPorts,
): {
  served: readonly ServedListener[];
  accessLogs: readonly ServedLog[];
  memberGroups: readonly MemberGroup[];
} {
  const logs: (ServedLog | null)[] = [];
  const members: FoundMember[] = [];
  const all = (["http", "stream", "mail"] as const).flatMap((context) => {
    const outer = blocksOf(directives, context).flat();
    const isHttp = context === "http";
    const servers = blocksOf(outer, "server");
    const upstreams = new Set(named(outer, "upstream").map(({ args }) => args[0] ?? ""));
    members.push(...listMembers({ outer, servers, upstreams, isHttp }));
    const toPage = (path: string, scopes: readonly Block[]): readonly ServedPage[] => {
      const site = named(scopes[1] ?? [], "server_name")[0]?.args[0] ?? "";
      const pass = scopes.at(-1)?.find(({ name }) => PASSES.test(name));
      const target = pass && targetOf(pass, upstreams);
      const group = typeof target === "object" && target !== null ? showMember(target) : target;
      const log = isHttp ? findLog(scopes, around) : null;
      logs.push(log);
      return toPages(site, path, { group: group ?? null, spacingMs: findSpacingMs(scopes), log });
    };
    return servers.flatMap((server) => {
      const passed = listPassed([outer, server]).flatMap(({ path, scopes }) =>
        toPage(path, scopes),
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
  const memberGroups = gatherGroups(members);
  return { served: joinListeners(all), accessLogs: joinLogs(logs), memberGroups };
}

function named(block: Block, wanted: string): Block {
  return block.filter(({ name }) => name === wanted);
}

function blocksOf(block: Block, wanted: string): readonly Block[] {
  return named(block, wanted).map((one) => one.block ?? []);
}

/** The directives of the innermost scope that has any of this name: they replace the outer ones. */
function inherited(scopes: readonly Block[], wanted: string): Block {
  return scopes.map((scope) => named(scope, wanted)).findLast(({ length }) => length > 0) ?? [];
}

/** Locations with a fixed path that pass requests on, each with the blocks that it lies in. */
function listPassed(outer: readonly Block[]): { path: string; scopes: readonly Block[] }[] {
  return named(outer.at(-1) ?? [], "location").flatMap(({ args, block }) => {
    if (block === null || /^~/.test(args[0] ?? "")) return [];
    const scopes = [...outer, block];
    const has = (wanted: RegExp): boolean => block.some(({ name }) => wanted.test(name));
    const isAsked = has(ASKED_PASSES) && !has(/^internal$/);
    return [...(isAsked ? [{ path: args.at(-1) ?? "", scopes }] : []), ...listPassed(scopes)];
  });
}

/** The upstream or the single backend of a pass; null: a variable or a unix socket. */
function targetOf({ args }: Directive, upstreams: ReadonlySet<string>) {
  const [, scheme = "", place = ""] = /^(?:(\w+):\/\/)?([^/]*)/.exec(args[0] ?? "") ?? [];
  return upstreams.has(place) ? place : parseMember(place, /s$/.test(scheme) ? 443 : 80);
}

/** The servers of each upstream that are not marked as down, and targets outside of upstreams. */
function listMembers(context: {
  readonly outer: Block;
  readonly servers: readonly Block[];
  readonly upstreams: ReadonlySet<string>;
  readonly isHttp: boolean;
}): readonly FoundMember[] {
  const { outer, servers, upstreams, isHttp } = context;
  const passesOf = (block: Block): Block =>
    block.flatMap((one) => (PASSES.test(one.name) ? [one] : passesOf(one.block ?? [])));
  const targets = servers.flatMap((server) => {
    const isUdp = named(server, "listen").every(({ args }) => args.includes("udp"));
    return passesOf(server).map((pass) => ({ target: targetOf(pass, upstreams), isUdp }));
  });
  const speaksOf = (users: typeof targets): Pick<FoundMember, "speaks"> => {
    if (isHttp) return {};
    return { speaks: users.length > 0 && users.every(({ isUdp }) => isUdp) ? "udp" : "tcp" };
  };
  const ofUpstreams = named(outer, "upstream").flatMap(({ args: [group = ""], block }) => {
    const speaks = speaksOf(targets.filter(({ target }) => target === group));
    return named(block ?? [], "server").flatMap(({ args }) => {
      const member = args.includes("down") ? null : parseMember(args[0] ?? "", 80);
      return member === null ? [] : [{ ...member, group, ...speaks }];
    });
  });
  const direct = targets.flatMap((one) =>
    typeof one.target === "string" || one.target === null
      ? []
      : [{ ...one.target, group: null, ...speaksOf([one]) }],
  );
  return [...ofUpstreams, ...direct];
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

/** The first log that is a file with a fixed name, and gets every request within a second. */
function findLog(scopes: readonly Block[], around: SenderPorts): ServedLog | null {
  const given = inherited(scopes, "access_log").map(({ args }) => args);
  if (given.some(([file]) => file === "off")) return null;
  for (const [file = "", name = "combined", ...flags] of given[0] ? given : [[around.accessLog]]) {
    const has = (wanted: RegExp): boolean => flags.some((flag) => wanted.test(flag));
    const isLate = has(/^buffer=/) && !has(/^flush=(?:1s?|\d{1,3}ms)$/);
    if (/^syslog:|\$/.test(file) || isLate || has(/^(?:if=|gzip)/)) continue;
    const own = named(scopes[0] ?? [], "log_format").find(({ args }) => args[0] === name);
    const words = own?.args.slice(1).filter((word) => !word.startsWith("escape="));
    const parts = (words?.join("") ?? COMBINED).replaceAll("\\t", "\t").split(/\$(\{\w+\}|\w+)/);
    const format = parts.flatMap((part, at): Parameters<typeof toLog>[1] => {
      if (at % 2 === 0) return part === "" ? [] : [part];
      const variable = part.replace(/[{}]/g, "");
      return [{ field: FIELDS.find(([form]) => form.test(variable))?.[1] ?? "word" }];
    });
    const log = toLog(around.ofPrefix(file), format);
    if (log !== null) return log;
  }
  return null;
}
