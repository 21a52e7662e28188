/** The early takeover of the profile `guest` behind the real firewalld, with either family. */
import assert from "node:assert/strict";
import { Agent } from "node:http";
import { VIRTUAL_IP } from "../../../lab/guide-commands.ts";
import { mustRun } from "../../../lab/run-command.ts";
import { askName } from "../ask-name.ts";
import { LIMIT_MS, statusOn, until } from "../pair.ts";
import { BRIDGE } from "../two-machines.ts";
import { write } from "./balancers.ts";
import type { InitCase } from "./init-cases.ts";
import { type Hosts, must, SECOND, secretOf } from "./two-hosts.ts";

const SITE = `server {
  listen 80 default_server;
  listen [::]:80;
  keepalive_timeout 900;
  return 200 $hostname;
}
`;
const NETWORK = "fd33::";
/** Half of them send a request during the cut, and the others stay silent until afterwards. */
const CONNECTIONS = 10;
const PROMISE = "a host that was cut off keeps its open connections behind firewalld";

export const EARLY_TAKEOVER_CASES: readonly InitCase[] = [
  { name: "early-takeover", promise: PROMISE, run: (hosts) => cutActive(hosts, VIRTUAL_IP) },
  { name: "early-takeover-ipv6", promise: PROMISE, run: cutActiveWithIpv6 },
];

async function cutActiveWithIpv6(hosts: Hosts): Promise<string> {
  await mustRun(["ip", "address", "replace", `${NETWORK}1/64`, "dev", BRIDGE, "nodad"]);
  for (const [at, machine] of hosts.both.entries()) {
    const settings = `ipv6.addresses ${NETWORK}${18 + at}/64 ipv6.gateway ${NETWORK}1`;
    await must(hosts, machine, `nmcli device modify eth0 ipv6.method manual ${settings}`);
  }
  try {
    return await cutActive(hosts, `${NETWORK}20`);
  } finally {
    for (const machine of hosts.both) await machine.run(["nmcli", "device", "reapply", "eth0"]);
  }
}

async function cutActive(hosts: Hosts, address: string): Promise<string> {
  const { ip1, ip2 } = hosts;
  await write(ip1, "/etc/nginx/conf.d/site.conf", SITE);
  await ip1.must(["systemctl", "enable", "--now", "nginx"]);
  const init = `lbctl init ${address} --peer ${SECOND} --server nginx --profile guest --yes`;
  await must(hosts, ip2, "lbctl join -", secretOf(await must(hosts, ip1, init)));
  for (const machine of hosts.both) {
    await must(hosts, machine, "firewall-cmd --state");
    await until(`${machine.name} expects an early takeover`, LIMIT_MS, async () => {
      return (await statusOn(machine)).earlyTakeover?.obstacle === "";
    });
  }
  const ask = (agent: Agent | false, limitMs = LIMIT_MS) => askName(address, agent, limitMs);
  const clients = Array.from({ length: CONNECTIONS }, () => new Agent({ keepAlive: true }));
  const askAll = (some: readonly Agent[]) => Promise.all(some.map((one) => ask(one)));
  assert.deepEqual(new Set(await askAll(clients)), new Set(["ip1"]));

  await mustRun(["ip", "link", "set", ip1.port, "nomaster"]);
  const waiting = Promise.allSettled([askAll(clients.slice(CONNECTIONS / 2))]);
  const isTakenOver = async () => (await ask(false, 100).catch(() => "")) === "ip2";
  try {
    await until("ip2 serves", LIMIT_MS, isTakenOver);
  } finally {
    await mustRun(["ip", "link", "set", ip1.port, "master", BRIDGE]);
  }

  const [waited] = await waiting;
  if (waited.status === "rejected") throw waited.reason;
  // A client that had to connect again would be answered by ip2.
  assert.deepEqual(new Set([...waited.value, ...(await askAll(clients))]), new Set(["ip1"]));
  assert.equal(await ask(false), "ip2");
  for (const client of clients) client.destroy();
  return `all ${CONNECTIONS} connections were kept`;
}
