/** Keeps the manifest of one server on this host up to date, by child processes alone. */
import { createHash } from "node:crypto";
import { oneLine, type SiteReport } from "../../base/index.ts";
import { type CommandResult, isDone, type RunOptions } from "../../linux/command-result.ts";
import type { ScanInput } from "./scan-site.ts";
import type { CompareJob, ScanResult, SiteJob } from "./site-jobs.ts";
import type { Watch } from "./watch-paths.ts";

/** Time between two looks at writable folders, whose differences raise no warning. */
const WRITABLE_INTERVAL_MS = 200_000;
export const JOB_MAX_MS = 300_000;
/** After a job that did not end. A process that waits for a dead disk cannot be killed. */
const BACKOFF_MS = 3_600_000;
const OUTPUT_MAX_BYTES = 16 * 2 ** 20;
const REASON_MAX_CHARACTERS = 200;

/** A failure of a job or of the peer, which the status reports as "not compared". */
export class SiteError extends Error {}

export interface JobPorts {
  readonly stateFolder: string;
  /** The command that starts `lb-site`. */
  readonly program: readonly [string, ...string[]];
  readonly run: (command: string, args: string[], options: RunOptions) => Promise<CommandResult>;
  readonly isDeploying: () => boolean;
  /** Null: the resource is not a server. */
  readonly describe: (resource: string) => Promise<ScanInput | null>;
}

export class LocalSite {
  /** The last scan; null: there was none, or it has failed. */
  scan: ScanResult | null = null;
  readonly #resource: string;
  readonly #ports: JobPorts;
  #inputDigest = "";
  #writableDueAtMs = 0;
  #pausedUntilMs = 0;
  #queue: Promise<unknown> = Promise.resolve();

  constructor(resource: string, ports: JobPorts) {
    this.#resource = resource;
    this.#ports = ports;
  }

  /** The result covers all changes up to this call. `isAsked`: an operator waits for it. */
  refresh(isAsked: boolean): Promise<ScanResult> {
    return this.inTurn(async () => {
      try {
        const wasDeploying = this.#ports.isDeploying();
        const scan = await this.#refresh(isAsked);
        this.scan = { ...scan, isProvisional: wasDeploying || this.#ports.isDeploying() };
        return this.scan;
      } catch (error) {
        this.scan = null;
        throw error;
      }
    });
  }

  /** Call it in turn. */
  compare(job: Omit<CompareJob, "kind" | "stateFolder" | "resource">): Promise<SiteReport> {
    const { stateFolder } = this.#ports;
    return this.#runJob({ ...job, kind: "compare", stateFolder, resource: this.#resource });
  }

  /** Writes the common state with this peer into the file that it may fetch. */
  offerRecord(peerId: string): Promise<null> {
    const about = { stateFolder: this.#ports.stateFolder, resource: this.#resource };
    return this.inTurn(() => this.#runJob({ ...about, kind: "record", peerId }));
  }

  /** Reads the present state. It does not wait for a scan, because a stop of the server waits. */
  async restartsInPlace(): Promise<boolean> {
    const input = await this.#ports.describe(this.#resource);
    if (input?.source.writer === undefined) return false;
    return this.#runJob({ ...input, kind: "restart" });
  }

  /** Runs work that needs the manifest to stay as it is. */
  inTurn<Result>(work: () => Promise<Result>): Promise<Result> {
    const result = this.#queue.then(work);
    this.#queue = result.catch(() => {}); // The caller gets the failure.
    return result;
  }

  async #refresh(isAsked: boolean): Promise<ScanResult> {
    const { describe, stateFolder } = this.#ports;
    if (!isAsked && performance.now() < this.#pausedUntilMs) throw lateError();
    this.#pausedUntilMs = 0;
    const input = await describe(this.#resource);
    if (input === null) throw new SiteError("the server's parameters are refused");
    const digest = createHash("sha256").update(JSON.stringify(input)).digest("hex");
    const { scan } = this;
    if (scan !== null && digest === this.#inputDigest && (await this.#isCurrent(scan, isAsked)))
      return scan;
    this.#inputDigest = digest;
    return this.#runJob({ ...input, kind: "scan", stateFolder, resource: this.#resource });
  }

  async #isCurrent({ watches }: ScanResult, isAsked: boolean): Promise<boolean> {
    if (!(await this.#holds(watches.site))) return false;
    if (!isAsked && performance.now() < this.#writableDueAtMs) return true;
    this.#writableDueAtMs = performance.now() + WRITABLE_INTERVAL_MS;
    return this.#holds(watches.writable);
  }

  async #holds(watch: Watch | null): Promise<boolean> {
    if (watch === null) return true;
    return (await this.#run(watch.words, { isQuery: true })).startsWith(watch.expected);
  }

  async #runJob<Result>(job: SiteJob): Promise<Result> {
    const options = { input: JSON.stringify(job), outputBytesMax: OUTPUT_MAX_BYTES };
    return JSON.parse(await this.#run(this.#ports.program, options));
  }

  async #run([command, ...args]: JobPorts["program"], options: RunOptions): Promise<string> {
    const result = await this.#ports.run(command, args, { ...options, timeoutMs: JOB_MAX_MS });
    if (isDone(result)) return result.stdout;
    if (result.kind === "notSpawned") throw new SiteError(result.reason);
    if (result.kind === "exited")
      throw new SiteError(
        oneLine(result.stderr, REASON_MAX_CHARACTERS) || `status ${result.status}`,
      );
    this.#pausedUntilMs = performance.now() + BACKOFF_MS;
    throw lateError();
  }
}

function lateError(): SiteError {
  return new SiteError(`they could not be read within ${JOB_MAX_MS / 1000} s`);
}
