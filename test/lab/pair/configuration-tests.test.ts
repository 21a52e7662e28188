import assert from "node:assert/strict";
import type { ChildProcess } from "node:child_process";
import { suite, test } from "mocha";
import { killGroup, orderedCommands, type ServerName } from "../index.ts";
import { formPair, must, openPair, type Pair, untilServedBy, untilServing } from "./pair.ts";

/** Moves of each server; `LB_MOVES=20` measures how sure a move is. */
const MOVES = Number(process.env["LB_MOVES"] ?? 2);
const MOVE_LIMIT_MS = 30_000;

/** How a person, or a readiness check, tests the configuration of each server. */
const TESTS: Readonly<Record<ServerName, string>> = {
  apache: "$(command -v httpd || command -v apache2) -f /etc/httpd/conf/httpd.conf -t",
  nginx: "nginx -c /etc/nginx/nginx.conf -t",
  haproxy: "haproxy -W -c -f /etc/haproxy/haproxy.cfg",
};

suite("pair: the service moves beside tests of its server's configuration", function () {
  this.timeout(60_000 + MOVES * MOVE_LIMIT_MS);

  for (const server of Object.keys(TESTS).filter(isServer)) {
    test(`${server}: each of ${MOVES} moves`, async () => {
      const pair = await openPair();
      const loops: ChildProcess[] = [];
      try {
        await formPair(pair);
        for (const line of orderedCommands(server)) await must(pair.first, line);
        await untilServing(pair);
        for (const host of pair.lab.hosts) await must(host, TESTS[server]);
        // Each test leads a process group, as those do that a shell or the agent starts.
        const script = `while :; do setsid -w ${TESTS[server]}; done >/dev/null 2>&1`;
        for (const host of pair.lab.hosts) loops.push(host.spawn("sh", ["-c", script]));
        const moved: string[] = [];
        for (let move = 0; move < MOVES; move++) moved.push(await moveOn(pair));
        assert.deepEqual(moved, Array(MOVES).fill("served"));
      } finally {
        for (const loop of loops) killGroup(loop);
        await pair.lab.close();
      }
    });
  }
});

/** Puts the active node into standby; says what became of the service. */
async function moveOn(pair: Pair): Promise<string> {
  const active = await untilServing(pair);
  const other = pair.lab.hosts.find(({ name }) => name !== active.name) ?? pair.second;
  await must(active, `lbctl node standby ${active.name}`);
  try {
    await untilServedBy(pair, other.name);
    return "served";
  } catch {
    return (await must(other, "lbctl status")).replace(/^[\s\S]*Failed Resource Actions:/, "");
  } finally {
    await must(active, `lbctl node unstandby ${active.name}`);
    await must(active, "lbctl resource cleanup");
  }
}

function isServer(name: string): name is ServerName {
  return name in TESTS;
}
