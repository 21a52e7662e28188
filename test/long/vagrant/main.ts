/**
 * The two commands of the Vagrantfile, typed with real Vagrant in a clone of the last commit that
 * is checked out as on Windows. The machines are containers like Enterprise Linux, with real ssh
 * and the packaged unit. Run by scripts/systemd-drill.sh --vagrant.
 */
import assert from "node:assert/strict";
import { once } from "node:events";
import { appendFileSync, cpSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { killAllStarted, mustRun, startCommand } from "../../lab/run-command.ts";
import { OF_THE_LAB } from "../systemd/init/two-hosts.ts";
import { Machine } from "../systemd/machine.ts";
import { ROOM_OPTIONS } from "../systemd/two-machines.ts";

/** The network through which Vagrant logs in. This machine has no address in the private one. */
const OUTER = { client: "192.168.121.17", ip1: "192.168.121.18", ip2: "192.168.121.19" };
const GATEWAY = "192.168.121.1";
const NETWORKS = `link set lo up
link add br-outer address 02:00:00:00:0c:00 type bridge
address add ${GATEWAY}/24 dev br-outer
link set br-outer up
link add br-private type bridge mcast_snooping 0
link set br-private up
`;
/** A virtual machine needs about this long to get from a reset to systemd. */
const FIRMWARE_MS = 8_000;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { ...ROOM_OPTIONS, runs: { type: "string", default: "3" } },
});
const clone = join(values.work, "my clone");
const home = join(values.work, "vagrant-home");
const say = (line: string): void => void process.stdout.write(`${line}\n`);

const STEPS: Readonly<Record<string, (hosts: readonly Machine[]) => Promise<void>>> = {
  guest: (hosts) => drillNewPair(hosts, "guest"),
  lan: (hosts) => drillNewPair(hosts, "lan"),
  leftovers: drillAfterInterruption,
  "new-build": provisionAgain,
};

/** The default scenarios, several times in a row. `guest` is the default, so it is not named. */
async function drillNewPair(hosts: readonly Machine[], profile: "guest" | "lan"): Promise<void> {
  await Promise.all(hosts.map((host) => host.run(["lbctl", "cluster", "destroy", "--yes"])));
  for (let run = 1; run <= Number(values.runs); run++) {
    const said = await drill(profile === "guest" ? "" : `--profile ${profile}`);
    assert.match(said, /All is well: 10 scenarios/);
    if (run === 1) assert.match(said, new RegExp(`lbctl init .* --profile ${profile} `));
  }
  for (const host of hosts) {
    assert.equal(await host.unitProperty("DropInPaths"), "");
    assert.equal(await host.unitProperty("WatchdogUSec"), "10s");
  }
}

/** An interrupted drill has left its faults. The next one runs, here with further scenarios. */
async function drillAfterInterruption(hosts: readonly Machine[]): Promise<void> {
  await drill("--scenario broken-config");
  const closed = "chain input { type filter hook input priority 0; tcp dport 80 drop; }";
  await hosts[0]?.must(["lbctl", "node", "standby", "ip1", "--wait"]);
  await hosts[0]?.must(["nft", `table inet drill { ${closed}; }`]);
  assert.match(await drill("--scenario reboot --scenario switchover"), /All is well: 2 scenarios/);
}

/** A change that is not committed reaches hosts that have the same version already. */
async function provisionAgain(hosts: readonly Machine[]): Promise<void> {
  appendFileSync(join(clone, "CHANGELOG.md"), "A new line.\r\n");
  await vagrant(["provision"]);
  for (const host of hosts) {
    await host.must(["grep", "-qx", "A new line.", "/usr/share/doc/lb-cluster/CHANGELOG.md"]);
  }
}

function drill(options: string): Promise<string> {
  return vagrant(["provision", "--provision-with", "drill"], { LB_DRILL: options });
}

/** Shows the output as it comes, and returns it. */
async function vagrant(words: readonly string[], more = {}): Promise<string> {
  say(`$ vagrant ${words.join(" ")}`);
  const provider = { VAGRANT_DEFAULT_PROVIDER: "containers", LB_CONTAINERS: JSON.stringify(OUTER) };
  const env = { PATH: "/usr/bin", HOME: home, VAGRANT_HOME: home, ...provider, ...more };
  const child = startCommand(["vagrant", ...words], { cwd: clone, env });
  let said = "";
  for (const stream of [child.stdout, child.stderr]) {
    stream?.on("data", (chunk) => {
      said += chunk;
      process.stdout.write(chunk);
    });
  }
  const [status] = await once(child, "close");
  assert.equal(status, 0, `vagrant ${words.join(" ")}: status ${status}`);
  return said;
}

/** As a box boots: no name yet, and an address only on the first link. */
async function boot(name: string, address: string): Promise<Machine> {
  const { base, work, group: groupPrefix } = values;
  const links = { bridge: "br-outer", secondBridge: "br-private", names: [] };
  const room = { base, work, groupPrefix, firmwareMs: FIRMWARE_MS, ...links };
  const machine = new Machine(name, room, () => {});
  const etc = join(machine.root, "etc");
  for (const entry of OF_THE_LAB) rmSync(join(etc, entry), { recursive: true });
  writeFileSync(join(etc, "hosts"), "127.0.0.1 localhost\n");
  writeFileSync(join(etc, "hostname"), "localhost\n");
  await machine.boot();
  await machine.run(["systemctl", "is-system-running", "--wait"]);
  const connect = `nmcli connection add type ethernet con-name eth0 ifname eth0 \\
    ipv6.method link-local ipv4.method manual ipv4.addresses ${address}/24 ipv4.gateway ${GATEWAY}
    nmcli connection up eth0`;
  await machine.must(["sh", "-ec", connect]);
  return machine;
}

const names = positionals.length > 0 ? positionals : Object.keys(STEPS);
if (names.some((name) => !Object.hasOwn(STEPS, name)) || !/^[1-9]\d*$/.test(values.runs)) {
  say(`--vagrant: expected --runs N, and any of ${Object.keys(STEPS).join(" ")}`);
  process.exit(2);
}
const asOnWindows = ["autocrlf=true", "symlinks=false", "filemode=false"];
await mustRun(["git", "clone", "-q", ...asOnWindows.map((it) => `-ccore.${it}`), ".", clone]);
mkdirSync(home);
cpSync("test/long/vagrant/provider.rb", join(home, "Vagrantfile"));
await mustRun(["ip", "-batch", "-"], { input: NETWORKS });
const machines = await Promise.all(Object.entries(OUTER).map((entry) => boot(...entry)));
const failed: string[] = [];
try {
  await vagrant(["up"]);
  for (const name of names) {
    say(`\n==== ${name}`);
    await STEPS[name]?.(machines.slice(1)).catch((error: unknown) => {
      failed.push(`${name}: FAILED: ${String(error).split("\n", 1)}`);
    });
  }
} finally {
  for (const machine of machines) machine.close();
  killAllStarted();
}
say(["", ...failed, `${names.length - failed.length} passed, ${failed.length} failed`].join("\n"));
process.exit(failed.length === 0 ? 0 : 1);
