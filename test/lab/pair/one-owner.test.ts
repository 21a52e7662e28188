// Two owners on real hosts, with the ports of the agents blocked throughout.

import assert from "node:assert/strict";
import { setup, suite, suiteSetup, suiteTeardown, teardown, test } from "mocha";
import { ROUND_MS } from "../../../agent/core/guard/index.ts";
import { TWO_OWNERS_MAX_MS } from "../../../agent/core/model/index.ts";
import { type Host, VIRTUAL_IP } from "../index.ts";
import {
  formPair,
  holds,
  must,
  openPair,
  type Pair,
  untilQuiet,
  untilServing,
  untilStatus,
  untilTrue,
} from "./pair.ts";
import { startEachTestSettled } from "./starting-state.ts";

const AGENT_PORTS = { cutUdpPorts: [5405, 5406] };
const CLIENT_IP = "192.168.33.1";
const VIRTUAL_IP6 = "fd33::20";
/** More than one round of notices names one by one. */
const MANY = Array.from({ length: 24 }, (_each, index) => `192.168.33.${100 + index}`);

/** Counts how often each notice arrives. */
const COUNT_NOTICES = `table arp count { set notices { type ipv4_addr; flags dynamic; };
  chain count { type filter hook input priority 0;
  arp daddr ip 240.0.0.0/4 add @notices { arp daddr ip counter }; }; }`;

/** A shell line that prints those counts as soon as the host has none of the addresses. */
function countUntilGone(addresses: readonly string[]): string {
  const patterns = addresses.map((address) => `-e ' ${address}/'`).join(" ");
  return `renice -n -20 $$ >/dev/null
    while ip -o address show | grep -qF ${patterns}; do sleep 0.05; done
    nft list table arp count && nft delete table arp count`;
}

async function isListening(host: Host): Promise<boolean> {
  return /lb_owners/.test(await must(host, "nft list tables"));
}

suite("pair: one owner", function () {
  this.timeout(300_000);
  let pair: Pair;
  let addresses = [VIRTUAL_IP6];
  let active: Host;
  let standby: Host;
  const ends: (() => Promise<void>)[] = [];

  async function strike(faults: Parameters<Pair["lab"]["strike"]>[0]) {
    const end = await pair.lab.strike(faults);
    ends.push(end);
    return end;
  }

  async function countOn(host: Host): Promise<number> {
    const shown = await must(host, "ip -o address show");
    return addresses.filter((address) => shown.includes(` ${address}/`)).length;
  }

  function untilOwners(what: string, owners: readonly Host[]): Promise<void> {
    return untilTrue(what, async () => {
      const counts = await Promise.all(pair.lab.hosts.map(countOn));
      const wanted = pair.lab.hosts.map((host) => (owners.includes(host) ? addresses.length : 0));
      return counts.join() === wanted.join();
    });
  }

  /**
   * The loser names the winner, and does not take anything back while it hears that one. The bound
   * is counted in the winner's rounds of notices, which a busy machine holds up like all else.
   */
  async function untilCeded(loser: Host, heal: () => Promise<void>): Promise<void> {
    await untilOwners("both hosts have every address", pair.lab.hosts);
    await must(loser, `nft '${COUNT_NOTICES}'`);
    const [counted] = await Promise.all([must(loser, countUntilGone(addresses)), heal()]);
    const counts = [...counted.matchAll(/packets (\d+)/g)].map(([, count]) => Number(count));
    const rounds = Math.max(0, ...counts);
    assert.ok(rounds > 0, "it has given way before any notice came");
    assert.ok(rounds * ROUND_MS <= TWO_OWNERS_MAX_MS, `it has given way after ${rounds} rounds`);
    const winner = pair.lab.peerOf(loser);
    await untilOwners(`${winner.name} alone has them`, [winner]);
    await untilStatus(loser, "it says why", ({ findings }) =>
      findings.some(({ text }) => text.includes(`has left it to ${winner.name}`)),
    );
    await untilOwners(`${winner.name} still has them`, [winner]);
  }

  async function create(id: string, words: string): Promise<void> {
    await must(
      pair.first,
      `lbctl resource create ${id} ocf:heartbeat:IPaddr2 ${words} --group all`,
    );
  }

  suiteSetup(async () => {
    pair = await openPair();
    await formPair(pair);
    await create("v6", `ip=${VIRTUAL_IP6} cidr_netmask=64`);
  });
  startEachTestSettled(() => pair);
  setup(async () => {
    active = await untilServing(pair);
    standby = pair.lab.peerOf(active);
    // A takeover that a neighbour has heard wins the tie-break.
    await must(standby, `ping -c 1 ${CLIENT_IP}`);
  });
  teardown(async () => {
    for (const end of ends.splice(0)) await end();
    await untilQuiet(pair);
  });
  suiteTeardown(async () => {
    await pair?.lab.close();
  });

  test("of an IPv6 address after a short cut, also when the firewall is reloaded", async () => {
    await strike(AGENT_PORTS);
    const heal = await strike({ cutHosts: true });
    await untilCeded(active, async () => {
      for (const host of pair.lab.hosts) await untilTrue("a table", () => isListening(host));
      for (const host of pair.lab.hosts) await must(host, "nft delete table arp lb_owners_5405");
      await heal();
    });
  });

  test("nothing is said or listened for while the nodes agree", async () => {
    for (const host of pair.lab.hosts) {
      await untilTrue("no table", async () => !(await isListening(host)));
    }
  });

  test("after the standby has booted behind a port that forwards late", async () => {
    await create("v4", `ip=${VIRTUAL_IP}`);
    addresses = [VIRTUAL_IP6, VIRTUAL_IP];
    await untilOwners("both addresses run", [active]);
    await standby.crash();
    await strike(AGENT_PORTS);
    const heal = await strike({ cutHosts: true });
    await standby.boot();
    await must(standby, `ping -c 1 ${CLIENT_IP} && lbctl cluster start`);
    await untilCeded(active, heal);
  });

  test("maintenance that is ended on a deaf node moves nothing, unless forced", async () => {
    await must(active, "lbctl property set maintenance-mode=true");
    await untilTrue("kept", async () =>
      /valid_lft forever/.test(await must(active, `ip address show to ${VIRTUAL_IP}`)),
    );
    await strike(AGENT_PORTS);
    const heal = await strike({ cutHosts: true });
    await untilStatus(standby, "the addresses are left there", ({ findings }) =>
      findings.some(({ code }) => code === "left-active"),
    );
    await must(standby, "lbctl property set maintenance-mode=false --wait");
    assert.equal(await holds(standby), false);
    await must(standby, "lbctl resource refresh all");
    await strike({ silentPorts: active.ports });
    await untilCeded(active, heal);
    // No plan starts what is not managed: the node that gave way puts it back.
    await standby.crash();
    await untilTrue("taken back", async () => (await countOn(active)) === addresses.length);
    await standby.boot();
    await must(standby, "lbctl cluster start");
  });

  test("of many addresses, where only the host that took over hears the other", async () => {
    await must(pair.first, "lbctl property set maintenance-mode=false");
    for (const [index, ip] of MANY.entries()) await create(`many${index}`, `ip=${ip} --force`);
    addresses = [...addresses, ...MANY];
    await untilOwners("all run", [active]);
    await strike(AGENT_PORTS);
    await strike({ silentPorts: standby.ports });
    await untilCeded(standby, await strike({ cutHosts: true }));
  });
});
