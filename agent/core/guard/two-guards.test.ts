/** Rights and addresses that must end when the two hosts hear each other again. */
import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { decideAddresses } from "./decide-addresses.ts";
import { acceptGrant, endLoneRight, isGateOpen } from "./gate.ts";
import { type Guard, initialGuard, withFallback } from "./guard.ts";
import { recordOf, stepGuard } from "./index.ts";

const NOW = 10_000;
const MUCH_LATER = NOW + 60_000;
const SETTINGS = {
  localId: 1,
  peerId: 2,
  tokenTimeoutMs: 1000,
  isSupervised: true,
  hasWitness: true,
  addressesOfSecond: 50,
};

suite("a right that was won while the hosts were apart", () => {
  for (const reason of ["sole", "goodbye", "peerOff"] as const) {
    test(`${reason} lasts until they meet`, () => {
      const grant = { reason, forMs: null, fencingMs: 0, shortIn: null };
      const apart = acceptGrant(initialGuard(SETTINGS, NOW), grant, NOW);
      const met = endLoneRight({ ...apart, isPeerHeard: true }, NOW);
      assert.equal(isGateOpen(apart, MUCH_LATER), true);
      assert.deepEqual([isGateOpen(met, NOW), isGateOpen(met, MUCH_LATER)], [true, false]);
    });
  }
});

suite("two guards without agents that hold the same address", () => {
  const ip = "192.0.2.7";
  const place = { name: `${ip} e0`, address: ip, ip, nic: "e0" };
  const request = { ip, prefixLength: 24, nic: "e0", broadcast: null, label: null };

  function holding(localId: number, isPeerUnwell: boolean): Guard {
    const settings = { ...SETTINGS, localId, peerId: 3 - localId, hasWitness: false };
    const empty = initialGuard(settings, NOW);
    const addresses = [{ place, request, state: "held" }] as const;
    const record = { ...recordOf(empty), addresses, keeping: "always" } as const;
    const { state } = stepGuard(empty, { kind: "recordFound", record }, NOW);
    const peer = { ...state.fallback.peer, holds: [ip], isLive: true, isUnwell: isPeerUnwell };
    return withFallback(state, {
      mode: { name: "offering", reason: "", hasEnded: true, offersAt: 0, leavesRingAt: 0 },
      mayKeep: true,
      duplicateUntil: NOW,
      peer: { ...peer, offerState: "idle" },
    });
  }
  const decide = (state: Guard) => decideAddresses(state, null, NOW).action;

  test("only the one with the lower id keeps it", () => {
    assert.deepEqual([decide(holding(1, true)), decide(holding(2, true))], ["keep", "release"]);
  });

  test("beside a working agent, neither keeps it", () => {
    assert.deepEqual(
      [decide(holding(1, false)), decide(holding(2, false))],
      ["release", "release"],
    );
  });
});
