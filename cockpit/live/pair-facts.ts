/** The page's facts about the pair, as `lbctl` prints them. */
import type { Cib, ClusterStatus } from "../../agent/core/model/index.ts";
import type { PastFailover } from "../../ctl/drill/render-drill.ts";
import type { TimelineLine } from "../../ctl/render/history/render-timeline.ts";

/** One document of `lbctl status --follow`. */
export type PairStatus = ClusterStatus & {
  readonly verdictParts: {
    readonly state: string;
    readonly ongoing: string;
    readonly past: string;
    readonly tone: "good" | "warning" | "bad";
  };
  readonly timeZone: string;
  readonly eventsKept: number;
};

/** Everything that is shown apart from the user's own actions. Null: not read yet. */
export interface PairFacts {
  readonly status: PairStatus | null;
  /** Reason why updates have stopped; "": they are arriving. */
  readonly lost: string;
  /** Lines of the last day, oldest first. */
  readonly timeline: readonly TimelineLine[] | null;
  /** Drills and failovers of the last 90 days, newest first. */
  readonly past: readonly PastFailover[] | null;
  readonly cib: Cib | null;
  /** The end of each certificate of this host, by its file. */
  readonly certificates: ReadonlyMap<string, number>;
  /** The error from `lbctl` when anything but the status could not be read; "": none. */
  readonly problem: string;
}

/** Before the first answer. */
export const NO_FACTS: PairFacts = {
  status: null,
  lost: "",
  timeline: null,
  past: null,
  cib: null,
  certificates: new Map(),
  problem: "",
};
