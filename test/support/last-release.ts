/** Code of the last release, built from the history of the repository. */
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { buildSync } from "esbuild";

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
    const contents = files.map((file) => `export * from "./${file}";`).join("\n");
    const [stdin, nodePaths] = [{ contents, resolveDir: folder }, [resolve("node_modules")]];
    buildSync({ stdin, outfile, nodePaths, bundle: true, platform: "node" });
    return createRequire(outfile)(outfile);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
