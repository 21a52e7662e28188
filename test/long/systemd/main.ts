/**
 * The drill on two real systemd hosts; run by scripts/systemd-drill.sh, which puts it into
 * namespaces of its own and removes what is left of them.
 */
import { parseArgs } from "node:util";
import { collectEvidence, FLUSH_RECORDING, keepEvidence } from "../../lab/evidence.ts";
import { killAllStarted } from "../../lab/run-command.ts";
import { CASES, type Case } from "./cases/all-cases.ts";
import { guideSteps } from "./documents/guide.ts";
import { debianHosts, EL_HOSTS } from "./documents/guide-hosts.ts";
import { GUIDE_STEPS } from "./el/first-guide.ts";
import { EL_STEPS } from "./el/index.ts";
import { type Step, stepsFromReleased, stepsWith } from "./installed.ts";
import { LINK } from "./machine.ts";
import { HEAD, type Outcome, renderOutcome } from "./outcome.ts";
import { type Form, foundCluster, type Pair, show, untilAtRest, untilReady } from "./pair.ts";
import { BRIDGE, makeMachines, makeNetwork, ROOM_OPTIONS } from "./two-machines.ts";

const LOG_LINES = 40;
/**
 * Where it is only asked whether a request fails: a busy machine takes long for one now and then.
 * Less than a second, after which a lost packet of a new connection is sent again.
 */
const PATIENCE_MS = 900;

interface Options {
  readonly base: string;
  /** The built programs, laid into the hosts. */
  readonly programs: string;
  /** In place of them: packages that the hosts install. */
  readonly packages: string;
  readonly hasFenceAgent: boolean;
  /** Whether they are also set up by Ansible. */
  readonly playbook: boolean;
  /** Only the upgrade from the last release. */
  readonly isOnlyUpgrade: boolean;
  /** Only the commands of docs/guide, and what the README shows of a running pair. */
  readonly isGuide: boolean;
  /** The hosts are like Enterprise Linux. */
  readonly isEl: boolean;
  readonly form: Form;
  readonly work: string;
  readonly group: string;
  /** The cases to run or, with packages, the steps; none: all. */
  readonly names: readonly string[];
  readonly runs: number | null;
  /** Shows status and logs after every run, not only after one that was not as promised. */
  readonly isVerbose: boolean;
}

const say = (line: string) => process.stdout.write(`${line}\n`);

function readOptions(): Options {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      ...ROOM_OPTIONS,
      packages: { type: "string", default: "" },
      "fence-agent": { type: "boolean", default: false },
      playbook: { type: "boolean", default: false },
      "only-upgrade": { type: "boolean", default: false },
      guide: { type: "boolean", default: false },
      el: { type: "boolean", default: false },
      form: { type: "string", default: "ordered" },
      runs: { type: "string" },
      verbose: { type: "boolean", default: false },
    },
  });
  const { base, programs, packages, playbook, work, group, verbose: isVerbose } = values;
  const form = values.form === "warm" ? "warm" : "ordered";
  if (values.form !== form) throw new Error(`--form "${values.form}": expected ordered or warm`);
  const runs = values.runs === undefined ? null : Number(values.runs);
  if (runs !== null && !(Number.isInteger(runs) && runs > 0)) {
    throw new Error(`--runs "${values.runs}": expected a whole number from 1`);
  }
  const room = { base, programs, packages, work, group };
  const steps = {
    playbook,
    hasFenceAgent: values["fence-agent"],
    isOnlyUpgrade: values["only-upgrade"],
    isGuide: values.guide,
    isEl: values.el,
  };
  return { ...room, ...steps, form, names: positionals, runs, isVerbose };
}

function choose<One extends { readonly name: string }>(
  all: readonly One[],
  names: readonly string[],
): readonly One[] {
  const known = all.map(({ name }) => name);
  const unknown = names.filter((name) => !known.includes(name)).join(" ");
  if (unknown !== "") throw new Error(`no case "${unknown}"; there are: ${known.join(" ")}`);
  return all.filter(({ name }) => names.length === 0 || names.includes(name));
}

async function main(): Promise<void> {
  const options = readOptions();
  await makeNetwork();
  const { base, programs, packages, work, group, form } = options;
  const installs = packages === "" ? { programs } : { packages };
  const room = { base, ...installs, work, groupPrefix: group };
  const made = makeMachines(room, packages === "" ? undefined : PATIENCE_MS);
  const { machines, recorder } = made;
  const pair: Pair = { ...made, form, say, runs: options.runs ?? 1 };
  let isGood = false;
  try {
    await Promise.all(machines.map((machine) => machine.boot()));
    await awaitBoot(pair);
    isGood = await (options.packages === "" ? drill : tryPackages)(pair, options);
  } catch (error) {
    say(error instanceof Error ? (error.stack ?? error.message) : String(error));
    await keepFailure(pair);
  } finally {
    for (const machine of machines) machine.close();
    await recorder.close();
    killAllStarted();
  }
  process.exit(isGood ? 0 : 1);
}

