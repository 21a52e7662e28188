import { createSocket, type Socket, type SocketOptions } from "node:dgram";
import { isIPv6 } from "node:net";
import { networkInterfaces } from "node:os";
import { canonicalAddress, isSameAddress } from "../../../base/index.ts";
import type {
  HeartbeatReport,
  PacketCounters,
  ProtocolVersions,
  RefusedPackets,
} from "../../core/model/index.ts";
import { PROTOCOL_VERSIONS, type RefusalCause } from "../../wire/index.ts";

/** One link: the local address and the peer's. */
export interface LinkAddresses {
  readonly local: string;
  readonly peer: string;
}

/** Sockets to open. `multicastGroup` null: packets go to the peer's address. */
export interface UdpOptions {
  readonly links: readonly LinkAddresses[];
  readonly port: number;
  readonly multicastGroup: string | null;
  /** `from`: the address of the sender. */
  onPacket(packet: Uint8Array, from: string): void;
  /** Called once every socket is open or is waiting for its address, so no port is taken. */
  onOpened(): void;
  /** `code`: that of the system, such as `EADDRINUSE`. */
  onWarning(text: string, code: string): void;
  /** Gets one line about a fatal fault. */
  onFatal(text: string): void;
}

/** The sockets of all links. */
export interface UdpLinks {
  /** Sends on one link; what cannot be sent is lost, as packets are. */
  send(link: number, packet: Uint8Array): void;
  close(): void;
}

const RETRY_MS = 1000;
/** Errors of the configuration or of the host that waiting cannot fix. */
const FATAL: Readonly<Record<string, string>> = {
  EADDRINUSE: "in use by another program; expected it to be free",
  EACCES: "not permitted; expected to be allowed to open it",
};

/** Opens the sockets of each link; an address that is not there yet is waited for. */
export function openUdpLinks(options: UdpOptions): UdpLinks {
  const sockets = new Map<string, Socket>();
  const timers = new Set<NodeJS.Timeout>();
  const unsettled = new Set<string>();
  const onSettled = (name: string): void => {
    if (unsettled.delete(name) && unsettled.size === 0) options.onOpened();
  };
  const keep = (
    name: string,
    open: () => Socket,
    onOpen: KeptSocket["onOpen"] = () => {},
  ): void => {
    unsettled.add(name);
    keepOpen({
      name,
      open,
      onOpen,
      onSettled,
      sockets,
      timers,
      options,
      isSettled: false,
      problem: "",
    });
  };
  options.links.forEach(({ local }, link) => {
    keep(
      `link ${link}`,
      () => bindSocket(local, options.port),
      (socket) => {
        if (options.multicastGroup === null) return;
        socket.setMulticastLoopback(false);
        socket.setMulticastInterface(interfaceOf(local));
      },
    );
  });
  const group = options.multicastGroup;
  if (group !== null) {
    keep("group", () => bindSocket(group, options.port));
    timers.add(setInterval(() => joinGroup(sockets.get("group"), group, options), RETRY_MS));
  }
  return {
    send: (link, packet) => {
      const to = group ?? options.links[link]?.peer;
      // Errors such as an unreachable network are lost packets: tokens say when a link is down.
      if (to !== undefined) sockets.get(`link ${link}`)?.send(packet, options.port, to);
    },
    close: () => {
      for (const timer of timers) clearTimeout(timer);
      for (const socket of sockets.values()) socket.close();
      sockets.clear();
    },
  };
}

interface KeptSocket {
  readonly name: string;
  readonly open: () => Socket;
  readonly onOpen: (socket: Socket) => void;
  /** Called once the socket is open, or is being retried. */
  readonly onSettled: (name: string) => void;
  readonly sockets: Map<string, Socket>;
  readonly timers: Set<NodeJS.Timeout>;
  readonly options: UdpOptions;
  /**
   * True once the socket was open or retried. Later failures are never fatal, because the node may
   * hold addresses.
   */
  isSettled: boolean;
  /** The last reported reason why the socket is not open; "": it is open. */
  problem: string;
}

function keepOpen(kept: KeptSocket): void {
  const { name, sockets, timers, options } = kept;
  const socket = kept.open();
  socket.on("message", (packet, { address }) => options.onPacket(packet, address));
  socket.on("error", (error: NodeJS.ErrnoException) => {
    const { code = "" } = error;
    socket.close();
    if (sockets.get(name) === socket) sockets.delete(name);
    const fatal = FATAL[code];
    if (fatal !== undefined && !kept.isSettled) return options.onFatal(describe(kept, fatal));
    const why =
      fatal ?? (code === "EADDRNOTAVAIL" ? "this host has no such address" : error.message);
    if (why !== kept.problem) {
      options.onWarning(describe(kept, `${why}; trying again every second`), code);
    }
    kept.problem = why;
    const timer = setTimeout(() => {
      timers.delete(timer);
      keepOpen(kept);
    }, RETRY_MS);
    timers.add(timer);
    kept.isSettled = true;
    kept.onSettled(name);
  });
  socket.on("listening", () => {
    try {
      kept.onOpen(socket);
      sockets.set(name, socket);
      kept.isSettled = true;
      kept.problem = "";
      if (name === "group") joinGroup(socket, options.multicastGroup ?? "", options);
      kept.onSettled(name);
    } catch (error) {
      socket.emit("error", error); // An option that the kernel refuses, as a missing interface.
    }
  });
}

function describe({ name, options }: KeptSocket, text: string): string {
  const link = Number(name.replace("link ", ""));
  const address = options.links[link]?.local ?? options.multicastGroup;
  return `port ${options.port} on ${address}: ${text}`;
}

type UdpLookup = NonNullable<SocketOptions["lookup"]>;

