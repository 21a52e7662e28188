/**
 * The evidence of the service watch: what clients get, and what probes find.
 * docs/develop/watch-and-rating.md#would-a-move-help.
 */
import type { Instant } from "../../../base/index.ts";
import type { NodeName, ResourceId } from "./names.ts";

/**
 * Things that a node watches, causes before their effects.
 *
 * - `link`: the interface of an address. It has no carrier, or goes down again and again.
 * - `gateway`: the default route of one address family, and its router.
 * - `largePackets`: packets of full size. It occurs only in journals and in the peer's results.
 * - `members`: one group of the backends behind the balancer.
 * - `workers`: the processes of this host's server; with a name, a folder that they need.
 * - `page`: one path of this host's server, probed on the host itself.
 * - `deepCheck`: the deep checks of this host's server, after both nodes have run them.
 * - `clients`: connection requests of real clients for an address and port of this host.
 * - `wayIn`: an address and port that the peer holds, probed as a client would.
 * - `wayBack`: the same port at the peer's own address, probed by the node that holds the address.
 * - `answers`: what real clients get from a server, or from one path or backend of it.
 */
export const SUBJECT_KINDS = [
  "link",
  "gateway",
  "largePackets",
  "members",
  "workers",
  "page",
  "deepCheck",
  "clients",
  "wayIn",
  "wayBack",
  "answers",
] as const;

/** One thing that is watched. Both nodes give the same thing the same name. */
export interface WatchTarget {
  readonly kind: (typeof SUBJECT_KINDS)[number];
  /** The server; "": the subject belongs to the host. */
  readonly resource: ResourceId;
  /** An address, a URL, a group, an interface or an address family; "": there is only one. */
  readonly name: string;
  /** 0: it has none. */
  readonly port: number;
}

/** The key of a subject in tables and messages. */
export function subjectKey({ kind, resource, name, port }: WatchTarget): string {
  return `${kind} ${resource} ${name} ${port}`;
}

/** Answers by grade: 0 is good, 1 is an answer that may be intended, 2 is a fault. */
export const OUTCOME_GRADES = {
  ok: 0,
  /** 403, 404 or 410. */
  notFound: 1,
  wrongName: 1,
  /** No client was seen, neither served nor dropped. */
  quiet: 1,
  /** Somebody tries a port in vain, and no client is missed. */
  unanswered: 1,
  /** An operator has declared it: in HAProxy's states, or by a 503 with Retry-After. */
  maintenance: 1,
  /** Requests wait in the balancer's queue, or it is at its limit. */
  busy: 1,
  serverError: 2,
  expired: 2,
  refused: 2,
  noAnswer: 2,
  /** No answer yet, and the server finishes no request of a client either. */
  waiting: 2,
  /** Connected, and then nothing came for as long as a probe waits. */
  stalled: 2,
  /** Connected, and then closed without an answer. */
  cut: 2,
  /** No answer to ARP or NDP. */
  noNeighbour: 2,
  noName: 2,
  noRoute: 2,
  /** The probe did not leave its host. */
  unsent: 2,
  lossy: 2,
  dropped: 2,
  noCarrier: 2,
  failing: 2,
  /** A worker does not run, while others do. */
  frozen: 2,
  /** A spool is full or read-only. */
  unwritable: 2,
  /** A document root is gone or empty. */
  missing: 2,
} as const;

/** The result of one probe. */
export type ServiceOutcome = keyof typeof OUTCOME_GRADES;

/** Detail of a good `wayIn`: the port is open at the service's address, not at the host's. */
export const ADDRESS_ONLY = "addressOnly";
/** Detail of a `wayIn` that has never passed: the port answers at the host's own address. */
export const HOST_ONLY = "hostOnly";
/** Detail of `members`: a backend has answered at the present address of its host name. */
export const BY_NAME = "byName";
/** Detail of a failed `page`: its HEAD is answered, and its body does not arrive. */
export const BODY_ONLY = "body";
/** Detail of `answers` in place of a percentage that would mislead. */
export const UNKNOWN_SHARE = "?";

