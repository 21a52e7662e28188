/** The pair of Caddy that release 0.8.0 stored: test/quick/released/README.md. */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { get } from "node:http";
import { VIRTUAL_IP } from "../../../lab/guide-commands.ts";
import { KEPT, stateArchive } from "../../../quick/released/stored-state.ts";
import { LIMIT_MS } from "../pair.ts";
import type { InitCase } from "./init-cases.ts";
import { OTHER_SERVERS, pollSite } from "./other-servers.ts";
import { FIRST, type Hosts, must, reset, SECOND, untilReady } from "./two-hosts.ts";

const STORED = "0.8.0/unit";
const EVERYWHERE = [FIRST, SECOND, VIRTUAL_IP];
const CADDY = OTHER_SERVERS.find(({ unit }) => unit === "caddy") ?? assert.fail("no Caddy");
const REMOVE = `${CADDY.remove}
  rm -rf /srv/shop /etc/systemd/system/caddy.service.d; systemctl daemon-reload`;

export const RELEASED_CASES: readonly InitCase[] = [
  {
    name: "released-caddy",
    promise: "the stored pair of a unit serves, rolls back unnoticed, and its backup restores it",
    run: async (hosts) => {
      try {
        await open(hosts);
        const figures = await rollBack(hosts);
        await restore(hosts);
        return figures;
      } finally {
        const line = `lbctl status; lbctl cluster destroy --yes; ${REMOVE}`;
        const ended = await Promise.all(hosts.both.map((one) => one.run(["sh", "-c", line])));
        for (const { stdout } of ended) hosts.say(stdout);
      }
    },
  },
];

/** The status and the body, or else the error. */
function ask(host: string, path: string): Promise<string> {
  return new Promise((resolve) => {
    const signal = AbortSignal.timeout(LIMIT_MS);
    get({ host, path, headers: { host: "shop.test" }, agent: false, signal }, async (response) => {
      const body = await response.toArray().then((parts) => parts.join("").trim(), String);
      resolve(`${response.statusCode} ${body}`.trim());
    }).on("error", ({ message }) => resolve(message));
  });
}

async function expectAnswer(path: string, expected: string): Promise<void> {
  for (const host of EVERYWHERE) assert.equal(await ask(host, path), expected, `${host}${path}`);
}

async function open(hosts: Hosts): Promise<void> {
  const input = readFileSync(stateArchive(STORED), "base64");
  const unpack = "base64 -d | tar --acls --numeric-owner -xzpf - -C / --strip-components=1";
  for (const machine of hosts.both) {
    await machine.must(["sh", "-ec", `${CADDY.install}; systemctl disable --now caddy`]);
    await must(hosts, machine, `${unpack} ${machine.name} && systemctl daemon-reload`, input);
  }
  // An earlier case may have disabled the unit.
  const start = "systemctl enable --now lb-agent";
  await Promise.all(hosts.both.map((one) => must(hosts, one, start)));
  await untilReady(hosts);
  await expectAnswer("/ping", "200 pong");
}

async function rollBack(hosts: Hosts): Promise<string> {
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
  await expectAnswer("/ping", "404");
  await untilReady(hosts);
  return `0 of ${requests} requests failed`;
}

/** Both hosts are lost. The new ones have nothing but the program. */
async function restore(hosts: Hosts): Promise<void> {
  const backup = readFileSync(`${KEPT}/${STORED}/backup.json`, "utf8");
  const line = "cat >/root/stored && lbctl config restore /root/stored --start && rm /root/stored";
  await reset(hosts);
  for (const machine of hosts.both) {
    await machine.run(["sh", "-c", REMOVE]);
    await machine.must(["sh", "-ec", CADDY.install]);
    await must(hosts, machine, line, backup);
  }
  await untilReady(hosts);
  await expectAnswer("/ping", "200 pong");
  await expectAnswer("/", "200 two");
}
