import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { PacketTally } from "./udp-links.ts";

const NEWER = { cause: "wrongVersion", versions: { oldest: 2, newest: 3 } } as const;
const PEER = "192.0.2.2";

/** What is told of refused packets; null: nothing new. */
function refusedIn(tally: PacketTally) {
  const told = tally.reports().find(({ kind }) => kind === "packetsRefused");
  return told?.kind === "packetsRefused" ? told.refused : null;
}

suite("packet tally", () => {
  test("counters are told at once after a refusal, and else each fifth time", () => {
    const tally = new PacketTally([PEER]);
    tally.noteRefused({ cause: "wrongKey" });
    const [first] = tally.reports();
    assert.ok(first?.kind === "counters" && first.counters.wrongKey === 1);
    const later = Array.from({ length: 5 }, () => tally.reports().length);
    assert.deepEqual(later, [0, 0, 0, 0, 1]);
  });

  test("refused packets are told by sender, with what it speaks", () => {
    const tally = new PacketTally([PEER]);
    tally.noteRefused(NEWER, PEER);
    tally.noteRefused(NEWER, PEER);
    tally.noteRefused({ cause: "wrongKey" }, "192.0.2.66");
    assert.deepEqual(refusedIn(tally), [
      { ...NEWER, from: PEER, count: 2 },
      { cause: "wrongKey", from: "192.0.2.66", count: 1 },
    ]);
    assert.equal(refusedIn(tally), null);
  });

  test("an address of the peer is told as the configuration spells it", () => {
    const tally = new PacketTally(["FD00:1::0002"]);
    tally.noteRefused(NEWER, "fd00:1::2");
    assert.equal(refusedIn(tally)?.[0]?.from, "FD00:1::0002");
  });

  test("only those since the peer was last heard count", () => {
    const tally = new PacketTally([PEER]);
    tally.noteRefused(NEWER, PEER);
    tally.noteAccepted();
    assert.equal(refusedIn(tally), null);
    tally.noteRefused(NEWER, PEER);
    assert.equal(refusedIn(tally)?.length, 1);
    tally.noteAccepted();
    assert.deepEqual(refusedIn(tally), []);
    assert.equal(refusedIn(tally), null);
  });

  test("they are forgotten some seconds after the last, and not before", () => {
    const tally = new PacketTally([PEER]);
    tally.noteRefused(NEWER, PEER);
    const told = Array.from({ length: 6 }, () => refusedIn(tally)?.length ?? null);
    assert.deepEqual(told, [1, null, null, null, 0, null]);
  });

  test("a flood from many addresses fills no memory, and does not hide the peer", () => {
    const tally = new PacketTally([PEER]);
    for (let host = 0; host < 200; host++) tally.noteRefused(NEWER, `198.51.100.${host}`);
    tally.noteRefused({ cause: "wrongKey" }, PEER);
    const refused = refusedIn(tally) ?? [];
    assert.deepEqual([refused.length, refused.at(-1)?.from], [9, PEER]);
  });
});
