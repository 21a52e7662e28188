/**
 * Caches for pure functions of immutable values. They change how long a call takes, and never its
 * result, so the core stays a function of its events.
 */
import { isObject } from "./unknown-values.ts";

/** Computes a value once for each object, and keeps it for as long as that object lives. */
export function rememberFor<Key extends object, Value extends object>(
  compute: (key: Key) => Value,
): (key: Key) => Value {
  const known = new WeakMap<Key, Value>();
  return (key) => {
    const found = known.get(key);
    if (found !== undefined) return found;
    const value = compute(key);
    known.set(key, value);
    return value;
  };
}

const TEXTS_MAX = 2048;

/**
 * Computes a value once for each text, which has to cover all that counts of further arguments.
 * When the cache is full, it begins again.
 */
export function rememberByText<Value, Rest extends unknown[] = []>(
  compute: (text: string, ...rest: Rest) => Value,
): (text: string, ...rest: Rest) => Value {
  const known = new Map<string, Value>();
  return (text, ...rest) => {
    const found = known.get(text);
    if (found !== undefined) return found;
    if (known.size >= TEXTS_MAX) known.clear();
    const value = compute(text, ...rest);
    // A copy: a slice would keep the whole text that it was cut from in memory.
    known.set([...text].join(""), value);
    return value;
  };
}

/** Keeps the `count` most recently used results, and computes a new one only if none fits. */
export function rememberRecent<Input, Result>(
  count: number,
  compute: (input: Input) => Result,
  fits: (result: Result, input: Input) => boolean,
): (input: Input) => Result {
  let recent: readonly Result[] = [];
  return (input) => {
    const result = recent.find((known) => fits(known, input)) ?? compute(input);
    recent = [result, ...recent.filter((known) => known !== result)].slice(0, count);
    return result;
  };
}

/**
 * True when two values would give the same JSON, with their members in the same order. Parts that
 * both share are skipped. Instances of classes, such as maps, are the same only if they are shared.
 */
export function isSameJson(one: unknown, other: unknown): boolean {
  if (one === other) return true;
  if (Array.isArray(one) && Array.isArray(other)) {
    return one.length === other.length && one.every((item, at) => isSameJson(item, other[at]));
  }
  if (!isPlain(one) || !isPlain(other)) return false;
  const names = Object.keys(one);
  const otherNames = Object.keys(other);
  return (
    names.length === otherNames.length &&
    names.every((name, at) => name === otherNames[at] && isSameJson(one[name], other[name]))
  );
}

function isPlain(value: unknown): value is Readonly<Record<string, unknown>> {
  return isObject(value) && Object.getPrototypeOf(value) === Object.prototype;
}

/** Gives the last result of `read` until the garbage collector takes it. `first` is one of them. */
export function recallWeakly<Value extends object>(read: () => Value, first: Value): () => Value {
  let last = new WeakRef(first);
  return () => {
    const value = last.deref() ?? read();
    last = new WeakRef(value);
    return value;
  };
}