async function awaitBoot({ machines }: Pair): Promise<void> {
  for (const machine of machines) {
    const state = await machine.run(["systemctl", "is-system-running", "--wait"]);
    say(`[${machine.name}] systemd: ${state.stdout.trim()}, ${LINK} on ${BRIDGE}`);
  }
}

function listSteps(options: Options): readonly Step[] {
  const { packages } = options;
  // The guide for cman begins on new hosts too, so it runs in place of the other steps.
  const isCmanGuide = GUIDE_STEPS.some(({ name }) => options.names.includes(name));
  if (options.isGuide) return guideSteps(options.isEl ? EL_HOSTS : debianHosts(packages));
  if (options.isEl) return isCmanGuide ? GUIDE_STEPS : EL_STEPS;
  return options.isOnlyUpgrade ? stepsFromReleased(packages) : stepsWith(packages, options);
}

/** One step after the other; what a step has broken would be blamed on the later ones. */
async function tryPackages(pair: Pair, options: Options): Promise<boolean> {
  const { isVerbose } = options;
  const steps = choose(listSteps(options), options.names);
  const lines: string[] = [];
  let failed = 0;
  for (const { name, promise, run } of steps) {
    say(`\n== ${name}: ${promise}`);
    const beganAt = Date.now();
    try {
      const outcome = await run(pair);
      lines.push(`${renderOutcome(name, outcome)} (${Date.now() - beganAt} ms)`);
      if (outcome.complaints.length > 0) failed += 1;
      if (outcome.complaints.length > 0) await keepFailure(pair);
      else if (isVerbose) await describe(pair);
    } catch (error) {
      failed += 1;
      lines.push(`${name}: FAILED: ${error instanceof Error ? error.message : String(error)}`);
      await keepFailure(pair);
    }
    say(lines.at(-1) ?? "");
    if (lines.at(-1)?.includes(": FAILED: ") === true) break;
  }
  const left = steps.slice(lines.length).map(({ name }) => name);
  say(`\n${HEAD}\n${lines.join("\n")}`);
  if (left.length > 0) say(`not run: ${left.join(" ")}`);
  say(`${lines.length - failed} passed, ${failed + left.length} failed`);
  return failed === 0;
}

async function drill(pair: Pair, options: Options): Promise<boolean> {
  const chosen = choose(CASES, options.names);
  const cases = chosen.filter(({ form = pair.form }) => form === pair.form);
  for (const { name, form } of chosen.filter((each) => !cases.includes(each))) {
    if (options.names.includes(name)) throw new Error(`case "${name}": expected --form ${form}`);
    say(`left out: ${name}, which needs --form ${form}`);
  }
  await foundCluster(pair);
  await untilReady(pair);
  for (const machine of pair.machines) await show(pair, machine, SHOW_UNIT);
  await show(pair, pair.machines[0], "lbctl status");
  const lines: string[] = [];
  let isGood = true;
  for (const each of cases) {
    for (let run = 1; run <= (options.runs ?? each.runsDefault); run += 1) {
      const outcome = await runOnce(pair, each);
      const line = renderOutcome(`${each.name} ${run}`, outcome);
      say(line);
      lines.push(line);
      if (outcome.complaints.length > 0) {
        isGood = false;
        await keepFailure(pair);
      } else if (options.isVerbose) await describe(pair);
    }
  }
  say(`\n${HEAD}\n${lines.join("\n")}`);
  return isGood;
}

const SHOW_UNIT =
  "systemctl is-enabled lb-agent; systemctl status --no-pager --lines=0 lb-agent;" +
  " systemctl show lb-agent --property=Type,NotifyAccess,StatusText,WatchdogUSec,NRestarts";

async function runOnce(pair: Pair, each: Case): Promise<Outcome> {
  say(`\n== ${each.name}: ${each.promise}`);
  return each.run(pair, await untilAtRest(pair));
}

async function keepFailure(pair: Pair): Promise<void> {
  for (const machine of pair.machines) {
    if (machine.initPid !== null) await machine.run(["sh", "-c", FLUSH_RECORDING]);
  }
  const summary = keepEvidence(collectEvidence(pair.machines));
  await describe(pair);
  say(summary);
}

/** What a reader needs after something that was not as promised. */
async function describe({ machines }: Pair): Promise<void> {
  for (const machine of machines) {
    if (machine.initPid === null) {
      say(`--- ${machine.name} is down`);
      continue;
    }
    const status = await machine.run(["lbctl", "status"], { timeoutMs: 10_000 });
    const journal = await machine.run([
      ...[
        "journalctl",
        "--unit",
        "lb-agent",
        "--no-pager",
        "--lines",
        String(LOG_LINES),
        "--output",
        "short-precise",
      ],
    ]);
    const log = machine.read("/var/log/lb-cluster/agent.log").trimEnd().split("\n");
    say(`--- ${machine.name}: lbctl status\n${status.stdout}${status.stderr}`.trimEnd());
    say(`--- ${machine.name}: journal\n${journal.stdout}`.trimEnd());
    say(`--- ${machine.name}: agent.log\n${log.slice(-LOG_LINES).join("\n")}`);
  }
}

main().catch((error: unknown) => {
  process.stderr.write(`${error instanceof Error ? error.stack : String(error)}\n`);
  process.exit(2);
});
