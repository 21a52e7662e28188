/** The part of the agent's state about fencing: of the other node, and of this one by itself. */

import type { Instant } from "../../../../base/index.ts";
import { type Fencing, NO_FENCING } from "../../fencing/index.ts";
import type { FencingRecord, WatchdogFacts, WatchdogFeeding } from "../../model/index.ts";
import type { Asker } from "./asker.ts";
import type { Purpose } from "./operations-part.ts";
import type { RingState } from "./ring-part.ts";

/** The party that waits for the end of a fencing: an action, or a person. */
export type FencingWaiter =
  | { readonly kind: "action"; readonly purpose: Purpose }
  | { readonly kind: "person"; readonly asker: Asker };

export interface FencingPart {
  readonly fencing: Fencing;
  readonly fencingWaiters: readonly FencingWaiter[];
  /** The records that were last sent to the peer, and in which ring. */
  readonly fencingsTold: {
    readonly ring: RingState | null;
    readonly records: readonly FencingRecord[];
  } | null;
  /** The incarnation in which the peer was last a member; null: it has been none. */
  readonly peerLife: string | null;
  /** True when the wait for a lost peer is over, and it has to be fenced. */
  readonly isFencingDue: boolean;
  readonly selfFencing: SelfFencing;
}

interface SelfFencing {
  /** Null: the heartbeat process has not said yet. */
  readonly here: WatchdogFacts | null;
  /** The peer's last report, kept when it is lost; null: none. */
  readonly there: WatchdogFacts | null;
  /** The report that was last sent to the peer, and in which ring. */
  readonly told: {
    readonly ring: RingState | null;
    readonly facts: WatchdogFacts;
    readonly isResetting: boolean;
  } | null;
  /** The order that the heartbeat process was given last. */
  readonly feeding: WatchdogFeeding;
  /** True once this host has to be reset. */
  readonly isResetting: boolean;
  /** Time at which the peer announced its reset; null: it has not, or it was heard again since. */
  readonly peerResetsSince: Instant | null;
  /** Latest time at which a lost peer can have been heard. */
  readonly heardUntil: Instant;
}

export function initialFencing(now: Instant): FencingPart {
  return {
    fencing: NO_FENCING,
    fencingWaiters: [],
    fencingsTold: null,
    peerLife: null,
    isFencingDue: false,
    selfFencing: initialSelfFencing(now),
  };
}

function initialSelfFencing(now: Instant): SelfFencing {
  const unknown = { here: null, there: null, told: null, peerResetsSince: null } as const;
  return { ...unknown, feeding: "off", isResetting: false, heardUntil: now };
}
