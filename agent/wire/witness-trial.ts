/** The result of `lb-agent try-witness`, which travels as its exit status and standard error. */

const EXIT_STATUSES = { works: 0, silent: 1, separate: 4 } as const;

/** `separate`: the hosts of the witness are not members of one etcd cluster. */
export interface WitnessTrial {
  readonly outcome: keyof typeof EXIT_STATUSES;
  /** The problem. With `works`: the members that fail although another one works, or "". */
  readonly text: string;
}

/** The exit status for a result. */
export function encodeWitnessTrial({ outcome }: WitnessTrial): number {
  return EXIT_STATUSES[outcome];
}

/** Any other end of the program counts as `silent`. */
export function parseWitnessTrial(status: number | undefined, stderr: string): WitnessTrial {
  const text = stderr.trim();
  if (status === EXIT_STATUSES.works) return { outcome: "works", text };
  if (status === EXIT_STATUSES.separate) return { outcome: "separate", text };
  return { outcome: "silent", text: text || "no answer" };
}
