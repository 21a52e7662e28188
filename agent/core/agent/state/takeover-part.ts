/** The part of the agent's state about a lost peer: what it may hold, and who may take it over. */

import type { Instant } from "../../../../base/index.ts";
import { type Arbitration, initialArbitration } from "../../arbitration/index.ts";
import type {
  Cib,
  KeepingTerms,
  LeftToOthers,
  OwnersView,
  ResourceId,
  ServiceCause,
} from "../../model/index.ts";
import { initialWitness, overrule, type Witness, witnessTimes } from "../../witness/index.ts";
import type { AgentStart, Identity } from "./identity.ts";

/** The evidence, and what follows from it for both nodes. */
export interface TakeoverPart {
  readonly arbitration: Arbitration;
  /** Null: none is configured. */
  readonly witness: Witness | null;
  /** True if the lost peer lets go without a lease although fencing is on; known at its loss. */
  readonly isPeerBound: boolean;
  /** True if the peer answered the last ping that it got as a member. */
  readonly answersPings: boolean;
  /** The epoch of the configuration at that ping; null: another one is due. */
  readonly pingedAtEpoch: number | null;
  /** The end of all leases that the heartbeat process was given; null: they have no end. */
  readonly leasesEndAt: Instant | null;
  /** That end is only the grace period of a new agent. */
  readonly areLeasesOnGrace: boolean;
  /**
   * True when something would run here without the peer; computed when its addresses fell silent.
   */
  readonly wouldTakeOver: boolean;
  /** No host has an address that would start here once the lost peer is fenced. */
  readonly isAddressStranded: boolean;
  /**
   * Resources that were here when the last ring of two ended: the peer starts none of them while it
   * is held.
   */
  readonly ownAtLoss: LeftToOthers;
  /** What was unmanaged then; without a witness only addresses. Null: no such ring has ended. */
  readonly unmanagedAtLoss: ReadonlySet<ResourceId> | null;
  /** With a witness: what the peer held unmanaged when the nodes last had one configuration. */
  readonly leftOnPeer: readonly ResourceId[];
  readonly leftOnPeerOnDisk: readonly ResourceId[];
  /** What the absent peer may hold unmanaged, although this agent has no history of that. */
  readonly unplaced: readonly ResourceId[];
  /** The takeover that is worked out beforehand: when that is due, and whether one stands. */
  readonly prepared: { readonly dueAt: Instant | null; readonly isTold: boolean };
  /** What the guard was told last. */
  readonly ownersView: OwnersView;
  readonly keepingTerms: {
    readonly terms: KeepingTerms;
    readonly cibVersion: Cib["version"];
  } | null;
  /** This node's answer to a peer's guard without an agent; null: none is wanted. */
  readonly offer: OfferAnswer | null;
  /** This node's probes of the offered addresses; null: it sends none. */
  readonly offeredService: {
    readonly nextAt: Instant;
    readonly failures: number;
    readonly isServed: boolean;
  } | null;
  /** A takeover after which the peer's guard had to put its addresses back; null: none. */
  readonly failedTakeover: { readonly at: Instant; readonly failure: string } | null;
  /** The fault that the watch knew of this host when the peer's agent failed; null: none. */
  readonly faultAtLoss: ServiceCause | null;
  /** Addresses that the guard has left to the peer, and whether the peer still holds them. */
  readonly ceded: readonly { readonly resource: ResourceId; readonly isHeard: boolean }[];
  /** All that was given up with those addresses, while the peer is heard to hold one. */
  readonly leftToPeer: readonly ResourceId[];
  /** The last time that the peer left and said that it holds nothing. Null: it never did. */
  readonly lastRelease: Release | null;
  /** Until then the peer may have addresses that one agent has left to the next; null: never. */
  readonly peerLeftUntilAt: Instant | null;
  /** True when the guard that left them kept an ownership record. */
  readonly hasPeerLeftRecord: boolean;
  /** Null: no takeover is withheld. */
  readonly withheld: Withheld | null;
  /** Null: no other host can have announced the addresses of this node. */
  readonly announcing: Announcing | null;
  /** The last time that the announcements of a move were repeated. */
  readonly repeatedAt: Instant;
  /** True once an operator has confirmed that the peer is off. */
  readonly wasUnblocked: boolean;
  readonly wasQuorate: boolean;
}

interface OfferAnswer {
  /** Null: it is worked out again at each step. */
  readonly validUntil: Instant | null;
  /** The reason why this node would not take the addresses, for people; null: it would. */
  readonly refusal: string | null;
}

/** A peer has let go of all its addresses at once, without a stop of each. */
export interface Release {
  readonly at: Instant;
  /** The resources that ran there until then, each with the digest of its parameters. */
  readonly resources: readonly { readonly resource: ResourceId; readonly digest: string }[];
}

interface Announcing {
  readonly apartSinceAt: Instant;
  readonly nextAt: Instant;
}

interface Withheld {
  readonly sinceAt: Instant;
  /** The kind of reason that was logged last, and when; null: none yet. */
  readonly said: { readonly kind: string; readonly at: Instant } | null;
}

/** A peer that was fenced is not waited for or fenced again, but its addresses are still probed. */
export function initialTakeover(identity: Identity, now: Instant, start: AgentStart): TakeoverPart {
  const { isPeerFenced = false, wasUnblocked = false, leftOnPeer = [] } = start;
  const witness = witnessOf(identity, start, now);
  const arbitration = initialArbitration(identity.config.tokenTimeoutMs, now);
  return {
    arbitration: { ...arbitration, offSince: isPeerFenced ? now : null },
    witness: witness && wasUnblocked ? overrule(witness) : witness,
    isPeerBound: false,
    answersPings: false,
    pingedAtEpoch: null,
    leasesEndAt: null,
    areLeasesOnGrace: false,
    wouldTakeOver: false,
    isAddressStranded: false,
    ownAtLoss: NOTHING_OWN,
    unmanagedAtLoss: null,
    leftOnPeer: witness === null ? [] : leftOnPeer,
    leftOnPeerOnDisk: leftOnPeer,
    unplaced: [],
    prepared: { dueAt: null, isTold: false },
    ownersView: { agreedIn: null, handed: [], tookOver: false },
    keepingTerms: null,
    offer: null,
    offeredService: null,
    failedTakeover: null,
    faultAtLoss: null,
    ceded: [],
    leftToPeer: [],
    lastRelease: null,
    peerLeftUntilAt: null,
    hasPeerLeftRecord: false,
    withheld: null,
    announcing: null,
    repeatedAt: now,
    wasUnblocked: isPeerFenced || wasUnblocked,
    wasQuorate: false,
  };
}

function witnessOf(
  { config, local, peer }: Identity,
  { leftRing = null, promises }: AgentStart,
  now: Instant,
): Witness | null {
  const { witness, tokenTimeoutMs } = config;
  if (witness === undefined) return null;
  const keepsRecords = witness.model !== "gateway";
  const kind = { node: local.name, peer: peer.name, keepsRecords, leftRing };
  return initialWitness(kind, witnessTimes(tokenTimeoutMs), now, promises);
}

/** Nothing that the peer surely leaves to this node. */
export const NOTHING_OWN: LeftToOthers = { started: [], promoted: [] };
