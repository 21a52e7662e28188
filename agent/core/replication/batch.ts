/**
 * Many similar messages in one text. Each is written as its difference from the last one of its
 * kind. Every string stays under its own name, by which a recording recognises secrets.
 */
import { isObject } from "../../../base/index.ts";

/**
 * A plain value replaces the old one, and so does the only item of an array. An object has the
 * differences of those members or items that have changed.
 */
type Difference = unknown;

/** One message: its kind, and its difference from the last one of that kind. */
export type BatchRow = readonly [kind: string, difference: Difference];

/** The rows of a batch. */
export function packBatch(messages: readonly { readonly kind: string }[]): readonly BatchRow[] {
  const last = new Map<string, unknown>();
  return messages.map((message) => {
    const difference = subtract(last.get(message.kind), message) ?? {};
    last.set(message.kind, message);
    return [message.kind, difference];
  });
}

/** The messages of a batch, in their order. They share the parts that are the same. */
export function unpackBatch(rows: readonly BatchRow[]): readonly unknown[] {
  const last = new Map<string, unknown>();
  return rows.map(([kind, difference]) => {
    const message = add(last.get(kind), difference);
    last.set(kind, message);
    return message;
  });
}

/** Undefined: both are the same. */
function subtract(old: unknown, value: unknown): Difference {
  if (old === value) return undefined;
  if (typeof value !== "object" || value === null) return value;
  if (typeof old !== "object" || old === null || Array.isArray(old) !== Array.isArray(value))
    return [value];
  const before = listNames(old);
  const after = listNames(value);
  if (before.length !== after.length || after.some((name, at) => name !== before[at]))
    return [value];
  const changed: [string, Difference][] = [];
  for (const name of after) {
    const difference = subtract(Reflect.get(old, name), Reflect.get(value, name));
    if (difference !== undefined) changed.push([name, difference]);
  }
  return changed.length === 0 ? undefined : Object.fromEntries(changed);
}

/** The members that JSON would have. */
function listNames(value: object): readonly string[] {
  return Object.keys(value).filter((name) => Reflect.get(value, name) !== undefined);
}

function add(old: unknown, difference: Difference): unknown {
  if (Array.isArray(difference)) return difference[0];
  if (!isObject(difference)) return difference;
  const next = (member: unknown, name: string | number): unknown =>
    Object.hasOwn(difference, name) ? add(member, difference[name]) : member;
  if (Array.isArray(old)) return old.map(next);
  const sum: Record<string, unknown> = isObject(old) ? { ...old } : {};
  for (const name of Object.keys(difference)) {
    if (Object.hasOwn(sum, name)) sum[name] = next(sum[name], name);
  }
  return sum;
}
