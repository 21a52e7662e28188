/** A change of cluster.yaml or of the key whose command was killed after some agents' restarts. */
import assert from "node:assert/strict";
import { once } from "node:events";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { pause } from "../clock.ts";
import type { Host } from "../index.ts";
import {
  must,
  openPair,
  PATIENCE_MS,
  type Pair,
  ROTATION_LIMIT_MS,
  run,
  setUp,
  startBoth,
  untilStatus,
  untilTrue,
} from "./pair.ts";
import { startEachTestSettled } from "./starting-state.ts";

const FOLDER = "/etc/lb-cluster";
/** `npm run test:long -- rolling` interrupts a rotation after each of its steps. */
const KEY_STEPS = process.env["ROLLING"] === "all" ? [1, 2, 3, 4, 5] : [1];
const CHANGES = [
  ["cluster config update --profile guest", /token_timeout_ms: 2100/],
  ["quorum device add model gateway host=192.168.33.1 --all", /model: gateway/],
  ["stonith watchdog enable device=/dev/null --all", /device: "\/dev\/null"/],
] as const;

suite("pair: an interrupted change on both hosts", function () {
  this.timeout(600_000);
  let pair: Pair;
  const readBoth = (name: string) => pair.lab.hosts.map((one) => one.readFile(`${FOLDER}/${name}`));
  const countStarts = () =>
    pair.lab.hosts.flatMap(
      (one) => one.readFile("/var/log/lb-cluster/agent.log")?.match(/"agentStarted"/g) ?? [],
    ).length;

  /** The command waits for an agent's restart after each write, and is killed during that wait. */
  async function interrupt(line: string, name: string, writes: number): Promise<void> {
    const startsBefore = countStarts();
    const command = pair.first.spawn("bash", ["-c", `lbctl ${line} & read; kill -9 $!; wait`]);
    for (let count = 0; count < writes; count++) {
      const before = readBoth(name).join();
      // `until` polls too seldom for this.
      for (
        const endsAt = Date.now() + PATIENCE_MS;
        readBoth(name).join() === before;
        await pause(10)
      ) {
        assert.ok(Date.now() < endsAt, `${name} is not written`);
      }
    }
    command.stdin?.end("\n");
    await once(command, "exit");
    // The last restart goes on without the command. Its old agent may have the finding already.
    await untilTrue("the agent has restarted", async () => countStarts() >= startsBefore + writes);
    for (const host of pair.lab.hosts) {
      await untilStatus(
        host,
        "the agents have met",
        ({ dc, nodes }) => dc !== "" && nodes.every(({ isOnline }) => isOnline),
      );
    }
  }

  async function followAdvice(code: string): Promise<void> {
    const fixOn = async (host: Host) => {
      const { findings } = await untilStatus(host, `${code} has a fix`, (status) =>
        status.findings.some((one) => one.code === code && one.fix !== ""),
      );
      return findings.find((one) => one.code === code)?.fix ?? "";
    };
    const fix = await fixOn(pair.first);
    assert.equal(await fixOn(pair.second), fix);
    assert.doesNotMatch((await run(pair.first, "lbctl mon -s")).stdout, /OK/);
    const host = fix.startsWith("on ip2") ? pair.second : pair.first;
    await must(host, fix.replace(/^on \w+: /, ""), "", ROTATION_LIMIT_MS);
    await untilStatus(pair.first, `${code} is gone`, ({ findings }) =>
      findings.every((one) => one.code !== code),
    );
  }

  suiteSetup(async () => {
    pair = await openPair();
    await setUp(pair, "ip1 ip2 --profile vm");
    for (const host of pair.lab.hosts) await must(host, `echo '# ours' >>${FOLDER}/cluster.yaml`);
    await startBoth(pair);
  });
  startEachTestSettled(() => pair);
  suiteTeardown(() => pair?.lab.close());

  for (const steps of KEY_STEPS) {
    test(`the advice finishes a key rotation after step ${steps}`, async () => {
      const [old] = readBoth("authkey");
      await interrupt("cluster authkey rotate", "authkey", steps);
      await followAdvice("key-rotation-unfinished");
      const [key = "", other] = readBoth("authkey");
      assert.match(key, /^\w+\n$/);
      assert.ok(key === other && key !== old);
    });
  }

  for (const [line, setting] of CHANGES) {
    test(`the advice finishes "${line}", and the comment stays`, async () => {
      await interrupt(line, "cluster.yaml", 1);
      await followAdvice("other-files");
      const [text = "", other] = readBoth("cluster.yaml");
      assert.equal(other, text);
      assert.match(text, setting);
      assert.match(text, /# ours/);
    });
  }
});
