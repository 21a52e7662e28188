/** The part of the agent's state about fencing: of the other node, and of this one by itself. */
import type { Instant } from "../../base/index.ts";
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
  /** Records of fencings that the peer knows, and the ring in which it was told. */
  readonly fencingsTold: {
    readonly ring: RingState | null;
    readonly records: readonly FencingRecord[];
  } | null;
  /** True when a lost peer has had its time, and has to be fenced now. */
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
