/** Nodes, links, timings and votes from the files of another cluster manager. */
import type { Problem, Transport } from "../../agent/core/model/index.ts";
import { CLUSTER_LIMITS } from "../../agent/wire/index.ts";
import type { ImportLine } from "../cib-xml/index.ts";

export interface OldNode {
  /** Its node id in the old cluster; null: the file gives none. */
  readonly id: number | null;
  /** Null: the file does not name it, as corosync.conf may. */
  readonly name: string | null;
  /** An address or host name for each link, in link order. */
  readonly addresses: readonly string[];
}

export interface OldQuorum {
  readonly isTwoNode: boolean;
  /** Null: the file does not set it. */
  readonly votesExpected: number | null;
  readonly waitsForAll: boolean;
}

/** The settings of the old cluster. Null: the file does not set it, so our default applies. */
export interface OldCluster {
  readonly clusterName: string | null;
  readonly nodes: readonly OldNode[];
  readonly transport: Transport;
  readonly multicastGroup: string | null;
  readonly port: number | null;
  readonly tokenTimeoutMs: number | null;
  readonly quorum: OldQuorum;
}

/** Text for a setting that is in none of the tables. */
export const UNKNOWN = "is unknown to lb-cluster";
/** Text for a known setting without a counterpart in lb-cluster. */
export const NO_EQUIVALENT = "has no equivalent in lb-cluster";

export function badOldConfig(path: string, found: string, expected: string): Problem {
  return { code: "bad-old-config", path, found, expected };
}

export interface FileReading {
  readonly lines: ImportLines;
  /** Invalid values, which refuse the import. */
  readonly problems: Problem[];
}

/** Collects the report lines of one file, one for each item in it. */
export class ImportLines {
  readonly #placed: { readonly line: number | null; readonly shown: ImportLine }[] = [];

  /** The lines in file order; those without a line number come last. */
  get lines(): readonly ImportLine[] {
    const place = (line: number | null): number => line ?? Number.MAX_SAFE_INTEGER;
    return this.#placed.toSorted((a, b) => place(a.line) - place(b.line)).map(({ shown }) => shown);
  }

  /** Imported with the same meaning; `text` says what it is called in lb-cluster. */
  carry(subject: string, text: string, line: number | null): void {
    this.#add({ kind: "carried", subject, text }, line);
  }

  /** Imported with a different form or meaning, which `text` describes. */
  change(subject: string, text: string, line: number | null): void {
    this.#add({ kind: "changed", subject, text }, line);
  }

  /** Left out; `text` says why. */
  drop(subject: string, text: string, line: number | null): void {
    this.#add({ kind: "dropped", subject, text }, line);
  }

  #add(shown: ImportLine, line: number | null): void {
    const place = line === null ? "" : ` (line ${line})`;
    this.#placed.push({ line, shown: { ...shown, text: `${shown.text}${place}` } });
  }
}

/** Names under which files keep secrets: their values are never shown. */
const SECRET = /pass(?:w(?:or)?d)?|secret|^key$|community/i;

/** Longest value that a line shows whole. */
const SHOWN_MAX = 200;

/** A setting as the report shows it: secrets hidden, long values cut. */
export function showPair(name: string, value: string): string {
  if (SECRET.test(name)) return `${name}=(not shown)`;
  const shown = value.length > SHOWN_MAX ? `${value.slice(0, SHOWN_MAX)}...` : value;
  return `${name}="${shown}"`;
}

/** The defaults of `cluster setup`, for an import in which no file describes the cluster. */
export const NOTHING_KNOWN: OldCluster = {
  clusterName: null,
  nodes: [],
  transport: "udpu",
  multicastGroup: null,
  port: null,
  tokenTimeoutMs: null,
  quorum: { isTwoNode: true, votesExpected: null, waitsForAll: false },
};

// Reads whole numbers from the old files, and reports invalid ones.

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
