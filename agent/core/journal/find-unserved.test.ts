import assert from "node:assert/strict";
import { suite, test } from "mocha";

import { ended, exampleEvents } from "../../../test/support/agent/example-events.ts";
import { findOutages, listFailovers, type OutageFacts, renderLength } from "./index.ts";

const FACTS: OutageFacts = {
  topLevelOf: (id) => ({ id, isClone: id === "copies" }),
  activeNow: new Map([["vip", ["ip1"]]]),
  address: "vip",
};

/** Of each interruption: its first cause, its bounds, and the time that is unsure. */
function interruptionsOf(...lines: readonly string[]) {
  const events = exampleEvents(...lines);
  return listFailovers(events, findOutages(events, FACTS)).map((one) => {
    return [one.chain[0]?.id, one.fromWallMs, one.untilWallMs, one.unsureMs];
  });
}

function unserved(atMs: number, fault = "cause=page outcome=serverError"): string {
  return `${atMs} ip2 clientsUnserved node=ip1 ${fault} failedMsAgo=1000 servedMsAgo=2500`;
}

const SERVED = "14000 ip2 clientsServed node=ip2 servedMsAgo=0";

suite("outages that the service watch sees", () => {
  for (const [name, fault, fromMs, unsureMs] of [
    ["an error", "cause=page outcome=serverError", 7500, 2000],
    ["silence, which TCP bridges for a second", "cause=wayIn outcome=noAnswer", 7500, 3000],
    ["a question that is asked only in doubt", "cause=clients outcome=dropped", 6000, 4500],
    ["lost packets, which spare some clients", "cause=gateway outcome=lossy", 6000, 8000],
  ] as const) {
    test(`from the last good answer until clients are served: ${name}`, () => {
      const found = interruptionsOf(unserved(10_000, fault), SERVED);
      assert.deepEqual(found, [["ip2-10000", fromMs, 14_000, unsureMs]]);
    });
  }

  test("it is open until its end is told, and ends with the first good answer", () => {
    assert.equal(interruptionsOf(unserved(10_000))[0]?.[2], null);
    const served = "50000 ip2 clientsServed node=ip1 servedMsAgo=1200";
    assert.equal(interruptionsOf(unserved(10_000), served)[0]?.[2], 48_800);
  });

  test("a second cause that began meanwhile belongs to it; a later one does not", () => {
    const over = "10500 ip2 clientsServed node=ip1";
    assert.equal(interruptionsOf(unserved(10_000), over, unserved(11_000), SERVED).length, 1);
    assert.deepEqual(interruptionsOf(unserved(10_000), over, unserved(12_500), SERVED)[1], [
      "ip2-12500",
      10_500,
      14_000,
      1500,
    ]);
  });

  test("agents that restart leave none open, and those that go on tell its end", () => {
    const lines = [unserved(10_000), "12000 ip2 ringChanged members=ip2 reason=goodbye"];
    assert.equal(interruptionsOf(...lines)[0]?.[2], 12_000);
    assert.equal(interruptionsOf(...lines, SERVED)[0]?.[2], 14_000);
  });
});

suite("an outage has its own cause", () => {
  test("not a repair that falls into its unsure beginning", () => {
    const repair = "8000 ip1 operationRepaired resource=vip operation=monitor intervalMs=30000";
    const found = interruptionsOf(
      `${repair} outcome="exited 0" lastGoodMsAgo=60`,
      unserved(10_000),
    );
    assert.deepEqual(
      found.map(([cause]) => cause),
      ["ip1-8000", "ip2-10000"],
    );
  });

  test("not the cause of a plan that was under way", () => {
    const found = interruptionsOf(
      '1000 ip1 commandGiven command="lbctl resource cleanup"',
      "1100 ip1 transitionStarted",
      `1500 ip1 ${ended("monitor/30000", "vip", 'outcome="exited 7" lastGoodMsAgo=100')}`,
      `1700 ip1 ${ended("start", "vip")}`,
    );
    assert.deepEqual(found, [["ip1-1500", 1400, 1700, 0]]);
  });

  test("not an outage before a move that had another reason", () => {
    const later = ["60000 ip2 serviceLeaves node=ip1", "60010 ip2 transitionStarted"];
    const found = interruptionsOf(
      unserved(10_000),
      SERVED,
      ...later,
      `60200 ip1 ${ended("stop", "vip")}`,
    );
    assert.equal(found[1]?.[0], "ip2-60000");
  });
});

