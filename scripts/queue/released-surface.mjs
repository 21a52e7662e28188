// Usage: released-surface.mjs RELEASE [OUTPUTS]. Runs check-surface.mjs of the folder of a release.
// It fails for every difference but those that were made on purpose.
import { spawnSync } from "node:child_process";
import { join } from "node:path";

/** Differences that make a default safe. Each has its step in docs/migrate/upgrade-notes.md. */
const INTENDED = ["missing: property protect-edits: default true, was false"];

const [release = "", ...outputs] = process.argv.slice(2);
const words = [join(release, "check-surface.mjs"), "scripts/lbctl-cached-help.sh", ...outputs];
const { status, stdout } = spawnSync(process.execPath, words, {
  encoding: "utf8",
  stdio: ["ignore", "pipe", "inherit"],
});
const lines = stdout.trimEnd().split("\n");
const intended = lines.filter((line) => INTENDED.includes(line));
for (const line of lines) console.log(intended.includes(line) ? `${line} (intended)` : line);
const isIntended = intended.length > 0 && lines.at(-1).endsWith(`, ${intended.length} missing`);
process.exit(status === 0 || isIntended ? 0 : 1);
