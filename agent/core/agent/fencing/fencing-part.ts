/** The part of the agent's state about fencing: of the other node, and of this one by itself. */
import type { Instant } from "../../../../base/index.ts";
import { type Fencing, NO_FENCING } from "../../fencing/index.ts";
import type { FencingRecord } from "../../model/index.ts";
import type { Asker } from "../asker.ts";
import type { Purpose } from "../operations/operations-part.ts";
import type { RingState } from "../ring/ring-part.ts";
import { initialSelfFencing, type SelfFencing } from "./known-watchdogs.ts";

/** The party that waits for the end of a fencing: an action, or a person. */
export type FencingWaiter =
  | { readonly kind: "action"; readonly purpose: Purpose }
  | { readonly kind: "person"; readonly asker: Asker };

/** Fencings, and what is known of the watchdogs. */
export interface FencingPart {
  readonly fencing: Fencing;
  readonly fencingWaiters: readonly FencingWaiter[];
  /** The records that were last sent to the peer, and in which ring. */
  readonly fencingsTold: {
    readonly ring: RingState | null;
    readonly records: readonly FencingRecord[];
  } | null;
  /** True when the wait for a lost peer is over, and it has to be fenced. */
  readonly isFencingDue: boolean;
  readonly selfFencing: SelfFencing;
}

/** No node is to be fenced. */
export function initialFencing(now: Instant): FencingPart {
  return {
    fencing: NO_FENCING,
    fencingWaiters: [],
    fencingsTold: null,
    isFencingDue: false,
    selfFencing: initialSelfFencing(now),
  };
}
