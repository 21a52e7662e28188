/** The pair of httpd and HAProxy behind firewalld that release 0.10.0 stored. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer } from "node:http";
import { VIRTUAL_IP } from "../../../lab/guide-commands.ts";
import { mustRun } from "../../../lab/run-command.ts";
import { keepOutput } from "../../../quick/released/keep-output.ts";
import { KEPT } from "../../../quick/released/stored-state.ts";
import type { Machine } from "../machine.ts";
import { LIMIT_MS, showsStatus, until, WAIT } from "../pair.ts";
import { BRIDGE } from "../two-machines.ts";
import { SITES } from "./balancers.ts";
import type { InitCase } from "./init-cases.ts";
import { installing } from "./other-servers.ts";
import { ask, unpack } from "./stored-pairs.ts";
import { FIRST, type Hosts, must, reset, SECOND, type, untilReady } from "./two-hosts.ts";

const FOLDER = "0.10.0/httpd";
/** Each answers with its address. The third backend is that of all cases. */
const BACKENDS = ["192.168.33.2", "192.168.33.3"] as const;
const RULE =
  'rule family="ipv4" source address="192.168.33.0/24" port port="8090" protocol="tcp" accept';
const RESTORE = "cat >/root/stored && lbctl config restore /root/stored --start";
const ORDERS = {
  "shop/192.168.33.2:8080": "disabled",
  "shop/192.168.33.3:8080": "draining",
  "api/a": "disabled",
  "api/b": "draining",
};
/** Enough for each backend to get one, if it were in use. */
const REQUESTS = 6;
/** The commands whose JSON the release has kept of this pair, by the names of their outputs. */
const OUTPUTS = {
  status: "status",
  failover: "explain --last-failover",
  timeline: "timeline --since 2027-01-01",
  doctor: "doctor",
  "standby-plan": "node standby ip1 --plan",
  revisions: "resource revisions webserver",
  check: "resource check",
  backend: "backend",
};

export const RELEASED_HTTPD: InitCase = {
  name: "released-httpd",
  promise: `the stored pair ${FOLDER} keeps its backends out, and its backup restores it`,
  run: async (hosts) => {
    const closeBackends = await openBackends();
    try {
      await tryOnEmptyHost(hosts);
      await open(hosts);
      await expectStandbyBehind(hosts);
      await expectBackendsOut(hosts);
      await expectOutages(hosts);
      await keepOutputs(hosts);
      await catchUpAndMove(hosts);
      await destroy(hosts);
      await restore(hosts);
      return "";
    } finally {
      const line = "lbctl status; lbctl cluster destroy --yes; systemctl disable --now firewalld";
      await Promise.all(hosts.both.map((one) => type(hosts, one, line)));
      await closeBackends();
    }
  },
};

function readKept(name: string): string {
  return readFileSync(`${KEPT}/${FOLDER}/${name}`, "utf8");
}

async function readJson(machine: Machine, command: string): Promise<string> {
  return (await machine.run(["lbctl", ...command.split(" "), "--output-format", "json"])).stdout;
}

/** Returns the function that closes them. */
async function openBackends(): Promise<() => Promise<void>> {
  const change = (verb: string) =>
    mustRun(["ip", "-batch", "-"], {
      input: BACKENDS.map((one) => `address ${verb} ${one}/24 dev ${BRIDGE}\n`).join(""),
    });
  await change("add");
  const servers = BACKENDS.map((address) =>
    createServer({ keepAliveTimeout: 0 }, (_, answer) => answer.end(address)).listen(8080, address),
  );
  await Promise.all(servers.map((server) => once(server, "listening")));
  return async () => {
    for (const server of servers) server.close().closeAllConnections();
    await change("delete");
  };
}

/** The host has no firewall yet. */
async function tryOnEmptyHost(hosts: Hosts): Promise<void> {
  const { ip2 } = hosts;
  await must(hosts, ip2, "lbctl join - --print-commands", readKept("join-secret.txt"));
  const { status, said } = await type(hosts, ip2, RESTORE, readKept("backup.json"));
  assert.equal(status, 2);
  assert.match(said, /8090.*192\.168\.33\.0\/24|192\.168\.33\.0\/24.*8090/);
  assert.equal(ip2.read("/etc/lb-cluster/cluster.yaml"), "");
}

async function open(hosts: Hosts): Promise<void> {
  const prepare = `${installing("firewalld")}; systemctl stop firewalld`;
  await Promise.all(hosts.both.map((one) => unpack(hosts, one, { folder: FOLDER, prepare })));
  const start = "systemctl enable --now firewalld lb-agent";
  await Promise.all(hosts.both.map((one) => must(hosts, one, start)));
  await until("all resources run", LIMIT_MS, () =>
    showsStatus(hosts.ip1, ({ resources, readiness, pending }) => {
      const isChecked = readiness.some(
        ({ node, state }) => node === "ip1" && /^(active|ready)$/.test(state),
      );
      return isChecked && pending.length === 0 && resources.every(({ role }) => role === "Started");
    }),
  );
  // The address goes to the host whose servers are up first.
  if ((await hosts.ip1.run(["lbctl", "is-active"])).status === 0) return;
  await must(hosts, hosts.ip1, `lbctl resource move virtual_ip ip1 ${WAIT}`);
}

