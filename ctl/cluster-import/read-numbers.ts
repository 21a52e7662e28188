/** Reads whole numbers from the old files, and reports invalid ones. */
import { CLUSTER_LIMITS } from "../../agent/wire/index.ts";
import { badOldConfig, type FileReading } from "./old-cluster.ts";

interface PlacedValue {
  readonly value: string;
  readonly line: number;
}

export const LINKS_MAX = CLUSTER_LIMITS.linksMax;

/** Largest number that the old cluster managers read: 32 bits. */
const COUNT_MAX = 2 ** 32 - 1;

/** A whole number up to `COUNT_MAX`; any other value is a problem, and gives null. */
export function readCount(reading: FileReading, entry: PlacedValue, name: string): number | null {
  if (/^\d+$/.test(entry.value) && Number(entry.value) <= COUNT_MAX) return Number(entry.value);
  const path = `line ${entry.line}: ${name}`;
  const expected = `must be a whole number from 0 to ${COUNT_MAX}`;
  reading.problems.push(badOldConfig(path, `"${entry.value.slice(0, 40)}"`, expected));
  return null;
}

/** A port number that leaves room for the next port too. */
export function readPort(reading: FileReading, entry: PlacedValue, name: string): number | null {
  const port = readCount(reading, entry, name);
  const { portMax } = CLUSTER_LIMITS;
  if (port === null || (port >= 1 && port <= portMax)) return port;
  const expected = `must be a port from 1 to ${portMax}`;
  reading.problems.push(badOldConfig(`line ${entry.line}: ${name}`, `${port}`, expected));
  return null;
}
