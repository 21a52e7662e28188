import assert from "node:assert/strict";
import { suite, test } from "mocha";

import {
  CRASH_AND_KILL,
  ended,
  exampleEvents,
} from "../../../test/support/agent/example-events.ts";
import { findCauses, findFailover, findOutages, listMissed } from "./index.ts";

const EVENTS = exampleEvents(...CRASH_AND_KILL);
const OUTAGES = findOutages(EVENTS, {
  topLevelOf: (id) => ({ id, isClone: false }),
  activeNow: new Map(),
});

suite("an interruption with its reason", () => {
  test("the last one, or the one before a moment, from its first cause on", () => {
    const codes = (atMs?: number) =>
      findFailover(EVENTS, OUTAGES, atMs)?.chain.map(({ code }) => code);
    const plan = ["transitionStarted", "operationFinished"];
    assert.deepEqual(codes(), ["operationFinished", ...plan]);
    const takeover = ["ringChanged", "takeoverAllowed", ...plan, "operationFinished"];
    assert.deepEqual(codes(60_000), takeover);
    assert.equal(codes(500), undefined);
  });

  test("two that follow one another within seconds are two, each with its own reason", () => {
    const events = exampleEvents(
      `1000 ip1 ${ended("monitor/9", "web", 'outcome="exited 7" lastGoodMsAgo=5')}`,
      "1001 ip1 transitionStarted decisions=recover",
      `1100 ip1 ${ended("start", "web")}`,
      '2800 ip1 cibCommitted by="root via lbctl on ip1"',
      "2801 ip1 transitionStarted decisions=restart",
      `2900 ip1 ${ended("stop", "web", "ranForMs=50")}`,
      `3000 ip1 ${ended("start", "web")}`,
    );
    const topLevelOf = (id: string) => ({ id, isClone: false });
    const outages = findOutages(events, { topLevelOf, activeNow: new Map() });
    const found = findFailover(events, outages);
    assert.deepEqual([found?.fromWallMs, found?.chain[0]?.code], [2850, "cibCommitted"]);
  });

  test("a failure that is found long after a move is not part of it", () => {
    const events = exampleEvents(
      '900 ip1 cibCommitted by="root via lbctl on ip1"',
      "901 ip1 transitionStarted decisions=move",
      `1000 ip1 ${ended("stop", "web", "ranForMs=50")}`,
      `1100 ip2 ${ended("start", "web")}`,
      `31100 ip2 ${ended("monitor/9", "web", 'outcome="exited 1" lastGoodMsAgo=29990')}`,
      "31101 ip1 transitionStarted decisions=recover",
      `31200 ip2 ${ended("start", "web")}`,
    );
    const topLevelOf = (id: string) => ({ id, isClone: false });
    const outages = findOutages(events, { topLevelOf, activeNow: new Map() });
    const found = findFailover(events, outages);
    assert.deepEqual([found?.fromWallMs, found?.chain[0]?.id], [1110, "ip2-31100"]);
  });

  test("a command is no cause of a failure after it, nor of what comes much later", () => {
    const causes = findCauses(EVENTS);
    assert.equal(causes.get("ip1-20000"), undefined);
    assert.equal(causes.get("ip1-90280"), undefined);
    assert.equal(causes.get("ip1-90320"), "ip1-90280");
  });

  test("a failure that the clock of the other node dates a moment later is still the cause", () => {
    const failure =
      '1003 ip2 operationFinished resource=web operation=monitor intervalMs=9 outcome="exited 7"';
    const events = exampleEvents("1000 ip1 transitionStarted decisions=move", failure);
    assert.equal(findCauses(events).get("ip1-1000"), "ip2-1003");
  });

  /** The codes of what led to the last interruption, and what clients missed. */
  function lastOf(...lines: readonly string[]) {
    const events = exampleEvents(...lines);
    const topLevelOf = (id: string) => ({ id, isClone: false });
    const outages = findOutages(events, { topLevelOf, activeNow: new Map() });
    const found = findFailover(events, outages);
    const codes = found?.chain.map(({ code }) => code);
    return { codes, missed: found && listMissed(found), fromWallMs: found?.fromWallMs };
  }

  const earlierPlan = [
    `1000 ip2 ${ended("monitor/9", "other", 'outcome="exited 7" lastGoodMsAgo=5')}`,
    '1001 ip2 transitionStarted decisions="recover other"',
    `1100 ip2 ${ended("start", "other")}`,
    "1101 ip2 transitionFinished",
  ];

  test("an agent that ended is the cause, and no plan that was carried out before", () => {
    const found = lastOf(
      ...earlierPlan,
      '8000 ip2 ringChanged members=ip2 reason=peerUnwell peer=ip1 peerHad="web vip"',
      "90000 ip1 agentStarted",
      `90100 ip1 ${ended("monitor", "web")}`,
      `90200 ip1 ${ended("monitor", "vip", 'outcome="exited 7"')}`,
      '90300 ip1 ringChanged members="ip1 ip2" reason=joined',
      "90301 ip2 transitionStarted decisions=start",
      `90400 ip1 ${ended("start", "vip")}`,
    );
    assert.equal(found.codes?.[0], "ringChanged");
    assert.deepEqual([found.fromWallMs, found.missed], [8000, ["vip"]]);
  });

  test("a link that is down is the cause of what its node gives up", () => {
    const found = lastOf(
      `900 ip1 ${ended("start", "vip")}`,
      ...earlierPlan,
      "7000 ip1 linkChanged nic=eth0 isUp=false",
      "8000 ip1 ringChanged members=ip1 reason=tokenLost silentForMs=1000 peer=ip2",
      "8001 ip1 resourcesDropped resources=vip",
      `8010 ip1 ${ended("stop", "vip", "ranForMs=5")}`,
    );
    const codes = ["linkChanged", "ringChanged", "resourcesDropped", "operationFinished"];
    assert.deepEqual(found.codes, codes);
  });

  test("what is back is missed no longer, and a start that failed says why the rest is not", () => {
    const found = lastOf(
      `1000 ip1 ${ended("monitor/9", "web", 'outcome="exited 7" lastGoodMsAgo=5')}`,
      "1001 ip1 transitionStarted decisions=move",
      `1010 ip1 ${ended("stop", "vip", "ranForMs=5")}`,
      `1040 ip2 ${ended("start", "vip")}`,
      `1400 ip2 ${ended("start", "web", 'outcome="exited 5"')}`,
    );
    assert.deepEqual(found.missed, ["web"]);
    assert.equal(found.codes?.length, 5);
  });

  test("a crash is the cause, whatever was typed to end the outage", () => {
    const found = lastOf(
      '1000 ip2 ringChanged members=ip2 reason=tokenLost silentForMs=500 peer=ip1 peerHad="vip"',
      '9000 ip2 cibCommitted by="root via lbctl on ip2" command="lbctl node unstandby ip2"',
      "9001 ip2 transitionStarted decisions=start",
      `9100 ip2 ${ended("start", "vip")}`,
    );
    assert.deepEqual(found.codes?.slice(0, 2), ["ringChanged", "cibCommitted"]);
  });

  test("an agent that starts alone has interrupted nothing", () => {
    const found = lastOf(
      `900 ip1 ${ended("start", "vip")}`,
      "90000 ip1 ringChanged members=ip1 reason=started",
      `90100 ip1 ${ended("monitor", "vip", 'outcome="exited 7"')}`,
      "92000 ip1 takeoverAllowed peer=ip2",
      "92001 ip1 transitionStarted decisions=start",
      `92100 ip1 ${ended("start", "vip")}`,
    );
    assert.deepEqual(found.codes?.slice(0, 2), ["operationFinished", "takeoverAllowed"]);
  });

  test("a stop that is over is no cause of a crash right after it", () => {
    const found = lastOf(
      '1000 ip2 commandGiven by=root command="lbctl cluster stop"',
      "1400 ip2 stopping",
      "1450 ip1 ringChanged members=ip1 reason=goodbye peer=ip2",
      '2000 ip1 ringChanged members="ip1 ip2" reason=joined',
      '4000 ip1 ringChanged members=ip1 reason=tokenLost silentForMs=1000 peer=ip2 peerHad="vip"',
      `4100 ip1 ${ended("start", "vip")}`,
    );
    assert.equal(found.codes?.[0], "ringChanged");
  });

  test("a link that is down after a loss is why a node gives up what it holds", () => {
    const found = lastOf(
      `900 ip1 ${ended("start", "vip")}`,
      "4000 ip1 ringChanged members=ip1 reason=tokenLost silentForMs=1000 peer=ip2",
      "7000 ip1 linkChanged nic=eth0 isUp=false",
      "8001 ip1 resourcesDropped resources=vip",
      `8010 ip1 ${ended("stop", "vip", "ranForMs=5")}`,
    );
    assert.equal(found.codes?.[0], "linkChanged");
  });
});
