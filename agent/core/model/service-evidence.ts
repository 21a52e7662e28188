/** Questions of the service watch, and their answers: docs/decisions/0033. */
import type { Instant } from "../../../base/index.ts";
import type { NodeName, ResourceId } from "./names.ts";

/**
 * Things that a node asks about, causes before their effects.
 *
 * - `link`: an interface of this host that goes down again and again.
 * - `gateway`: the default route of one address family, and its router.
 * - `largePackets`: packets of full size, from and to this host.
 * - `members`: one group of the servers behind the balancer.
 * - `workers`: the processes of this host's server.
 * - `page`: one path of this host's server, asked on the host itself.
 * - `deepCheck`: the deep checks of this host's server, after both nodes have run them.
 * - `clients`: connection requests of real clients for an address and port of this host.
 * - `wayIn`: an address and port that the peer holds, asked as a client would.
 * - `wayBack`: the same port at the peer's own address, asked by the node that holds the address.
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
] as const;

/** One thing that is asked about. Both nodes give the same thing the same name. */
export interface Subject {
  readonly kind: (typeof SUBJECT_KINDS)[number];
  /** The server; "": the subject belongs to the host. */
  readonly resource: ResourceId;
  /** An address, a URL, a group, an interface or an address family; "": there is only one. */
  readonly name: string;
  /** 0: it has none. */
  readonly port: number;
}

/** The key of a subject in tables and messages. */
export function subjectKey({ kind, resource, name, port }: Subject): string {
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
  serverError: 2,
  expired: 2,
  refused: 2,
  noAnswer: 2,
  /** Connected, and then nothing came. */
  stalled: 2,
  /** Connected, and then closed without an answer. */
  cut: 2,
  /** No answer to ARP or NDP. */
  noNeighbour: 2,
  noName: 2,
  noRoute: 2,
  /** The question did not leave the host that asked. */
  unsent: 2,
  lossy: 2,
  dropped: 2,
  failing: 2,
} as const;

/** The result of one question. */
export type ServiceOutcome = keyof typeof OUTCOME_GRADES;

/** Detail of a good `wayIn`: the port is open at the service's address, not at the host's. */
export const ADDRESS_ONLY = "addressOnly";

/**
 * One answer. Three outcomes are no evidence: `late` (still awaited), `slow` (it came late, or the
 * server is busy) and `gone` (the subject is no longer asked about).
 */
export interface ServiceAnswer {
  readonly subject: Subject;
  readonly outcome: ServiceOutcome | "late" | "slow" | "gone";
  /** A status, a gateway, a member or a date; "": nothing. */
  readonly detail: string;
  /** Age of the question. */
  readonly askedMsAgo: number;
  /** Age of the last question about this subject that had a good answer; null: none had. */
  readonly goodMsAgo: number | null;
}

/**
 * Pace of questions. `calm`: few, and only changed answers are reported. `close`: four a second
 * for each suspect, and for one subject of each kind. `wary`: the same, once a second.
 */
export interface WatchFocus {
  readonly pace: "calm" | "close" | "wary";
  /** Keys of subjects. Each answer about them is reported. */
  readonly suspects: readonly string[];
}

/** The parts of a cluster that decide which questions a node asks. */
export interface WatchedService {
  /** Resources that may be servers, and the nodes on which they run undisturbed. */
  readonly servers: readonly {
    readonly resource: ResourceId;
    readonly runsHere: boolean;
    readonly runsThere: boolean;
  }[];
  /** `holder` null: it is stopped, or on its way. `nic` "": not configured. */
  readonly addresses: readonly {
    readonly ip: string;
    readonly nic: string;
    readonly holder: "here" | "there" | null;
  }[];
  /** Own addresses of the peer; empty: it is not to be asked. */
  readonly peerAddresses: readonly string[];
  /** Paths to ask for; empty: those that the servers pass on. */
  readonly paths: readonly string[];
}

/** One node's present knowledge of a subject. */
export interface Standing {
  readonly subject: Subject;
  /** The last confirmed outcome. */
  readonly outcome: ServiceOutcome;
  readonly detail: string;
  /**
   * `doubted`: an answer was late or different a moment ago. `failing`: the last answer was worse
   * than `outcome`. `proven`: several answers in a row have just confirmed `outcome`.
   */
  readonly certainty: "assumed" | "doubted" | "failing" | "proven";
  /** True when this node has seen a better outcome. */
  readonly wasBetter: boolean;
  /** Time of the first question with this outcome. */
  readonly sinceAt: Instant;
  /** Time of the last good answer before that; null: there was none. */
  readonly goodAt: Instant | null;
}

/** A fault, as far as people need to know it. */
export type ServiceCause = Pick<Standing, "subject" | "outcome" | "detail">;

/** The node that the service has left, or is to leave, by the verdict of the watch. */
export interface Departure {
  readonly node: NodeName;
  readonly cause: ServiceCause;
  readonly at: Instant;
  /** Number of moves in a row without an hour of peace, this one included. */
  readonly count: number;
  /** The service is `leaving` the node, or is kept `away` from it. Null: it is free again. */
  readonly hold: "leaving" | "away" | null;
}

/**
 * A message with what has changed in the sender's view. Its times count from the moment of sending,
 * so they are 0 or less.
 */
export interface ServiceNews {
  readonly changed: readonly Standing[];
  /** Keys of subjects that the sender no longer asks about. */
  readonly gone: readonly string[];
  /** From the DC: its last verdict. Absent: unchanged. */
  readonly departure?: Departure | null;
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
