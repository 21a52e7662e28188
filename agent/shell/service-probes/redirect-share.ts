/**
 * Finds the parts whose work is to redirect, as a link shortener's is. Elsewhere a permanent
 * redirect usually comes from the server itself, and goes on while the application is down.
 */
import { SHARE } from "../../core/service-watch/index.ts";

/** Fewer redirects say nothing about a part. */
const REDIRECTS_MIN = 10;
/** The counts are halved at this many answers, so that they follow sooner than an alarm would. */
const ANSWERS_MAX = 32;

/** The permanent redirects of each proxied part, beside its pages and errors. */
export class RedirectShare {
  readonly #parts = new Map<string, { redirects: number; all: number }>();

  /**
   * Takes an answer. True for a permanent redirect among so many that they cannot be the way to
   * HTTPS, where a page or an error would follow most of them.
   */
  isWorkOfPart(part: string, status: number): boolean {
    if (status >= 400 && status < 500) return false;
    const isRedirect = status === 301 || status === 308;
    const past = this.#parts.get(part) ?? { redirects: 0, all: 0 };
    const divisor = past.all >= ANSWERS_MAX ? 2 : 1;
    const [redirects, all] = [
      past.redirects / divisor + Number(isRedirect),
      past.all / divisor + 1,
    ];
    this.#parts.set(part, { redirects, all });
    return isRedirect && redirects >= REDIRECTS_MIN && 100 * (all - redirects) < SHARE.large * all;
  }
}
