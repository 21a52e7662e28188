// The tiers of tests as parts of the queue. `words` are further arguments of mocha.
import { readdirSync, readFileSync } from "node:fs";
import { unprivileged } from "./unprivileged.mjs";

const MARKED = "**/*.host.test.ts";
const HOST_FOLDERS = "test/host/{conformance,packaging}/**/*.test.ts";
const LAB = "test/lab/**/*.test.ts";
const SCENARIOS = ["test/sim/scenarios/*.test.ts"];
const SEEDS = ["test/sim/seeds.host.test.ts"];
const OTHER_SIMULATIONS = [
  "test/sim/!(defects|planted.host|seeds.host).test.ts",
  "agent/core/**/{apply-any-changes,membership-faults,service-watch}.test.ts",
];
/** Simulations and random searches need only Node.js, but take too long for the quick tier. */
const SIMULATIONS = [...SCENARIOS, ...SEEDS, ...OTHER_SIMULATIONS];
/** It bundles the simulator once for each defect, which takes too long for the gate. */
const PLANTED = "test/sim/planted.host.test.ts";
/** The pinned days of the service watch, which take too long for the gate as well. */
const DAYS = "test/sim/days/days.host.test.ts";
const PATIENT = ["--timeout", "600000"];

/** A pair of hosts waits most of its time. */
export const PAIR = { cores: 0.3, pairs: 1 };
export const INSTALLING_PAIR = { cores: 0.4, pairs: 1, installers: 1 };
/** Less than a core, because such a part has no deadline to miss. */
export const COMPUTING = { cores: 0.4 };
/** It may have to wait for all other parts. Three on two cores end at about the same time. */
export const SIMULATING = { uses: { idleCores: 0.6 }, limitSeconds: 7200 };

/** From the table at the end of a whole run on two cores. An unlisted file starts early. */
const LAB_SECONDS = JSON.parse(readFileSync(new URL("lab-seconds.json", import.meta.url), "utf8"));
const UNLISTED_SECONDS = 200;

const ignoring = (...patterns) => patterns.flatMap((pattern) => ["--ignore", pattern]);

function mochaPart(name, seconds, uses, words) {
  // Node.js reads these certificates at every start, which costs 25 ms each time.
  const mocha = ["env", "-u", "NODE_EXTRA_CA_CERTS", "node_modules/.bin/mocha"];
  const command = [...mocha, "--reporter", "scripts/reporter.cjs", ...words];
  return { name, seconds, uses, command, hasTests: true };
}

/** The tests that need Node.js alone, and the check unless mocha has arguments. */
export function quickParts(words, work) {
  const prefix = unprivileged(work);
  // All at once: the tests of commands and of the shell wait for timers half of their time.
  const uses = { cores: 0.3 };
  const tests = Object.entries({
    shell: ["agent/shell/**/*.test.ts"],
    site: ["site/**/*.test.ts"],
    agent: ["{agent,base,migrations,proto,xml}/**/*.test.ts", ...ignoring("agent/shell/**")],
    commands: ["ctl/commands/**/*.test.ts"],
    ctl: ["{cockpit,ctl,linux,resource-agents}/**/*.test.ts", ...ignoring("ctl/commands/**")],
    others: ["test/**/*.test.ts"],
  }).map(([name, files]) => {
    const others = ignoring(MARKED, HOST_FOLDERS, LAB, ...SIMULATIONS);
    const part = mochaPart(`quick/${name}`, 60, uses, [...others, ...files, ...words]);
    return { ...part, command: [...prefix, ...part.command] };
  });
  const command = ["bash", "scripts/check.sh", "--no-tests"];
  return words.length > 0 ? tests : [...tests, { name: "quick/check", seconds: 30, uses, command }];
}

/** The files of each part run one at a time, because some have real processes with deadlines. */
export function hostParts(words) {
  const part = (name, seconds, uses, files) =>
    mochaPart(`host/${name}`, seconds, uses, [...PATIENT, ...files, ...words]);
  const elsewhere = ignoring(HOST_FOLDERS, LAB, ...SIMULATIONS, PLANTED, DAYS, "node_modules/**");
  return [
    part("conformance", 380, { cores: 0.3 }, ["test/host/conformance/**/*.test.ts"]),
    part("packaging", 580, COMPUTING, ["test/host/packaging/**/*.test.ts"]),
    // Several parts, because they end last, and one would leave a core idle.
    { ...part("sim/scenarios", 160, {}, SCENARIOS), ...SIMULATING },
    { ...part("sim/seeds", 250, {}, SEEDS), ...SIMULATING },
    { ...part("sim/others", 300, {}, OTHER_SIMULATIONS), ...SIMULATING },
    { ...part("planted", 300, {}, [PLANTED]), ...SIMULATING },
    { ...part("days", 250, {}, [DAYS]), ...SIMULATING },
    part("others", 360, { cores: 0.3 }, [...elsewhere, MARKED]),
  ];
}

/** A part for each file. With arguments, which mostly select a few tests, one part for all. */
export function labParts(words) {
  if (words.length > 0) {
    const all = [...PATIENT, "--parallel", "--jobs", "3", LAB, ...words];
    return [{ ...mochaPart("lab", 1500, { cores: 1.2, pairs: 3 }, all), limitSeconds: 7200 }];
  }
  return readdirSync("test/lab", { recursive: true })
    .filter((file) => file.endsWith(".test.ts"))
    .map((file) => {
      const path = `test/lab/${file}`;
      const name = file.replace(".test.ts", "");
      // As with a worker of `--parallel`, the end of the process ends what is left of its labs.
      const alone = [...PATIENT, "--exit", path];
      return mochaPart(`lab/${name}`, LAB_SECONDS[name] ?? UNLISTED_SECONDS, PAIR, alone);
    });
}
