import { fsyncSync, lstatSync } from "node:fs";
import { dirname } from "node:path";
import { execaSync } from "execa";
import { ITSELF, inFolder, openResolver, withOpen } from "./real-paths.ts";

/** From this many files on, one flush of their file systems is faster than one for each. */
const FLUSHED_SINGLY_MAX = 40;

/** Makes files and folders durable. No other user's link may choose what root opens for that. */
export function flush(paths: readonly string[]): void {
  if (paths.length > FLUSHED_SINGLY_MAX) flushFileSystems(paths);
  else for (const { real } of paths.map(openResolver())) open(real, fsyncSync);
}

/** The same for files that were just created, and so are on the file systems of their folders. */
export function flushCreated(files: readonly string[]): void {
  if (files.length > FLUSHED_SINGLY_MAX) flushFileSystems([...new Set(files.map(dirname))]);
  else flush(files);
}

function flushFileSystems(paths: readonly string[]): void {
  const places = paths.map(openResolver()).map(({ real }) => real);
  for (const place of new Map(places.map((one) => [lstatSync(one).dev, one])).values())
    open(place, (file) => execaSync("sync", ["--file-system", `/proc/${process.pid}/fd/${file}`]));
}

function open(place: string, act: (file: number) => void): void {
  inFolder(place, (held) => withOpen(held, ITSELF, act));
}
