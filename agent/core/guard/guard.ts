import {
  type Instant,
  NO_PEAK,
  type RecentPeak,
  readPeak,
  type Step,
} from "../../../base/index.ts";
import {
  type AddressPlace,
  type AgentEffect,
  type Echo,
  type Grant,
  type GuardDecision,
  type GuardFactsChange,
  type HeardNotice,
  type HeartbeatReport,
  type HoldNotice,
  type HoldRight,
  type KeepingTerms,
  type KernelAnswer,
  type KernelTask,
  type LeaseRequest,
  leaseLifetimeSec,
  type OwnershipRecord,
  type OwnersView,
  type PeerGuardView,
  type ProbeAnswer,
  type RingId,
  type WatchdogFeeding,
} from "../model/index.ts";
import { type AgentWatch, startWatch } from "./agent-watch.ts";

/** Settings that stay the same for one life of the heartbeat process. */
export interface GuardSettings {
  readonly localId: number;
  readonly peerId: number;
  readonly tokenTimeoutMs: number;
  /** True when a supervisor (systemd) starts a dead agent again at once. */
  readonly isSupervised: boolean;
  readonly hasWitness: boolean;
  /** Each time this many addresses are held, all leases get one second longer while all is well. */
  readonly addressesOfSecond: number;
}

/** The id of a request that is made ahead of the agent; the agent counts its own from 1. */
export const AHEAD_REQUEST_ID = 0;
/** The id with which a guard without an agent puts an address back. */
export const RESTORE_REQUEST_ID = -1;

/** An undertaking of the peer counts for this long after the token of ours that it echoes. */
export const UNDERTAKING_FRESH_MS = 250;

/** Everything that the guard reacts to. */
export type GuardEvent =
  /** The process is awake, for whatever reason. */
  | { readonly kind: "timePassed" }
  /** The agent wants an address to be held here. */
  | {
      readonly kind: "leaseAsked";
      readonly requestId: number;
      readonly place: AddressPlace;
      readonly request: LeaseRequest;
      /** The ring that the agent knew when it asked; null: none yet. */
      readonly askedIn: RingId | null;
      readonly askedAt: Instant;
    }
  | { readonly kind: "releaseAsked"; readonly requestId: number; readonly place: AddressPlace }
  /** Addresses that were held ahead of the agent must go, unless it has asked for them since. */
  | { readonly kind: "aheadEnded" }
  | KernelAnswered
  /** The agent answered a ping. */
  | { readonly kind: "agentAnswered"; readonly ping: number | null }
  /** Effect `readAll` was carried out: an answer of the agent would have been read. */
  | { readonly kind: "allRead" }
  /** `hasGivenWay`: the peer takes over, and does not hear this node. */
  | {
      readonly kind: "ringChanged";
      readonly ring: RingId;
      readonly hasGivenWay: boolean;
      /** The peer has formed a ring without this node, and may have taken over. */
      readonly isEvicted: boolean;
      /** The addresses of a peer that has just said that its agent failed. Absent: it has not. */
      readonly unwellPeerHolds?: readonly string[] | null;
      /** The peer's addresses, if it claims no takeover. */
      readonly peerOnlyHolds?: readonly string[];
    }
  /** Tokens of a peer that is a member come in time, or no longer do. */
  | { readonly kind: "hearingChanged"; readonly isPeerHeard: boolean }
  /** The peer has echoed the token of `sentAt`. It claims no takeover, and holds only these. */
  | { readonly kind: "peerHoldsBack"; readonly sentAt: Instant; readonly holds: readonly string[] }
  /** The peer is no member, or its next token is overdue; or that is over. */
  | { readonly kind: "latenessChanged"; readonly isPeerLate: boolean }
  | { readonly kind: "ownersViewed"; readonly view: OwnersView }
  /** The answer to effect `exchangeNotices`. */
  | {
      readonly kind: "noticesHeard";
      readonly heard: readonly HeardNotice[];
      readonly askedAt: Instant;
    }
  /** The full list of addresses that stay here whatever happens to the agent. */
  | { readonly kind: "keptChanged"; readonly addresses: readonly string[] }
  | { readonly kind: "granted"; readonly grant: Grant; readonly at: Instant }
  | { readonly kind: "echoed"; readonly echo: Echo }
  | { readonly kind: "watchdogTold"; readonly feeding: WatchdogFeeding }
  | CustodyEvent;

