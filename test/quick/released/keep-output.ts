/** Keeps what this release puts out on a stored pair, for a comparison with the released output. */
import { mkdirSync, readdirSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { KEPT } from "./stored-state.ts";

const byVersion = (a: string, b: string) => a.localeCompare(b, "en", { numeric: true });

/**
 * Throws if the output is no JSON, and writes it below the folder in LB_OUTPUTS if that is set.
 * `path` is the release and the output's name there. Only those of the last release are promised.
 */
export function keepOutput(path: string, json: string): void {
  for (const value of path.endsWith(".jsonl") ? json.trim().split("\n") : [json]) JSON.parse(value);
  const [release, ...name] = path.split("/");
  const folder = process.env["LB_OUTPUTS"];
  if (folder === undefined || release !== readdirSync(KEPT).toSorted(byVersion).at(-1)) return;
  const file = join(folder, ...name);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, json);
}
