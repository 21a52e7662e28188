// Usage: released-surface.mjs RELEASE [OUTPUTS]. Runs check-surface.mjs of the folder of a release.
// It fails for every difference but those that were made on purpose.
import { spawnSync } from "node:child_process";
import { join } from "node:path";

/** Defaults that were changed on purpose. Each has its step in docs/migrate/upgrade-notes.md. */
const INTENDED = [
  "auto-recovery: default true, was false",
  "drain-timeout: default 15min, was 2s",
  "hold-connections: default true, was false",
  "protect-edits: default true, was false",
  "server-units: default true, was false",
  "service-watch: default move, was warn",
  "witness-backs-fencing: default true, was false",
  "witness-fail-static: default true, was false",
  "witness-fast-takeover: default true, was false",
].map((difference) => `missing: property ${difference}`);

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
