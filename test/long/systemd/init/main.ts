/** The cases of `lbctl init` on two hosts with systemd; run by scripts/systemd-drill.sh --init. */

import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { monotonicMs } from "../../../lab/clock.ts";
import { killAllStarted, mustRun } from "../../../lab/run-command.ts";
import { Machine } from "../machine.ts";
import { BRIDGE, makeNetwork, NAMES, ROOM_OPTIONS } from "../two-machines.ts";
import { endClients, startBackend } from "./balancers.ts";
import { CERTBOT_CASES } from "./certbot-cases.ts";
import { COPY_UPLOADS } from "./copy-uploads.ts";
import { EARLY_TAKEOVER_CASES } from "./early-takeover.ts";
import { HOST_CASES } from "./host-cases.ts";
import { INIT_CASES, type InitCase } from "./init-cases.ts";
import { LIFE_CASES } from "./life-cases.ts";
import { PROBE_COMMAND } from "./probe-command.ts";
import { RELEASED_CASES } from "./released-cases.ts";
import { RESTORE_CASES } from "./restore-cases.ts";
import { RPM_UPGRADE } from "./rpm-upgrade.ts";
import { SECOND_JOIN } from "./second-join.ts";
import { TABLE_CASES } from "./table-cases.ts";
import { type Hosts, install, OF_THE_LAB, reset, type } from "./two-hosts.ts";
import { listUnitCases, UNIT_STEPS } from "./unit-cases.ts";

const FLAG = { type: "boolean", default: false } as const;
const say = (line: string): void => void process.stdout.write(`${line}\n`);

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    ...ROOM_OPTIONS,
    packages: ROOM_OPTIONS.base,
    el: FLAG,
    "fence-agent": FLAG,
    steps: { type: "string", default: UNIT_STEPS.join() },
  },
});
const steps = values.steps.split(",");
if (steps.some((step) => !UNIT_STEPS.includes(step))) {
  say(`--steps ${values.steps}: expected any of ${UNIT_STEPS.join()}`);
  process.exit(2);
}
const hasOlder = existsSync(join(values.packages, "released"));
const CASES = [
  ...INIT_CASES,
  ...LIFE_CASES,
  ...RESTORE_CASES,
  ...HOST_CASES,
  ...(values.el
    ? [...EARLY_TAKEOVER_CASES, ...(hasOlder ? [RPM_UPGRADE] : [])]
    : [
        ...CERTBOT_CASES,
        SECOND_JOIN,
        COPY_UPLOADS,
        PROBE_COMMAND,
        ...listUnitCases(steps),
        ...TABLE_CASES,
        ...RELEASED_CASES,
      ]),
];
const names = CASES.map(({ name }) => name);
const chosen = positionals.flatMap((word) =>
  word === "table" ? TABLE_CASES.map(({ name }) => name) : word,
);
const unknown = chosen.find((name) => !names.includes(name));
if (unknown !== undefined || values.packages === "") {
  say(
    `--init ${unknown ?? ""}: expected --installed or --release el, and any of ${names.join(" ")}`,
  );
  process.exit(2);
}

function makeMachine(name: string): Machine {
  const { base, packages, work, group: groupPrefix } = values;
  const room = { base, packages, work, groupPrefix, bridge: BRIDGE, names: NAMES };
  const machine = new Machine(name, room, () => {});
  for (const entry of OF_THE_LAB) rmSync(join(work, name, "upper/etc", entry), { recursive: true });
  return machine;
}

async function runCase(hosts: Hosts, { name, promise, run }: InitCase): Promise<string> {
  say(`\n== ${name}: ${promise}`);
  const beganAt = monotonicMs();
  try {
    const measured = await run(hosts);
    return `${name}: good (${Math.round(monotonicMs() - beganAt)} ms) ${measured}`;
  } catch (error) {
    endClients();
    say(error instanceof Error ? (error.stack ?? error.message) : String(error));
    const look = "lbctl status; lbctl timeline | tail -n 40; journalctl -n 30 --no-pager";
    for (const one of hosts.both) if (one.initPid !== null) await type(hosts, one, look);
    return `${name}: FAILED: ${String(error).split("\n", 1)}`;
  }
}

await makeNetwork();
startBackend();
const [ip1, ip2] = [makeMachine(NAMES[0].name), makeMachine(NAMES[1].name)];
const hosts: Hosts = { ip1, ip2, both: [ip1, ip2], isEl: values.el, say };
const lines: string[] = [];
try {
  await Promise.all(hosts.both.map((machine) => machine.boot()));
  await install(hosts);
  for (const one of CASES) {
    if (chosen.length > 0 && !chosen.includes(one.name)) continue;
    if (lines.length > 0) await reset(hosts);
    // A case may add the virtual IP by hand, unannounced, while the client knows its last owner.
    await mustRun(["ip", "neighbour", "flush", "dev", BRIDGE]);
    lines.push(await runCase(hosts, one));
    say(lines.at(-1) ?? "");
  }
} finally {
  for (const machine of hosts.both) machine.close();
  killAllStarted();
}
const failed = lines.filter((line) => line.includes(": FAILED: ")).length;
say(`\n${lines.join("\n")}\n${lines.length - failed} passed, ${failed} failed`);
process.exit(failed === 0 ? 0 : 1);
