import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { ended, exampleEvents } from "../../../test/support/agent/example-events.ts";
import { finishRecord, NO_RECORD, type OutageFacts, summarize } from "./index.ts";

const FACTS: OutageFacts = {
  topLevelOf: (id) => ({ id, isClone: false }),
  activeNow: new Map([["vip", ["ip1"]]]),
  address: "vip",
  addresses: ["vip", "spare"],
  isMain: (id) => id === "vip",
};
const JOINED = 'ringChanged members="ip1 ip2" reason=joined';
/** The pair serves from second 10 on, and has a standby from second 20 on. */
const FORMED = [
  "1000 ip1 agentStarted",
  "2000 ip1 ringChanged members=ip1 reason=started",
  `10000 ip1 ${ended("start", "vip")}`,
  "15000 ip2 agentStarted",
  `20000 ip1 ${JOINED}`,
  `20000 ip2 ${JOINED}`,
  "20100 ip1 dcChanged",
  "20100 ip2 dcChanged",
];

/** The summary of seconds `from` to `until`, which both hosts have to agree on. */
function summaryOf(lines: readonly string[], from = 0, until = 1000) {
  const record = finishRecord(NO_RECORD, exampleEvents(...FORMED, ...lines), FACTS);
  const period = { fromWallMs: from * 1000, untilWallMs: until * 1000 };
  const [first, second] = ["ip1", "ip2"].map((localNode) =>
    summarize(record, period, { localNode, nowWallMs: 1_000_000 }),
  );
  assert.deepEqual(first, second);
  return first ?? assert.fail();
}

function meeting(atMs: number): readonly string[] {
  return [JOINED, "dcChanged"].flatMap((event, at) =>
    ["ip1", "ip2"].map((node) => `${atMs + at} ${node} ${event}`),
  );
}

const CRASH = [
  "105000 ip2 ringChanged members=ip2 reason=tokenLost silentForMs=5000 peer=ip1 peerHad=vip",
  `106000 ip2 ${ended("start", "vip")}`,
  "106200 ip2 connectionsReset count=20",
  "160000 ip1 agentStarted bootedMsAgo=10000",
  ...meeting(165_000),
];

suite("the summary of a period", () => {
  test("the time before the service was started is not recorded", () => {
    const { servedMs, unknownMs, outageMs, withoutStandbyMs } = summaryOf([]);
    assert.deepEqual(
      [servedMs, unknownMs, outageMs, withoutStandbyMs],
      [990_000, 10_000, 0, 10_000],
    );
  });

  test("a crash has its length, its cause and its connections, and leaves no standby", () => {
    const { outages, ...totals } = summaryOf(CRASH, 50);
    assert.deepEqual(totals, {
      ...{ servedMs: 944_000, outageMs: 6000, unknownMs: 0, plannedMs: 0, partialMs: 0 },
      ...{ withoutStandbyMs: 60_000, outageCount: 1, failedRequests: 0, resetConnections: 20 },
    });
    assert.deepEqual(
      outages.map(({ cause, resetConnections, failedRequests }) => [
        cause,
        resetConnections,
        failedRequests,
      ]),
      [["ip1 crashed or lost power; its open connections were lost", 20, null]],
    );
  });

  test("an outage counts with the part that lies in the period", () => {
    const parts = [summaryOf(CRASH, 0, 102), summaryOf(CRASH, 102, 103), summaryOf(CRASH, 107)];
    assert.deepEqual(
      parts.map(({ outageMs }) => outageMs),
      [2000, 1000, 0],
    );
  });

  for (const [name, mark, unknownMs] of [
    ["their last event", "", 469_900],
    ["their last sign of life", "formerAliveMsAgo=200000", 190_000],
  ] as const) {
    test(`after a power cut of both hosts, the time since ${name} is not recorded`, () => {
      const { outageMs, ...rest } = summaryOf(
        [
          "499000 ip1 linkChanged nic=lo isUp=true",
          `500000 ip1 agentStarted bootedMsAgo=10000 ${mark}`,
          "500000 ip2 agentStarted bootedMsAgo=10000",
          ...meeting(502_000),
          `503000 ip1 ${ended("monitor", "vip", 'outcome="exited 7"')}`,
          `504000 ip1 ${ended("start", "vip")}`,
        ],
        15,
      );
      assert.deepEqual([outageMs, rest.unknownMs], [14_000, unknownMs]);
    });
  }

  test("a host that has booted alone knows nothing of the clients", () => {
    const events = exampleEvents(...FORMED, "500000 ip2 agentStarted bootedMsAgo=9");
    const period = { fromWallMs: 100_000, untilWallMs: 900_000 };
    const asked = { localNode: "ip2", nowWallMs: 900_000 };
    assert.equal(summarize(finishRecord(NO_RECORD, events, FACTS), period, asked).servedMs, 0);
  });

  test("a standby that is switched off or not ready is none", () => {
    const lines = [
      "100000 ip1 cibCommitted standby=ip2",
      "130000 ip1 cibCommitted standby=-",
      "200000 ip2 standbyJudged isReady=false",
      "207000 ip2 standbyJudged isReady=true",
    ];
    assert.equal(summaryOf(lines, 50).withoutStandbyMs, 37_000);
  });

  test("a stop by command is a planned outage, unless it is that of a spare address", () => {
    const stop = (id: string) => [
      `100000 ip1 cibCommitted by=root command="lbctl resource disable ${id}"`,
      `100001 ip1 transitionStarted decisions="stop ${id}" cause=configuration`,
      `100100 ip1 ${ended("stop", id)}`,
      `130000 ip1 ${ended("start", id)}`,
    ];
    const { outageMs, plannedMs } = summaryOf(stop("vip"));
    assert.deepEqual([outageMs, plannedMs, summaryOf(stop("spare")).outageMs], [30_000, 30_000, 0]);
  });

  test("errors count once, and so do the connections that a drain has cut", () => {
    const { outages, failedRequests, resetConnections, partialMs } = summaryOf([
      "104000 ip1 clientConditionChanged condition=partial failedMsAgo=4000 failedRequests=7",
      "160000 ip1 clientConditionChanged before=partial failedRequests=190",
      "300000 ip1 drainEnded cut=3",
      "300500 ip2 connectionsReset count=3",
    ]);
    assert.deepEqual(
      [outages[0]?.failedRequests, failedRequests, resetConnections, partialMs],
      [197, 197, 3, 60_000],
    );
  });
});
