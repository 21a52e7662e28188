/** An unbounded worst case: it lasts until the failure ends or a person steps in. */
export const WITHOUT_END_MS = -1;

/** The cluster's handling of one kind of failure, and its worst case. */
export interface Coverage {
  /** In words: `host crash`, `all paths between the hosts cut`. */
  readonly failure: string;
  /** False: it ends with two owners, or without service, until a person deals with it. */
  readonly isCovered: boolean;
  /** The mechanism that covers it, or that would. */
  readonly by: string;
  /** Longest time with two owners of an address; -1: without end. */
  readonly twoOwnersMs: number;
  /** Longest time without service, before the resources start; -1: without end. */
  readonly outageMs: number;
  /** True: the time that a fence device takes is added to the outage. */
  readonly waitsForDevice: boolean;
}
