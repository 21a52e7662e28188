/** The way in: one host asks the other as a client would, and counts the requests of real ones. */
import { ADDRESS_ONLY, type ResourceId, type Subject } from "../../core/model/index.ts";
import type { Family, Gateway } from "./ask-gateway.ts";
import { ServerLine, type Target } from "./ask-server.ts";
import { type Counts, countKey } from "./count-requests.ts";
import type { Asking, Question, Reply } from "./question.ts";

/** Unanswered requests in a row, and the least time that they span, that show dropped clients. */
const DROPPED = { requests: 6, overMs: 900 } as const;
/** Clients count as served, or as dropped, for this long after the last such request. */
const CLIENTS_MS = 1200;
/** Time in which a question must have left this host, once it is counted. */
const SENT_WITHIN_MS = 400;
/** Time between two looks at whether a port is open at the peer's own address too. */
const OWN_ADDRESS_MS = 30_000;

/** A port of a service address, and the place at which this host asks the other for it. */
export interface Way {
  readonly ip: string;
  readonly nic: string;
  /** The peer's own address in that network. */
  readonly peerIp: string;
  readonly holder: "here" | "there" | null;
  readonly resource: ResourceId;
  readonly target: Target;
  readonly path: string;
  /** False: no server listens there now, so a refusal shows that the port is open. */
  readonly mustListen: boolean;
}

/** Things that the questions of one host share. */
export interface Surroundings {
  readonly gateways: Readonly<Record<Family, Gateway>>;
  readonly readCounts: () => Promise<Counts | null>;
  /** Makes the kernel ask for the hardware address again, with the next packet. */
  readonly forgetNeighbour: (ip: string, nic: string) => Promise<void>;
  /** True: the peer answers ARP or NDP for the address. Null: unknown, or a third host does. */
  readonly isPeerFound: (ip: string, nic: string) => Promise<boolean | null>;
  /** True when this host's packets for the address go to a third machine. */
  readonly isStrangerAsked: (ip: string, nic: string) => Promise<boolean>;
  readonly askSoon: (subject: Subject) => void;
  /** Notes a reply that a lost packet may have caused, and returns it. */
  readonly noteLoss: (reply: Reply | null) => Reply | null;
  readonly isLossSeen: () => boolean;
}

/** The question to the other host. Any answer is good: each host judges its own pages. */
export function askWay(way: Way, around: Surroundings): Omit<Question, "calmMs" | "isSample"> {
  const { ip, nic, holder, resource, target, path, mustListen } = way;
  const kind = holder === "there" ? "wayIn" : "wayBack";
  const line = new ServerLine(target);
  const isAddressOnly = kind === "wayIn" ? watchOwnAddress(way) : () => false;
  /** The last explanation of a silence. It holds until the next closer look. */
  let silence: Reply | null = null;
  let countedSince: number | null = null;
  const explainSilence = async (): Promise<Reply | null> => {
    const isFound = kind === "wayIn" ? await around.isPeerFound(ip, nic) : true;
    if (isFound !== true) return isFound === null ? null : { outcome: "noNeighbour" };
    const counts = await around.readCounts();
    // This explanation ends the closer look and its counting, while other questions are still open.
    if (counts === null && silence?.outcome === "unsent") return silence;
    const sent = counts?.get(countKey("sent", target.ip, target.port)) ?? 0;
    if (counts === null || sent > 0) return { outcome: "noAnswer" };
    // The counting has to be older than a question, or none of them could have been counted.
    countedSince ??= performance.now();
    return performance.now() - countedSince > SENT_WITHIN_MS ? { outcome: "unsent" } : null;
  };
  const ask = async ({ isClose, waitMs }: Asking): Promise<Reply | null> => {
    // A router that has just lost its entry has to ask, and so does this host.
    if (kind === "wayIn" && target.speaks !== "tcp") await around.forgetNeighbour(ip, nic);
    if (!isClose) countedSince = null;
    const reply = around.noteLoss(await line.ask({ path, waitMs, isPadded: true }));
    if (reply === null) return null;
    if (reply.outcome === "refused" && mustListen) {
      // Readiness names a third machine that has the address. A move would not end that.
      return kind === "wayIn" && (await around.isStrangerAsked(ip, nic)) ? null : reply;
    }
    if (reply.outcome === "noAnswer") {
      if (!isClose) return silence ?? reply;
      const explained = await explainSilence();
      silence = explained ?? silence;
      return explained;
    }
    silence = null;
    const isWayBroken = ["stalled", "noRoute", "unsent"].includes(reply.outcome);
    if (isWayBroken) return reply;
    return isAddressOnly() ? { outcome: "ok", detail: ADDRESS_ONLY } : { outcome: "ok" };
  };
  const subject: Subject = { kind, resource, name: ip, port: target.port };
  return { subject, form: JSON.stringify(way), isTimed: true, ask };
}

