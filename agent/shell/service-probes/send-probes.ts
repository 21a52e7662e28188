/** Sends the probes of the service watch, and says what came back. */
import type { X509Certificate } from "node:crypto";
import { lookup } from "node:dns/promises";
import { statSync } from "node:fs";
import { isIP } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { canonicalAddress, type ServedGroup } from "../../../base/index.ts";
import { runCommand } from "../../../linux/child-process.ts";
import { parseArping, readText } from "../../../linux/host-checks/index.ts";
import { oncePerTurn } from "../../../linux/in-rounds.ts";
import { readArpTable } from "../../../linux/network/neighbours.ts";
import {
  askSocket,
  type FetchOptions,
  fetchPage,
  originOf,
  readServedCertificate,
} from "../../../linux/web-checks/index.ts";
import { takeRoutineRequest } from "../../../resource-agents/index.ts";
import { ADDRESS_ONLY, BY_NAME, HOST_ONLY } from "../../core/model/index.ts";
import {
  BODY,
  type KnownServer,
  type Probe,
  type ProbeOrder,
  type Reply,
  TIMEOUT,
  WHOLE_BODY,
} from "../../core/service-watch/index.ts";
import { isAwaited, isNearLimit } from "./backend-connections.ts";
import { BodyProbe, type Extent, type PageReply } from "./body-probe.ts";
import { NOT_FOUND } from "./client-counter.ts";
import { type ClientRecords, findExcuse, readVerdict } from "./client-records.ts";
import { SYN_PROBE_PORTS, type TableCounts } from "./kernel-counts.ts";
import { probeFolder, WorkerLives } from "./local-faults.ts";

/** The padding fills more than one packet, and is far below the limits of servers. */
const HEADERS = { "user-agent": "lb-cluster-watch", "x-padding": "x".repeat(1500) };
const EXTENTS = {
  HEAD: { wants: "head" },
  GET: { sampleBytes: BODY.kibibytes * 2 ** 10 },
  whole: { sampleBytes: WHOLE_BODY.mebibytes * 2 ** 20, sampleMs: WHOLE_BODY.ms },
} as const;
/** The server works, and does not like the request. */
const NOT_IMPLEMENTED: readonly number[] = [501, 505];
/** Time between two looks at whether a port is open at the peer's own address too. */
const OWN_ADDRESS_MS = 60_000;
/** Backends that are tried together when the usual one fails. The next probe takes the next. */
const SAMPLE = 8;
const LOSS_MS = 3000;
/** A name service that has not answered after this long counts as dead. */
const LOOKUP_MS = 3000;
/** A failed lookup is not repeated for this long, and a good one for ten times as long. */
const LOOKUP_KEPT_MS = 3000;
/** A backend at its limit explains errors for this long: its connections come and go. */
const SHEDDING_MS = 3000;

/** Tries a port. Null: nothing is known. */
type Local = { readonly localAddress?: string; readonly localPort?: number };
type Connect = (host: string, port: number, from?: Local) => Promise<Reply | null>;
type Means<Kind> = Probe["means"] & { readonly kind: Kind };

/** Things that the probes of one host share. */
export interface SenderPorts {
  readonly findServer: (resource: string) => KnownServer | undefined;
  readonly findRecords: (resource: string) => ClientRecords | undefined;
  /** Runs `act` while the table of the watch is in the kernel; null: it cannot be. */
  readonly withTable: (act: () => Promise<Reply | null>) => Promise<Reply | null>;
  /** A reading of the table, if it has been counting since that time. */
  readonly countsSince: (atMs: number) => Promise<TableCounts | null>;
  /** Makes the kernel ask for the hardware address again, with the next packet. */
  readonly forgetNeighbour: (ip: string, nic: string) => Promise<void>;
  /** True: the peer answers ARP or NDP for the address. Null: unknown, or a third host does. */
  readonly isPeerFound: (ip: string, nic: string) => Promise<boolean | null>;
  /** True when this host's packets for the address go to a third machine. */
  readonly isStrangerAsked: (ip: string, nic: string) => Promise<boolean>;
  /** Notes a connection to this host itself, which the kernel counts like a client's. */
  readonly noteConnection: () => void;
}

