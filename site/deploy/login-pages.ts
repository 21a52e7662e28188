/**
 * Remembers for an hour the pages at which a backend has asked for a login. Without that, a few
 * commands in a row would add up to a lock-out. A 403 or 429 may be the server's own, which the
 * next deployment changes, so those count only within one command.
 */
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { REFUSED } from "../../agent/core/service-watch/index.ts";
import { codeOf } from "../../base/index.ts";
import { readText } from "../../linux/host-checks/index.ts";

const FILE = "login-pages";
const PAGES_MAX = 500;

/** The keys of those pages, by the commands that have run on this host. */
export class LoginPages {
  readonly #path: string;
  readonly #seenAtMs = new Map<string, number>();
  /** Those that earlier commands have found. */
  readonly #known: ReadonlySet<string>;
  readonly #nowMs: number;

  constructor(runFolder: string, nowMs = Date.now()) {
    this.#path = join(runFolder, FILE);
    this.#nowMs = nowMs;
    for (const [, time, key = ""] of readText(this.#path).matchAll(/^(\d+) (.+)$/gm)) {
      if (Math.abs(nowMs - Number(time)) < REFUSED.forMs) this.#seenAtMs.set(key, Number(time));
    }
    this.#known = new Set(this.#seenAtMs.keys());
  }

  has(key: string): boolean {
    return this.#known.has(key);
  }

  /** Notes that a page has asked for a login, or that a host has got it without one. */
  note(key: string, needsLogin: boolean): void {
    if (needsLogin === this.#seenAtMs.has(key)) return;
    if (needsLogin) this.#seenAtMs.set(key, this.#nowMs);
    else this.#seenAtMs.delete(key);
    const lines = [...this.#seenAtMs].slice(-PAGES_MAX).map(([page, atMs]) => `${atMs} ${page}\n`);
    try {
      writeFileSync(this.#path, lines.join(""), { mode: 0o600 });
    } catch (error) {
      // A full disk costs the next command one request, and must not fail this one.
      if (codeOf(error) === "") throw error;
    }
  }
}
