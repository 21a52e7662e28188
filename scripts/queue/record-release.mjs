// Writes `released-subjects.json`. Run it after a release, and after a change of `rota-table.mjs`.
// Usage: node scripts/queue/record-release.mjs COMMIT
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { digestSubjects, RELEASED_FILE } from "./rota.mjs";

const [name = ""] = process.argv.slice(2);
const found = spawnSync("git", ["rev-parse", "--verify", "--short=8", `${name}^{commit}`]);
if (found.status !== 0) {
  console.error(`record-release: commit "${name}": expected that of the last release`);
  process.exit(2);
}
const commit = String(found.stdout).trim();
const folder = mkdtempSync(join(tmpdir(), "lb-release-"));
process.on("exit", () => rmSync(folder, { recursive: true }));
const unpack = ["-o", "pipefail", "-c", 'git archive "$0" | tar -x -C "$1"', commit, folder];
if (spawnSync("bash", unpack, { stdio: "inherit" }).status !== 0) process.exit(1);
const record = { commit, digests: digestSubjects(folder) };
writeFileSync(RELEASED_FILE, `${JSON.stringify(record, null, 2)}\n`);
