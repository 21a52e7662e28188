import { type ClusterStatus, findingOf, renderFinding } from "../../core/model/index.ts";

/** An hour: long enough to be found, and so short that a time of day needs no date. */
const SHOWN_FOR_MS = 3_600_000;

/** Causes for refusing a call on the agent's socket, with the words for people. */
const CAUSES = {
  wrongVersion: "from an lbctl that speaks another protocol",
  notGrpc: "not in the format of lbctl",
} as const;

/** Counts the calls on the agent's socket that are refused, and reports them in the status. */
export class CallTally {
  readonly #socketPath: string;
  readonly #counts = new Map<keyof typeof CAUSES, number>();
  #lastAtWallMs = 0;

  constructor(socketPath: string) {
    this.#socketPath = socketPath;
  }

  noteRefused(cause: keyof typeof CAUSES): void {
    this.#counts.set(cause, (this.#counts.get(cause) ?? 0) + 1);
    this.#lastAtWallMs = Date.now();
  }

  /** Adds the counters to the status, and a finding for an hour after the last refusal. */
  addTo(status: ClusterStatus): ClusterStatus {
    if (this.#counts.size === 0) return status;
    const counts = [...this.#counts];
    const counters = Object.fromEntries(counts.map(([cause, count]) => [`calls.${cause}`, count]));
    const told = { ...status, counters: { ...status.counters, ...counters } };
    if (Date.now() - this.#lastAtWallMs >= SHOWN_FOR_MS) return told;
    const kinds = counts.map(([cause, count]) => `${count} ${CAUSES[cause]}`).join(", ");
    const last = new Date(this.#lastAtWallMs).toTimeString().slice(0, 8);
    const finding = findingOf("refused-calls", {
      text: `Calls on ${this.#socketPath} were refused, the last one at ${last}: ${kinds}`,
    });
    return {
      ...told,
      warnings: [...status.warnings, renderFinding(finding)],
      findings: [...status.findings, finding],
    };
  }
}
