// Plays a range of days in worker processes, with this tree's product or with that of a commit.

import { execFileSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { bundleSimulator, SeedRunner } from "../find-defects.ts";
import type { DayOrder } from "./play-day.ts";
import { type DayReport, reportDay } from "./run-day.ts";

const DAYS = "test/sim/days";

export interface DayRun extends Pick<DayOrder, "hasFault" | "isPlain" | "onLine"> {
  readonly seeds: readonly [first: number, last: number];
  readonly workers: number;
  /** Null: the product of this tree. */
  readonly commit: string | null;
}

/** The reports, in the order of their seeds. A day with `onLine` is played in this process. */
export async function playDays(
  { seeds: [first, last], workers, commit, onLine, ...kind }: DayRun,
  onReport: (report: DayReport) => void = () => {},
): Promise<readonly DayReport[]> {
  const folder = mkdtempSync(join(tmpdir(), "lb-days-"));
  const path = join(folder, "worker.cjs");
  const reports: DayReport[] = [];
  let next = first;
  const work = async (): Promise<void> => {
    const runner = new SeedRunner(path);
    for (let seed = next++; seed <= last; seed = next++) {
      const report = onLine
        ? reportDay({ seed, ...kind, onLine })
        : readReport(seed, await runner.run({ day: { seed, ...kind, wantsReport: true } }));
      reports.push(report);
      onReport(report);
    }
    runner.end();
  };
  try {
    await bundleSimulator(path, null, commit === null ? "." : unpack(commit, folder));
    await Promise.all(Array.from({ length: Math.max(1, workers) }, work));
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
  return reports.toSorted((a, b) => a.seed - b.seed);
}

/** The sources of a commit, with today's generator and judge in place of its own. */
function unpack(commit: string, folder: string): string {
  const [archive, tree] = [join(folder, "sources.tar"), join(folder, "sources")];
  mkdirSync(tree);
  execFileSync("git", ["archive", "-o", archive, "--end-of-options", commit]);
  execFileSync("tar", ["-xf", archive, "-C", tree]);
  cpSync(DAYS, join(tree, DAYS), { recursive: true });
  return tree;
}

/** A worker that has crashed, or was ended, gives only the reason. */
function readReport(seed: number, line: string | null): DayReport {
  if (line?.startsWith("{")) return JSON.parse(line);
  return {
    ...{ seed, description: "unknown", moves: 0, isCured: false, hasTotalOutage: false },
    ...{ hasAlarm: false, failedRequests: 0, watchRequests: 0 },
    breaches: [{ rule: "the day is played to its end", problem: line ?? "there is no report" }],
  };
}
