import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { ended, exampleEvents } from "../../test/support/agent/example-events.ts";
import { finishRecord, NO_RECORD, type OutageFacts, summarize } from "../core/journal/index.ts";
import { type ClusterEvent, eventNumber } from "../core/model/index.ts";
import { RecordReader } from "./read-record.ts";

const FACTS: OutageFacts = {
  topLevelOf: (id) => ({ id, isClone: false }),
  activeNow: new Map([["vip", ["ip1"]]]),
  address: "vip",
  addresses: ["vip"],
};
const PERIOD = { fromWallMs: 0, untilWallMs: 1_000_000_000 };

/** A reader of a journal that has these events, and whatever is added to them. */
function openReader(events: readonly ClusterEvent[], local = "ip1"): RecordReader {
  const read = async (node: string, { after, countMax }: { after: number; countMax: number }) => {
    const later = events.filter((one) => one.node === node && eventNumber(one) > after);
    return { events: later.slice(0, countMax), hasMore: later.length > countMax };
  };
  return new RecordReader({ read }, [local, local === "ip1" ? "ip2" : "ip1"], () => ({
    facts: FACTS,
    key: "",
  }));
}

/** The hosts crash in turn, each 100 s. */
function crashes(count: number): readonly string[] {
  return Array.from({ length: count }, (_, turn) => {
    const [lost, other] = turn % 2 === 0 ? ["ip1", "ip2"] : ["ip2", "ip1"];
    const at = (ms: number): number => 100_000 * (turn + 1) + ms;
    return [
      `${at(0)} ${other} ringChanged reason=tokenLost silentForMs=2000 peer=${lost} peerHad=vip`,
      `${at(100)} ${other} ${ended("start", "vip")}`,
      `${at(200)} ${other} connectionsReset count=2`,
      `${at(30_000)} ${lost} agentStarted bootedMsAgo=9000`,
      `${at(31_000)} ${lost} ringChanged members="ip1 ip2" reason=joined`,
      `${at(31_001)} ${other} ringChanged members="ip1 ip2" reason=joined`,
      `${at(31_100)} ${lost} dcChanged`,
      `${at(32_000)} ${lost} ${ended("monitor", "vip", 'outcome="exited 7"')}`,
    ];
  }).flat();
}

function details(node: string, fromMs: number, count: number): readonly string[] {
  return Array.from({ length: count }, (_, at) => `${fromMs + at} ${node} attributeChanged`);
}

suite("the record of a long journal", () => {
  test("windows give the same summary as one reading of all events", async () => {
    const events = exampleEvents(...crashes(1200));
    const asked = { localNode: "ip1", nowWallMs: Date.now() };
    const { outages, ...whole } = summarize(finishRecord(NO_RECORD, events, FACTS), PERIOD, asked);
    const reader = openReader(events);
    const pages = [0, 500, 1000].map((skip) => reader.summary({ ...PERIOD, skip }));
    const listed = (await Promise.all(pages)).flatMap((page) => page.outages);
    assert.deepEqual({ ...(await pages[0]), outages: listed }, { ...whole, outages });
    assert.deepEqual([whole.outageCount, whole.resetConnections], [1200, 2400]);
  });

  test("an outage that outlasts several windows is whole, and so is a later pause", async () => {
    const events = exampleEvents(
      `1100 ip1 ${ended("stop", "vip")}`,
      ...details("ip1", 2000, 7000),
      `50000 ip2 ${ended("start", "vip")}`,
      ...details("ip2", 60_000, 3000),
      "90000 ip2 paused gapMs=12000",
      ...details("ip2", 100_000, 3000),
    );
    const { outages } = await openReader(events).summary({ ...PERIOD, skip: 0 });
    assert.deepEqual(
      outages.map(({ outageMs }) => outageMs),
      [49_000, 12_000],
    );
  });

  test("both hosts give the same summary after a clock has been set", async () => {
    const events = exampleEvents(...crashes(4)).map((one) => {
      const isAhead = one.node === "ip2" && one.atWallMs < 300_000;
      return isAhead ? { ...one, atMonotonicMs: one.atMonotonicMs - 5000 } : one;
    });
    const [first, second] = await Promise.all(
      ["ip1", "ip2"].map((node) => openReader(events, node).summary({ ...PERIOD, skip: 0 })),
    );
    assert.deepEqual(first, second);
  });

  test("late events of the peer correct the summary, and lower no counter", async () => {
    const events = [
      ...exampleEvents(
        "10000 ip1 ringChanged reason=tokenLost silentForMs=1000 peer=ip2 peerHad=vip",
        `10100 ip1 ${ended("start", "vip")}`,
        ...details("ip1", 30_000, 3000),
      ),
    ];
    const reader = openReader(events);
    assert.equal((await reader.totals()).outageCount, 1);
    events.push(
      ...exampleEvents(
        "10000 ip2 ringChanged reason=tokenLost silentForMs=1000 peer=ip1",
        "20000 ip2 ringChanged reason=joined hasClients=true",
      ),
    );
    const { outageCount } = await reader.summary({ ...PERIOD, skip: 0 });
    assert.deepEqual([outageCount, (await reader.totals()).outageCount], [0, 1]);
  });
});
