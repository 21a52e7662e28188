import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type { RingId } from "../model/index.ts";
import { mayAskAgain, NO_LEASE_RINGS, noteLeaseRing } from "./lease-rings.ts";

const ring = (seq: number): RingId => ({ representative: 1, seq });

suite("a lease that was asked for just before the ring changed", () => {
  const rows = [
    ["the peer joined", "joined", false, true],
    ["the peer left without an address", "goodbye", true, true],
    ["the peer left and may hold addresses", "goodbye", false, false],
    ["the peer was lost", "tokenLost", false, false],
  ] as const;
  for (const [what, reason, hasPeerReleased, isAgain] of rows) {
    test(`${what}: ${isAgain ? "is asked for again" : "stays refused"}`, () => {
      const about = { members: [], peerIncarnation: null, hasPeerReleased, reason };
      const report = { kind: "ringChanged", ...about } as const;
      const first = noteLeaseRing(NO_LEASE_RINGS, { ...report, ring: ring(1) });
      const second = noteLeaseRing(first, { ...report, ring: ring(2) });
      assert.equal(mayAskAgain(second, ring(1)), isAgain);
      assert.equal(mayAskAgain(second, ring(2)), false, "it was asked for in this ring");
      assert.equal(mayAskAgain(second, null), false);
      assert.equal(mayAskAgain(second, ring(1), { isOutdated: true }), false);
    });
  }
});
