import assert from "node:assert/strict";
import { suite, test } from "mocha";

import { ended, exampleEvents } from "../../../test/support/agent/example-events.ts";
import { findOutages, type OutageFacts, wasCutOff } from "./index.ts";

const FACTS: OutageFacts = {
  topLevelOf: (id) => ({ id, isClone: false }),
  activeNow: new Map([["vip", ["ip2"]]]),
  address: "vip",
  addresses: ["vip"],
};

const LOSS = [
  "10000 ip1 ringChanged members=ip1 reason=tokenLost silentForMs=5000 peer=ip2",
  "10001 ip2 ringChanged members=ip2 reason=tokenLost silentForMs=5001 peer=ip1 peerHad=vip",
];
const TAKEOVER = [...LOSS, `10040 ip2 ${ended("start", "vip")}`];
const JOINED = 'members="ip1 ip2" reason=joined';
const TAKEN_OVER = "5000 to 10040";

function unserved(atMs: number, by: string, about = by): string {
  const cause = "cause=page outcome=serverError failedMsAgo=1000 servedMsAgo=1000";
  return `${atMs} ${by} clientsUnserved node=${about} ${cause}`;
}

function served(atMs: number, by: string): string {
  return `${atMs} ${by} clientsServed node=ip2 servedMsAgo=0`;
}

/** The hosts meet, and ip1 gives way. */
function meeting({ dc = "ip1", withClients = "" } = {}): readonly string[] {
  return [
    ...["ip1", "ip2"].flatMap((node, turn) => [
      `${50_000 + turn} ${node} ringChanged ${JOINED} hasClients=${node === withClients}`,
      `${50_010 + turn} ${node} dcChanged dc=${dc}`,
    ]),
    "50050 ip1 resourcesDropped resources=vip",
    `50090 ip1 ${ended("stop", "vip")}`,
  ];
}

function eventsOf(lines: readonly string[]) {
  return exampleEvents(...lines).toSorted((a, b) => a.atWallMs - b.atWallMs);
}

function outagesOf(...lines: readonly string[]): readonly string[] {
  return findOutages(eventsOf(lines), FACTS).map(
    (one) => `${one.fromWallMs} to ${one.untilWallMs}`,
  );
}

suite("a host that is cut off does not speak for the clients", () => {
  const cutOff = [...TAKEOVER, unserved(28_000, "ip1")];

  test("the outage ends with the takeover, whichever host is the DC afterwards", () => {
    assert.deepEqual(outagesOf(...cutOff, ...meeting(), served(50_100, "ip1")), [TAKEN_OVER]);
    const repeated = [unserved(50_040, "ip2", "ip1"), served(50_100, "ip2")];
    assert.deepEqual(outagesOf(...cutOff, ...meeting({ dc: "ip2" }), ...repeated), [TAKEN_OVER]);
  });

  test("also if that host is rebooted before they meet", () => {
    const boot = "45000 ip1 agentStarted bootedMsAgo=9000";
    assert.deepEqual(outagesOf(...cutOff, boot, ...meeting()), [TAKEN_OVER]);
  });

  test("also if the events begin after the takeover", () => {
    assert.deepEqual(outagesOf(unserved(28_000, "ip1"), ...meeting(), served(50_100, "ip1")), []);
  });

  test("what it saw before the takeover counts until then", () => {
    const lines = [unserved(5500, "ip1"), ...TAKEOVER, ...meeting(), served(50_100, "ip1")];
    assert.deepEqual(outagesOf(...lines), ["4500 to 10040"]);
  });

  test("an outage that the new owner sees counts", () => {
    const real = [unserved(20_000, "ip2"), served(35_000, "ip2")];
    const lines = [...cutOff, ...real, ...meeting(), served(50_100, "ip1")];
    assert.deepEqual(outagesOf(...lines), [TAKEN_OVER, "19000 to 35000"]);
  });

  test("also if it has begun as one of the old owner", () => {
    const lines = [unserved(8000, "ip2", "ip1"), ...TAKEOVER, served(35_000, "ip2")];
    assert.deepEqual(outagesOf(...lines, ...meeting()), ["5000 to 35000"]);
  });

  test("an outage that goes on after they have met counts from then", () => {
    assert.deepEqual(outagesOf(...cutOff, ...meeting()), [TAKEN_OVER, "50010 to null"]);
    const lines = [...cutOff, ...meeting(), served(90_000, "ip1")];
    assert.deepEqual(outagesOf(...lines), [TAKEN_OVER, "50010 to 90000"]);
  });

  test("an outage from before the cut is not shortened", () => {
    const lines = [unserved(2000, "ip1"), ...TAKEOVER, ...meeting(), served(90_000, "ip1")];
    assert.deepEqual(outagesOf(...lines), ["1000 to 90000"]);
  });

  test("the old owner speaks again once the new one has crashed", () => {
    const real = [unserved(28_000, "ip1"), served(35_000, "ip1")];
    const lines = [...TAKEOVER, ...real, "45000 ip2 agentStarted bootedMsAgo=9000"];
    assert.ok(outagesOf(...lines).includes("27000 to 35000"));
  });

  test("it is a standby that nobody answered, or the only host without clients", () => {
    const isCutOff = (node: string, ...lines: readonly string[]): boolean =>
      wasCutOff(eventsOf([...TAKEOVER, ...lines]), ["vip"], { node, atWallMs: 30_000 });
    const listCutOff = (...lines: readonly string[]) =>
      ["ip1", "ip2"].filter((node) => isCutOff(node, ...lines));
    const unheard = "10002 ip2 takeoverAllowed peer=ip1 reach=nobody";
    assert.deepEqual(listCutOff(...meeting()), ["ip1"]);
    assert.deepEqual(listCutOff(unheard, ...meeting()), ["ip2"]);
    assert.deepEqual(listCutOff(...meeting({ withClients: "ip1" })), ["ip2"]);
    assert.deepEqual(listCutOff(unheard, ...meeting({ withClients: "ip2" })), ["ip1"]);
  });
});