/** Sends one probe as often as it is ordered, and remembers what it needs between two. */
export type Sender = (order: ProbeOrder) => Promise<Reply | null>;

let synProbes = 0;
/** The probes of one address that are sent together cause one ARP request. */
const mayAskFor = oncePerTurn<string, boolean>(takeRoutineRequest);

/** Makes the sender of a probe. That opens nothing. */
export function makeSender({ subject, means }: Probe, around: SenderPorts): Sender {
  const sendSyn: Connect = (host, port, from) => {
    const localPort = SYN_PROBE_PORTS.first + (synProbes++ % SYN_PROBE_PORTS.count);
    return around.withTable(() => connect(host, port, { ...from, localPort }));
  };
  const server = () => around.findServer(subject.resource);
  switch (means.kind) {
    case "gateway":
      return ({ isLossSeen }) => probeGateway(readDefaultRoute(means.family), isLossSeen);
    case "page":
      return sendToPage(
        { ...means, port: subject.port, resource: subject.resource },
        sendSyn,
        around,
      );
    case "folder":
      return () => probeFolder(means);
    case "members": {
      const { speaks, source = "" } = means.group;
      // Backends may admit only the address from which the server connects.
      const from = isIP(source) === 0 ? {} : { localAddress: source };
      const how: Connect = async (host, port) => {
        if (host.startsWith("/")) return connectToSocket(host);
        const reply = await (speaks === "tcp" ? sendSyn : connect)(host, port, from);
        if (means.group.isLocal && reply?.outcome === "ok") around.noteConnection();
        return reply;
      };
      return sendToGroup(means.group, how, server);
    }
    case "way":
      return sendToPeer({ ...means, ...subject, kind: subject.kind }, sendSyn, around);
    case "workers": {
      const lives = new WorkerLives();
      return async () => lives.look(means.pid);
    }
    case "clients":
      return async () => null;
  }
}

/** A failure is no fault where the operator has declared it, or the balancer is at a limit. */
function sendToPage(
  page: Means<"page"> & { readonly port: number; readonly resource: string },
  sendSyn: Connect,
  around: SenderPorts,
): Sender {
  const { speaks, ip, port, resource, group = "", connectionsMax } = page;
  let shedAtMs = Number.NEGATIVE_INFINITY;
  const request = async (extent: Extent): Promise<PageReply | null> => {
    const endProbe = around.findRecords(resource)?.beginProbe(page);
    let reply: PageReply | null = null;
    try {
      reply = await probePage(page, TIMEOUT.pageMs, extent);
    } finally {
      endProbe?.(reply?.status ?? 0);
    }
    if (reply && reply.outcome !== "refused" && reply.outcome !== "noAnswer")
      around.noteConnection();
    return reply;
  };
  const probe = new BodyProbe(request, page.spacingMs ?? 0);
  return async ({ wantsBody, isClose, isHandshake }) => {
    if (isHandshake) return speaks === "https" ? probeCertificate(page, around) : null;
    const reply: PageReply | null = await (speaks === "tcp"
      ? sendSyn(ip, port)
      : probe.send(wantsBody, !isClose));
    if (reply === null) return null;
    const { outcome, status = 0 } = reply;
    if (reply.isPlanned) return { outcome: "maintenance" };
    const server = around.findServer(resource);
    if (server === undefined || outcome === "ok" || (status > 0 && status < 500)) return reply;
    if (status === 502 && connectionsMax !== undefined) {
      const isShedding = (): boolean => performance.now() - shedAtMs < SHEDDING_MS;
      const backends = server.groups.find(({ name }) => name === group);
      if (!isShedding() && (await isNearLimit(backends, connectionsMax)))
        shedAtMs = performance.now();
      if (isShedding()) return { outcome: "busy" };
    }
    const excuse = await findExcuse(server, group);
    return excuse ? { outcome: excuse } : reply;
  };
}