/** Detail of `answers` for a whole server: its proxied requests in so many seconds. */
export function toCountsDetail(counts: Readonly<Record<"failed" | "good" | "seconds", number>>) {
  return `${counts.failed}/${counts.good}/${counts.seconds}`;
}

/** Reverses `toCountsDetail`; null: the detail is of another form. */
export function parseCountsDetail(detail: string) {
  const [failed, good, seconds] = detail.split("/");
  return seconds === undefined ? null : { failed, good, seconds };
}

/** Detail of a good `gateway`: it has passed the test for packet loss, which takes many pings. */
export const LOSS_TESTED = "lossTested";

/** A path or a backend of a server that has worked, and whose clients fail now. */
export interface FailingPart {
  readonly resource: ResourceId;
  /** "": the requests that fit no known path. Null: the whole server. */
  readonly part: string | null;
  /**
   * `down`: only errors. `hanging`: no answers. `erratic`: errors beside successes. `recovered`: it
   * has failed until a moment ago.
   */
  readonly state: "down" | "hanging" | "erratic" | "recovered";
  /** True if it is measured without static files and other cheap requests. */
  readonly isPages: boolean;
  /** The share of its requests that fail, now and before. */
  readonly percent: number;
  readonly usualPercent: number;
  /** Its successes before: in 1,000 s, and as a percentage of those of the server. */
  readonly usual: number;
  readonly weight: number;
}

/** A port that clients try, of a server that no client has ever reached. */
export interface UnreachedPort {
  readonly resource: ResourceId;
  readonly port: number;
}

/** A group of backends, and what depends on it. */
export interface WatchedGroup {
  readonly resource: ResourceId;
  readonly name: string;
  /** The first few as `HOST:PORT`, and the number of all. */
  readonly members: readonly string[];
  readonly count: number;
  /** The parts under which its clients are counted, and the keys of the pages that it serves. */
  readonly parts: readonly string[];
  readonly pages: readonly string[];
}

/**
 * The clients that meet a bad outcome. `most`, `some`: they were seen to. `none`: they are served,
 * or do not use that part. `unknown`: no client has come, or the server records nothing.
 * `unrecorded`: the same for a side path, which may be unused.
 */
export type Impact = "most" | "some" | "none" | "unknown" | "unrecorded";

/**
 * One answer. Three outcomes are no evidence: `late` (still awaited), `slow` (it came late) and
 * `gone` (the subject is no longer watched).
 */
export interface ServiceAnswer {
  readonly subject: WatchTarget;
  readonly outcome: ServiceOutcome | "late" | "slow" | "gone";
  /** A status, a gateway, a count, a share or a date; "": nothing. */
  readonly detail: string;
  readonly impact: Impact;
  /** Age of the probe. */
  readonly askedMsAgo: number;
  /** Age of the last good answer, to a client or else to a probe; null: there was none. */
  readonly goodMsAgo: number | null;
}

/** Subjects that are probed more often than usual. Each answer about them is reported. */
export type WatchFocus = readonly { readonly key: string; readonly everyMs: number }[];

/** What the clients of one server get. Resource "" counts the connections to the whole host. */
export interface ClientCounts {
  readonly resource: ResourceId;
  /** `missing`: clients that came steadily have stopped. `quiet`: none is expected. */
  readonly state: "served" | "failing" | "missing" | "quiet";
  /** The share of good answers in the last seconds. */
  readonly percent: number;
  /** Answers in the last minute. */
  readonly good: number;
  readonly bad: number;
  /** Good answers in 1,000 s, at the rate of the last minute that had any. */
  readonly usual: number;
  /** True if these counts miss the errors, or nearly all of the traffic. */
  readonly isBlind?: boolean;
  /** True if this host has just served a client, and most do not fail. */
  readonly isAnswering?: boolean;
}

/**
 * A finding about the answers to real clients. It follows from counts, so it needs no confirmation
 * by further probes. Its subject has the kind `answers`.
 */
export interface ClientFinding extends ServiceCause {
  readonly impact: Impact;
  readonly sinceMsAgo: number;
}

