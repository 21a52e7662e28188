/**
 * Pairs each server of the table by the two commands. It judges by what a client gets from each
 * host and from the virtual IP, after a move, a good deployment, a broken one and a rollback.
 */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { VIRTUAL_IP } from "../../../lab/guide-commands.ts";
import type { Machine } from "../machine.ts";
import { LIMIT_MS, until } from "../pair.ts";
import type { InitCase } from "./init-cases.ts";
import { type Row, SERVER_TABLE } from "./server-table.ts";
import { type Client, startBackends } from "./table-clients.ts";
import {
  FIRST,
  type Hosts,
  INIT,
  must,
  READY,
  SECOND,
  secretOf,
  type,
  untilReady,
} from "./two-hosts.ts";
import { findRoles } from "./unit-cases.ts";

const ASK_EVERY_MS = 50;
const RELEASES = ["one", "two"];
const REVISIONS = "lbctl resource revisions webserver";
const DEPLOY = "lbctl resource deploy webserver --yes";

export const TABLE_CASES: readonly InitCase[] = SERVER_TABLE.map((row) => ({
  name: `table-${row.name}`,
  promise: "the two commands make a pair whose hosts give the same answers",
  run: async (hosts) => {
    const backends = startBackends();
    try {
      return await live(hosts, row);
    } catch (error) {
      await type(hosts, hosts.ip1, "lbctl status; lbctl drift; lbctl timeline | tail -n 30");
      for (const one of hosts.both) await type(hosts, one, `journalctl -n 15 -u ${row.unit}`);
      throw error;
    } finally {
      for (const backend of backends) backend.close().closeAllConnections();
      const line = `systemctl kill --signal=KILL ${row.unit}; lbctl cluster destroy --yes
        ${row.remove}; systemctl daemon-reload`;
      await Promise.all(hosts.both.map((one) => one.run(["sh", "-c", line])));
    }
  },
}));

async function live(hosts: Hosts, row: Row): Promise<string> {
  await setUp(hosts, row);
  const writing = row.writes && keepAsking(row.writes.order, FIRST);
  let seconds = "";
  try {
    const first = await must(hosts, hosts.ip1, `${INIT} --server ${row.unit}`);
    const second = await must(hosts, hosts.ip2, "lbctl join -", secretOf(first));
    assert.ok(second.said.split("\n").includes(READY), "the verdict");
    seconds = `init and join ${Math.round((first.tookMs + second.tookMs) / 1000)} s`;
  } finally {
    await writing?.();
  }
  await expectRelease(hosts, row, "one");
  if (row.writes !== undefined) return `${seconds}; ${await changeWhileWriting(hosts, row)}`;
  const end = keepAsking(row.ask, VIRTUAL_IP);
  try {
    await move(hosts, row);
    await change(hosts, row);
  } finally {
    await end();
  }
  const { served, faults } = await end();
  assert.deepEqual(faults, []);
  return `${seconds}; 0 of ${served} requests failed`;
}

export async function setUp({ ip1, both }: Hosts, row: Row): Promise<void> {
  await Promise.all(both.map((one) => one.must(["sh", "-ec", row.install])));
  for (const [path, input] of Object.entries(row.files))
    await ip1.must(["sh", "-c", 'mkdir -p "${0%/*}" && cat >"$0"', path], { input });
  const start = `systemctl daemon-reload; systemctl restart ${row.unit}`;
  await ip1.must(["sh", "-ec", `${row.setUp ?? "true"}; ${start}`]);
  await until("the single server serves", LIMIT_MS, async () => (await row.ask(FIRST)) === "one");
}

export async function expectRelease(hosts: Hosts, { ask }: Row, release: string): Promise<void> {
  for (const host of [FIRST, SECOND, VIRTUAL_IP]) assert.equal(await ask(host), release, host);
  await untilReady(hosts);
}

async function move(hosts: Hosts, row: Row): Promise<void> {
  const [active, standby] = await findRoles(hosts);
  await must(hosts, active, `lbctl node standby ${active.name} --wait`);
  assert.equal((await findRoles(hosts))[0], standby);
  assert.equal(await row.ask(VIRTUAL_IP), "one");
  await must(hosts, active, `lbctl node unstandby ${active.name} --wait`);
  await expectRelease(hosts, row, "one");
}

/** A good deployment, a broken one and a rollback, each on the host that has the clients. */
async function change(hosts: Hosts, row: Row, between = async () => {}): Promise<void> {
  const { edited, edit, nonsense = "}{ nonsense: [" } = row;
  const active = async (): Promise<Machine> => (await findRoles(hosts))[0];
  const listed = await hosts.ip1.must(["sh", "-c", `${REVISIONS} --output-format json`]);
  const { inForce } = JSON.parse(listed);
  await must(hosts, await active(), `sed -i '${edit}' ${edited} && ${DEPLOY}`);
  await expectRelease(hosts, row, "two");
  await between();
  const broken = await active();
  const { status } = await type(hosts, broken, `echo '${nonsense}' >>${edited} && ${DEPLOY}`);
  assert.equal(status, 1);
  await must(hosts, broken, `sed -i '$d' ${edited}`);
  await expectRelease(hosts, row, "two");
  const code = edited.startsWith("/etc/") ? "" : ` --with-content ${edited}`;
  await must(hosts, await active(), `lbctl resource rollback webserver ${inForce} --yes${code}`);
  await expectRelease(hosts, row, "one");
}

/** Clients write all the time. Each order that was confirmed has to stay on the active host. */
async function changeWhileWriting(hosts: Hosts, row: Row): Promise<string> {
  const { order, count } = row.writes ?? assert.fail("no data");
  const countOn = async (machine: Machine) =>
    (await machine.must(["sh", "-ec", count])).trim().split("\n").map(Number);
  const [before, seeded] = [await countOn(hosts.ip1), await countOn(hosts.ip2)];
  assert.ok(
    seeded.every((one) => one > 0),
    "the second host has the data of its join",
  );
  const end = keepAsking(order, VIRTUAL_IP);
  try {
    await change(hosts, row, async () => {
      await must(hosts, hosts.ip1, `echo '# A second release.' >>${row.edited} && ${DEPLOY}`);
      await must(hosts, hosts.ip2, "lbctl resource restart webserver");
      for (const verb of ["restart", "try-restart", "stop", "kill --signal=KILL"]) {
        await must(hosts, hosts.ip1, `systemctl ${verb} ${row.unit}`);
        await until("it is back", LIMIT_MS, async () => (await row.ask(FIRST)) === "two");
        await untilReady(hosts);
      }
    });
  } finally {
    await end();
  }
  const { served, faults } = await end();
  assert.equal((await findRoles(hosts))[0], hosts.ip1, "the virtual IP stays with the data");
  const after = await countOn(hosts.ip1);
  for (const [at, was] of before.entries())
    assert.ok((after[at] ?? 0) >= was + served, `${after} after ${before} and ${served} orders`);
  await move(hosts, row);
  return `all ${served} orders are kept; ${faults.length} failed in eight restarts in place`;
}

/** Asks again and again. The returned function ends that, and gives the counts. */
export function keepAsking(ask: Client, host: string) {
  const counts: { served: number; readonly faults: string[] } = { served: 0, faults: [] };
  const stop = new AbortController();
  const asking = (async () => {
    while (!stop.signal.aborted) {
      const answer = await ask(host);
      if (RELEASES.includes(answer)) counts.served += 1;
      else counts.faults.push(answer);
      await sleep(ASK_EVERY_MS);
    }
    return counts;
  })();
  return () => {
    stop.abort();
    return asking;
  };
}