suite("a failure that the watch notices before the monitor does", () => {
  const closed = unserved(10_000, "cause=wayIn outcome=noAnswer");
  const hang = [
    "10500 ip1 serverSlow resource=web forMs=3000",
    `12000 ip1 ${ended("monitor/30000", "web", 'outcome="exited 1" lastGoodMsAgo=11000')}`,
    `12100 ip1 ${ended("stop", "web")}`,
    `12300 ip1 ${ended("start", "web")}`,
  ];
  const servedAt = (atMs: number) => `${atMs} ip2 clientsServed node=ip1 servedMsAgo=0`;

  test("is one outage, which the failure has caused", () => {
    const found = interruptionsOf(closed, ...hang, servedAt(13_000));
    assert.deepEqual(found, [["ip1-12000", 7500, 12_300, 0]]);
  });

  test("has surely begun once the watch has seen it", () => {
    const found = interruptionsOf(closed, ...hang.slice(1), servedAt(13_000));
    assert.deepEqual(found, [["ip1-12000", 1000, 12_300, 9500]]);
  });

  test("does not explain a fault that outlasts the restart", () => {
    assert.deepEqual(interruptionsOf(closed, ...hang)[0]?.slice(0, 3), ["ip2-10000", 7500, null]);
    const found = interruptionsOf(closed, ...hang, servedAt(30_000));
    assert.deepEqual(found[0]?.slice(0, 3), ["ip2-10000", 7500, 30_000]);
  });

  test("nor a later one, while the resource stays down", () => {
    const events = exampleEvents(...hang.slice(0, 3), unserved(60_000), servedAt(63_000));
    assert.deepEqual(
      findOutages(events, FACTS).map(({ shownBy }) => shownBy),
      ["ip1-12000", "ip2-60000"],
    );
  });

  test("nor one that had ended before, nor one of the other host", () => {
    const over = interruptionsOf(closed, servedAt(10_800), ...hang.slice(1));
    assert.deepEqual(
      over.map(([cause]) => cause),
      ["ip2-10000", "ip1-12000"],
    );
    const there = closed.replace("node=ip1", "node=ip2");
    assert.equal(interruptionsOf(there, ...hang, servedAt(13_000))[0]?.[0], "ip2-10000");
  });
});

suite("a beginning that is not known gives a range", () => {
  test("an address that lapsed at some time while its agent restarted", () => {
    const found = interruptionsOf(
      "1000 ip2 ringChanged members=ip2 reason=goodbye peer=ip1 peerHad=vip",
      '10000 ip2 ringChanged members="ip1 ip2" reason=joined',
      `11100 ip1 ${ended("monitor/0", "vip", 'outcome="exited 7"')}`,
      `12000 ip1 ${ended("start", "vip")}`,
    );
    assert.deepEqual(found, [["ip2-1000", 1000, 12_000, 10_000]]);
  });

  test("a lost node may have served while the takeover was held back", () => {
    const found = interruptionsOf(
      "2000 ip2 ringChanged members=ip2 reason=tokenLost silentForMs=1000 peer=ip1 peerHad=vip",
      "3000 ip2 takeoverWithheld peer=ip1 isOver=false",
      "18000 ip2 takeoverAllowed peer=ip1",
      `18200 ip2 ${ended("start", "vip")}`,
    );
    assert.deepEqual(found, [["ip2-2000", 1000, 18_200, 17_000]]);
  });

  for (const [mostMs, unsureMs, words] of [
    [11_000, 10_000, "between 1.0 s and 11 s"],
    [3200, 3200, "up to 3.2 s"],
    [1200, 400, "1.2 s"],
    [42_000, 3000, "42 s"],
  ] as const) {
    test(`${unsureMs} ms unsure of ${mostMs}: ${words}`, () => {
      assert.equal(renderLength(mostMs, unsureMs), words);
    });
  }
});
