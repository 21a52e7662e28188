/**
 * Any value of the core as JSON, including Maps, Sets, bytes and undefined members. An object that
 * occurs twice is read back as one object. The value is written as a sequence of parts, inner ones
 * first, so that a large value can be written a little at a time.
 *
 * A part is an object, or a list that begins with its kind: `a` an array, `m` a Map, `s` a Set,
 * `b` bytes in base64. Within a part, strings, numbers, booleans and null stand for themselves,
 * `[n]` for part number n, `[]` for undefined, and `["NaN"]` and the like for numbers that JSON
 * lacks.
 */

import { isObject } from "../../base/index.ts";

/** Returns the text to write for a string. `name` is the name of its member, or "". */
export type WriteText = (name: string, text: string) => string;

/** Takes a value apart. The value has no cycles and does not change meanwhile. */
export class GraphWriter {
  readonly #numbers = new Map<object, number>();
  readonly #open: object[];
  readonly #writeText: WriteText;

  constructor(value: object, writeText: WriteText) {
    this.#open = [value];
    this.#writeText = writeText;
  }

  /** The next parts, at most `partsMax`; none when all are written. The last part is the value. */
  next(partsMax: number): readonly unknown[] {
    const parts: unknown[] = [];
    while (parts.length < partsMax) {
      const part = this.#open.at(-1);
      if (part === undefined) break;
      if (!this.#numbers.has(part) && !this.#openInner(part)) {
        this.#numbers.set(part, this.#numbers.size);
        parts.push(this.#write(part));
      }
      if (this.#numbers.has(part)) this.#open.pop();
    }
    return parts;
  }

  /** Queues the inner parts that are not written yet; false when there are none. */
  #openInner(part: object): boolean {
    const before = this.#open.length;
    for (const inner of innerOf(part)) {
      if (isObject(inner) && !this.#numbers.has(inner)) this.#open.push(inner);
    }
    return this.#open.length > before;
  }

  #write(part: object): unknown {
    if (part instanceof Uint8Array) return ["b", Buffer.from(part).toString("base64")];
    if (Array.isArray(part)) return ["a", ...part.map((each) => this.#refer("", each))];
    if (part instanceof Set) return ["s", ...[...part].map((each) => this.#refer("", each))];
    if (part instanceof Map) {
      const entries = [...part].flatMap(([key, value]) => {
        return [this.#refer("", key), this.#refer(String(key), value)];
      });
      return ["m", ...entries];
    }
    const members = Object.entries(part).map(([name, value]) => [name, this.#refer(name, value)]);
    return Object.fromEntries(members);
  }

  #refer(name: string, value: unknown): unknown {
    if (typeof value === "string") return this.#writeText(name, value);
    if (isObject(value)) return [this.#numbers.get(value)];
    if (value === undefined) return [];
    return typeof value === "number" && !Number.isFinite(value) ? [String(value)] : value;
  }
}

/** Puts a value together from its parts. */
export class GraphReader {
  readonly #parts: unknown[] = [];

  /** Takes the next parts. Throws a `TypeError` for anything else. */
  add(parts: readonly unknown[]): void {
    for (const part of parts) this.#parts.push(this.#read(part));
  }

  /** The value, once all parts are there; its type is that of what was written. */
  value<Value>(): Value {
    return this.#parts.at(-1) as Value;
  }

  #read(part: unknown): unknown {
    if (!isObject(part)) throw new TypeError("a part is an object or a list");
    if (!Array.isArray(part)) {
      const members = Object.entries(part).map(([name, value]) => [name, this.#find(value)]);
      return Object.fromEntries(members);
    }
    const [kind, ...rest] = part as readonly unknown[];
    if (kind === "b") return new Uint8Array(Buffer.from(String(rest[0]), "base64"));
    const values = rest.map((value) => this.#find(value));
    if (kind === "a") return values;
    if (kind === "s") return new Set(values);
    if (kind !== "m") throw new TypeError(`a part of the kind ${JSON.stringify(kind)}`);
    const entries = values.flatMap((key, at) => (at % 2 === 0 ? [[key, values[at + 1]]] : []));
    return new Map(entries as [unknown, unknown][]);
  }

  #find(value: unknown): unknown {
    if (!Array.isArray(value)) return value;
    const [what] = value as readonly unknown[];
    if (what === undefined) return undefined;
    if (typeof what === "string") return Number(what);
    if (typeof what !== "number" || !(what in this.#parts)) {
      throw new TypeError(`part ${JSON.stringify(what)} is not there`);
    }
    return this.#parts[what];
  }
}

function innerOf(part: object): Iterable<unknown> {
  if (part instanceof Uint8Array) return [];
  if (part instanceof Map) return [...part].flat();
  return Array.isArray(part) || part instanceof Set ? part : Object.values(part);
}
