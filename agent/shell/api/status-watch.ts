/** Clients that watch the status: each gets it at once, and again when it has changed. */
import { setTimeout as sleep } from "node:timers/promises";
import { status as GRPC, type ServerWritableStream } from "@grpc/grpc-js";
import { canonicalJson } from "../../../base/index.ts";
import type { ApiReply, ApiRequest } from "../../core/model/index.ts";
import { type ApiMessage, encodeStatus } from "../../wire/index.ts";
import type { CallTally } from "./call-tally.ts";

interface StatusSource {
  readonly handle: (request: ApiRequest) => Promise<ApiReply>;
  readonly countEvents?: () => number;
  readonly refused: CallTally;
}

/** Each client costs one status computation after every change. Further clients are refused. */
const WATCHERS_MAX = 16;
/** A status is computed once nothing has changed for this long and no work is under way. */
const QUIET_MS = 100;
/** During continuous work, a status is sent after this time anyway. */
const PATIENCE_MS = 700;
const INTERVAL_MAX_MS = 60_000;

type Call = ServerWritableStream<ApiMessage, ApiMessage>;

/** Notices of changes, for the clients that wait for them. Without clients, nothing is done. */
export class StatusWatch {
  readonly #calls = new Set<Call>();
  readonly #isBusy: () => boolean;
  #waiting: (() => void)[] = [];
  #changeCount = 0;
  #changedAtMs = 0;

  /** `isBusy`: whether work is under way that computing a status might delay. */
  constructor(isBusy = (): boolean => false) {
    this.#isBusy = isBusy;
  }

  /** True while a client is watching. */
  get isWatched(): boolean {
    return this.#calls.size > 0;
  }

  /** The status may have changed, or an event was kept. */
  noteChange(): void {
    this.#changeCount += 1;
    this.#changedAtMs = performance.now();
    for (const goOn of this.#waiting) goOn();
    this.#waiting = [];
  }

  /** Serves one client until it hangs up. Never rejects. */
  async serve(call: Call, parts: StatusSource): Promise<void> {
    if (this.#calls.size >= WATCHERS_MAX) {
      const details = `${WATCHERS_MAX} clients are already watching the status`;
      call.emit("error", { code: GRPC.FAILED_PRECONDITION, details });
      return;
    }
    this.#calls.add(call);
    const ended = new Promise<void>((resolve) => call.once("cancelled", resolve));
    void ended.then(() => this.#calls.delete(call));
    const intervalMs = Math.min(Number(call.request["intervalMs"]) || 0, INTERVAL_MAX_MS);
    let last = "";
    while (!call.cancelled) {
      const seenCount = this.#changeCount;
      const reply = await parts.handle({ kind: "getStatus" });
      const eventsKept = parts.countEvents?.() ?? 0;
      if (reply.kind === "status" && !call.cancelled) {
        const told = parts.refused.addTo(reply.status);
        const text = canonicalJson({ ...told, nowWallMs: 0, counters: {}, eventsKept });
        const status = encodeStatus({ ...told, nowWallMs: Date.now() });
        const isTaken = text === last || call.write({ status, eventsKept });
        last = text;
        // A client that does not read gets the newest status once it does, and nothing piles up.
        if (!isTaken) await Promise.race([new Promise((done) => call.once("drain", done)), ended]);
      }
      await Promise.race([Promise.all([this.#settled(seenCount), sleep(intervalMs)]), ended]);
    }
  }

  /** Resolves at a quiet moment after something has changed since that count. */
  async #settled(seenCount: number): Promise<void> {
    if (this.#changeCount === seenCount) {
      await new Promise<void>((resolve) => this.#waiting.push(resolve));
    }
    const sinceMs = performance.now();
    for (;;) {
      const now = performance.now();
      const isQuiet = now - this.#changedAtMs >= QUIET_MS && !this.#isBusy();
      if (isQuiet || now - sinceMs >= PATIENCE_MS) return;
      await sleep(QUIET_MS);
    }
  }
}