/** Tells whether the port was closed at the peer's own address; looks again when that is due. */
function watchOwnAddress({ peerIp, target }: Way): () => boolean {
  const line = new ServerLine({ ...target, ip: peerIp, speaks: "tcp" });
  let isClosed = false;
  let dueAtMs = 0;
  return () => {
    if (performance.now() < dueAtMs) return isClosed;
    dueAtMs = performance.now() + OWN_ADDRESS_MS;
    void line.ask({ path: "", waitMs: 0 }).then((reply) => {
      if (reply !== null) isClosed = reply.outcome !== "ok";
    });
    return isClosed;
  };
}

/** The question whether real clients get their connections at an address of this host. */
export function askClients(way: Way, around: Surroundings): Omit<Question, "calmMs" | "isSample"> {
  const { ip, resource, target } = way;
  let seen = unseen();
  const ask = async (): Promise<Reply | null> => {
    const counts = await around.readCounts();
    if (counts === null) return null;
    const isFirst = seen.atMs === Number.NEGATIVE_INFINITY;
    const [arrived = 0, answered = 0] = (["arrived", "answered"] as const).map((what) =>
      counts.get(countKey(what, ip, target.port)),
    );
    seen = noteCounts(seen, { arrived, answered, atMs: performance.now() });
    return isFirst ? null : judgeClients(seen);
  };
  const subject: Subject = { kind: "clients", resource, name: ip, port: target.port };
  const close = (): void => {
    seen = unseen();
  };
  return { subject, form: "", isTimed: false, ask, close };
}

/** The counts of one port, and what they have shown so far. */
export interface ClientsSeen {
  readonly arrived: number;
  readonly answered: number;
  readonly atMs: number;
  readonly answeredAtMs: number;
  /** Requests since the last answered one; the times of the first and the last. */
  readonly ignored: { readonly count: number; readonly fromMs: number; readonly toMs: number };
}

/** Nothing has been counted yet. */
export function unseen(): ClientsSeen {
  const never = Number.NEGATIVE_INFINITY;
  const ignored = { count: 0, fromMs: never, toMs: never };
  return { arrived: 0, answered: 0, atMs: never, answeredAtMs: never, ignored };
}

/** Adds one reading. Counts that have gone back belong to a new table. */
export function noteCounts(
  seen: ClientsSeen,
  reading: Pick<ClientsSeen, "arrived" | "answered" | "atMs">,
): ClientsSeen {
  const { atMs } = reading;
  const noted = { ...seen, ...reading };
  if (reading.answered > seen.answered) {
    return { ...noted, answeredAtMs: atMs, ignored: unseen().ignored };
  }
  const fresh = reading.arrived - seen.arrived;
  if (fresh <= 0) return noted;
  const { count, fromMs } = seen.ignored;
  const ignored = { count: count + fresh, fromMs: count === 0 ? atMs : fromMs, toMs: atMs };
  return { ...noted, ignored };
}

/** One answered client shows that the port works, however many others are shut out. */
export function judgeClients({ atMs, answeredAtMs, ignored }: ClientsSeen): Reply {
  if (atMs - answeredAtMs < CLIENTS_MS) return { outcome: "ok" };
  const isMany =
    ignored.count >= DROPPED.requests && ignored.toMs - ignored.fromMs >= DROPPED.overMs;
  return { outcome: isMany && atMs - ignored.toMs < 3 * CLIENTS_MS ? "dropped" : "quiet" };
}
