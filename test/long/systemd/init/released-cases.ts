/** The further pairs that releases stored, which need systemd: test/quick/released/README.md. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { VIRTUAL_IP } from "../../../lab/guide-commands.ts";
import { KEPT } from "../../../quick/released/stored-state.ts";
import { LIMIT_MS } from "../pair.ts";
import type { InitCase } from "./init-cases.ts";
import { OTHER_SERVERS, pollSite } from "./other-servers.ts";
import { RELEASED_HTTPD } from "./released-httpd.ts";
import { ask, unpack } from "./stored-pairs.ts";
import { FIRST, type Hosts, must, reset, SECOND, untilReady } from "./two-hosts.ts";

/** A stored pair, and the shell commands that prepare a new host for it and clean up after it. */
interface Stored {
  readonly folder: string;
  readonly prepare: string;
  readonly remove: string;
}

const EVERYWHERE = [FIRST, SECOND, VIRTUAL_IP];
const CADDY = OTHER_SERVERS.find(({ unit }) => unit === "caddy") ?? assert.fail("no Caddy");
const OF_CADDY = {
  prepare: CADDY.install,
  remove: `${CADDY.remove}; rm -rf /srv/shop /etc/systemd/system/caddy.service.d`,
};
const SHOP: Stored = {
  folder: "0.9.0/data",
  prepare: "id shop || useradd --system --uid 900 --user-group shop",
  remove: "systemctl disable --now shop; rm -rf /opt/shop /etc/systemd/system/shop.service*",
};
/** These archives replace the names of the hosts. */
const [SAVE_NAMES, RESTORE_NAMES] = ["cp /etc/hosts /root/hosts", "cp /root/hosts /etc/hosts"];
const BY_HAND: Stored = {
  folder: "0.9.0/by-hand",
  prepare: `${SAVE_NAMES}; a2enmod -q proxy`,
  remove: RESTORE_NAMES,
};
const KEEPALIVED: Stored = {
  folder: "0.9.0/keepalived",
  prepare: SAVE_NAMES,
  remove: `${RESTORE_NAMES}; rm -rf /etc/keepalived`,
};
const OF_CADDY_PROMISE = "serves, rolls back unnoticed, and its backup restores it";

export const RELEASED_CASES: readonly InitCase[] = [
  storedCase(
    "caddy-0.8.0",
    OF_CADDY_PROMISE,
    { ...OF_CADDY, folder: "0.8.0/unit" },
    (hosts, stored) => tryCaddy(hosts, stored, ["/ping", "200 pong"]),
  ),
  storedCase("caddy", OF_CADDY_PROMISE, { ...OF_CADDY, folder: "0.9.0/unit" }, (hosts, stored) =>
    tryCaddy(hosts, stored, ["/release", "200 nine"]),
  ),
  storedCase("data", "keeps its data in a rollback, and its backup restores it", SHOP, tryShop),
  storedCase("by-hand", "serves with its properties", BY_HAND, compareProperties),
  storedCase("keepalived", "serves with its properties", KEEPALIVED, compareProperties),
  RELEASED_HTTPD,
];

/** A case that opens the pair, lets `use` try it, and removes it. */
function storedCase(
  name: string,
  promise: string,
  stored: Stored,
  use: (hosts: Hosts, stored: Stored) => Promise<string>,
): InitCase {
  const run = async (hosts: Hosts): Promise<string> => {
    try {
      await open(hosts, stored);
      return await use(hosts, stored);
    } finally {
      const line = `lbctl status; lbctl cluster destroy --yes; ${removing(stored)}`;
      const ended = await Promise.all(hosts.both.map((one) => one.run(["sh", "-c", line])));
      for (const { stdout } of ended) hosts.say(stdout);
    }
  };
  return { name: `released-${name}`, promise: `the stored pair ${stored.folder} ${promise}`, run };
}

function removing({ remove }: Stored): string {
  return `${remove}\nsystemctl daemon-reload`;
}

async function expectAnswer(path: string, expected: string): Promise<void> {
  for (const host of EVERYWHERE) assert.equal(await ask(host, path), expected, `${host}${path}`);
}

