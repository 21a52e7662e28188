import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { ThirdMachines } from "./ask-link.ts";

const PLACE = { ip: "192.0.2.10", nic: "eth0" };
const [PEER, THIRD, FOURTH] = ["02:00:00:00:00:02", "02:00:00:00:00:99", "02:00:00:00:00:98"];

/** Looks in turn: who answered, and whether the peer was a member at its end. */
type Look = readonly [macs: readonly string[], isPeerHere: boolean];

suite("third machines that have an address", () => {
  const rows: readonly (readonly [string, readonly Look[], string | null])[] = [
    ["beside the peer", [[[THIRD, PEER], true]], PEER],
    ["alone", [[[THIRD], true]], null],
    ["with another one", [[[FOURTH, PEER], true]], null],
    ["once the peer is lost", [[[THIRD, PEER], false]], null],
    [
      "beside the peer, which was lost during the next look",
      [
        [[THIRD, PEER], true],
        [[THIRD], true],
        [[THIRD], false],
      ],
      PEER,
    ],
    [
      "beside a peer that is heard no more although it is there",
      [
        [[THIRD, PEER], true],
        [[THIRD], true],
        [[THIRD], true],
      ],
      null,
    ],
    [
      "beside the peer, and then no more",
      [
        [[THIRD, PEER], true],
        [[PEER], true],
      ],
      null,
    ],
  ];
  for (const [name, looks, owner] of rows) {
    const verdict = owner === null ? "may be the peer" : "is not the peer";
    test(`who answered ${name} ${verdict}`, () => {
      let isPeerHere = true;
      const seen = new ThirdMachines({ peerMacs: () => [PEER], isPeerHere: () => isPeerHere });
      for (const [macs, isHere] of looks) {
        isPeerHere = isHere;
        seen.note(PLACE, macs);
      }
      assert.equal(seen.ownerBeside(PLACE, THIRD), owner);
    });
  }
});