function bindSocket(address: string, port: number): Socket {
  const family = isIPv6(address) ? 6 : 4;
  // All hosts are IP addresses: this skips the name lookup that Node.js does for every packet.
  let isBound = false;
  const lookup: UdpLookup = (host, _options, callback) => {
    if (isBound) return callback(null, host, family);
    // The first lookup is for `bind`, whose events have no listeners yet.
    isBound = true;
    setImmediate(() => callback(null, host, family));
  };
  const socket = createSocket({ type: `udp${family}`, lookup });
  socket.bind({ address, port, exclusive: true });
  return socket;
}

/** Joins on every link, again and again: a link that was down or away has forgotten it. */
function joinGroup(socket: Socket | undefined, group: string, { links }: UdpOptions): void {
  if (socket === undefined) return;
  for (const { local } of links) {
    try {
      socket.addMembership(group, interfaceOf(local));
    } catch {
      // Joined already (EADDRINUSE), or the link is away and is tried again in a second.
    }
  }
}

/** Name of an address's interface in multicast calls: the address itself, or `::%eth0` in IPv6. */
function interfaceOf(local: string): string {
  if (!isIPv6(local)) return local;
  for (const [name, addresses = []] of Object.entries(networkInterfaces())) {
    if (addresses.some(({ address }) => isSameAddress(address, local))) return `::%${name}`;
  }
  return "::";
}

/** The counters of a healthy link are reported only once in this many calls. */
const QUIET_COUNTERS_TIMES = 5;
/** A sender that has sent nothing more for this many reports has stopped: 6 to 8 seconds. */
const SILENT_TIMES_MAX = 4;
/** Most senders that are tracked: strangers can forge any number of addresses. */
const SENDERS_MAX = 8;

/** A packet that was not accepted, as far as it is counted. */
export interface CountedRefusal {
  readonly cause: RefusalCause;
  readonly versions?: ProtocolVersions;
}

/** Refused packets of one sender. */
interface Sender {
  readonly refused: RefusedPackets;
  /** Number of reports since its last packet. */
  silentTimes: number;
}

/** Counts sent, accepted and refused packets, and makes the reports about them for the agent. */
export class PacketTally {
  readonly #counters: { -readonly [Cause in keyof PacketCounters]: number } = {
    sent: 0,
    accepted: 0,
    malformed: 0,
    foreignCluster: 0,
    wrongKey: 0,
    wrongVersion: 0,
    replayed: 0,
    stale: 0,
  };
  /** The number of refusals at the last report of the counters, and the reports skipped since. */
  #refusals = 0;
  #quietTimes = 0;
  /** Senders since a packet of the peer was accepted, by cause and address. */
  readonly #senders = new Map<string, Sender>();
  /** True while the agent believes that packets are refused: the last report named senders. */
  #hasTold = false;

  /**
   * Addresses of the peer as the configuration spells them, by their canonical form: the reader of
   * a report compares them with the configuration.
   */
  readonly #peerAddresses: ReadonlyMap<string, string>;

  /** Refused packets from the peer's addresses are reported however many strangers there are. */
  constructor(peerAddresses: readonly string[]) {
    this.#peerAddresses = new Map(peerAddresses.map((each) => [canonicalAddress(each), each]));
  }

  noteSent(): void {
    this.#counters.sent += 1;
  }

  noteAccepted(): void {
    this.#counters.accepted += 1;
    // While the peer is heard, packets of strangers say nothing about it.
    if (this.#senders.size > 0) this.#senders.clear();
  }

  /** `sender`: its address; absent for a packet that is refused after it was authenticated. */
  noteRefused({ cause, versions }: CountedRefusal, sender?: string): void {
    this.#counters[cause] += 1;
    if (sender === undefined) return;
    const from = this.#peerAddresses.get(sender) ?? sender;
    const key = `${cause} ${from}`;
    const known = this.#senders.get(key);
    const hasPlace = this.#senders.size < SENDERS_MAX || this.#peerAddresses.has(sender);
    if (known === undefined && !hasPlace) return;
    const count = (known?.refused.count ?? 0) + 1;
    const told = versions === undefined ? {} : { versions };
    this.#senders.set(key, { refused: { cause, from, count, ...told }, silentTimes: 0 });
  }

  /**
   * Returns the reports that are due. Call it every two seconds: no sender can flood the log then.
   */
  reports(): readonly HeartbeatReport[] {
    return [...this.#refused(), ...this.#counts()];
  }

  #refused(): readonly HeartbeatReport[] {
    const isNews = [...this.#senders.values()].some(({ silentTimes }) => silentTimes === 0);
    const before = this.#senders.size;
    for (const [key, sender] of this.#senders) {
      sender.silentTimes += 1;
      if (sender.silentTimes > SILENT_TIMES_MAX) this.#senders.delete(key);
    }
    const hasStopped = this.#senders.size < before || (this.#hasTold && before === 0);
    if (!isNews && !hasStopped) return [];
    const refused = [...this.#senders.values()].map((sender) => sender.refused);
    this.#hasTold = refused.length > 0;
    return [{ kind: "packetsRefused", refused, ours: PROTOCOL_VERSIONS }];
  }

  #counts(): readonly HeartbeatReport[] {
    const { sent, accepted, ...refused } = this.#counters;
    const refusals = Object.values(refused).reduce((sum, count) => sum + count, 0);
    this.#quietTimes += 1;
    if (refusals === this.#refusals && this.#quietTimes < QUIET_COUNTERS_TIMES) return [];
    this.#refusals = refusals;
    this.#quietTimes = 0;
    return [{ kind: "counters", counters: { sent, accepted, ...refused } }];
  }
}
