/** The parts of a server that clients meet, as its files name them. */
import type { LogFormat } from "./scan-log-line.ts";

/** A proxied path of one site. */
export interface ServedPage {
  /** "": the site has no name. */
  readonly site: string;
  readonly path: string;
  /** True if the operator has named it for probes. */
  readonly isChosen?: boolean;
  /** True if only this very path is proxied, and none below it. */
  readonly isExact?: boolean;
  /** The group that gets its requests. Absent: none, or unknown. */
  readonly group?: string;
  /** Whether it is proxied; local FastCGI and the like are not. Absent: if it has a group. */
  readonly isPassed?: boolean;
  /** The least time between two requests that its rate limit allows. Absent: it has no limit. */
  readonly spacingMs?: number;
  /** The file of the `ServedLog` that records its requests. Absent: no usable one does. */
  readonly log?: string;
  /** True if a failed request can make the balancer eject backends. */
  readonly canEject?: boolean;
  /** True if a cache may give clients the response to a probe, whatever host that has named. */
  readonly isCached?: boolean;
  /** Connections to one backend above which the balancer sheds requests. Absent: no limit. */
  readonly connectionsMax?: number;
  /** See `ServedSource.address`. Absent: the kernel chooses it. */
  readonly source?: string;
}

/** A place where a server waits for clients. */
export interface ServedListener {
  /** One address; `0.0.0.0` or `::` for all of one family, `*` for all of both. */
  readonly host: string;
  readonly port: number;
  /** `tcp`: it takes no plain request, because of the PROXY protocol for example. */
  readonly speaks: "http" | "https" | "tcp";
  /** True if the server logs a connection without a request as an error. */
  readonly logsEmptyConnections?: true;
  readonly pages: readonly ServedPage[];
}

/** A UDP port at which a server waits for clients. `host` as in `ServedListener`. */
export interface ServedUdpListener {
  readonly host: string;
  readonly port: number;
  /** True for HTTP/3. */
  readonly isQuic: boolean;
}

/** A named group of the backends behind a balancer. It works while any one of them does. */
export interface ServedGroup {
  readonly name: string;
  readonly members: readonly { readonly host: string; readonly port: number }[];
  /** Absent: HTTP. A backend of plain TCP may count a connection without a login against a host. */
  readonly speaks?: "tcp" | "udp";
  /** True for an application on the same host. The `host` of a unix socket is its path. */
  readonly isLocal?: boolean;
  /** True if the server looks its names up by itself, so this host need not know them. */
  readonly hasOwnResolver?: boolean;
  /** See `ServedSource.address`. Absent: the kernel chooses it. */
  readonly source?: string;
}

/** A line that chooses the address from which a server connects to a group. */
export interface ServedSource {
  readonly group: string;
  /** An IP address; `client`: that of each client; `listener`: the one that it has connected to. */
  readonly address: string;
  /** The words of the line, for people. */
  readonly line: string;
  /** Where health checks use that address too: the time until a backend counts as up again. */
  readonly riseMs?: number;
}

/** An access log that gets a line as soon as a request has ended. */
export interface ServedLog {
  readonly file: string;
  /** It has a status. */
  readonly format: LogFormat;
}

/** The place where a server counts its answers: HAProxy's socket, or a status page. */
export type ServedCounters =
  | { readonly kind: "socket"; readonly path: string; readonly prefix: string }
  | { readonly kind: "page"; readonly url: string; readonly host: string | null };

/** A folder that a server needs for its answers: a document root, or the spool of uploads. */
export interface ServedFolder {
  readonly path: string;
  readonly use: "documents" | "spool";
}

/** The listeners and backends of a server, and its records of what clients get. */
export interface ServedParts {
  readonly listeners: readonly ServedListener[];
  readonly udpListeners?: readonly ServedUdpListener[];
  readonly groups: readonly ServedGroup[];
  /** The groups that have a backend on loopback. They are not in `groups`. */
  readonly loopbackGroups?: readonly ServedGroup[];
  readonly sources?: readonly ServedSource[];
  readonly logs?: readonly ServedLog[];
  readonly folders?: readonly ServedFolder[];
  readonly counters?: ServedCounters;
  /** Applications on this host: sockets, loopback ports, and modules that run code. */
  readonly applications?: readonly string[];
}

/** The applications on a server's own host that take HTTP or FastCGI, as groups of backends. */
export function listLocalGroups(served: ServedParts): readonly ServedGroup[] {
  const { listeners, loopbackGroups = [], applications = [] } = served;
  // An ACME client listens only while it renews.
  const ofAcme = listeners.flatMap(({ pages }) =>
    pages.flatMap(({ path, group }) => (path.includes("acme-challenge") ? (group ?? []) : [])),
  );
  const taken = [...listeners, ...loopbackGroups.flatMap(({ members }) => members)];
  const alone = [...new Set(applications)].flatMap((name): readonly ServedGroup[] => {
    if (name.startsWith("/")) return [{ name, members: [{ host: name, port: 0 }] }];
    const [, host, digits] = /^\[?(.+?)\]?:(\d+)$/.exec(name) ?? [];
    const port = Number(digits);
    const isNew = host !== undefined && taken.every((one) => one.port !== port);
    return isNew ? [{ name, members: [{ host, port }] }] : [];
  });
  return [...loopbackGroups, ...alone]
    .filter(({ name, speaks }) => speaks === undefined && !ofAcme.includes(name))
    .map((group) => ({ ...group, isLocal: true }));
}

/** Words in a path whose request does something: many frameworks run GET's handler for HEAD. */
const ACTIONS = `(?:log|sign)[_-]?(?:out|off) jobs? cron run exec trigger delete remove purge flush
  reset send unsubscribe (?:web)?hooks? shutdown restart reload`;
/** Words of pages that may begin a session or a task, and are worth a look after a change. */
const SENSITIVE = `(?:log|sign)[_-]?(?:in|on|up) tasks? clear notify subscribe checkout orders?
  pay(?:ment)?s? callbacks? o?auth2? token sso saml import export sync backup upload admin deploy
  refresh rebuild reindex migrate start stop acme-challenge`;
const [ACTION, ACTION_OR_SENSITIVE] = [anyWordOf(ACTIONS), anyWordOf(`${ACTIONS} ${SENSITIVE}`)];

/** True for a path that only the operator may have requested, such as `/logout`. */
export function isAction(path: string): boolean {
  return ACTION.test(splitCamelCase(path));
}

/** True also for one that a probe must not request for no reason, such as `/login`. */
export function looksLikeAction(path: string): boolean {
  return ACTION_OR_SENSITIVE.test(splitCamelCase(path));
}

function splitCamelCase(path: string): string {
  return path.replace(/([a-z])(?=[A-Z])/g, "$1-");
}

function anyWordOf(words: string): RegExp {
  return new RegExp(`(?:^|[^a-z])(?:${words.split(/\s+/).join("|")})(?![a-z])`, "i");
}