/** The events about the end of an agent, and the time without one. */
export type CustodyEvent =
  /** The agent has stopped all that it manages: the remaining addresses stay permanently. */
  | { readonly kind: "toldToLeave"; readonly isUnbound?: boolean }
  /** The next agent of this host comes soon: until then addresses stay here for `holdForSec`. */
  | { readonly kind: "restartFollows"; readonly holdForSec: number }
  | { readonly kind: "termsTold"; readonly terms: KeepingTerms }
  | { readonly kind: "recordFound"; readonly record: OwnershipRecord }
  | { readonly kind: "peerChanged"; readonly peer: PeerGuardView }
  /** All ports of this host's servers have closed, or one is open again. */
  | { readonly kind: "serverChanged"; readonly isDown: boolean }
  | {
      readonly kind: "addressesProbed";
      readonly probeId: number;
      readonly answers: readonly ProbeAnswer[];
    }
  /** The next guard needs the ports, and will adopt the addresses. */
  | { readonly kind: "replaced" }
  /** The agent is gone. */
  | { readonly kind: "inputEnded" }
  /** Somebody ends this process alone. */
  | { readonly kind: "terminated" };

/** The outcome of a kernel task, which may not have reached the kernel. */
export interface KernelAnswered {
  readonly kind: "kernelAnswered";
  readonly taskId: number;
  /** Time of writing: a lifetime counts from then on at the earliest. */
  readonly writtenAt: Instant;
  readonly answer: KernelAnswer;
}

/** The reports that come from the guard alone. */
export type GuardReport = Extract<
  HeartbeatReport,
  {
    readonly kind:
      | "ping"
      | "adopted"
      | "decided"
      | "rightInherited"
      | "rightRecorded"
      | "unheardInherited"
      | "rightsLost"
      | "rightExpired"
      | "staying"
      | "leaseHeld"
      | "leaseReleased"
      | "leaseLost"
      | "ownersChanged"
      | "paused";
  }
>;

/** Something for the caller to do; the effects of a step are carried out in order. */
export type GuardEffect =
  | { readonly kind: "tellKernel"; readonly taskId: number; readonly task: KernelTask }
  | { readonly kind: "report"; readonly report: GuardReport }
  | {
      readonly kind: "exchangeNotices";
      readonly say: readonly HoldNotice[];
      readonly listenFor: readonly HoldNotice[];
    }
  | { readonly kind: "stopNotices" }
  | (AgentEffect & { readonly kind: "probeAddresses" })
  | { readonly kind: "announce"; readonly request: LeaseRequest }
  /** Restart the watchdog's timeout. */
  | { readonly kind: "feedWatchdog" }
  /** Close the device and leave it running. */
  | { readonly kind: "starveWatchdog" }
  | { readonly kind: "stopWatchdog" }
  /** Read what waits in pipes and sockets, then come back with `allRead`. */
  | { readonly kind: "readAll" }
  /** The peer is told that the agent does not answer; `holds`: what could not be removed. */
  | { readonly kind: "agentUnwell"; readonly holds: readonly string[] }
  | { readonly kind: "agentWell" }
  | GuardFactsChange
  /** Say goodbye, then end. */
  | {
      readonly kind: "leave";
      readonly as: "leaving" | "unwell";
      readonly holds: readonly string[];
    };

export interface Lease {
  readonly request: LeaseRequest;
  /** Time at which the address was added. */
  readonly heldAt: Instant;
  /** Time at which the last renewal that worked was written, plus its extra lifetime. */
  readonly renewedAt: Instant;
  /** True when it has an extra lifetime; see renew-leases.ts. */
  readonly isLong: boolean;
  /** Earliest time for the next renewal. */
  readonly renewAfter: Instant;
  /** The kernel keeps it until somebody removes it. */
  readonly isEndless: boolean;
  readonly renewal: Renewal | null;
  /** Present while a lease that has missed its renewal in a pause waits for the peer's token. */
  readonly overdue?: Overdue;
}

/** The wait of a lease after a pause; see renew-leases.ts. */
export interface Overdue {
  /** An echo of a token from this time on proves that the peer has heard this host again. */
  readonly awakeFromAt: Instant;
  /** Such an echo has come, in a token that claims no takeover. */
  readonly isCleared: boolean;
  /** The reason to report if the lease is lost after all. */
  readonly reason: string;
}

/** A renewal that the kernel has not answered. */
export interface Renewal {
  readonly taskId: number;
  readonly isEndless: boolean;
  readonly extraMs: number;
}

