/** The state of the guard. README.md in this folder explains the terms and the transitions. */
import { type Instant, NO_PEAK, type RecentPeak, type Step } from "../../../base/index.ts";
import type {
  AddressPlace,
  Echo,
  Grant,
  GuardDecision,
  HoldRight,
  KeepingTerms,
  LeaseRequest,
  OwnersView,
  PeerGuardView,
  RingId,
  WatchdogFeeding,
} from "../model/index.ts";
import { type AgentWatch, startWatch } from "./agent-watch.ts";
import type { GuardEffect, LeaseRequested } from "./guard-events.ts";

/** Settings that do not change while the heartbeat process runs. */
export interface GuardSettings {
  readonly localId: number;
  readonly peerId: number;
  readonly tokenTimeoutMs: number;
  /** True if a supervisor (systemd) restarts the agent as soon as it dies. */
  readonly isSupervised: boolean;
  readonly hasWitness: boolean;
  /** Address lifetimes grow by one second for every this many addresses; see long-leases.ts. */
  readonly addressesOfSecond: number;
}

/** The whole state of the guard, which adds, renews and removes this host's virtual addresses. */
export interface Guard {
  readonly settings: GuardSettings;
  readonly watch: AgentWatch;
  readonly ring: RingId | null;
  /** True while the peer is a ring member whose heartbeat tokens arrive in time. */
  readonly isPeerHeard: boolean;
  /** True while the peer waits out a longer pause, which the leases have to outlast. */
  readonly isWaitExtended: boolean;
  /** True while this node must hold no addresses: the peer cannot hear it, and is taking over. */
  readonly hasGivenWay: boolean;
  /** True once this process has begun to shut down. */
  readonly isLeaving: boolean;
  /** True if the peer will be informed of the agent's failure as soon as the removals finish. */
  readonly isUnwellPending: boolean;
  /** The last message to the peer, while it waits for kernel tasks to finish; otherwise null. */
  readonly farewell: Farewell | null;
  /** Addresses that the cluster does not manage, as in maintenance mode, in canonical form. */
  readonly unmanaged: readonly string[];
  readonly gate: Gate;
  /** The agent's last instruction for the host's watchdog. */
  readonly feeding: WatchdogFeeding;
  readonly fedAt: Instant;
  readonly holdings: readonly Holding[];
  /** Addresses that were taken over without waiting for the agent, which has not requested them. */
  readonly ahead: readonly AddressPlace[];
  readonly owning: Owning;
  readonly fallback: Fallback;
  /** The highest age that an address lease has recently reached before it was renewed. */
  readonly renewedAges: RecentPeak;
  readonly nextTaskId: number;
}

/** A new state of the guard, together with the effects that the transition causes. */
export type GuardStep = Step<Guard, GuardEffect>;

/** Everything that the guard knows about one address on one interface. */
export interface Holding {
  readonly place: AddressPlace;
  /** Null unless the address has been added and the guard intends to keep it. */
  readonly lease: Lease | null;
  /**
   * Set if the address is no longer renewed, but may still be in the kernel. Deleting it takes its
   * prefix length, which is null if unknown.
   */
  readonly leftover: { readonly prefixLength: number | null } | null;
  /** The queue of changes to this address. The first job is running, and the others are waiting. */
  readonly jobs: readonly AddressJob[];
  /** The id of the kernel task that the running job is waiting for. */
  readonly taskId: number | null;
}

/**
 * An address lease: the kernel deletes the address unless the guard keeps renewing its lifetime.
 */
export interface Lease {
  readonly request: LeaseRequest;
  /** When the address was added, or adopted from the previous guard. */
  readonly heldAt: Instant;
  /** When the last successful renewal was sent. For a long lease, its extra lifetime is added. */
  readonly renewedAt: Instant;
  /** True if the last renewal set a longer lifetime than usual; see long-leases.ts. */
  readonly isLong: boolean;
  /** When the next renewal, or the retry of a failed one, is due. */
  readonly renewAfter: Instant;
  /**
   * True if the address has an unlimited lifetime in the kernel. An adopted address also starts
   * with this flag, which makes the guard check that the address exists before renewing it.
   */
  readonly isEndless: boolean;
  readonly renewal: Renewal | null;
  /** Present while the lease waits for the peer's token, after a pause made it miss its renewal. */
  readonly overdue?: Overdue;
}

/** A renewal, or a check of the address, that was sent to the kernel and is not answered yet. */
export interface Renewal {
  readonly taskId: number;
  readonly isEndless: boolean;
  readonly extraMs: number;
}

/** The state of an address lease that missed its renewal because this process was paused. */
export interface Overdue {
  /**
   * If the peer echoes a token sent at or after this time, it has heard this host since the pause.
   */
  readonly awakeFromAt: Instant;
  /** True once the peer has echoed a token from after the pause, without claiming a takeover. */
  readonly isCleared: boolean;
  /** The reason to report to the agent if the lease is lost after all. */
  readonly reason: string;
}

