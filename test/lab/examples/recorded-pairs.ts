/**
 * Unit tests for `promtool`, made from the metrics of real pairs in `recorded/`. They are renewed
 * by `RECORD=1 npm run test:long -- alarms`.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";

/**
 * A host for some minutes. A name: that recording. `down`: the scrape fails. `frozen`: the last
 * file is no longer renewed. `empty`: node_exporter has no file. `dropped`: the target is gone.
 */
export type Phase = readonly [state: string, minutes: number];

/** What two hosts go through, and the critical alerts that fire at some time. */
export interface Story {
  readonly name: string;
  readonly hosts: readonly [readonly Phase[], readonly Phase[]];
  readonly critical: readonly string[];
  /** Warnings that fire at some time; there may be others. */
  readonly warnings?: readonly string[];
}

const SAMPLES_PER_MINUTE = 4;
const FILE_TIME =
  'node_textfile_mtime_seconds{file="/var/lib/prometheus/node-exporter/lb-cluster.prom"}';

function readRecording(name: string): ReadonlyMap<string, string> {
  const text = readFileSync(join(import.meta.dirname, "recorded", `${name}.prom`), "utf8");
  const samples = text.split("\n").filter((line) => line !== "");
  return new Map(samples.map((line) => [line.replace(/ \S+$/, ""), line.replace(/.* /, "")]));
}

/** The result of each scrape. */
function listScrapes(phases: readonly Phase[]): readonly ReadonlyMap<string, string>[] {
  const scrapes: ReadonlyMap<string, string>[] = [];
  let file: ReadonlyMap<string, string> = new Map();
  for (const [state, minutes] of phases) {
    const without = { down: [["up", "0"]], empty: [["up", "1"]], dropped: [] } as const;
    const fixed = Object.entries(without).find(([name]) => name === state)?.[1];
    const recording = fixed || state === "frozen" ? null : readRecording(state);
    for (let count = 0; count < minutes * SAMPLES_PER_MINUTE; count++) {
      const seconds = String((scrapes.length * 60) / SAMPLES_PER_MINUTE);
      if (recording !== null) file = new Map([...recording, ["up", "1"], [FILE_TIME, seconds]]);
      scrapes.push(fixed ? new Map<string, string>(fixed) : file);
    }
  }
  return scrapes;
}

function listSeries(phases: readonly Phase[], instance: string) {
  const scrapes = listScrapes(phases);
  const labels = `job="lb-cluster",cluster="web",instance="${instance}"`;
  return [...new Set(scrapes.flatMap((one) => [...one.keys()]))].map((name) => ({
    series: name.includes("{") ? name.replace("{", `{${labels},`) : `${name}{${labels}}`,
    values: scrapes
      .map((one, at) => one.get(name) ?? (scrapes[at - 1]?.has(name) ? "stale" : "_"))
      .join(" "),
  }));
}

/** The test file of a story, as JSON, which is YAML too. */
export function renderStory({ hosts, critical, warnings = [] }: Story, rules: string): string {
  const minutes = hosts[0].reduce((sum, [, length]) => sum + length, 0);
  const all = `[${minutes * 60}s]`;
  const fired = (selector: string, names: readonly string[]) => ({
    expr: `group by (alertname) (max_over_time(ALERTS{alertstate="firing",${selector}}${all}))`,
    eval_time: `${minutes * 60 - 15}s`,
    exp_samples: names.map((name) => ({ labels: `{alertname="${name}"}`, value: 1 })),
  });
  const test = {
    interval: "15s",
    input_series: hosts.flatMap((phases, at) => listSeries(phases, `ip${at + 1}:9100`)),
    promql_expr_test: [
      fired('severity="critical"', critical),
      ...warnings.map((name) => fired(`severity="warning",alertname="${name}"`, [name])),
    ],
  };
  return JSON.stringify({ rule_files: [rules], evaluation_interval: "15s", tests: [test] });
}