/** Requests a page from this host's server. The reply has the status, if one came. */
export async function probePage(
  target: Pick<Means<"page">, "ip" | "speaks" | "site" | "path" | "isCached"> &
    Pick<FetchOptions, "agent"> & { readonly port: number },
  timeoutMs: number,
  extent: Extent = "HEAD",
): Promise<PageReply | null> {
  const { ip, port, speaks, site, path, agent, isCached } = target;
  const url = `${originOf(ip, { port, isTls: speaks === "https" })}${path}`;
  if (!URL.canParse(url)) return null;
  // The same on both hosts, whose addresses differ.
  const host = site || (isIP(ip) === 6 ? "[::1]" : "127.0.0.1");
  const how = {
    host,
    timeoutMs,
    connectMs: TIMEOUT.connectMs,
    headers: HEADERS,
    ...EXTENTS[extent],
  };
  const page = await fetchPage(new URL(url), {
    ...how,
    isCached: isCached && site === "",
    ...(agent && { agent }),
  });
  if (page.kind === "failed") return page.cause && { outcome: page.cause };
  const { status, certificate } = page;
  const detail = String(status);
  if (status >= 500 && !NOT_IMPLEMENTED.includes(status)) {
    const isPlanned = status === 503 && page.retryAfter !== undefined;
    return { outcome: "serverError", detail, status, ...(isPlanned && { isPlanned }) };
  }
  const expired = findExpiry(certificate);
  if (expired !== null) return { ...expired, status };
  if (certificate && site !== "" && isIP(site) === 0 && !certificate.checkHost(site)) {
    return { outcome: "wrongName", detail: site, status };
  }
  return NOT_FOUND.includes(status)
    ? { outcome: "notFound", detail, status }
    : { outcome: "ok", status, ...(page.isStream && { isStream: true }) };
}

/** Reads the certificate of a site, and sends no request. Null: the handshake has failed. */
async function probeCertificate(
  { ip, port, site }: Means<"page"> & { readonly port: number },
  around: SenderPorts,
): Promise<Reply | null> {
  const certificate = await readServedCertificate({ host: ip, port }, site, TIMEOUT.pageMs);
  if (certificate === undefined) return null;
  around.noteConnection();
  return findExpiry(certificate) ?? { outcome: "ok" };
}

/** The chain is not verified: a private authority is as good as a public one here. */
function findExpiry(certificate: X509Certificate | undefined): Reply | null {
  const endsAtMs = Date.parse(certificate?.validTo ?? "");
  if (!(endsAtMs <= Date.now())) return null;
  return { outcome: "expired", detail: new Date(endsAtMs).toISOString().slice(0, 10) };
}

/** With a `localPort` it is a SYN probe, and the watch's table keeps it from being completed. */
async function connect(host: string, port: number, from: Local = {}): Promise<Reply | null> {
  const until = from.localPort === undefined ? "connected" : "reset";
  const place = { host, port, ...from };
  const answer = await askSocket(place, { timeoutMs: TIMEOUT.connectMs, until });
  return answer.kind === "answered" ? { outcome: "ok" } : answer.cause && { outcome: answer.cause };
}

/** Null: the agent may not connect, or the queue is full. Neither shows that the socket is dead. */
async function connectToSocket(path: string): Promise<Reply | null> {
  const answer = await askSocket({ path }, { timeoutMs: TIMEOUT.connectMs, until: "connected" });
  if (answer.kind === "answered") return { outcome: "ok" };
  return answer.cause === "refused" || isMissing(path) ? { outcome: "refused" } : null;
}

function isMissing(path: string): boolean {
  try {
    return statSync(path, { throwIfNoEntry: false }) === undefined;
  } catch {
    return false; // The agent may not look there.
  }
}

