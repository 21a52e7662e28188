/** Code of the last release, built from the history of the repository. */
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { buildSync } from "esbuild";
import { OLDEST_PEER } from "../../agent/core/model/index.ts";

/** Release 0.9.0. */
const COMMIT = "df674357";

/** The exports of these files of that release, in one object. */
export function loadLastRelease<Exports>(files: readonly string[]): Exports {
  const folder = mkdtempSync(join(tmpdir(), "lb-last-release-"));
  try {
    const [archive, outfile] = [join(folder, "sources.tar"), join(folder, "release.cjs")];
    const sources = ["agent", "base", "resource-agents", "test/sim"];
    execFileSync("git", ["archive", "-o", archive, COMMIT, ...sources]);
    execFileSync("tar", ["-xf", archive, "-C", folder]);
    const processes = join(folder, "test/sim/world/agent-process.ts");
    // Its simulator reports a release that is refused, and calls a filter that is gone.
    const text = readFileSync(processes, "utf8")
      .replace('release: "0.1.0"', `release: "${OLDEST_PEER}"`)
      .replace("this.#ports.host.drains.asReceived(sent)", "sent");
    writeFileSync(processes, text);
    const contents = files.map((file) => `export * from "./${file}";`).join("\n");
    const [stdin, nodePaths] = [{ contents, resolveDir: folder }, [resolve("node_modules")]];
    buildSync({ stdin, outfile, nodePaths, bundle: true, platform: "node" });
    return createRequire(outfile)(outfile);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
