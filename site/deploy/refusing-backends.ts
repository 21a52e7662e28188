/**
 * Applies the service watch's rule for refusals to deployments and comparisons. A backend that has
 * answered 401, 403 or 429 may lock out a host that goes on, and with it all clients of that host.
 * So the command skips its further pages there. The operator's own paths are exempt.
 */
import { keyOf, type PageAnswer, type ProbedPage } from "../../agent/core/deployment/index.ts";
import { REFUSED } from "../../agent/core/service-watch/index.ts";
import type { LoginPages } from "./login-pages.ts";

const UNAUTHORIZED = 401;
/** A backend gets one more request at a time for every so many that it has accepted. */
const ACCEPTED_PER_REQUEST = 4;

type Send = (pages: readonly ProbedPage[]) => Promise<readonly PageAnswer[]>;

/** What the backends have answered to one host during one command. */
export class RefusingBackends {
  /** Keys of the pages that were accepted from any host. They need no credentials. */
  readonly #openPages: Set<string>;
  /** By backend: the last page that it has refused, and the number of accepted requests. */
  readonly #refused = new Map<string, { readonly key: string; readonly wasOpen: boolean }>();
  readonly #accepted = new Map<string, number>();
  /** Keys of the pages that this host has requested with its present files, without a refusal. */
  readonly #tried = new Set<string>();
  /** Keys of the pages that may be requested once more. */
  #retried = new Set<string>();

  readonly #logins: LoginPages | undefined;
  #hasNewFiles = false;

  /** `other`: the record of the other host in the same command. */
  constructor(other?: RefusingBackends, logins = other === undefined ? undefined : other.#logins) {
    this.#openPages = other === undefined ? new Set() : other.#openPages;
    this.#logins = logins;
  }

  /** The answers to these pages; null for those that were skipped. */
  async request(pages: readonly ProbedPage[], send: Send): Promise<readonly PageAnswer[]> {
    const answers = pages.map((page) => this.#recall(page));
    for (let left = [...pages.entries()].filter(([at]) => answers[at] === null); ; ) {
      const allowed = left.filter(([, page]) => this.#isAllowed(page));
      const taken = new Map<string, number>();
      const round = new Map(allowed.filter(([, page]) => this.#take(page, taken)));
      if (round.size === 0) return answers;
      const got = await send([...round.values()]);
      for (const [index, [at, page]] of [...round].entries()) {
        answers[at] = got[index] ?? null;
        this.#note(page, got[index] ?? null);
      }
      left = allowed.filter(([at]) => !round.has(at));
    }
  }

  /** The host has loaded other files. Each refused page gets one request to show what they do. */
  noteNewFiles(): void {
    this.#retried = new Set([...this.#refused.values()].map(({ key }) => key));
    this.#hasNewFiles = true;
    this.#accepted.clear();
    this.#tried.clear();
  }

  /** The answer that an earlier command got from a login; null: the page has to be requested. */
  #recall(page: ProbedPage): PageAnswer {
    if (isExempt(page) || !this.#logins?.has(keyOf(page))) return null;
    this.#refused.set(backendOf(page), { key: keyOf(page), wasOpen: false });
    return { outcome: "ok", status: UNAUTHORIZED };
  }

  /** A login at one page does not hide what new files do to the pages that have worked. */
  #isAllowed(page: ProbedPage): boolean {
    const refusal = this.#refused.get(backendOf(page));
    if (refusal === undefined || isExempt(page) || this.#retried.has(keyOf(page))) return true;
    return !refusal.wasOpen && this.#openPages.has(keyOf(page));
  }

  /** True if a page fits into the round that has taken so many requests for each backend. */
  #take(page: ProbedPage, taken: Map<string, number>): boolean {
    if (isExempt(page) || this.#tried.has(keyOf(page))) return true;
    const backend = backendOf(page);
    const count = taken.get(backend) ?? 0;
    taken.set(backend, count + 1);
    return count * ACCEPTED_PER_REQUEST <= (this.#accepted.get(backend) ?? 0);
  }

  #note(page: ProbedPage, answer: PageAnswer): void {
    const [backend, key] = [backendOf(page), keyOf(page)];
    if (this.#retried.delete(key)) this.#refused.delete(backend);
    if (isExempt(page)) return;
    const status = answer?.status ?? 0;
    if (REFUSED.statuses.includes(status)) {
      const wasOpen = this.#openPages.has(key);
      this.#refused.set(backend, { key, wasOpen });
      const isLogin = status === UNAUTHORIZED && page.group !== undefined && !wasOpen;
      if (isLogin && !this.#hasNewFiles) this.#logins?.note(key, true);
      return;
    }
    // A backend that hangs refuses nothing, and each further round would wait for it again.
    const more = answer?.outcome === "stalled" ? Number.POSITIVE_INFINITY : 1;
    this.#accepted.set(backend, (this.#accepted.get(backend) ?? 0) + more);
    this.#tried.add(key);
    if (status === 0 || status >= 500) return;
    this.#openPages.add(key);
    this.#logins?.note(key, false);
  }
}

function isExempt({ isRequested, speaks }: ProbedPage): boolean {
  return isRequested === true || speaks === "tcp";
}

/** A page without a known backend may still reach one, so it stands for itself. */
function backendOf(page: ProbedPage): string {
  return page.group === undefined ? keyOf(page) : `group ${page.group}`;
}
