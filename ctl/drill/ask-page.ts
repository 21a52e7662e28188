/** Requests a page repeatedly, each time over a new connection, as new clients do. */
import { request as askHttp } from "node:http";
import { request as askHttps } from "node:https";
import { messageOf } from "../../agent/core/base/index.ts";
import { type Answer, type Counted, countAnswer, NOTHING_COUNTED } from "./count-gaps.ts";

/** A request that has no answer after this time is lost. */
const ANSWER_MAX_MS = 1000;
/** A server that answers with such a status does not serve. */
const SERVER_ERROR = 500;

/** The page, the interval between requests, and the callback for results. */
export interface Asking {
  readonly url: URL;
  readonly intervalMs: number;
  /** Called after each answer, with all that was counted before it and with it. */
  readonly onCounted?: (counted: Counted, before: Counted) => void;
}

/** A page that is being asked for. */
export interface AskedPage {
  readonly counted: () => Counted;
  /** Ends when the last request has ended. */
  readonly end: () => Promise<Counted>;
}

/** Begins at once. */
export function askAgainAndAgain({ url, intervalMs, onCounted }: Asking): AskedPage {
  let counted = NOTHING_COUNTED;
  /** Requests in the order of their starts, each with its answer once that is there. */
  const asked: { answer: Answer | null }[] = [];
  let tellEnd: (() => void) | null = null;
  const take = (): void => {
    for (let next = asked[0]; next?.answer != null; next = asked[0]) {
      asked.shift();
      const before = counted;
      counted = countAnswer(before, next.answer);
      onCounted?.(counted, before);
    }
    if (asked.length === 0) tellEnd?.();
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
        tellEnd = () => resolve(counted);
        take();
      });
    },
  };
}

/**
 * Sends one request; calls `done` once. The certificate is not checked: the question is whether the
 * page is served, and the address may not be in it.
 */
export function askOnce(url: URL, done: (answer: Answer) => void): void {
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
  // Answers that wait in the sockets are read first, if this process was held up.
  const onLate = (): void => void setImmediate(() => end(`no answer within ${ANSWER_MAX_MS} ms`));
  const timer = setTimeout(onLate, ANSWER_MAX_MS);
  request.on("error", (error) => end(messageOf(error)));
  request.end();
}
