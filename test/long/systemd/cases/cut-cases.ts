/** Hosts that lose each other, with real devices on the client's side of the network. */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { monotonicMs, pause } from "../../../lab/clock.ts";
import { openPowerSwitches } from "../../../lab/devices/power-switches.ts";
import { CA_FILE, DEVICE, Etcd } from "../../../lab/pair/etcd.ts";
import { mustRun, type RunOptions, runCommand, startCommand } from "../../../lab/run-command.ts";
import { stayed } from "../judge.ts";
import type { Machine } from "../machine.ts";
import type { Outcome } from "../outcome.ts";
import { LIMIT_MS, type Pair, type Parts, show, statusOn, until, untilReady } from "../pair.ts";

const CLIENT = "192.168.33.1";
/** Longer than any lease of a witness. */
const BETWEEN_FAULTS_MS = 30_000;

/** This process is the client. */
const client = {
  run: (command: string, args: readonly string[] = [], options: RunOptions = {}) =>
    runCommand([command, ...args], options),
  spawn: (command: string, args: readonly string[] = [], options: RunOptions = {}) =>
    startCommand([command, ...args], options),
};

/** `fence_ipmilan` of the active host switches the other one off and on. */
export async function cutWithFencing(pair: Pair, { active, passive }: Parts): Promise<Outcome> {
  const at = monotonicMs();
  const hosts = pair.machines.map(switchedHostOf);
  const folder = makeFolder();
  const switches = openPowerSwitches({ hosts, folder, client }, CLIENT);
  for (const host of hosts) {
    // As the manual says for devices that may take seconds, which they do on a busy machine.
    const delay = host.name === active.name ? " pcmk_delay_base=60s" : "";
    const words = `power-${host.name} fence_ipmilan ${switches.parametersFor(host)}${delay}`;
    await show(pair, active, `lbctl stonith create ${words}`);
  }
  await show(pair, active, "lbctl property set stonith-enabled=true");
  await untilReady(pair);
  const before = passive.initPid ?? 0;
  await isolate(pair.machines, "on");
  await passive.untilGone(before);
  await isolate([active], "off");
  await untilReady(pair);
  await show(pair, active, "lbctl property set stonith-enabled=false");
  for (const { name } of hosts) await show(pair, active, `lbctl stonith delete power-${name}`);
  await switches.close();
  const history = await show(pair, active, "lbctl stonith history");
  return stayed(pair, { at, active, notes: history.split("\n", 1) });
}

/** An etcd, asked over TLS, lets the active host go on. */
export function cutWithWitness(pair: Pair, parts: Parts): Promise<Outcome> {
  const { passive } = parts;
  return withWitness(pair, parts, async () => {
    await isolate(pair.machines, "on");
    await until("the witness is against the standby", LIMIT_MS, async () =>
      (await statusOn(passive)).findings.some(({ code }) => code === "witness-withholds"),
    );
    await isolate(pair.machines, "off");
  });
}

/** The standby's promise lets the active host go on without a lease. */
export function loseWitnessThenStandby(pair: Pair, parts: Parts): Promise<Outcome> {
  const standby = switchedHostOf(parts.passive);
  return withWitness(pair, parts, async (etcd) => {
    await etcd.stop();
    await pause(BETWEEN_FAULTS_MS);
    await standby.crash();
    await pause(BETWEEN_FAULTS_MS);
    await show(pair, parts.active, "lbctl status");
    await etcd.start();
    await standby.boot();
  });
}

/** Adds a witness for the time of a fault that the client must not notice. */
async function withWitness(
  pair: Pair,
  { active, passive }: Parts,
  strike: (etcd: Etcd) => Promise<void>,
): Promise<Outcome> {
  const at = monotonicMs();
  const folder = makeFolder();
  const etcd = new Etcd({ folder, client });
  await etcd.open();
  const add = `cat >${CA_FILE} && lbctl quorum device add ${DEVICE}`;
  await changeFiles(pair, [passive, active], { line: add, input: etcd.readAuthority() });
  for (const machine of pair.machines) {
    await until(`${machine.name} reaches the witness`, LIMIT_MS, async () =>
      /State: +Connected/.test((await machine.run(["lbctl", "quorum", "device", "status"])).stdout),
    );
  }
  await strike(etcd);
  await untilReady(pair);
  const remove = `lbctl quorum device remove && rm ${CA_FILE}`;
  await changeFiles(pair, [passive, active], { line: remove, input: "" });
  await etcd.stop();
  return stayed(pair, { at, active, notes: [] });
}

/** A folder that goes with this process: devices may use it until then. */
function makeFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), "lb-devices-"));
  process.once("exit", () => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

function switchedHostOf(machine: Machine) {
  return {
    name: machine.name,
    get isUp(): boolean {
      return machine.initPid !== null;
    },
    crash: async (): Promise<void> => {
      const before = machine.initPid ?? 0;
      machine.crash();
      await machine.untilGone(before);
    },
    boot: () => machine.boot(),
  };
}

/** Isolated ports of the bridge reach the client, and not each other. A boot makes a new port. */
async function isolate(machines: readonly Machine[], state: "on" | "off"): Promise<void> {
  const lines = machines.map(
    ({ port }) => `link set ${port} type bridge_slave isolated ${state}\n`,
  );
  await mustRun(["ip", "-batch", "-"], { input: lines.join("") });
}

/** Changes `cluster.yaml` host by host, as the manual says. */
async function changeFiles(
  pair: Pair,
  machines: readonly Machine[],
  { line, input }: { readonly line: string; readonly input: string },
): Promise<void> {
  for (const machine of machines) {
    await show(pair, machine, `${line} && systemctl restart lb-agent`, input);
  }
  await untilReady(pair);
}