/** A change to one address, which may take several kernel tasks; see address-jobs.ts. */
export type AddressJob =
  | {
      readonly kind: "add";
      readonly requested: LeaseRequested;
      /** Why the job was cancelled while it was in the queue, or null if it was not. */
      readonly refusal: "released" | "ipHangs" | null;
      /** True for the second attempt, which is made by a newly started `ip` process. */
      readonly isFresh: boolean;
    }
  | {
      readonly kind: "remove";
      readonly cause: RemovalCause;
      readonly triesLeft: number;
      /** The prefix lengths with which the kernel still showed the address after the last try. */
      readonly prefixLengths: readonly number[];
    }
  /** At shutdown: check that the address still exists, then give it a last lifetime of `forSec`. */
  | {
      readonly kind: "extend";
      readonly lease: Lease;
      readonly forSec: number;
      readonly isChecked: boolean;
    };

/** Why an address is being removed. The cause determines which report the agent gets afterwards. */
export type RemovalCause =
  | { readonly kind: "requested"; readonly requestId: number }
  /** The lease could not be renewed. `wasRemoved` is set if the address was already missing. */
  | { readonly kind: "lost"; readonly reason: string; readonly wasRemoved?: true }
  /** The guard itself decided to release the address. If `reason` is null, nothing is reported. */
  | { readonly kind: "decided"; readonly reason: string | null }
  /** An addition is undone because it was late or unconfirmed. Its request fails with `problem`. */
  | { readonly kind: "rollback"; readonly requestId: number; readonly problem: string };

/** The last message that this process sends to the peer before it exits. */
export interface Farewell {
  /** `leaving` announces a clean shutdown; `unwell` announces only that the agent is gone. */
  readonly as: "leaving" | "unwell";
  /** True if the addresses stay in the kernel on purpose; false if they are removed first. */
  readonly keepsAddresses: boolean;
}

/** The inputs from which gate.ts computes how long this host may hold addresses. */
export interface Gate extends Pick<Grant, "fencingMs" | "shortIn"> {
  /** The right that the agent has granted, or that was adopted from the previous guard. */
  readonly granted: HoldRight;
  /** The peer's latest confirmation that it hears this node, or null if there was none yet. */
  readonly echo: Echo | null;
}

/** The state of split-brain detection by hold notices; see one-owner.ts. */
export interface Owning extends OwnersView {
  /**
   * The last ring in which the agents agreed on the owners. Unlike `agreedIn`, it is never reset.
   */
  readonly lastAgreedIn: RingId | null;
  /** True while the peer is not a ring member, or its next token is overdue. */
  readonly isPeerLate: boolean;
  /** When the next round of notices is due, or null while there is no risk of split brain. */
  readonly roundAt: Instant | null;
  /** The number of rounds of notices that this guard has sent. */
  readonly round: number;
  readonly lastRoundAt: Instant;
  readonly isListening: boolean;
  /**
   * Set to the current time in each round in which the peer signals that it has too many addresses
   * to list at once, and to null in every other round.
   */
  readonly peerHasManyAt: Instant | null;
  readonly contests: readonly (Contest & { readonly place: AddressPlace })[];
  /** When each address was first added, by place name. Cleared when the agents agree on owners. */
  readonly firstHeldAt: Readonly<Record<string, Instant>>;
  /** When this host last sent the notice that it has restarted an address, or null if never. */
  readonly restartSentAt: Instant | null;
  /**
   * When the peer last sent a notice for an address of this host. Cleared when the agents agree.
   */
  readonly peerHeardAt: Instant | null;
  /** For how many rounds in a row an isolated peer has sent notices for an address of this host. */
  readonly isolatedRounds: number;
  /** Addresses that this host gave up to the peer, with the time of the peer's last notice. */
  readonly ceded: readonly { readonly place: AddressPlace; readonly heardAt: Instant }[];
}

/** Both hosts have an address. This host won the tie-break, and waits for the peer to remove it. */
export interface Contest {
  /** When this host last sent a notice for the address. It sends none during the contest. */
  readonly sentAt: Instant;
  /** When the peer's last notice for the address arrived. */
  readonly heardAt: Instant;
}

/** What the guard needs to decide about addresses by itself when its agent fails. */
export interface Fallback extends Required<Omit<KeepingTerms, "unconfirmed">> {
  /** The mode is `attended` while the agent works; see guard-modes.ts. */
  readonly mode: { readonly name: "attended" } | UnattendedMode;
  /** The last decision made without an agent, for `lbctl status`; null if there was none. */
  readonly decision: GuardDecision | null;
  readonly assigned: readonly Assignment[];
  readonly attempt: RestoreAttempt;
  /**
   * Unless this is null, the guard adds no address, so that the peer can safely restore its own.
   * The hold-off is `signalled` while the tokens announce it, and then lasts until `endsAt`.
   */
  readonly holdOff: "signalled" | { readonly endsAt: Instant } | null;
  /** True if an address was restored after its release had ended this host's witness rights. */
  readonly wasRestored: boolean;
  /** Addresses inherited from the previous guard that the new agent has not requested yet. */
  readonly adopted: readonly AddressPlace[];
  readonly peer: PeerGuardView;
  /** True while the agent is down and all TCP ports of this host's servers are closed. */
  readonly isServerDown: boolean;
  /** When the peer's tokens first showed the latest split brain, or null if there was none. */
  readonly duplicateSince: Instant | null;
  /**
   * When a guard without an agent will release the addresses that both hosts hold, or null if there
   * are no such addresses.
   */
  readonly duplicateUntil: Instant | null;
  /**
   * When the guard stops waiting for the agents to end a split brain; see disputed-addresses.ts.
   */
  readonly disputedUntil: Instant | null;
  /** The facts last passed to the tokens, as text to detect changes; empty if there are none. */
  readonly sentFacts: string;
}

