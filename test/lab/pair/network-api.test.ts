import assert from "node:assert/strict";
import { text as readAll } from "node:stream/consumers";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { PROVIDER } from "../networks/index.ts";
import { findPartFailure, prepareExceptions, throwIn } from "../planted-exceptions.ts";
import { DEVICE, Etcd } from "./etcd.ts";
import {
  listUncovered,
  type NetworkPair,
  openNetworkPair,
  serve,
  untilCalm,
  untilReached,
} from "./network-pair.ts";
import { must, run, setUp, startBoth, statusOf, untilStatus } from "./pair.ts";
import { startEachTestSettled } from "./starting-state.ts";

/** A model of an agent such as awsvip, which also says "not running" when the API fails. */
const MODEL_AGENT = `#!/bin/sh
case $1 in
meta-data) echo '<resource-agent name="model"><parameters/><actions/></resource-agent>' ;;
start) curl -fsS "${PROVIDER}/assign?$(hostname)" || exit 1 ;;
monitor) [ "$(curl -fs ${PROVIDER}/owner)" = "$(hostname)" ] || exit 7 ;;
stop) curl -fsS ${PROVIDER}/owner || exit 1 ;;
esac
`;
const AGENTS = "/usr/lib/ocf/resource.d";

suite("pair: an address that a model of a provider moves", function () {
  this.timeout(300_000);
  let pair: NetworkPair;
  let etcd: Etcd;

  suiteSetup(async () => {
    pair = await openNetworkPair("api");
    etcd = new Etcd(pair.lab);
    await Promise.all([etcd.open(), setUp(pair, pair.network.nodes)]);
    for (const host of pair.lab.hosts) {
      await etcd.introduce(host);
      await must(host, prepareExceptions(["stepPaths", "planCheck"]));
      const folder = `mount -t tmpfs tmpfs ${AGENTS}; mkdir ${AGENTS}/lab; cd ${AGENTS}/lab`;
      await must(host, `${folder}; cat >model; chmod +x model`, MODEL_AGENT);
      await must(host, `lbctl quorum device add ${DEVICE}`);
    }
    await startBoth(pair);
    await serve(pair);
  });
  suiteTeardown(async () => {
    await etcd?.stop();
    await pair?.network.close();
  });
  startEachTestSettled(() => pair, { isRouted: true });

  const tell = (words: string) => pair.network.onRouter(`curl -fs ${PROVIDER}/${words}`);

  test("a failing API is reported and stops nothing; a stray address is taken back", async () => {
    await untilCalm(pair.first);
    const owner = await untilReached(pair);
    await tell("fail?true");
    const status = await untilStatus(owner, "the API is reported", ({ findings }) =>
      findings.some(({ code, text }) => code === "path-unknown" && text.includes("429")),
    );
    assert.deepEqual(status.resources.find(({ id }) => id === "virtual_ip")?.nodes, [owner.name]);
    await untilReached(pair, owner);
    await tell("fail?false");
    assert.equal((await tell("withdraw")).trim(), "nobody");
    await untilReached(pair, owner);
  });

  test("the path checks resume after an exception in the handling of an answer", async () => {
    const owner = await untilReached(pair);
    await must(owner, throwIn("planCheck"));
    await untilStatus(
      owner,
      "the exception is reported",
      ({ findings }) => findPartFailure(findings, owner.name, "paths") !== undefined,
    );
    await must(owner, throwIn());
    assert.equal((await tell("withdraw")).trim(), "nobody");
    await untilReached(pair, owner);
  });

  /** Runs `work` while a client asks every 20 ms, and counts the requests that fail. */
  async function countFailed(work: () => Promise<unknown>): Promise<number> {
    const { client, layout } = pair.network;
    const request = `curl -fsm5 -o /dev/null ${layout.address} || echo failed`;
    // It ends with its input. A line could get lost in a `read` that times out at that moment.
    const script = `while read -rt 0.02; [ $? -gt 128 ]; do ${request}; done`;
    const asking = client.spawn("bash", ["--norc", "-c", script], {
      stdio: ["pipe", "pipe", "ignore"],
    });
    assert.ok(asking.stdout !== null);
    const said = readAll(asking.stdout);
    await work().finally(() => asking.stdin?.end());
    return (await said).split("failed").length - 1;
  }

  test("a refused move fails with the cause, a slow one waits, and no request fails", async () => {
    await untilCalm(pair.first);
    const owner = await untilReached(pair);
    const standby = pair.network.peerOf(owner);
    const move = `lbctl resource move virtual_ip ${standby.name}`;
    const failures = await countFailed(async () => {
      await tell("refuse?true");
      const { status, stderr } = await run(owner, move);
      assert.equal(status, 1);
      assert.match(stderr, /has not moved: .*403/);
      await untilReached(pair, owner);
      await tell("refuse?false");
      // Longer than a move could wait within the configured timeout of 20 s.
      await tell("delay?20000");
      await must(owner, move);
      assert.equal((await tell("delay?300")).trim(), standby.name);
    });
    assert.equal(failures, 0);
  });

  /** Replaces the address by a plain one, and an agent that moves it. */
  async function declarePath(): Promise<void> {
    const { first, network } = pair;
    if ((await statusOf(first)).resources.some(({ id }) => id === "provider")) return;
    const lines = [
      "lbctl resource delete virtual_ip --wait",
      "lbctl resource create provider ocf:lab:model meta moves-address=true --group service",
      `lbctl resource create virtual_ip IPaddr2 ip=${network.layout.address} --group service`,
      "lbctl status wait",
    ];
    await must(first, lines.join(" && "));
  }

  test("an address beside a declared path starts and moves with broken checks", async () => {
    const { hosts } = pair.lab;
    for (const host of hosts) await must(host, throwIn("stepPaths"));
    await declarePath();
    const owner = await untilReached(pair);
    await must(owner, `lbctl node standby ${owner.name} --wait`);
    await untilReached(pair, pair.network.peerOf(owner));
    for (const host of hosts) await must(host, throwIn());
    await must(owner, `lbctl node unstandby ${owner.name} --wait`);
  });

  test("with an agent that is declared a path, a crash fails over once the API works", async () => {
    const { first, network } = pair;
    await declarePath();
    await untilCalm(first);
    const owner = await untilReached(pair);
    const standby = network.peerOf(owner);
    assert.ok(!(await listUncovered(owner)).includes("host crash"));
    await tell("fail?true");
    await owner.crash();
    await untilStatus(standby, "it holds the address, and says what is missing", ({ findings }) =>
      findings.some(({ code, node }) => code === "path-unknown" && node === standby.name),
    );
    await tell("fail?false");
    await untilReached(pair, standby);
  });
});