/** What the node that holds an address sees of real clients: numbers, and nothing of any client. */
export interface ClientReport {
  /** Empty on a node that holds none. */
  readonly counts: readonly ClientCounts[];
  /** All answers to clients since this node's agent began. Read it with `runningTotalOf`. */
  readonly answered?: { readonly good: number; readonly bad: number };
  /** Time since the last good answer, while clients fail or are missing; else 0. */
  readonly silentMs: number;
  /** Packets that the host usually drops in 1,000 s. They follow the address, as clients do. */
  readonly drops: number;
  /** Servers that record no errors of their clients, so that only probes can tell. */
  readonly unrecorded: readonly ResourceId[];
  /** Ports that clients use and no known server has, such as those of a container. */
  readonly otherPorts: readonly { readonly ip: string; readonly port: number }[];
  /**
   * The last result of each page, by its key. `wanted`: this host waits for the other to try it
   * first.
   */
  readonly pages?: Readonly<Record<string, "works" | "fails" | "wanted">>;
  /** Keys of the pages at which a timeout is a failure. */
  readonly prompt?: readonly string[];
  /** Keys of the pages that have just answered here, while they wait there. Absent: none. */
  readonly passing?: readonly string[];
  /** Keys of the pages that both hosts are to fetch with their bodies. Absent: none. */
  readonly bodies?: readonly string[];
  /** Keys of the prefixes at which clients fail or wait. Read them with `troubledPagesOf`. */
  readonly troubledPages?: readonly string[];
  /** Keys of the pages whose certificate has expired. */
  readonly expiredPages?: readonly string[];
  /** These two follow the address to the other host. Absent: none. */
  readonly failingParts?: readonly FailingPart[];
  readonly unreached?: readonly UnreachedPort[];
  /**
   * True once a client was served since this host got the address, or if the address answered this
   * host before.
   */
  readonly hasAnswered?: boolean;
  /** True if the last minute had errors that prove nothing. They follow the address. */
  readonly hasUnproven?: boolean;
  /** Servers that a real client has reached on either host. Absent: none. */
  readonly reached?: readonly ResourceId[];
  /** True while this host loses packets, so that both hosts test for that. */
  readonly hasLoss?: boolean;
  /** What the counts show. The peer gets them in `ServiceNews.findings`, when they change. */
  readonly findings?: readonly ClientFinding[];
  /** The backends of this host's servers. They are not sent to the peer, which has its own list. */
  readonly groups?: readonly WatchedGroup[];
}

/** The parts of a cluster that decide what a node watches. */
export interface WatchedService {
  /** Resources that may be servers, and the nodes on which they run undisturbed. */
  readonly servers: readonly {
    readonly resource: ResourceId;
    readonly runsHere: boolean;
    readonly runsThere: boolean;
    /** True while connections wait here, and the server does not accept them. */
    readonly hasWaiting?: boolean;
  }[];
  /** `holder` null: it is stopped, or on its way. `nic` "": not configured. */
  readonly addresses: readonly {
    readonly ip: string;
    readonly nic: string;
    readonly holder: "here" | "there" | null;
    /** For one that the hosts cannot ask for: the peer's own address, or "", stands in for it. */
    readonly via?: string;
  }[];
  /** Own addresses of the peer; empty: it is not to be probed. */
  readonly peerAddresses: readonly string[];
  /** The operator's paths to probe; empty: the roots of the sites, and their proxied prefixes. */
  readonly paths: readonly string[];
  /** Ports and beginnings of paths that are left out. */
  readonly skipped: readonly string[];
  /** True when routes are resources, so that a standby may lack them. */
  readonly movesRoutes: boolean;
  /** The peer's results for its pages. */
  readonly peerPages?: NonNullable<ClientReport["pages"]>;
  /** The peer's `prompt`, `passing`, `bodies`, `troubledPages` and `expiredPages`. */
  readonly peerPrompt?: readonly string[];
  readonly peerPassing?: readonly string[];
  readonly peerBodies?: readonly string[];
  readonly peerTroubledPages?: readonly string[];
  readonly peerExpiredPages?: readonly string[];
  /** The peer's `reached` and `hasLoss`. */
  readonly peerReached?: readonly ResourceId[];
  readonly hasPeerLoss?: boolean;
}