/** Something that is done to one address; the others wait for their turn. */
export type Turn =
  | {
      readonly kind: "add";
      readonly asked: GuardEvent & { readonly kind: "leaseAsked" };
      /** Reason why the address must not be added after all; null: it may. */
      readonly refusal: "released" | "ipHangs" | null;
      readonly isFresh: boolean;
    }
  | {
      readonly kind: "remove";
      readonly cause: RemovalCause;
      readonly triesLeft: number;
      readonly prefixLengths: readonly number[];
    }
  /** First the address is checked, then its lifetime is set. */
  | {
      readonly kind: "extend";
      readonly lease: Lease;
      readonly forSec: number;
      readonly hasSeen: boolean;
    };

/** Reason why an address is removed; it also decides how the removal is reported. */
export type RemovalCause =
  | { readonly kind: "asked"; readonly requestId: number }
  /** A lease that was wanted has ended by itself. */
  | { readonly kind: "lost"; readonly reason: string; readonly wasRemoved?: true }
  /** All of them have to go. `reason` null: it need not be reported. */
  | { readonly kind: "all"; readonly reason: string | null }
  /** It was added too late, or perhaps not at all: the request is answered with the problem. */
  | { readonly kind: "addedInVain"; readonly requestId: number; readonly problem: string };

/** All that is known of one address. */
export interface Holding {
  readonly place: AddressPlace;
  readonly lease: Lease | null;
  /** Not renewed, but may be there: its prefix length, or null when that is not known. */
  readonly left: { readonly prefixLength: number | null } | null;
  /** The first one is under way. */
  readonly turns: readonly Turn[];
  /** The task of the first turn. */
  readonly taskId: number | null;
}

/** The goodbye of this node. */
export interface Farewell {
  readonly as: "leaving" | "unwell";
  /** False: a peer that hears it may take over at once, so no address may be left. */
  readonly keepsAddresses: boolean;
}

/** State of the rule that ends two owners; see one-owner.ts for its arrows. */
export interface Owning extends OwnersView {
  /** `agreedIn`, kept through later doubts. */
  readonly lastAgreedIn: RingId | null;
  readonly isPeerLate: boolean;
  /** Time of the next round of notices; null: nothing is in doubt. */
  readonly roundAt: Instant | null;
  /** Number and time of the last round. */
  readonly round: number;
  readonly saidAt: Instant;
  readonly isListening: boolean;
  /** Time at which the peer said that it holds many addresses; null: not in the last round. */
  readonly hearsManyAt: Instant | null;
  /** By place: when this node last named the address, and when the peer last did. */
  readonly contests: readonly {
    readonly place: AddressPlace;
    readonly namedAt: Instant;
    readonly heardAt: Instant;
  }[];
  /** When each address was first added, by place name. It is cleared when the nodes agree. */
  readonly firstHeldAt: Readonly<Record<string, Instant>>;
  /** When this node last said that it has restarted an address; null: never. */
  readonly restartSaidAt: Instant | null;
  /** When the peer last named an address of this node; null: not in this doubt. */
  readonly peerHeardAt: Instant | null;
  /** Number of rounds in a row in which an isolated peer has named an address of this node. */
  readonly isolatedRounds: number;
  /** Addresses that were left to the peer, and when it last named them. */
  readonly ceded: readonly { readonly place: AddressPlace; readonly heardAt: Instant }[];
}

/** The state of a guard without a working agent. */
export interface Absence {
  /**
   * - `keeping`: it renews the addresses, and waits for the next agent.
   * - `offering`: it renews them until the peer accepts them.
   * - `released`: it renews none, and puts them back if nobody takes them.
   * - `standby`: it has none to put back, and stays only to answer the peer.
   */
  readonly name: "keeping" | "offering" | "released" | "standby";
  readonly reason: string;
  /** False: the agent hangs, and may answer again. */
  readonly hasEnded: boolean;
  readonly offersAt: Instant;
  readonly leavesRingAt: Instant;
  /** True once `rightExpired` is reported, and while that holds. */
  readonly isExpired?: boolean;
}

/** An address that the agent wanted on this host when it last worked. */
export interface Assignment {
  readonly place: AddressPlace;
  readonly request: LeaseRequest;
}

