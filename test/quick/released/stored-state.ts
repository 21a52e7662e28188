/** The state that a release stored, as it was on the disks of its hosts. */
import { execFileSync } from "node:child_process";
import { cpSync, existsSync, readdirSync, renameSync } from "node:fs";
import { basename, dirname, join } from "node:path";

export const KEPT = join(import.meta.dirname, "kept");
/** Git for Windows refuses a checkout with a colon in a path, and certbot names a folder so. */
const COLON = "%3A";

/** Where a release has its state if that has owners and ACLs, which Git does not keep. */
export function stateArchive(release: string): string {
  return join(KEPT, release, "state.tar.gz");
}

/** Copies the state of both hosts to `FOLDER/ip1` and `FOLDER/ip2`, with its original names. */
export function copyStoredState(release: string, folder: string): void {
  const archive = stateArchive(release);
  if (existsSync(archive)) {
    execFileSync("tar", ["--no-same-owner", "-xzf", archive, "-C", folder]);
    return;
  }
  cpSync(join(KEPT, release, "state"), folder, { recursive: true, verbatimSymlinks: true });
  const escaped = readdirSync(folder, { recursive: true, encoding: "utf8" }).filter((path) =>
    basename(path).includes(COLON),
  );
  // The deepest first, so that the parents of each path still have their stored names.
  for (const path of escaped.toSorted().toReversed()) {
    const name = basename(path).replaceAll(COLON, ":");
    renameSync(join(folder, path), join(folder, dirname(path), name));
  }
}

/** The folders of the stored pairs. A release may have further ones, in folders below its own. */
export const PAIRS = readdirSync(KEPT, { recursive: true, encoding: "utf8" })
  .filter((path) => basename(path) === "configuration.xml")
  .map((path) => dirname(path))
  .toSorted();
