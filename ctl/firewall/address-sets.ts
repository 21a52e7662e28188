/** Sets of IP addresses. IPv4 is mapped into IPv6 (RFC 4291), so one set can hold both. */
import { addressFamily, canonicalAddress } from "../../base/index.ts";

type Range = readonly [from: bigint, end: bigint];

/** Sorted ranges that do not touch each other. The end of a range is not part of it. */
export type AddressSet = readonly Range[];

const IPV4_START = 0xffffn << 32n;
const END = 1n << 128n;

export const NOBODY: AddressSet = [];
export const EVERYBODY: AddressSet = [[0n, END]];
export const IPV4: AddressSet = [[IPV4_START, IPV4_START + (1n << 32n)]];
export const IPV6: AddressSet = complement(IPV4);

/** Reads `ADDRESS`, `ADDRESS/LENGTH`, `ADDRESS/MASK` or `FIRST-LAST`; null for anything else. */
export function parseAddressSet(text: string): AddressSet | null {
  const [, first = "", separator, second = ""] = /^([^/-]+)(?:([/-])(.+))?$/.exec(text) ?? [];
  const from = toNumber(first);
  if (from === null) return null;
  if (separator !== "/") {
    const last = separator === undefined ? from : toNumber(second);
    return last === null || last < from ? null : [[from, last + 1n]];
  }
  const size = sizeOfNetwork(second, addressFamily(first) === 4 ? 32n : 128n);
  return size === null ? null : [[from - (from % size), from - (from % size) + size]];
}

/** The set of these addresses and networks. Other words are left out. */
export function setOf(texts: readonly string[]): AddressSet {
  return unite(texts.map((text) => parseAddressSet(text) ?? NOBODY));
}

export function unite(sets: readonly AddressSet[]): AddressSet {
  const united: Range[] = [];
  for (const [from, end] of sets.flat().sort(([a], [b]) => Number(a - b))) {
    const last = united.at(-1);
    if (last === undefined || last[1] < from) united.push([from, end]);
    else if (last[1] < end) united[united.length - 1] = [last[0], end];
  }
  return united;
}

export function intersect(one: AddressSet, other: AddressSet): AddressSet {
  return other.flatMap(([from, end]) =>
    one
      .slice(...findOverlap(one, from, end))
      .map(([a, b]): Range => [sortTwo(a, from)[1], sortTwo(b, end)[0]]),
  );
}

/** Reads only the part of `one` that `other` spans, because a blocklist has a rule per address. */
export function subtract(one: AddressSet, other: AddressSet): AddressSet {
  const [start, stop] = findOverlap(one, other[0]?.[0] ?? 0n, other.at(-1)?.[1] ?? 0n);
  const rest = intersect(one.slice(start, stop), complement(other));
  return one.slice(0, start).concat(rest, one.slice(stop));
}

export function isSubset(part: AddressSet, whole: AddressSet): boolean {
  return subtract(part, whole).length === 0;
}

export function complement(set: AddressSet): AddressSet {
  const ends = [0n, ...set.map(([, end]) => end)];
  return ends.map((from, at): Range => [from, set[at]?.[0] ?? END]).filter(([a, b]) => a < b);
}

/** The ranges as words that `setOf` reads. */
export function renderAddressSet(set: AddressSet): readonly string[] {
  return set.map(([from, end]) =>
    end - from === 1n ? toText(from) : `${toText(from)}-${toText(end - 1n)}`,
  );
}

function sortTwo(a: bigint, b: bigint): Range {
  return a < b ? [a, b] : [b, a];
}

/** The bounds of the slice of `set` that overlaps a range. */
function findOverlap(set: AddressSet, from: bigint, end: bigint): readonly [number, number] {
  return [countWhile(set, (one) => one[1] <= from), countWhile(set, (one) => one[0] < end)];
}

/** A binary search for the first range that fails the test. */
function countWhile(set: AddressSet, holds: (range: Range) => boolean): number {
  let [low, high] = [0, set.length];
  while (low < high) {
    const middle = (low + high) >> 1;
    const range = set[middle];
    if (range !== undefined && holds(range)) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Null for a mask with gaps. */
function sizeOfNetwork(lengthOrMask: string, bits: bigint): bigint | null {
  if (/^\d+$/.test(lengthOrMask)) {
    return BigInt(lengthOrMask) > bits ? null : 1n << (bits - BigInt(lengthOrMask));
  }
  const mask = toNumber(lengthOrMask);
  const size = mask === null ? null : (1n << bits) - (mask % (1n << bits));
  return size !== null && (size & (size - 1n)) === 0n ? size : null;
}

function toNumber(text: string): bigint | null {
  if (addressFamily(text) === 4) {
    return IPV4_START + BigInt(text.split(".").reduce((sum, part) => sum * 256 + Number(part), 0));
  }
  const address = canonicalAddress(text);
  if (addressFamily(address) !== 6) return null;
  const [head = [], tail = []] = address.split("::").map((half) => half.match(/\w+/g) ?? []);
  const groups = [...head, ...Array<string>(8 - head.length - tail.length).fill("0"), ...tail];
  return BigInt(`0x${groups.map((group) => group.padStart(4, "0")).join("")}`);
}

function toText(address: bigint): string {
  if (address >> 32n === IPV4_START >> 32n) {
    return [24n, 16n, 8n, 0n].map((shift) => (address >> shift) & 255n).join(".");
  }
  return canonicalAddress(
    address
      .toString(16)
      .padStart(32, "0")
      .replace(/.{4}(?!$)/g, "$&:"),
  );
}