/** An attempt to restore missing addresses; see restore-addresses.ts for its arrows. */
export interface Attempt {
  readonly step: "waiting" | "probing" | "asking";
  /** End of the wait, or of the attempt; null: no address is missing. */
  readonly dueAt: Instant | null;
  readonly probeId: number;
  /** The names of the places that the probe covers. */
  readonly probed: readonly string[];
  /** What the last probe has found. */
  readonly obstacle: "heldElsewhere" | "linkDown" | null;
  /** Attempts so far, and how many of the last ones found another owner. */
  readonly count: number;
  readonly elsewhereCount: number;
}

export const NO_ATTEMPT: Attempt = {
  step: "waiting",
  dueAt: null,
  probeId: 0,
  probed: [],
  obstacle: null,
  count: 0,
  elsewhereCount: 0,
};

/** State of the rule that keeps addresses without an agent; see custody.ts for its arrows. */
export interface Custody extends Required<Omit<KeepingTerms, "unconfirmed">> {
  readonly phase: { readonly name: "attended" } | Absence;
  /** The last verdict without an agent; null: there was none. */
  readonly decision: GuardDecision | null;
  readonly assigned: readonly Assignment[];
  readonly attempt: Attempt;
  /** Unless it is null, no address is added here. `given`: the tokens say so. */
  readonly undertaking: "given" | { readonly endsAt: Instant } | null;
  /** An address came back after this host had lost its rights at the witness. */
  readonly wasRestored: boolean;
  /** Addresses of the previous guard that this one's agent has not asked for. */
  readonly adopted: readonly AddressPlace[];
  readonly peer: PeerGuardView;
  /** By the last token that any guard of this boot has heard. */
  readonly isPeerOlder: boolean;
  readonly isServerDown: boolean;
  /** When the peer's tokens began to name an address that is held here, even for a moment. */
  readonly sharedSince: Instant | null;
  /** When a guard without an agent releases such an address; null: there is none. */
  readonly sharedUntil: Instant | null;
  /** The same for a guard whose agent does not settle it: disputed-addresses.ts. */
  readonly disputedUntil: Instant | null;
  /** The last `GuardFactsChange` as text; "": the tokens say nothing of it. */
  readonly told: string;
}

/** The sources of the right to hold addresses. Only gate.ts reads them. */
export interface Gate extends Pick<Grant, "fencingMs" | "shortIn"> {
  readonly granted: HoldRight;
  /** The newest one; null: none yet. */
  readonly echo: Echo | null;
}

/** State of the machine; see step-guard.ts for its arrows. */
export interface Guard {
  readonly settings: GuardSettings;
  readonly watch: AgentWatch;
  readonly ring: RingId | null;
  readonly isPeerHeard: boolean;
  readonly hasGivenWay: boolean;
  readonly isLeaving: boolean;
  /** The agent was taken for dead, and the peer is told once all is removed. */
  readonly isUnwellUntold: boolean;
  /** Goodbye to say once all addresses are removed, or extended, as intended; null: none. */
  readonly farewell: Farewell | null;
  /** Unmanaged addresses, in their canonical form. */
  readonly kept: readonly string[];
  readonly gate: Gate;
  /** The agent's instruction for the watchdog, and the time of the last feeding. */
  readonly feeding: WatchdogFeeding;
  readonly fedAt: Instant;
  readonly holdings: readonly Holding[];
  /** Addresses that are held ahead of the agent, which knows nothing of them. */
  readonly ahead: readonly AddressPlace[];
  readonly owning: Owning;
  readonly custody: Custody;
  /** Ages of the leases when they were renewed. */
  readonly renewedAges: RecentPeak;
  readonly nextTaskId: number;
}

/** A state with the effects so far. */
export type GuardStep = Step<Guard, GuardEffect>;

const FIRST_CUSTODY: Custody = {
  phase: { name: "attended" },
  mayKeep: false,
  restorable: [],
  cloned: [],
  isPeerFenced: false,
  isTakeoverDeclined: false,
  decision: null,
  assigned: [],
  attempt: NO_ATTEMPT,
  undertaking: null,
  wasRestored: false,
  adopted: [],
  peer: {
    offerState: "silent",
    isLive: false,
    holdsBack: false,
    isUnwell: false,
    holds: [],
    requestsHoldOff: false,
    holdOffAt: null,
    hasNewerCib: false,
  },
  isPeerOlder: false,
  isServerDown: false,
  sharedSince: null,
  sharedUntil: null,
  disputedUntil: null,
  told: "",
};