/** The way in. Any answer is good: each host judges its own pages. */
function sendToPeer(
  way: Omit<Means<"way">, "kind"> & Probe["subject"],
  sendSyn: Connect,
  around: SenderPorts,
): Sender {
  const { kind, ip, name, port, nic, speaks, mustListen } = way;
  const isIn = kind === "wayIn" && ip === name;
  let own = { isClosed: false, dueAtMs: 0 };
  let [hasAnswered, hostOpenUntilMs] = [false, 0];
  /** The last explanation of a silence. It holds until the next closer look. */
  let silence: Reply | null = null;
  const explainSilence = async (sentAtMs: number): Promise<Reply | null> => {
    const isFound = isIn ? await around.isPeerFound(name, nic) : true;
    if (isFound !== true) return isFound === null ? null : { outcome: "noNeighbour" };
    const counts = await around.countsSince(sentAtMs);
    if (counts === null) return silence ?? { outcome: "noAnswer" };
    return { outcome: counts.sent.has(`${ip} ${port}`) ? "noAnswer" : "unsent" };
  };
  return async ({ isClose }) => {
    const listeners = around.findServer(way.resource)?.listeners ?? [];
    const isLogged = listeners.some((one) => one.port === port && one.logsEmptyConnections);
    const quietly: Connect = async (host) => (await sendSyn(host, port)) ?? connect(host, port);
    const plain = speaks === "tcp" ? sendSyn : isLogged ? quietly : connect;
    // A SYN probe is no client to the host that counts its own.
    const send: Connect = async (host) =>
      (isClose && (await sendSyn(host, port))) || plain(host, port);
    // A router that has just lost its entry has to ask, and so does this host.
    if (isIn && (mayAskFor(name) || isClose)) await around.forgetNeighbour(name, nic);
    const sentAtMs = performance.now();
    const reply = await send(ip, port);
    if (reply?.outcome === "noAnswer") {
      const explained = await explainSilence(sentAtMs);
      silence = explained ?? silence;
      if (explained === null || !isIn || hasAnswered) return explained;
      // The host's own address tells a filter of the service's address from a closed port.
      if (sentAtMs >= hostOpenUntilMs) {
        const { outcome = "" } = (await quietly(way.peerIp, port)) ?? {};
        if (["ok", "refused"].includes(outcome)) hostOpenUntilMs = sentAtMs + OWN_ADDRESS_MS;
      }
      return sentAtMs < hostOpenUntilMs ? { ...explained, detail: HOST_ONLY } : explained;
    }
    silence = null;
    hasAnswered ||= reply !== null;
    // Readiness reports a third machine that has the address. A move would not end that.
    const isRefused = reply?.outcome === "refused";
    if (isRefused && mustListen)
      return isIn && (await around.isStrangerAsked(name, nic)) ? null : reply;
    if (reply?.outcome !== "ok" && !isRefused) return reply;
    if (isIn && sentAtMs >= own.dueAtMs) {
      own = { ...own, dueAtMs: sentAtMs + OWN_ADDRESS_MS };
      own.isClosed = (await plain(way.peerIp, port))?.outcome === "noAnswer";
    }
    return own.isClosed ? { outcome: "ok", detail: ADDRESS_ONLY } : { outcome: "ok" };
  };
}

/** The balancer's own verdict costs the backends nothing. It lags, so a burst also connects. */
function sendToGroup(
  group: ServedGroup,
  how: Connect,
  server: () => KnownServer | undefined,
): Sender {
  const sample = new BackendSample(group, how);
  const probe: Sender = async ({ isClose }) => {
    const known = server();
    const isInBalancer = known !== undefined && !group.name.startsWith("/");
    const verdict = !isInBalancer ? null : await readVerdict(known, group.name);
    if (verdict === "maintenance") return { outcome: verdict };
    if (verdict === "up" && !isClose) return { outcome: "ok" };
    const reply = await sample.probe();
    const isServersName = reply?.outcome === "noName" && group.hasOwnResolver === true;
    if (isServersName && verdict !== "down") return verdict === "up" ? { outcome: "ok" } : null;
    const isFailing = verdict === "down" && (reply?.outcome === "ok" || isServersName);
    return isFailing
      ? { outcome: "failing", detail: reply.detail ?? String(group.members.length) }
      : reply;
  };
  return async (order) => {
    const [reply, isOwing] = await Promise.all([
      probe(order),
      order.wantsWaiting && isAwaited(group),
    ]);
    return reply && isOwing ? { ...reply, isAwaited: true } : reply;
  };
}

/** One lookup at a time: each may hang, in one of the four threads that also read files. */
let lookups: Promise<unknown> = Promise.resolve();

