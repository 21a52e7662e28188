/**
 * Brings the failures that the shell logs into the status of both hosts. Every event of the shell
 * has a row here, so a new one cannot be added without deciding how operators learn of it.
 */
import { oneLine } from "../../base/index.ts";
import type { HostInspection, Malfunction } from "../core/model/index.ts";
import type { LogEvent, ShellEventName } from "./event-log.ts";

/** Long enough to be noticed, and short enough that a time of day needs no date. */
const SHOWN_FOR_MS = 3_600_000;
const KEPT_MAX = 16;
const TEXT_MAX_CHARACTERS = 300;
/** A failure that is retried at once counts if it comes this often, each soon after the last. */
const REPEATS = { least: 5, gapMaxMs: 60_000 } as const;

interface Reported {
  readonly what: string;
  readonly isRetried?: true;
  /** While this folder cannot be written, its own finding says it all. */
  readonly folder?: "stateFolder" | "logFolder";
  /** It is shown until this event comes, however long that takes. */
  readonly until?: ShellEventName;
}

/** Null: no failure, or one that operators learn of in the way that the comment names. */
const EVENTS: Readonly<Record<ShellEventName, Reported | null>> = {
  addressAnnounced: null,
  agentFailed: null, // The agent ends.
  agentSaid: { what: "a resource had a problem" },
  agentStarted: null,
  alertFailed: null, // alert-fails
  certificatesDeployed: null,
  cibDamaged: null, // disk-failed
  connectionsReset: null,
  connectionsUnkept: { what: "client connections could not be held or reset" },
  deployerFailed: { what: "lb-deploy failed" },
  deploymentBegun: null,
  deploymentEnded: null, // The command prints the result.
  diskCleaned: null,
  diskFailed: null, // disk-failed, state-folder
  drainFailed: { what: "connection draining failed" },
  forwardingUntried: null, // The status says why there is no early takeover.
  findingMailed: null,
  ipCommandFailed: { what: "ip kept failing", isRetried: true },
  journalFailed: { what: "the timeline lost events", folder: "stateFolder" },
  kernelWatchEnded: { what: "changes of links and addresses were noticed late", isRetried: true },
  linesDropped: null, // The first lines of the same event have passed here.
  linkChanged: null, // own-link-down
  logFailed: {
    what: "the log file could not be written",
    folder: "logFolder",
    until: "logResumed",
  },
  logResumed: null,
  nodeLeftOff: null, // peer-away
  notifyFailed: { what: "systemd could not be notified" },
  operationAbandoned: null, // The operation fails.
  orderRefused: null, // The operation fails.
  peerTextDropped: { what: "a malformed message of the other node was dropped" },
  probeFailed: { what: "the service watch could not count or probe", isRetried: true },
  recordingFailed: { what: "the recording for replays lost steps", folder: "logFolder" },
  rehearsalFailed: { what: "the dry run of a takeover failed" },
  restartFailed: { what: "lb-agent could not restart itself" },
  routesUnkept: { what: "routes from a virtual address could not be restored" },
  standbyJudged: null,
  storeRefused: { what: "lb-agent has started without a file", until: "agentFailed" },
  unitBack: null,
  unitStops: null,
  unmanagedUnsaved: { what: "the list of unmanaged resources was not saved for the next agent" },
  watchRefused: { what: "a resource could not be watched between its monitors" },
};
const BY_NAME = new Map(Object.entries(EVENTS));

interface Seen {
  readonly row: Reported;
  readonly shown: Malfunction;
  readonly count: number;
  readonly atMs: number;
}

/** A failure that lasts is logged again after this time, so that the status keeps showing it. */
export const LOGGED_AGAIN_AFTER_MS = SHOWN_FOR_MS / 2;

/** The recent failures of this agent: the last one of each kind and resource. */
export class Malfunctions {
  readonly #seen = new Map<string, Seen>();
  /** Grows when a new kind of failure is due to be shown, or one has ended. */
  news = 0;

  /** Takes each event that is logged, without its secrets. */
  note({ level, event, fields }: LogEvent, nowMs = performance.now()): void {
    for (const [key, { row }] of this.#seen) {
      if (row.until === event && this.#seen.delete(key)) this.news += 1;
    }
    const row = BY_NAME.get(event);
    const resource = String(fields["resource"] ?? "");
    // Lines without a resource are about announcing, which the self-test covers, or are news.
    if (!row || level === "info" || (event === "agentSaid" && resource === "")) return;
    const key = `${event} ${resource}`;
    const last = this.#seen.get(key);
    const isRepeat = last && (isShown(last) || nowMs - last.atMs <= REPEATS.gapMaxMs);
    const detail = fields["problem"] ?? fields["reason"] ?? fields["line"] ?? "";
    const parts = [row.what, resource, detail].filter((part) => part !== "");
    const text = oneLine(parts.join(": "), TEXT_MAX_CHARACTERS);
    const shown = { resource, text, at: new Date().toTimeString().slice(0, 5) };
    const seen = { row, shown, count: isRepeat ? last.count + 1 : 1, atMs: nowMs };
    if (last === undefined && this.#seen.size >= KEPT_MAX) return;
    this.#seen.set(key, seen);
    if (isShown(seen) && !(last && isShown(last))) this.news += 1;
  }

  /** Those to show now. It forgets the old ones, and those that a full disk explains. */
  list(
    host: Pick<HostInspection, "stateFolder" | "logFolder">,
    nowMs = performance.now(),
  ): readonly Malfunction[] {
    const isExplained = ({ row }: Seen) => row.folder !== undefined && host[row.folder] !== "";
    for (const [key, seen] of this.#seen) {
      const isOver = isExplained(seen) || nowMs - seen.atMs >= SHOWN_FOR_MS;
      if (isOver && seen.row.until === undefined) this.#seen.delete(key);
    }
    const current = [...this.#seen.values()].filter((seen) => isShown(seen) && !isExplained(seen));
    return current.map(({ shown }) => shown);
  }
}

function isShown({ row, count }: Seen): boolean {
  return row.isRetried !== true || count >= REPEATS.least;
}