/** The first state: nothing is held, and the agent has just started this process. */
export function initialGuard(settings: GuardSettings, now: Instant): Guard {
  return {
    settings,
    watch: startWatch(settings.tokenTimeoutMs, now),
    ring: null,
    isPeerHeard: false,
    hasGivenWay: false,
    isLeaving: false,
    isUnwellUntold: false,
    farewell: null,
    kept: [],
    gate: {
      granted: { reason: "noWitness", limit: null },
      echo: null,
      fencingMs: 0,
      shortIn: null,
    },
    feeding: "off",
    fedAt: now,
    holdings: [],
    ahead: [],
    owning: {
      agreedIn: null,
      lastAgreedIn: null,
      handed: [],
      tookOver: false,
      isPeerLate: false,
      roundAt: null,
      round: 0,
      saidAt: now,
      isListening: false,
      hearsManyAt: null,
      contests: [],
      firstHeldAt: {},
      restartSaidAt: null,
      peerHeardAt: null,
      isolatedRounds: 0,
      ceded: [],
    },
    custody: FIRST_CUSTODY,
    renewedAges: NO_PEAK,
    nextTaskId: 1,
  };
}

/** True for an unmanaged address: it stays here whatever becomes of the agent. */
export function isKept({ kept, ahead }: Guard, { address }: AddressPlace): boolean {
  return kept.includes(address) && ahead.every((one) => one.address !== address);
}

/** True for an unmanaged address that already has an unlimited lifetime in the kernel. */
export function needsNoRenewal(state: Guard, { place, lease }: Holding): boolean {
  return lease?.isEndless === true && isKept(state, place);
}

/** True for an adopted address that the kernel has not shown yet. */
export function isUnseen({ custody }: Guard, { place, lease }: Holding): boolean {
  return (
    lease?.isEndless === true &&
    lease.renewedAt === lease.heldAt &&
    custody.adopted.some(({ name }) => name === place.name)
  );
}

/** Kernel lifetime of a lease, in milliseconds. */
export function lifetimeMs({ settings }: Guard): number {
  return leaseLifetimeSec(settings.tokenTimeoutMs) * 1000;
}

/** Shortest time that was left of a lease at a recent renewal; null: there was none. */
export function leaseMarginMs(state: Guard, now: Instant): number | null {
  const ageMs = readPeak(state.renewedAges, now);
  return ageMs === 0 ? null : lifetimeMs(state) - ageMs;
}

/** The addresses that are or may be here. */
export function heldAddresses({ holdings }: Guard): readonly string[] {
  return holdings.filter(mayBeHere).map(({ place }) => place.ip);
}

/** True for an address that is here, may be, or is being added. */
export function mayBeHere({ lease, left, turns }: Holding): boolean {
  return lease !== null || left !== null || turns[0]?.kind === "add";
}

/** The managed addresses that are renewed here. */
export function listLeased(state: Guard): readonly Holding[] {
  const isAhead = ({ name }: AddressPlace) => state.ahead.some((one) => one.name === name);
  return state.holdings.filter(
    ({ lease, place }) => lease !== null && !isKept(state, place) && !isAhead(place),
  );
}

/** The assigned addresses that have gone, and that a guard could put back by itself. */
export function listMissing({ custody, holdings }: Guard): readonly Assignment[] {
  const present = holdings.filter(
    ({ lease, turns }) => lease !== null || isRestoring(turns.at(-1)),
  );
  const names = new Set(present.map(({ place }) => place.name));
  return custody.assigned.filter(
    ({ place }) => !names.has(place.name) && custody.restorable.includes(place.address),
  );
}

/** True for the turn that puts an address back. */
export function isRestoring(turn: Turn | undefined): boolean {
  return turn?.kind === "add" && turn.asked.requestId === RESTORE_REQUEST_ID;
}

/** True while addresses are renewed without a working agent. */
export function isKeeper({ custody: { phase } }: Guard): boolean {
  return phase.name === "keeping" || phase.name === "offering";
}

export function withCustody(state: Guard, change: Partial<Custody>): Guard {
  return { ...state, custody: { ...state.custody, ...change } };
}

/**
 * After an unheard takeover, this host's own IPv6 traffic must not come from the address. A
 * neighbour solicitation from it would draw the router away from the real owner (RFC 4861, 7.2.3).
 */
export function requestForKernel({ owning }: Guard, request: LeaseRequest): LeaseRequest {
  return typeof owning.tookOver === "string" ? { ...request, isPreferredSource: false } : request;
}
