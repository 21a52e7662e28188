/** Requests a page repeatedly, each time over a new connection, as new clients do. */
import { request as askHttp } from "node:http";
import { request as askHttps } from "node:https";
import { messageOf } from "../../base/index.ts";
import { type Answer, type Counted, countAnswer, NOTHING_COUNTED } from "./count-gaps.ts";

/** A request that has no answer after this time is lost. */
const ANSWER_MAX_MS = 1000;
/** An HTTP status of this or above counts as a lost request. */
const SERVER_ERROR = 500;

/** The page, the interval between requests, and the callback for results. */
export interface Asking {
  readonly url: URL;
  readonly intervalMs: number;
  /** Called after each answer, with the counts after and before it. */
  readonly onCounted?: (counted: Counted, before: Counted) => void;
}

export interface AskedPage {
  readonly counted: () => Counted;
  /** Stops sending, and resolves when the last request has ended. */
  readonly end: () => Promise<Counted>;
}

/** Starts requesting the page at once. */
export function askAgainAndAgain({ url, intervalMs, onCounted }: Asking): AskedPage {
  let counted = NOTHING_COUNTED;
  /** Requests in the order of their starts, each with its answer once that has arrived. */
  const asked: { answer: Answer | null }[] = [];
  let onAllAnswered: (() => void) | null = null;
  const take = (): void => {
    for (let next = asked[0]; next?.answer != null; next = asked[0]) {
      asked.shift();
      const before = counted;
      counted = countAnswer(before, next.answer);
      onCounted?.(counted, before);
    }
    if (asked.length === 0) onAllAnswered?.();
  };
  const ask = (): void => {
    const entry: (typeof asked)[number] = { answer: null };
    asked.push(entry);
    askOnce(url, (answer) => {
      entry.answer = answer;
      take();
    });
  };
  ask();
  const timer = setInterval(ask, intervalMs);
  return {
    counted: () => counted,
    end: () => {
      clearInterval(timer);
      return new Promise((resolve) => {
        onAllAnswered = () => resolve(counted);
        take();
      });
    },
  };
}

/**
 * Sends one request and calls `done` once. The certificate is not checked: the question is only
 * whether the page is served, and the certificate may not list the address.
 */
function askOnce(url: URL, done: (answer: Answer) => void): void {
  const startAt = performance.now();
  const ask = url.protocol === "https:" ? askHttps : askHttp;
  let isOver = false;
  const end = (problem: string | null): void => {
    if (isOver) return;
    isOver = true;
    clearTimeout(timer);
    request.destroy();
    done({ startAt, endAt: performance.now(), problem });
  };
  const request = ask(url, { agent: false, rejectUnauthorized: false }, (reply) => {
    const { statusCode = 0 } = reply;
    end(statusCode < SERVER_ERROR ? null : `status ${statusCode}`);
  });
  // If this process was held up, answers that are waiting in the sockets are read first.
  const onLate = (): void => void setImmediate(() => end(`no answer within ${ANSWER_MAX_MS} ms`));
  const timer = setTimeout(onLate, ANSWER_MAX_MS);
  request.on("error", (error) => end(messageOf(error)));
  request.end();
}
