import { fsyncSync, lstatSync } from "node:fs";
import { execaSync } from "execa";
import { ITSELF, inFolder, openResolver, withOpen } from "./real-paths.ts";

/** From this many files on, one flush of their file systems is faster than one for each. */
const FLUSHED_SINGLY_MAX = 40;

/** Makes files and folders durable. No other user's link may choose what root opens for that. */
export function flush(paths: readonly string[]): void {
  const resolve = openResolver();
  const places = paths.map((path) => resolve(path).real);
  const open = (place: string, act: (file: number) => void): void =>
    inFolder(place, (held) => withOpen(held, ITSELF, act));
  if (places.length <= FLUSHED_SINGLY_MAX) {
    for (const place of places) open(place, fsyncSync);
    return;
  }
  for (const place of new Map(places.map((one) => [lstatSync(one).dev, one])).values())
    open(place, (file) => execaSync("sync", ["--file-system", `/proc/${process.pid}/fd/${file}`]));
}
