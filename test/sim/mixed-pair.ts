// Compares this release with the last one, whose core comes from the history of the repository.
//
//   sim-mixed     Faults of agents and guards, with that release on either host. A mixed pair may
//                 break no rule that a pair of that release keeps, and have no longer outage. In
//                 all scenarios, each message of that release has to have its shape.
//   sim-releases  All pairs of events. Where a pair of that release serves again by itself, and
//                 breaks no rule, this release has to as well.

import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { firstCib } from "../../agent/core/configuration/index.ts";
import { messageOf } from "../../base/index.ts";
import { loadLastRelease } from "../support/last-release.ts";
import { playScenario } from "./scenario-script.ts";
import { listScenarios } from "./search.ts";
import { MALFORMED_RULE } from "./simulation.ts";
import type { AgentProcess } from "./world/agent-process.ts";
import type { Side } from "./world/network.ts";

/** The releases roll different dice, so a hang may be noticed one ping later. */
const CHANCE_MS = 1100;

interface Release {
  readonly name: string;
  readonly program: typeof AgentProcess;
}

/** The simulated processes of a release, with its core. They run on today's hosts. */
function loadRelease(): Release {
  const files = ["agent/core/model/index.ts", "test/sim/world/agent-process.ts"];
  const last = loadLastRelease<{ RELEASE: string; AgentProcess: typeof AgentProcess }>(files);
  return { name: last.RELEASE, program: last.AgentProcess };
}

/** `served`: at each point where the scenario waits, and at its end without an operator. */
function play(text: string, older: Release | null, sides: readonly Side[] = [0, 1]) {
  let outagesMs: readonly number[] = [];
  try {
    const trace = playScenario(text, (sim) => {
      if (older !== null) for (const side of sides) sim.programs[side] = older.program;
      // The simulator of an older release would begin with properties of its own.
      for (const { disk } of sim.hosts) disk.content.cib = firstCib(["a", "b"]);
      outagesMs = sim.owners.outagesMs;
    });
    const waits = trace.match(/clients are (not )?served/g) ?? [];
    const served = waits.map((line) => !line.includes("not"));
    return { rule: null, downMs: outagesMs.reduce((sum, ms) => sum + ms, 0), served };
  } catch (error) {
    const rule = messageOf(error).split("\n", 1).join();
    return { rule, downMs: Number.POSITIVE_INFINITY, served: [] };
  }
}

function listPairs(only: string): readonly string[] {
  const scope = { from: 0, to: Number.POSITIVE_INFINITY, only };
  return [1, 2].flatMap((length) => listScenarios({ ...scope, length }));
}

/** The comparisons with one release. */
class Comparison {
  readonly release: Release;
  readonly #counts = { played: 0, broken: 0, worse: 0 };

  constructor(release: Release) {
    this.release = release;
  }

  playOlderPair(text: string) {
    const result = play(text, this.release);
    this.#counts.played += 1;
    if (result.rule !== null) this.#counts.broken += 1;
    return result;
  }

  fail(problem: string, text: string): void {
    this.#counts.worse += 1;
    console.log(`# ${this.release.name} ${problem}\n${text}`);
  }

  end(): void {
    const { played, broken, worse } = this.#counts;
    console.log(`${this.release.name}: fails ${broken} of ${played} sequences; ${worse} got worse`);
    // If that release no longer runs in today's world, nothing has been compared.
    if (worse > 0 || broken > played / 10) process.exitCode = 1;
  }
}

function compareMixed(text: string, comparison: Comparison): void {
  const { release } = comparison;
  const before = comparison.playOlderPair(text);
  const limitMs = before.downMs + CHANCE_MS;
  for (const side of [0, 1] as const) {
    const { rule, downMs } = play(text, release, [side]);
    if (rule === null ? downMs <= limitMs : rule === before.rule) continue;
    const problem = rule ?? `no owner for ${downMs} ms instead of ${before.downMs}`;
    comparison.fail(`on ${"ab"[side]}: ${problem}`, text);
  }
}

function compareRecovery(scenario: string, comparison: Comparison): void {
  const wait = "> wait up to 45 s for service\n";
  const text = scenario
    .replaceAll("> await service\n", wait)
    .replace("> recover", `${wait}> recover`);
  const { rule, served } = play(text, null);
  if (rule === null && served.every(Boolean)) return;
  const before = comparison.playOlderPair(text);
  const at = before.served.findIndex((wasServed, place) => wasServed && !served[place]);
  if (at >= 0) comparison.fail(`serves at wait ${at + 1}; today: ${rule ?? "an outage"}`, text);
}

/** Scenarios expect today's behaviour, so only their faults and commands are played. */
function checkMessages(comparison: Comparison): void {
  const folder = "test/sim/scenarios";
  const names = readdirSync(folder).filter((name) => name.endsWith(".txt"));
  for (const name of names) {
    const text = readFileSync(join(folder, name), "utf8").replaceAll(/^> expect .*\n/gm, "");
    for (const side of [0, 1] as const) {
      const { rule } = play(text, comparison.release, [side]);
      if (rule?.includes(MALFORMED_RULE)) comparison.fail(`on ${"ab"[side]}: ${rule}`, name);
    }
  }
  console.log(`${names.length} scenarios`);
}

async function main([mode, only]: readonly string[]): Promise<void> {
  const comparison = new Comparison(loadRelease());
  const isMixed = mode !== "sim-releases";
  if (isMixed) checkMessages(comparison);
  const texts = listPairs(only ?? (isMixed ? "agent|heartbeat" : ""));
  for (const text of texts) (isMixed ? compareMixed : compareRecovery)(text, comparison);
  console.log(`${texts.length} sequences`);
  comparison.end();
}

main(process.argv.slice(2)).catch((error: unknown) => {
  console.error(error);
  process.exitCode = 1;
});