async function expectStandbyBehind(hosts: Hosts): Promise<void> {
  await until("ip1 serves, and ip2 lacks a revision", LIMIT_MS, () =>
    showsStatus(hosts.ip1, ({ readiness, findings, pending }) => {
      const states = readiness.map(({ node, state }) => `${node} ${state}`).join();
      const isKnown = findings.some(({ code }) => code === "revision-missing");
      return states === "ip1 active,ip2 notReady" && isKnown && pending.length === 0;
    }),
  );
  assert.match(await ask(FIRST, "/alone"), /^302/);
  assert.match(await ask(SECOND, "/alone"), /^404/);
  assert.equal((await type(hosts, hosts.ip1, "lbctl resource move virtual_ip ip2")).status, 2);
}

/** The backends that are not enabled on both hosts, with their states. */
async function readOrders(machine: Machine): Promise<Readonly<Record<string, string>>> {
  const listed: { backends: { name: string; hosts: { state: string }[] }[] } = JSON.parse(
    await readJson(machine, "backend"),
  );
  assert.equal(listed.backends.length, 6);
  const states = listed.backends.map(({ name, hosts }) => [
    name,
    [...new Set(hosts.map(({ state }) => state))].join(),
  ]);
  return Object.fromEntries(states.filter(([, state]) => state !== "enabled"));
}

async function expectBackendsOut({ both }: Hosts): Promise<void> {
  for (const machine of both) assert.deepEqual(await readOrders(machine), ORDERS);
  for (const address of [FIRST, SECOND, VIRTUAL_IP]) {
    for (let count = 0; count < REQUESTS; count++) {
      assert.equal(await ask(address, "/shop/"), `200 ${SITES["shop.example"].trim()}`);
      assert.equal(await ask(address, "/", 8090), `200 ${BACKENDS[1]}`);
    }
  }
}

async function expectOutages({ ip1 }: Hosts): Promise<void> {
  const history: { fromWallMs: number; outageMs: number }[] = JSON.parse(
    await readJson(ip1, "drill history --all"),
  );
  const outages = history.map(({ fromWallMs, outageMs }) => {
    const minute = new Date(fromWallMs).toISOString().slice(0, 16);
    return `${minute} ${(outageMs / 1000).toFixed(1)} s`;
  });
  for (const outage of ["2027-01-10T00:23 2.3 s", "2027-01-10T00:24 1.6 s"]) {
    assert.ok(outages.includes(outage), `${outage} expected among ${outages.join(", ")}`);
  }
}

async function keepOutputs({ ip1 }: Hosts): Promise<void> {
  // A new agent has the counters of the heartbeat only after their first report.
  await until("the status has all counters", LIMIT_MS, () =>
    showsStatus(ip1, ({ counters }) => "tokensLost" in counters),
  );
  for (const [name, command] of Object.entries(OUTPUTS)) {
    keepOutput(`${FOLDER}/${name}.json`, await readJson(ip1, command));
  }
}

async function catchUpAndMove(hosts: Hosts): Promise<void> {
  await must(hosts, hosts.ip1, "lbctl resource deploy webserver --yes");
  await untilReady(hosts);
  await must(hosts, hosts.ip1, `lbctl resource move virtual_ip ip2 ${WAIT}`);
  await must(hosts, hosts.ip2, "lbctl is-active");
  await expectBackendsOut(hosts);
  await untilReady(hosts);
  await must(hosts, hosts.ip1, "lbctl doctor");
}

async function listOpened(machine: Machine): Promise<readonly string[]> {
  const services = (await machine.must(["firewall-cmd", "--list-services"])).split(" ");
  return services.filter((name) => name === "http" || name === "lb-cluster").toSorted();
}

async function destroy(hosts: Hosts): Promise<void> {
  const { ip1 } = hosts;
  assert.deepEqual(await listOpened(ip1), ["http", "lb-cluster"]);
  await must(hosts, ip1, "lbctl cluster destroy --yes");
  assert.deepEqual(await listOpened(ip1), []);
  assert.equal(await ip1.must(["firewall-cmd", "--list-rich-rules"]), RULE);
}

/** Both hosts are lost. The new ones have firewalld, and the rule for HAProxy. */
async function restore(hosts: Hosts): Promise<void> {
  await reset(hosts);
  const firewall = `mkdir -p /etc/firewalld/zones && systemctl restart firewalld &&
    firewall-cmd --permanent --add-rich-rule='${RULE}' && firewall-cmd --reload`;
  await Promise.all(hosts.both.map((one) => must(hosts, one, firewall)));
  for (const machine of hosts.both) {
    assert.deepEqual(await listOpened(machine), []);
    await must(hosts, machine, RESTORE, readKept("backup.json"));
    assert.deepEqual(await listOpened(machine), ["http", "lb-cluster"]);
  }
  await untilReady(hosts);
  assert.deepEqual(await readOrders(hosts.ip1), {});
}