/** Probes one group: the backend that answered last, and others only when that one fails. */
export class BackendSample {
  readonly #members: ServedGroup["members"];
  readonly #connect: Connect;
  /** `ip`: the last address of a name, which a running server still uses; null: it has none. */
  readonly #names = new Map<string, { ip: string | null | undefined; dueAtMs: number }>();
  #usual = 0;
  #next = 0;
  /** Backends that have failed in a row. */
  #failed = 0;
  #silentAtMs = Number.NEGATIVE_INFINITY;

  constructor({ members }: ServedGroup, how: Connect = connect) {
    this.#members = members;
    this.#connect = how;
  }

  async probe(): Promise<Reply | null> {
    const usual = this.#usual;
    const first = await this.#try(usual);
    if (first === null || first.outcome === "ok") return first && this.#note(usual, first);
    // One backend that falls silent has gone. When the next one does so too, packets are lost.
    const isAgain = first.outcome === "noAnswer" && performance.now() - this.#silentAtMs < LOSS_MS;
    const { length } = this.#members;
    const places = Array.from({ length: Math.min(SAMPLE, length) }, () => this.#next++ % length);
    const tries = places.map(async (at) => {
      if ((await this.#try(at))?.outcome === "ok") return at;
      throw new RangeError("no answer");
    });
    const found = await Promise.any(tries).catch(() => null);
    // Probes overlap: those to a backend that has gone count once.
    const isNews = found !== null && (found === usual || this.#usual === usual);
    if (isNews && first.outcome === "noAnswer") this.#silentAtMs = performance.now();
    if (found !== null) return this.#note(found, { outcome: isAgain && isNews ? "lossy" : "ok" });
    this.#failed += places.length;
    // A large group is down only when all of it has been tried.
    return this.#failed < length ? { outcome: "slow" } : { ...first, detail: String(length) };
  }

  #note(at: number, reply: Reply): Reply {
    this.#usual = at;
    this.#failed = 0;
    const isByName = reply.outcome === "ok" && this.#names.has(this.#members[at]?.host ?? "");
    return isByName ? { ...reply, detail: BY_NAME } : reply;
  }

  async #try(at: number): Promise<Reply | null> {
    const member = this.#members[at];
    if (member === undefined) return null;
    const isName = isIP(member.host) === 0 && !member.host.startsWith("/");
    const ip = isName ? await this.#resolve(member.host) : member.host;
    if (ip === null || ip === undefined) return ip === null ? { outcome: "noName" } : null;
    const reply = await this.#connect(ip, member.port);
    const name = this.#names.get(member.host);
    // The backend may have a new address, so the name is looked up again soon.
    if (name !== undefined && reply?.outcome !== "ok" && Number.isFinite(name.dueAtMs)) {
      name.dueAtMs = Math.min(name.dueAtMs, performance.now() + LOOKUP_KEPT_MS);
    }
    return reply;
  }

  /** Null: it has no address. Undefined: its first lookup is under way. */
  async #resolve(host: string): Promise<string | null | undefined> {
    const known = this.#names.get(host) ?? { ip: undefined, dueAtMs: 0 };
    if (performance.now() < known.dueAtMs) return known.ip;
    this.#names.set(host, { ...known, dueAtMs: Number.POSITIVE_INFINITY });
    lookups = lookups.then(async () => {
      // A name that has never had an address is reported as `noName`.
      const found = await lookup(host).catch(() => null);
      const dueAtMs = performance.now() + LOOKUP_KEPT_MS * (found === null ? 1 : 10);
      this.#names.set(host, { ip: found?.address ?? known.ip ?? null, dueAtMs });
    });
    if (known.ip !== undefined) return known.ip;
    await Promise.race([lookups, sleep(LOOKUP_MS, null, { ref: false })]);
    const { ip = null, dueAtMs } = this.#names.get(host) ?? known;
    this.#names.set(host, { ip, dueAtMs });
    return ip;
  }
}

// Probes the default gateway: one ARP request, and pings only where that leaves a doubt.

const ANSWER_MS = 400;
/** Pings that show a loss, and the fewest answers that are none. */
const PINGS = { sent: 10, whole: 9 } as const;
const COMMAND_MAX_MS = 3000;
const ROUTE_REJECTS = 0x200;

export type Family = 4 | 6;

/** A default route. `ip` "": it has no router, as on a tunnel. */
export interface Route {
  readonly ip: string;
  readonly nic: string;
}

/** The best default route in /proc/net/route or /proc/net/ipv6_route; null: there is none. */
export function parseDefaultRoute(table: string, family: Family): Route | null {
  const rows = table.split("\n").map((line) => line.trim().split(/\s+/));
  const routes = rows.flatMap((row) => {
    const [nic = "", router = "", flags = "", metric = ""] = (
      family === 4 ? [0, 2, 3, 6] : [9, 4, 8, 5]
    ).map((column) => row[column]);
    const isDefault = family === 4 ? row[7] === "00000000" : row[1] === "00";
    if (!isDefault || nic === "*" || (Number.parseInt(flags, 16) & ROUTE_REJECTS) !== 0) return [];
    const ip = /^0+$/.test(router) ? "" : parseRouter(router);
    return [{ ip, nic, metric: Number.parseInt(metric, family === 4 ? 10 : 16) }];
  });
  const [best] = routes.sort((a, b) => a.metric - b.metric);
  return best === undefined ? null : { ip: best.ip, nic: best.nic };
}

function parseRouter(hex: string): string {
  if (hex.length === 8) return [...Buffer.from(hex, "hex")].reverse().join(".");
  return canonicalAddress(hex.replace(/(.{4})(?=.)/g, "$1:"));
}

/** The best default route of this host; null: there is none. */
export function readDefaultRoute(family: Family): Route | null {
  return parseDefaultRoute(readText(`/proc/net/${family === 4 ? "" : "ipv6_"}route`), family);
}

/** Many routers ignore or limit pings, and none ignores ARP; IPv6 has only pings. */
export async function probeGateway(
  route: Route | null,
  isLossSeen: boolean,
  arpTable = readArpTable,
): Promise<Reply | null> {
  if (route === null) return { outcome: "noRoute" };
  if (route.ip === "") return { outcome: "ok" };
  const { ip: detail, nic } = route;
  const arp = detail.includes(":") ? null : send("arping", ["-f", "-I", nic, detail], ANSWER_MS);
  const many = isLossSeen ? await ping(route, PINGS.sent) : null;
  if (many) return many < PINGS.whole ? { outcome: "lossy", detail } : { outcome: "ok" };
  const said = (await arp) ?? "Sent 1";
  const mac = parseArping(said)[0]?.mac;
  // An entry that was set by hand may send packets elsewhere. Others fix themselves.
  const entry = arpTable().find(({ ip, nic: own }) => ip === detail && own === nic);
  if (mac !== undefined && (entry?.isPermanent !== true || entry.mac === mac))
    return { outcome: "ok" };
  const few = many ?? (await ping(route, 2));
  if (few) return { outcome: "ok" };
  // On a busy host a program may be ended before it has sent anything.
  return few === 0 && /^Sent [1-9]/m.test(said) ? { outcome: "noAnswer", detail } : null;
}

/** The number of answers; null: not all were sent. */
async function ping({ ip, nic }: Route, count: number) {
  const words = ["-n", "-q", "-c", String(count), "-i", "0.02", "-I", nic, ip];
  const said = await send("ping", words, count * 20 + ANSWER_MS / 2);
  const [, sent, answers] = /^(\d+) packets transmitted, (\d+) received/m.exec(said) ?? [];
  if (Number(sent) === count || (sent !== undefined && sent !== "0" && sent === answers)) {
    return Number(answers) + count - Number(sent);
  }
  return null;
}

/**
 * The output of a program that is ended by SIGINT after that time. The limits of arping count whole
 * seconds, and so do those of ping on Enterprise Linux 8, which takes less than one for none.
 */
async function send(program: string, words: readonly string[], ms: number): Promise<string> {
  const options = { timeoutMs: COMMAND_MAX_MS, environment: { LC_ALL: "C" }, isQuery: true };
  const result = await runCommand(
    "timeout",
    ["-s", "INT", `${ms / 1000}`, program, ...words],
    options,
  );
  // No output is no evidence. The doctor reports a program that is missing.
  return result.kind === "exited" ? result.stdout : "";
}