/** The mode of a guard whose agent hangs or has ended. */
export interface UnattendedMode {
  /**
   * - `keeping`: the guard renews the addresses, and waits for the agent to be restarted.
   * - `offering`: the guard renews the addresses until the peer accepts them.
   * - `released`: the guard has removed the addresses, and restores them if no host takes them.
   * - `standby`: the guard has nothing to restore, and runs only to answer the peer.
   */
  readonly name: "keeping" | "offering" | "released" | "standby";
  /** How the agent failed, in words for the log. */
  readonly reason: string;
  /** True if the agent has exited; false if it hangs, and so may answer again. */
  readonly hasEnded: boolean;
  /** When the mode `keeping` changes to `offering`. */
  readonly offersAt: Instant;
  /** When this node leaves the ring for lack of an agent. */
  readonly leavesRingAt: Instant;
  /** True while the right to hold addresses has expired, so that this is reported only once. */
  readonly isExpired?: boolean;
}

/** An address that the agent wanted on this host when it last worked. */
export interface Assignment {
  readonly place: AddressPlace;
  readonly request: LeaseRequest;
}

/** The progress of restoring missing addresses without an agent; see restore-addresses.ts. */
export interface RestoreAttempt {
  readonly step: "waiting" | "probing" | "awaitingHoldOff";
  /** When the next attempt starts, or the running one times out; null if no address is missing. */
  readonly dueAt: Instant | null;
  readonly probeId: number;
  /** The place names of the addresses that the ARP or NDP probe covers. */
  readonly probed: readonly string[];
  /** Why the last attempt found that the addresses cannot be restored; null if it found nothing. */
  readonly obstacle: "heldElsewhere" | "linkDown" | null;
  /** The number of attempts so far. */
  readonly count: number;
  /** How many attempts in a row have found an address on another host. */
  readonly elsewhereCount: number;
}

export const NO_ATTEMPT: RestoreAttempt = {
  step: "waiting",
  dueAt: null,
  probeId: 0,
  probed: [],
  obstacle: null,
  count: 0,
  elsewhereCount: 0,
};

const INITIAL_FALLBACK: Fallback = {
  mode: { name: "attended" },
  mayKeep: false,
  restorable: [],
  cloned: [],
  isPeerFenced: false,
  isTakeoverDeclined: false,
  decision: null,
  assigned: [],
  attempt: NO_ATTEMPT,
  holdOff: null,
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
  isServerDown: false,
  duplicateSince: null,
  duplicateUntil: null,
  disputedUntil: null,
  sentFacts: "",
};

/** The state of a guard that its agent has just started, and that holds no addresses yet. */
export function initialGuard(settings: GuardSettings, now: Instant): Guard {
  return {
    settings,
    watch: startWatch(settings.tokenTimeoutMs, now),
    ring: null,
    isPeerHeard: false,
    isWaitExtended: false,
    hasGivenWay: false,
    isLeaving: false,
    isUnwellPending: false,
    farewell: null,
    unmanaged: [],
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
      lastRoundAt: now,
      isListening: false,
      peerHasManyAt: null,
      contests: [],
      firstHeldAt: {},
      restartSentAt: null,
      peerHeardAt: null,
      isolatedRounds: 0,
      ceded: [],
    },
    fallback: INITIAL_FALLBACK,
    renewedAges: NO_PEAK,
    nextTaskId: 1,
  };
}

export function withFallback(state: Guard, change: Partial<Fallback>): Guard {
  return { ...state, fallback: { ...state.fallback, ...change } };
}

/**
 * Returns the holding of an address, or an empty holding if the guard does not know the address.
 */
export function findHolding({ holdings }: Guard, place: AddressPlace): Holding {
  const found = holdings.find((each) => each.place.name === place.name);
  return found ?? { place, lease: null, leftover: null, jobs: [], taskId: null };
}

/** Stores a holding in the state. A holding without a lease, a leftover or a job is dropped. */
export function withHolding(state: Guard, holding: Holding): Guard {
  const { lease, leftover, jobs, place } = holding;
  const isEmpty = lease === null && leftover === null && jobs.length === 0;
  const index = state.holdings.findIndex((each) => each.place.name === place.name);
  if (index < 0) return isEmpty ? state : { ...state, holdings: [...state.holdings, holding] };
  const holdings = isEmpty
    ? state.holdings.toSpliced(index, 1)
    : state.holdings.with(index, holding);
  return { ...state, holdings };
}
