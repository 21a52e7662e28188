/** Reads whole numbers in the old files and reports values that are something else. */
import { CLUSTER_LIMITS } from "../../agent/wire/index.ts";

/** Called for each invalid value. */
export type Wrong = (mistake: {
  readonly path: string;
  readonly found: string;
  readonly expected: string;
}) => void;

/** A value with its place. */
export interface PlacedValue {
  readonly value: string;
  readonly line: number;
}

/** Most links that a cluster may have. */
export const LINKS_MAX = CLUSTER_LIMITS.linksMax;

/** Largest number that the old cluster managers read: 32 bits. */
const COUNT_MAX = 2 ** 32 - 1;

/** A whole number up to `COUNT_MAX`; null for any other value, which is reported to `wrong`. */
export function readCount(entry: PlacedValue, name: string, wrong: Wrong): number | null {
  if (/^\d+$/.test(entry.value) && Number(entry.value) <= COUNT_MAX) return Number(entry.value);
  const path = `line ${entry.line}: ${name}`;
  const expected = `must be a whole number from 0 to ${COUNT_MAX}`;
  wrong({ path, found: `"${entry.value.slice(0, 40)}"`, expected });
  return null;
}

/** A port number that leaves room for the next port too. */
export function readPort(entry: PlacedValue, name: string, wrong: Wrong): number | null {
  const port = readCount(entry, name, wrong);
  const { portMax } = CLUSTER_LIMITS;
  if (port === null || (port >= 1 && port <= portMax)) return port;
  const expected = `must be a port from 1 to ${portMax}`;
  wrong({ path: `line ${entry.line}: ${name}`, found: `${port}`, expected });
  return null;
}
