import assert from "node:assert/strict";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { type Host, killGroup, killQuietly, pause, type RunResult } from "../index.ts";
import {
  configOf,
  must,
  openPair,
  type Pair,
  run,
  setUp,
  startBoth,
  stopBoth,
  untilQuiet,
  untilRuns,
  untilTrue,
} from "./pair.ts";

/** So long the heartbeat process of the slow host does nothing. */
const SLOW_MS = 2000;

/** Starts the cluster; its heartbeat process stands still for a while as soon as it is there. */
async function startSlowly(host: Host): Promise<RunResult & { readonly wasHeldUp: boolean }> {
  let hasEnded = false;
  const starting = run(host, "lbctl cluster start").finally(() => {
    hasEnded = true;
  });
  const isOurs = (word: string): boolean => word.endsWith("lb-heartbeat.cjs");
  const find = () => host.processes().find(({ command }) => command.some(isOurs));
  await untilTrue("the heartbeat process runs", () => hasEnded || find() !== undefined);
  // An agent that fails ends it, also before it was seen here.
  const pid = find()?.pid;
  if (pid !== undefined) {
    killQuietly(pid, "SIGSTOP");
    await pause(SLOW_MS);
    killQuietly(pid, "SIGCONT");
  }
  return { ...(await starting), wasHeldUp: pid !== undefined };
}

suite("pair: cluster start says what came of it", function () {
  this.timeout(180_000);
  let pair: Pair;

  suiteSetup(async () => {
    pair = await openPair();
    await setUp(pair);
  });

  suiteTeardown(() => pair?.lab.close());

  for (const port of [5405, 5406]) {
    test(`a slow host whose port ${port} is taken: the reason, and no agent`, async () => {
      const host = pair.first;
      const script =
        `require("dgram").createSocket("udp4")` +
        `.bind(${port}, "192.168.33.18", () => console.log("bound"))`;
      const holder = host.spawn("node", ["-e", script], { stdio: ["ignore", "pipe", "inherit"] });
      try {
        await new Promise((resolve) => holder.stdout?.once("data", resolve));
        const started = await startSlowly(host);
        assert.equal(started.status, 3, started.stderr);
        assert.match(
          started.stderr,
          new RegExp(`^Error: port ${port} on 192.168.33.18: in use.*\n$`),
        );
        await untilTrue("no agent is left", () => host.agentPids().length === 0);
      } finally {
        killGroup(holder);
      }
    });
  }

  test("a slow host whose ports are free: up when the command returns", async () => {
    const host = pair.first;
    const started = await startSlowly(host);
    assert.equal(started.status, 0, started.stderr);
    assert.ok(started.wasHeldUp);
    assert.match(await must(host, "ss -lun"), /192\.168\.33\.18:5405 /);
    await must(host, "lbctl cluster stop");
  });

  test("setup and join start the agents with --start, as with pcs", async () => {
    await stopBoth(pair);
    const { first, second } = pair;
    await must(first, "lbctl cluster setup --start --force --name webcluster ip1 ip2");
    const token = await must(first, "lbctl cluster token");
    await must(second, "lbctl cluster join - --force --start", token);
    await untilQuiet(pair);
  });

  test("the daemons have their own names, keep their command lines, and are locked", async () => {
    const { first } = pair;
    await startBoth(pair);
    const namesOf = (file: string) =>
      first
        .processes()
        .flatMap(({ name, command }) => (command.at(-1)?.endsWith(file) ? name : []));
    assert.deepEqual(namesOf("/lb-agent.cjs"), ["lb-agent"]);
    assert.deepEqual(namesOf("/lb-heartbeat.cjs"), ["lb-heartbeat"]);
    const locked = "grep -Eq '^VmLck:\\s+[1-9]' /proc/$(pgrep -x lb-memlock)/status";
    await untilTrue("memory is locked", async () => (await run(first, locked)).status === 0);
  });

  test("a host of another cluster joins without its configuration", async () => {
    const { first, second } = pair;
    await startBoth(pair);
    await must(first, "lbctl property set stonith-enabled=false");
    await must(first, "lbctl resource create service ocf:heartbeat:Dummy --wait");
    const token = await must(first, "lbctl cluster token");
    await must(second, "lbctl cluster destroy --yes");
    await must(
      second,
      "lbctl cluster setup other lb3 addr=192.0.2.3 lb4 addr=192.168.33.19 --start",
    );
    for (const id of ["one", "two", "three", "four"]) {
      await must(second, `lbctl resource create ${id} ocf:heartbeat:Dummy`);
    }
    await must(second, "lbctl cluster stop");
    const said = await must(second, "lbctl cluster join - --force --start", token);
    await untilQuiet(pair);
    assert.deepEqual(
      (await configOf(second)).resources.map(({ id }) => id),
      ["service"],
    );
    await untilRuns(second, "service", "ip1");
    const [, file = ""] = /^Previous configuration: (.*\.backup)$/m.exec(said) ?? [];
    await must(second, "lbctl cluster stop");
    await must(second, `lbctl config restore ${file}`);
    assert.match(await must(second, "lbctl cluster config"), /^name: "other"$/m);
    const setup = await must(second, "lbctl cluster setup web ip1 ip2 --force");
    assert.match(setup, /^Kept from before: 4 resources$/m);
  });
});
