import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { ended, exampleEvents } from "../../../test/support/agent/example-events.ts";
import { findFailover } from "./find-failover.ts";
import { findOutages, type OutageFacts } from "./find-outages.ts";
import { describeConnections, describeFate } from "./lost-host.ts";

const FACTS: OutageFacts = {
  topLevelOf: (id) => ({ id, isClone: false }),
  activeNow: new Map([["vip", ["ip2"]]]),
  address: "vip",
  addresses: ["vip"],
};
const TAKEOVER = [
  "21500 ip2 ringChanged reason=tokenLost silentForMs=1500 peer=ip1 peerHad=vip",
  "21501 ip2 takeoverAllowed peer=ip1 forwardsOld=true",
  `21520 ip2 ${ended("start", "vip", "ranForMs=12")}`,
];
const meeting = (atMs: number) => [
  `${atMs} ip1 ringChanged members="ip1 ip2" reason=joined`,
  `${atMs + 1} ip2 ringChanged members="ip1 ip2" reason=joined`,
  `${atMs + 2} ip1 dcChanged dc=ip2`,
];
const resume = (atMs: number) => [
  `${atMs} ip1 paused gapMs=${atMs - 20_000} isAgentAlone=false`,
  `${atMs + 1} ip1 ringChanged reason=evicted peer=ip2`,
  `${atMs + 2} ip1 resourcesDropped resources=vip`,
  `${atMs + 4} ip1 ${ended("stop", "vip", "ranForMs=1")}`,
  ...meeting(atMs + 10),
];

function failoverOf(lines: readonly string[]) {
  const events = exampleEvents(...lines);
  return findFailover(events, findOutages(events, FACTS)) ?? assert.fail("no failover");
}

function tell(lines: readonly string[], nowMs = 90_000): readonly (string | null)[] {
  const lost = failoverOf([...TAKEOVER, ...lines]).lostHost ?? assert.fail("no lost host");
  return [describeFate(lost), describeConnections(lost, nowMs)];
}

suite("what became of a host that was taken over", () => {
  const LOST = "its open connections were lost";
  const DRAINS = [...resume(22_500), "22600 ip1 drainBegun connections=56 followsTakeover=true"];
  const rows = [
    ["a short pause", DRAINS, "ip1 was paused for 2.5 s", "its 56 open connections were kept"],
    [
      "a drain that cuts some",
      [...DRAINS, "80000 ip1 drainEnded reason=timeout cut=3"],
      "ip1 was paused for 2.5 s",
      "its 56 open connections were kept, and the end of the drain cut 3",
    ],
    ["a drain that is about to begin", resume(22_500), "ip1 was paused for 2.5 s", null],
    [
      "a drain that has not begun",
      [...resume(22_500), "60000 ip2 transitionFinished"],
      "ip1 was paused for 2.5 s",
      LOST,
    ],
    ["a long pause", resume(32_000), "ip1 was paused for 12 s", LOST],
    [
      "a drain of a later move",
      [...resume(32_000), "35000 ip1 drainBegun connections=9"],
      "ip1 was paused for 12 s",
      LOST,
    ],
    [
      "a boot",
      ["60000 ip1 agentStarted bootedMsAgo=9000", ...meeting(61_000)],
      "ip1 crashed or lost power",
      LOST,
    ],
    [
      "new processes without a boot",
      ["60000 ip1 agentStarted bootedMsAgo=900000", ...meeting(61_000)],
      null,
      LOST,
    ],
    [
      "a cut",
      [
        "22100 ip1 ringChanged reason=tokenLost silentForMs=2100 peer=ip2",
        ...meeting(30_000),
        "30003 ip1 resourcesDropped resources=vip",
        `30010 ip1 ${ended("stop", "vip", "ranForMs=1")}`,
      ],
      "ip1 was unreachable, but did not crash",
      LOST,
    ],
    ["no return", [], null, LOST],
  ] as const;
  for (const [name, lines, fate, connections] of rows) {
    test(name, () => assert.deepEqual(tell(lines), [fate, connections]));
  }

  test("the connections are not given up while the host may still come back for them", () => {
    assert.deepEqual(tell([], 22_500), [null, null]);
  });
});

suite("an outage in which the standby was paused too", () => {
  const WAKES = [
    "32000 ip2 paused gapMs=12000 isAgentAlone=false",
    "32001 ip2 ringChanged reason=peerTimedOut peer=ip1 peerHad=vip",
    "32100 ip2 ringChanged reason=evicted peer=ip1 peerHad=vip",
    `33000 ip2 ${ended("start", "vip", "ranForMs=12")}`,
  ];
  const spanOf = (...lines: string[]) => {
    const { fromWallMs, untilWallMs, unsureMs } = failoverOf([...WAKES, ...lines]);
    return [fromWallMs, fromWallMs + unsureMs, untilWallMs];
  };

  test("may have begun at any moment of that pause", () => {
    assert.deepEqual(spanOf(), [20_000, 32_100, 33_000]);
    assert.deepEqual(spanOf("60000 ip1 agentStarted bootedMsAgo=9000"), [20_000, 32_100, 33_000]);
  });

  test("begins with the pause of the active host, once that is known", () => {
    const paused = "35000 ip1 paused gapMs=10000 isAgentAlone=false";
    assert.deepEqual(spanOf(paused), [25_000, 28_500, 33_000]);
    assert.equal(failoverOf([...WAKES, paused]).chain[0]?.id, "ip1-35000");
  });

  test("has that pause as its cause, also if the address is repaired in place", () => {
    const { chain, fromWallMs } = failoverOf([
      "50000 ip2 paused gapMs=40000 isAgentAlone=false",
      "50010 ip2 leaseLost",
      "50650 ip2 operationRepaired resource=vip operation=monitor intervalMs=30000 " +
        'outcome="exited 0" ranForMs=670 lastGoodMsAgo=640',
    ]);
    assert.deepEqual([fromWallMs, chain[0]?.code], [10_000, "paused"]);
  });
});
