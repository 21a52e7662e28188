/** Chooses between HEAD and GET for the probes of one page, and tells a hanging body from load. */
import { setTimeout as sleep } from "node:timers/promises";
import { BODY_ONLY } from "../../core/model/index.ts";
import { BODY, type Reply, WHOLE_BODY } from "../../core/service-watch/index.ts";

/** The result of one request. */
export interface PageReply extends Reply {
  /** True for a 503 with Retry-After. */
  readonly isPlanned?: boolean;
  readonly isStream?: boolean;
}

/** How much of a page is read. `GET`: the beginning of its body, which is all of most pages. */
export type Extent = "HEAD" | "GET" | "whole";

type Request = (extent: Extent) => Promise<PageReply | null>;

/**
 * The requests for one page. A GET is sent only where a HEAD has promised an ordinary body. The
 * caller goes on asking for the body while it fails, because a HEAD would pass and end the fault.
 */
export class BodyProbe {
  readonly #request: Request;
  readonly #spacingMs: number;
  readonly #wait: (ms: number) => Promise<undefined>;
  #hasBody = false;
  /** True if the last body arrived after it was taken to hang. The next gets the full timeout. */
  #isSlow = false;
  /** `never`: a routine probe has waited for it in vain, and none has arrived before. */
  #arrives: "unknown" | "yes" | "never" = "unknown";
  #wholeDueAtMs = 0;

  /** `spacingMs`: the least time between two requests that the page's rate limit allows. */
  constructor(
    request: Request,
    spacingMs: number,
    wait = (ms: number) => sleep(ms, undefined, { ref: false }),
  ) {
    this.#request = request;
    this.#spacingMs = spacingMs;
    this.#wait = wait;
  }

  /** `isRoutine`: nothing suggests a fault, so a body that has never arrived may be a long poll. */
  async send(wantsBody: boolean, isRoutine = false): Promise<PageReply | null> {
    const reply = await this.#send(wantsBody && !(isRoutine && this.#arrives === "never"));
    const isBodyLate = reply?.outcome === "stalled" && reply.detail === BODY_ONLY;
    if (!isRoutine || !isBodyLate || this.#arrives === "yes") return reply;
    this.#arrives = "never";
    return { outcome: "ok", status: 200 };
  }

  async #send(wantsBody: boolean): Promise<PageReply | null> {
    if (wantsBody && this.#hasBody) return this.#get();
    const head = await this.#request("HEAD");
    this.#hasBody = head?.status === 200 && head.isStream !== true;
    return wantsBody && this.#hasBody && this.#spacingMs === 0 ? this.#get() : head;
  }

  async #get(): Promise<PageReply | null> {
    const beganMs = performance.now();
    const isWhole = beganMs >= this.#wholeDueAtMs;
    const get = this.#request(isWhole ? "whole" : "GET").then((reply) => {
      if (reply?.outcome !== "ok") return reply;
      this.#isSlow = performance.now() - beganMs >= BODY.ms;
      this.#arrives = "yes";
      // A page that breaks off late is read to its end until that works again.
      if (isWhole) this.#wholeDueAtMs = beganMs + WHOLE_BODY.everyMs;
      return reply;
    });
    // A tight rate limit leaves no room for a second request.
    if (this.#isSlow || 2 * this.#spacingMs > BODY.headMs) return get;
    const early = await Promise.race([get, this.#wait(BODY.ms - BODY.headMs)]);
    const isCut = early?.outcome === "cut" && this.#spacingMs === 0;
    if (early !== undefined && !isCut) return early;
    const timeUp = this.#wait(BODY.headMs);
    const head = await Promise.race([this.#request("HEAD"), timeUp]);
    if (head?.status !== 200) return get;
    if (isCut) return { outcome: "cut", detail: BODY_ONLY };
    const last = await Promise.race([get, timeUp]);
    return last === undefined ? { outcome: "stalled", detail: BODY_ONLY } : last;
  }
}
