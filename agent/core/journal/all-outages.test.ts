import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { ended, exampleEvents } from "../../../test/support/agent/example-events.ts";
import { findAllOutages, findOutages, listFailovers, type OutageFacts } from "./index.ts";

const FACTS: OutageFacts = {
  topLevelOf: (id) => ({ id, isClone: false }),
  activeNow: new Map([["vip", ["ip1"]]]),
  address: "vip",
  addresses: ["vip"],
  nics: new Map([["vip", "eth0"]]),
};

/** Of each interruption: the code of its cause, and its bounds. */
function found(...lines: readonly string[]) {
  const events = exampleEvents(...lines);
  return listFailovers(events, findAllOutages(events, FACTS)).map((one) => [
    one.chain[0]?.code,
    one.fromWallMs,
    one.untilWallMs,
  ]);
}

const LOST = "ringChanged reason=tokenLost silentForMs=5000 peer=ip1 peerHad=vip";
const PARTIAL = "clientConditionChanged condition=partial before=fine node=ip1 failedMsAgo=4000";
const FINE = "clientConditionChanged condition=fine before=partial";

suite("outages in which nothing has moved", () => {
  test("the pause of the host that has the address is one, and that of the standby is none", () => {
    const pauses = [
      `15000 ip2 ${LOST}`,
      "22000 ip1 paused gapMs=12000",
      "60000 ip2 paused gapMs=9000",
    ];
    assert.deepEqual(found(...pauses), [["paused", 10_000, 22_000]]);
  });

  test("an agent that hangs alone, or a host that stalls for a moment, has cost nothing", () => {
    const stalls = ["22000 ip1 paused gapMs=12000 isAgentAlone=true", "30000 ip1 paused gapMs=300"];
    assert.deepEqual(found(...stalls), []);
  });

  test("a pause ends with the takeover, and counts once", () => {
    const lines = [`15000 ip2 ${LOST}`, `15100 ip2 ${ended("start", "vip")}`];
    assert.deepEqual(found(...lines, "22000 ip1 paused gapMs=12000"), [
      ["ringChanged", 10_000, 15_100],
    ]);
  });

  test("a dead link is one only below the address", () => {
    const flap = (node: string, nic: string, atMs: number) =>
      [false, true].map(
        (isUp) => `${atMs + 9000 * +isUp} ${node} linkChanged nic=${nic} isUp=${isUp}`,
      );
    const lines = [
      flap("ip1", "eth0", 1000),
      flap("ip1", "eth1", 20_000),
      flap("ip2", "eth0", 40_000),
    ];
    assert.deepEqual(found(...lines.flat()), [["linkChanged", 1000, 10_000]]);
  });

  test("a cut is one if the steady clients of the host that has the address stay away", () => {
    const cut = (node: string, more: string) =>
      found(
        `15000 ${node} ringChanged reason=tokenLost silentForMs=5000`,
        `22000 ${node} ringChanged reason=joined ${more}`,
      );
    const cuts = [
      cut("ip1", "missedClients=true"),
      cut("ip1", ""),
      cut("ip2", "missedClients=true"),
    ];
    assert.deepEqual(cuts, [[["ringChanged", 10_000, 22_000]], [], []]);
  });

  test("errors for a large share of the clients are one, from the first to the last", () => {
    const lines = [`14000 ip1 ${PARTIAL}`, `70000 ip1 ${FINE}`];
    assert.deepEqual(found(...lines), [["clientConditionChanged", 10_000, 70_000]]);
    assert.deepEqual(found(`14000 ip1 ${PARTIAL}`), [["clientConditionChanged", 10_000, null]]);
  });

  test("agents that restart leave no such outage open, and a later one does not prolong it", () => {
    const lines = [`14000 ip1 ${PARTIAL}`, "20000 ip1 ringChanged members=ip1 reason=goodbye"];
    assert.deepEqual(found(...lines, `500000 ip1 ${PARTIAL}`, `510000 ip1 ${FINE}`), [
      ["clientConditionChanged", 10_000, 20_000],
      ["clientConditionChanged", 496_000, 510_000],
    ]);
  });

  test("a crash during such errors stays an outage of its own", () => {
    const crash = [`55000 ip2 ${LOST}`, `55100 ip2 ${ended("start", "vip")}`];
    assert.deepEqual(found(`14000 ip1 ${PARTIAL}`, ...crash, `90000 ip2 ${FINE}`), [
      ["clientConditionChanged", 10_000, 50_000],
      ["ringChanged", 50_000, 55_100],
      ["clientConditionChanged", 55_100, 90_000],
    ]);
  });

  test("mail, which has other messages for them, finds neither", () => {
    const events = exampleEvents(`14000 ip1 ${PARTIAL}`, "42000 ip1 paused gapMs=12000");
    assert.deepEqual(findOutages(events, FACTS), []);
  });
});

suite("a short cut that moves the address", () => {
  const cut = (metAtMs: number, more = "") =>
    found(
      "10000 ip2 ringChanged reason=tokenLost silentForMs=1600 peer=ip1 peerHad=vip",
      `10100 ip2 ${ended("start", "vip")}`,
      "10500 ip1 ringChanged reason=tokenLost silentForMs=2100 peer=ip2",
      `${metAtMs} ip1 ringChanged members="ip1 ip2" reason=joined hasClients=true ${more}`,
    );

  test("stays on record, unless the old host is seen to have kept its clients", () => {
    const kept = [["ringChanged", 8400, 10_100]];
    assert.deepEqual(
      [cut(10_600), cut(20_000, "missedClients=true"), cut(20_000)],
      [kept, kept, []],
    );
  });
});
