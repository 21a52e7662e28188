/**
 * `bench idle`: the cost of an idle pair as it is installed, under systemd and with the timing of
 * virtual machines. An older release runs at the same time, so that both meet the same noise.
 */
import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { messageOf } from "../../../base/index.ts";
import { wholeNumber } from "../../drill/bench/whole-number.ts";
import { costOf, sampleCost } from "../../drill/scenarios/process-cost.ts";
import { monotonicMs, pause } from "../../lab/clock.ts";
import { killAllStarted } from "../../lab/run-command.ts";
import { startBackend } from "./init/balancers.ts";
import { prepare } from "./init/init-cases.ts";
import { type Hosts, install, OF_THE_LAB, secretOf } from "./init/two-hosts.ts";
import { Machine } from "./machine.ts";
import { BRIDGE, makeNetwork, ROOM_OPTIONS } from "./two-machines.ts";

const SAMPLE_EVERY_MS = 10_000;
/** Counts the unit's ended processes too. The server has a unit of its own. */
const CPU_FILES = ["lbcluster", "system"].map(
  (slice) => `/sys/fs/cgroup/${slice}.slice/lb-agent.service/cpu.stat`,
);

interface IdleCost {
  readonly cpuPercent: number;
  readonly memoryMib: number;
}

const { values } = parseArgs({
  options: {
    ...ROOM_OPTIONS,
    packages: ROOM_OPTIONS.base,
    "fence-agent": { type: "boolean" },
    warm: { type: "string", default: "120" },
    seconds: { type: "string", default: "300" },
  },
});
const machines: Machine[] = [];

async function main(): Promise<void> {
  const [warmMs, forMs] = [wholeNumber(values.warm) * 1000, wholeNumber(values.seconds) * 1000];
  await makeNetwork();
  startBackend();
  const releases = [values.packages, join(values.packages, "released")].filter(existsSync);
  const pairs = await Promise.all(releases.map(makeIdlePair));
  await pause(warmMs);
  const [ours = [], older = []] = await Promise.all(
    pairs.map(({ both }) => Promise.all(both.map((machine) => measure(machine, forMs)))),
  );
  await Promise.all(pairs.map(expectReady));
  for (const [at, { cpuPercent, memoryMib }] of ours.entries()) {
    const role = at === 0 ? "active host" : "standby";
    console.log(`processor of the ${role}, %: ${compare(cpuPercent, older[at]?.cpuPercent)}`);
    console.log(`memory of the ${role}, MiB: ${compare(memoryMib, older[at]?.memoryMib)}`);
  }
}

/** All pairs share one network, so `index` chooses the names and addresses. */
async function makeIdlePair(packages: string, index: number): Promise<Hosts> {
  const addressOf = (last: number) => `192.168.33.${10 * (index + 1) + last}`;
  const makeMachine = (number: number): Machine => {
    const { base, work, group: groupPrefix } = values;
    const name = `ip${2 * index + number}`;
    const names = [{ name, address: addressOf(number) }];
    const room = { base, packages, work, groupPrefix, bridge: BRIDGE, names };
    const machine = new Machine(name, room, () => {});
    for (const entry of OF_THE_LAB) rmSync(join(machine.root, "etc", entry), { recursive: true });
    machines.push(machine);
    return machine;
  };
  const [ip1, ip2] = [makeMachine(1), makeMachine(2)];
  const hosts: Hosts = { ip1, ip2, both: [ip1, ip2], isEl: false, say: () => {} };
  await Promise.all(hosts.both.map((machine) => machine.boot()));
  await install(hosts);
  await prepare(hosts, "nginx");
  const init = `lbctl init ${addressOf(0)} --peer ${addressOf(2)} --profile guest --yes`;
  const said = await ip1.must(init.split(" "));
  await ip2.must(["lbctl", "join", "-"], { input: secretOf({ said }) });
  return hosts;
}

/** Memory rises and falls with each collection, so its mean is taken. */
async function measure(machine: Machine, forMs: number): Promise<IdleCost> {
  const readStat = () => CPU_FILES.map((path) => machine.read(path)).join("");
  const readCpuMs = () => Number(/^usage_usec (\d+)/.exec(readStat())?.[1]) / 1000;
  const [beganAt, cpuBeforeMs] = [monotonicMs(), readCpuMs()];
  const sizes: number[] = [];
  while (monotonicMs() - beganAt < forMs) {
    await pause(SAMPLE_EVERY_MS);
    const sample = sampleCost(machine);
    sizes.push(costOf(sample, sample).pss_mib);
  }
  return {
    cpuPercent: (100 * (readCpuMs() - cpuBeforeMs)) / (monotonicMs() - beganAt),
    memoryMib: sizes.reduce((sum, size) => sum + size) / sizes.length,
  };
}

/** A pair that has failed over, or has stopped, was not idle. */
async function expectReady({ ip1, ip2 }: Hosts): Promise<void> {
  const status = await ip1.must(["lbctl", "status"]);
  if (new RegExp(`^Serving on ${ip1.name}\\b.* ${ip2.name} is ready`).test(status)) return;
  throw new Error(`${ip1.name}: expected it to serve with a ready standby\n${status}`);
}

function compare(ours: number, older: number | undefined): string {
  if (older === undefined) return ours.toPrecision(3);
  const ratio = (ours / older).toFixed(2);
  return `${ours.toPrecision(3)}, older ${older.toPrecision(3)}, ratio ${ratio}`;
}

try {
  await main();
} catch (error) {
  process.stderr.write(`idle: ${messageOf(error)}\n`);
  process.exitCode = 1;
}
for (const machine of machines) machine.close();
killAllStarted();
process.exit();
