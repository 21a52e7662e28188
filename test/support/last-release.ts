/** Code of earlier releases, built from the history of the repository. */
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { buildSync } from "esbuild";
import { OLDEST_PEER } from "../../agent/core/model/index.ts";

/** The commit of the last release. */
export const LAST_COMMIT = readFileSync("scripts/last-release", "utf8").trim();
const OLDEST_PEER_COMMIT = "df674357";

const OF_AGENT = ["agent", "base", "resource-agents", "test/sim"];
const OF_PRODUCT = [...OF_AGENT, "ctl", "linux", "migrations", "proto", "site", "xml"];

/** The exports of these files of the last release, in one object. */
export function loadLastRelease<Exports>(files: readonly string[]): Exports {
  return withSources(LAST_COMMIT, OF_PRODUCT, (folder) => load(folder, files));
}

/** The same for the release that `OLDEST_PEER` names. */
export function loadOldestPeer<Exports>(files: readonly string[]): Exports {
  return withSources(OLDEST_PEER_COMMIT, OF_AGENT, (folder) => {
    const processes = join(folder, "test/sim/world/agent-process.ts");
    // Its simulator reports a release that is refused, and calls a filter that is gone.
    const text = readFileSync(processes, "utf8")
      .replace('release: "0.1.0"', `release: "${OLDEST_PEER}"`)
      .replace("this.#ports.host.drains.asReceived(sent)", "sent");
    writeFileSync(processes, text);
    return load(folder, files);
  });
}

/** Calls `use` with a temporary folder that has these paths of a commit. */
export function withSources<Result>(
  commit: string,
  paths: readonly string[],
  use: (folder: string) => Result,
): Result {
  const folder = mkdtempSync(join(tmpdir(), "lb-last-release-"));
  try {
    const archive = join(folder, "sources.tar");
    execFileSync("git", ["archive", "-o", archive, commit, ...paths]);
    execFileSync("tar", ["-xf", archive, "-C", folder]);
    return use(folder);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function load<Exports>(folder: string, files: readonly string[]): Exports {
  const outfile = join(folder, "release.cjs");
  const contents = files.map((file) => `export * from "./${file}";`).join("\n");
  const [stdin, nodePaths] = [{ contents, resolveDir: folder }, [resolve("node_modules")]];
  buildSync({ stdin, outfile, nodePaths, bundle: true, platform: "node" });
  return createRequire(outfile)(outfile);
}
