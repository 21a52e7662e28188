import assert from "node:assert/strict";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import {
  type Host,
  killQuietly,
  MOCK_WATCHDOG,
  type MockWatchdogs,
  monotonicMs,
  openMockWatchdogs,
} from "../index.ts";
import {
  agentPid,
  formGuidePair,
  must,
  openPair,
  type Pair,
  refused,
  statusOf,
  stopBoth,
  untilQuiet,
  untilRuns,
  untilServedBy,
  untilServing,
  untilStatus,
  untilTrue,
} from "./pair.ts";
import { startEachTestSettled } from "./starting-state.ts";

const TIMEOUT_S = 5;
const WAIT_S = 12;

suite("pair: a host that cannot stop its resources resets itself", function () {
  this.timeout(400_000);
  let pair: Pair;
  let watchdogs: MockWatchdogs;

  suiteSetup(async () => {
    pair = await openPair();
    watchdogs = await openMockWatchdogs(pair.lab, TIMEOUT_S);
    await formGuidePair(pair);
  });
  startEachTestSettled(() => pair);
  suiteTeardown(async () => {
    await watchdogs?.close();
    await pair?.lab.close();
  });

  /** The host that was reset, which is the only one; it is off until `rejoin`. */
  async function untilReset(): Promise<{ readonly host: Host; readonly at: number }> {
    await untilTrue("a host is reset", () => watchdogs.resets.length > 0);
    const [reset, ...others] = watchdogs.resets.splice(0);
    assert.deepEqual(others, []);
    return reset ?? assert.fail("no host");
  }

  async function rejoin(host: Host): Promise<void> {
    await watchdogs.boot(host);
    await must(host, "lbctl cluster start");
    await untilQuiet(pair);
  }

  test("what cannot work is refused, or named before it is needed", async () => {
    const { first } = pair;
    await refused(first, "lbctl stonith watchdog enable device=/run/none/feed", {
      status: 2,
      says: ["/run/none/feed: does not exist on this host; expected a watchdog"],
    });
    await must(first, "lbctl property set stonith-enabled=true stonith-watchdog-timeout=12s");
    await untilStatus(first, "no watchdog is configured", ({ warnings }) =>
      warnings.some((line) => line.includes("cluster.yaml names no watchdog")),
    );
    await must(first, "lbctl property set stonith-enabled=false");
  });

  test("asked for on both hosts, it is shown with all that follows from it", async () => {
    await stopBoth(pair);
    for (const host of pair.lab.hosts) {
      await must(host, `lbctl stonith watchdog enable device=${MOCK_WATCHDOG}`);
    }
    await Promise.all(pair.lab.hosts.map((host) => must(host, "lbctl cluster start")));
    await must(pair.first, "lbctl property set stonith-enabled=true");
    await untilServing(pair);
    const isFed = (host: Host) =>
      untilStatus(host, "both watchdogs are fed", ({ watchdogs: found }) => {
        return found?.nodes.every(({ timeoutMs }) => timeoutMs === TIMEOUT_S * 1000) === true;
      });
    const status = await isFed(pair.second);
    assert.equal(status.watchdogs?.waitMs, WAIT_S * 1000);
    const stuck = status.coverage?.find(
      ({ failure }) => failure === "a resource cannot be stopped",
    );
    assert.deepEqual([stuck?.isCovered, stuck?.outageMs], [true, WAIT_S * 1000]);
    await isFed(pair.first);
    assert.match(
      await must(pair.first, "lbctl stonith watchdog"),
      /\* ip1: resets the host 5 s after .*\n.*\* ip2: .*\nA lost node is taken over after 12 s\n$/,
    );
  });

  test("a stop that fails: the host is reset, and the other one takes over in time", async () => {
    const active = await untilServing(pair);
    const standby = pair.lab.peerOf(active);
    const words = "ocf:pacemaker:Dummy op_sleep=2 op stop timeout=1s";
    await must(active, `lbctl resource create stuck ${words} --disabled`);
    await must(active, `lbctl constraint location stuck prefers ${active.name}`);
    await must(active, "lbctl resource enable stuck");
    await untilRuns(active, "stuck", active.name);
    const askedAt = monotonicMs();
    await must(standby, "lbctl resource disable stuck");
    await untilStatus(standby, "that the host resets", ({ findings }) =>
      findings.some(({ code }) => code === "host-resets"),
    );
    const { host, at } = await untilReset();
    assert.equal(host, active);
    await untilServedBy(pair, standby.name);
    const takenAt = monotonicMs();
    assert.ok(at < takenAt && takenAt - askedAt >= WAIT_S * 1000, `${askedAt} ${at} ${takenAt}`);
    const { fencings = [] } = await statusOf(standby);
    assert.deepEqual(
      fencings.map(({ target, isOk, by }) => [target, isOk, by]),
      [[active.name, true, ["watchdog"]]],
    );
    await must(standby, "lbctl resource delete stuck");
    await rejoin(host);
  });

  test("an agent that is gone for good: its host is reset", async () => {
    const active = await untilServing(pair);
    killQuietly(agentPid(active));
    const { host } = await untilReset();
    assert.equal(host, active);
    await untilServedBy(pair, pair.lab.peerOf(active).name);
    await rejoin(host);
  });

  test("a person can try it", async () => {
    const active = await untilServing(pair);
    const standby = pair.lab.peerOf(active);
    const said = await must(active, `lbctl stonith fence ${standby.name}`);
    assert.equal(said, `Node: ${standby.name} fenced\n`);
    const { host } = await untilReset();
    assert.equal(host, standby);
    await rejoin(host);
  });

  test("hosts whose nodes are stopped are not reset", async () => {
    await stopBoth(pair);
    // The mock of a host that is fed once, and after that, tells when they would have been.
    const later = await pair.first.run("sh", [
      "-c",
      `mkdir /run/later; ${process.cwd()}/packaging/lb-watchdog /run/later ${TIMEOUT_S} & ` +
        "until [ -s /run/later/timeout ]; do sleep 0.01; done; echo 1 >/run/later/feed; wait $!",
    ]);
    assert.equal(later.status, 1);
    assert.deepEqual(watchdogs.resets, []);
  });
});