/** One node's present knowledge of a subject. */
export interface ProbeState {
  readonly subject: WatchTarget;
  /** The last confirmed outcome. */
  readonly outcome: ServiceOutcome;
  readonly detail: string;
  /**
   * `doubted`: an answer was late or different a moment ago. `failing`: the last answer was worse
   * than `outcome`. `proven`: several answers in a row have just confirmed `outcome`.
   */
  readonly certainty: "assumed" | "doubted" | "failing" | "proven";
  /** That of the last bad answer. */
  readonly impact: Impact;
  /** True when this node has seen a better outcome. */
  readonly wasBetter: boolean;
  /** Time of the first probe with this outcome. */
  readonly sinceAt: Instant;
  /** Time of the last good answer before that; null: there was none. */
  readonly goodAt: Instant | null;
  /** The last time at which it was `proven`; null: never. */
  readonly provenAt: Instant | null;
  /** The last time at which a probe ended; null: none has. */
  readonly heardAt: Instant | null;
}

/** A fault, as far as people need to know it. */
export type ServiceCause = Pick<ProbeState, "subject" | "outcome" | "detail">;

/** The node that the service has left, or is to leave, by the verdict of the watch. */
export interface Departure {
  readonly node: NodeName;
  readonly cause: ServiceCause;
  readonly at: Instant;
  /** Number of moves less than an hour apart, this one included. */
  readonly count: number;
  /** The service is `leaving` the node, or is kept `away` from it. Null: it is free again. */
  readonly hold: "leaving" | "away" | null;
  /** The share of good answers that clients got before; null: none was seen. */
  readonly percent: number | null;
  /** How clients fare since the move; null: not judged yet. After `worse` the service returns. */
  readonly result: "better" | "same" | "worse" | "unknown" | null;
  /** True once clients of the new host were seen to meet the same fault. */
  readonly wasMet?: boolean;
  /** After a return because no client came: the causes that are futile if clients come back. */
  readonly maybeFutile?: readonly string[];
  /** Keys of the causes that have followed the address. They move nothing. */
  readonly futile: readonly string[];
}

/**
 * A message with what has changed in the sender's view. Its times count from the moment of sending,
 * so they are 0 or less.
 */
export interface ServiceNews {
  readonly changed: readonly ProbeState[];
  /** Keys of subjects that the sender no longer watches. */
  readonly gone: readonly string[];
  /** All that the sender's counts of clients show. Absent: unchanged. */
  readonly findings?: readonly ClientFinding[];
  /** Absent: unchanged. Null: the sender watches nothing. */
  readonly clients?: ClientReport | null;
  /** From the DC: its last verdict. Absent: unchanged. */
  readonly departure?: Departure | null;
}

/** A finding in the form that all faults have. No probe is behind it, so it has no past. */
export function stateOfFinding(finding: ClientFinding, now: Instant): ProbeState {
  const { sinceMsAgo, ...cause } = finding;
  const times = { sinceAt: now - sinceMsAgo, goodAt: null, provenAt: null, heardAt: null };
  return { ...cause, ...times, certainty: "assumed", wasBetter: false };
}

/** Reverses `stateOfFinding`. */
export function findingOfState(state: ProbeState, now: Instant): ClientFinding {
  const { subject, outcome, detail, impact, sinceAt } = state;
  return { subject, outcome, detail, impact, sinceMsAgo: now - sinceAt };
}

/** A cause as fields of an event. */
export function serviceCauseFields({ subject, outcome, detail }: ServiceCause) {
  const { kind: cause, resource, name, port } = subject;
  return { cause, outcome, resource, name, port, detail };
}

/** Reverses `serviceCauseFields`; null: the event is from a release with other causes. */
export function parseServiceCause(fields: Readonly<Record<string, string>>): ServiceCause | null {
  const { cause, outcome = "", resource = "", name = "", port = "0", detail = "" } = fields;
  const kind = SUBJECT_KINDS.find((one) => one === cause);
  if (kind === undefined || !isOutcome(outcome)) return null;
  return { subject: { kind, resource, name, port: Number(port) }, outcome, detail };
}

function isOutcome(word: string): word is ServiceOutcome {
  return Object.hasOwn(OUTCOME_GRADES, word);
}
