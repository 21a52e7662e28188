/** The part of the agent's state about deep checks that failed; `deep-checks.ts` changes it. */

import type { Instant } from "../../../../base/index.ts";
import type { DeepFinding, OperationReport } from "../../model/index.ts";
import type { RingState } from "../ring/ring-part.ts";

/** A report of a deep check that failed here, until it is judged. */
export interface HeldReport {
  readonly report: OperationReport;
  readonly deep: DeepFinding;
  readonly wallMs: number;
}

/**
 * Reports that wait for the peer's answer, and the question that this node answers for the peer.
 */
export interface DeepQuestions {
  /** One for each order, oldest first; the peer is asked about the first. */
  readonly held: readonly HeldReport[];
  readonly asked: {
    readonly askId: number;
    /** The ring of the question; no answer comes in a later one. */
    readonly ring: RingState | null;
    readonly endsAt: Instant;
  } | null;
  /** The check that runs here for the peer; `askId` is the peer's id, `lookId` this node's. */
  readonly looking: {
    readonly lookId: number;
    readonly askId: number;
    readonly ring: RingState | null;
  } | null;
}

/** No deep check has failed. */
export const NO_DEEP_QUESTIONS: DeepQuestions = { held: [], asked: null, looking: null };
