/** Many addresses that move at once share their commands and their readings of the kernel. */

import { setTimeout as sleep } from "node:timers/promises";
import { rememberFor } from "../base/index.ts";

/** After a round of more queries than this, further ones are on their way: they get some time. */
const FEW_MAX = 3;
const GATHER_MS = 20;

/**
 * Makes one call of `answerAll` out of many queries. The first one begins a round at once; those
 * that come while a round is under way make up the next. `answerAll` must not reject.
 */
export function inRounds<Query, Answers>(
  answerAll: (queries: readonly Query[]) => Promise<Answers>,
): (query: Query) => Promise<Answers> {
  let last: Promise<unknown> = Promise.resolve();
  let next: { readonly queries: Query[]; readonly answers: Promise<Answers> } | null = null;
  return (query) => {
    if (next === null) {
      const queries: Query[] = [];
      const answers = last.then(() => {
        next = null;
        return answerAll(queries);
      });
      last = answers.then(() => (queries.length > FEW_MAX ? sleep(GATHER_MS) : null));
      next = { queries, answers };
    }
    next.queries.push(query);
    return next.answers;
  };
}

/**
 * Lets all callers in one run of promise callbacks share a reading of the host, for each key. No
 * event can arrive between them, so none of them knows of a later change.
 */
export function oncePerTurn<Key, Value>(read: (key: Key) => Value): (key: Key) => Value {
  const known = new Map<Key, { readonly value: Value }>();
  return (key) => {
    const found = known.get(key) ?? { value: read(key) };
    if (known.size === 0) process.nextTick(() => known.clear());
    known.set(key, found);
    return found.value;
  };
}

let look: object | null = null;

/** Does work that changes nothing on the host, and so may use each answer of the host again. */
export async function inOneLook<Result>(work: () => Promise<Result>): Promise<Result> {
  look = {};
  try {
    return await work();
  } finally {
    look = null;
  }
}

/** Returns the way to a map that lasts until `inOneLook` ends. Outside of that it is always new. */
export function keptForLook<Value>(): () => Map<string, Value> {
  const mapOf = rememberFor(() => new Map<string, Value>());
  return () => mapOf(look ?? {});
}