async function open(hosts: Hosts, stored: Stored): Promise<void> {
  for (const machine of hosts.both) await unpack(hosts, machine, stored);
  // An earlier case may have disabled the unit.
  const start = "systemctl enable --now lb-agent";
  await Promise.all(hosts.both.map((one) => must(hosts, one, start)));
  await untilReady(hosts);
}

/** These commands have to answer in JSON. Its members are promised for the last release only. */
async function expectJson({ ip1 }: Hosts, ...commands: readonly string[]): Promise<void> {
  for (const command of commands) {
    JSON.parse((await ip1.run(["lbctl", ...command.split(" "), "--output-format", "json"])).stdout);
  }
}

/** The last deployment has added a path with this answer. */
async function tryCaddy(hosts: Hosts, stored: Stored, [path, answer]: readonly [string, string]) {
  await expectAnswer(path, answer);
  await expectJson(hosts, "status", "resource files");
  const figures = await rollBackUnnoticed(hosts);
  await expectAnswer(path, "404");
  await untilReady(hosts);
  await restore(hosts, stored);
  await expectAnswer(path, answer);
  await expectAnswer("/", "200 two");
  return figures;
}

async function rollBackUnnoticed(hosts: Hosts): Promise<string> {
  const end = pollSite(VIRTUAL_IP, LIMIT_MS, async (host) => {
    const answer = await ask(host, "/");
    return { problem: /^200 \w+$/.test(answer) ? "" : answer };
  });
  const rolledBack = must(hosts, hosts.ip1, "lbctl resource rollback webserver --yes");
  await Promise.allSettled([rolledBack]);
  const { requests, failed } = await end();
  await rolledBack;
  assert.ok(requests > 0);
  assert.deepEqual(failed, []);
  return `0 of ${requests} requests failed`;
}

async function tryShop(hosts: Hosts, stored: Stored): Promise<string> {
  const readData = async () => ({
    orders: [await ask(FIRST, "/count"), await ask(SECOND, "/count")],
    uploads: await Promise.all(hosts.both.map((one) => one.must(["ls", "/opt/shop/uploads"]))),
  });
  const before = await readData();
  assert.deepEqual(before.orders, ["200 6", "200 3"]);
  await expectAnswer("/", "200 shop two");
  const ofFiles = ["drift", "resource files", "resource revisions"];
  await expectJson(hosts, "status", "timeline --since 2027-01-01", ...ofFiles);
  await must(hosts, hosts.ip1, "lbctl resource rollback webserver --yes --with-content");
  await expectAnswer("/", "200 shop one");
  assert.deepEqual(await readData(), before);
  await restore(hosts, stored);
  await expectAnswer("/", "200 shop two");
  await expectAnswer("/count", "200 6");
  return "";
}

/** The pair has the properties of its export, but for the timeout that an upgrade corrects. */
async function compareProperties(hosts: Hosts, stored: Stored): Promise<string> {
  const listIn = (xml: string) => (xml.match(/cib-bootstrap-options-.*/g) ?? []).toSorted();
  const then = listIn(readFileSync(`${KEPT}/${stored.folder}/configuration.xml`, "utf8"));
  const now = listIn(await hosts.ip1.must(["lbctl", "cib", "export"]));
  assert.deepEqual(
    now,
    then.filter((line) => !line.includes("witness-promise-timeout")),
  );
  assert.match(await ask(VIRTUAL_IP, "/"), /^200 /);
  await expectJson(hosts, "status");
  return `${now.length} properties`;
}

/** Both hosts are lost. The new ones have nothing but the program. */
async function restore(hosts: Hosts, stored: Stored): Promise<void> {
  const backup = readFileSync(`${KEPT}/${stored.folder}/backup.json`, "utf8");
  const line = "cat >/root/stored && lbctl config restore /root/stored --start && rm /root/stored";
  await reset(hosts);
  for (const machine of hosts.both) {
    await machine.run(["sh", "-c", removing(stored)]);
    await machine.must(["sh", "-ec", stored.prepare]);
    await must(hosts, machine, line, backup);
  }
  await untilReady(hosts);
}
