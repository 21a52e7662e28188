/**
 * Keeps the owner of an address off the ports from which the old host has connections to backends.
 * A backend could not tell two connections with the same ends apart. All functions may throw.
 */
import { closeSync, openSync, readSync, writeSync } from "node:fs";
import { sysctlPath } from "../../../linux/host-checks/local-addresses.ts";

/** It counts for IPv6 too. */
export const RESERVED_PORTS = "net.ipv4.ip_local_reserved_ports";
/** The kernel answers only the first read, so that needs room for the longest possible list. */
const SETTING_MAX_BYTES = 256 * 1024;
/** A write has to fit a page: before Linux 5.2, a longer one may be cut within a number. */
const PORTS_OF_WRITE = 600;

/** Replaces the ports that were added `before`, and returns those that are added now. */
export function reservePorts(
  wanted: readonly number[],
  before: readonly number[],
): readonly number[] {
  const own = new Set(listRanges(readReservedPorts()).flat());
  for (const port of before) own.delete(port);
  const added = wanted.filter((port) => !own.has(port));
  const ports = [...own, ...added];
  withSetting("w", (file) => {
    // The first write replaces the list, and the others add to it.
    for (let at = 0; at === 0 || at < ports.length; at += PORTS_OF_WRITE) {
      writeSync(file, `${ports.slice(at, at + PORTS_OF_WRITE)}\n`);
    }
  });
  return added;
}

/** The whole setting, as the kernel prints it. */
export function readReservedPorts(): string {
  const buffer = Buffer.allocUnsafe(SETTING_MAX_BYTES);
  return withSetting("r", (file) => buffer.toString("latin1", 0, readSync(file, buffer))).trim();
}

interface PortLists {
  /** The setting after the drain's last write; null: not known. */
  readonly written: string | null;
  readonly current: string;
  /** The value in the host's sysctl files. */
  readonly configured: string;
}

/** Those of the `added` ports that the operator has not reserved as well since then. */
export function listStillBorrowed(
  added: readonly number[],
  { written, current, configured }: PortLists,
): readonly number[] {
  const ranges = listRanges(current);
  const present = new Set(ranges.flat());
  const isReplaced = written !== null && added.some((port) => !present.has(port));
  if (isReplaced) return [];
  const known = new Set(listRanges(written ?? current).flat());
  const newRanges = ranges.filter((range) => range.some((port) => !known.has(port)));
  const operators = new Set([...newRanges, ...listRanges(configured)].flat());
  return added.filter((port) => !operators.has(port));
}

function listRanges(text: string): readonly (readonly number[])[] {
  return [...text.matchAll(/(\d{1,5})(?:-(\d{1,5}))?/g)].map(([, first, last = first]) =>
    Array.from({ length: Number(last) - Number(first) + 1 }, (_, at) => Number(first) + at),
  );
}

function withSetting<Result>(mode: "r" | "w", use: (file: number) => Result): Result {
  const file = openSync(sysctlPath(RESERVED_PORTS), mode);
  try {
    return use(file);
  } finally {
    closeSync(file);
  }
}
