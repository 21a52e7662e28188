import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type { PeerGuardView } from "../model/index.ts";
import { decideAddresses } from "./decide-addresses.ts";
import { noteEcho, revokeGrant } from "./gate.ts";
import { type Fallback, type Guard, initialGuard, NO_ATTEMPT, withFallback } from "./guard.ts";
import { recordOf, refuseTask, stepGuard } from "./index.ts";

const NOW = 10_000;
const ip = "192.0.2.7";
const place = { name: `${ip} e0`, address: ip, ip, nic: "e0" };
const request = { ip, prefixLength: 24, nic: "e0", broadcast: null, label: null };
const ring = { representative: 1, seq: 4 };
const SETTINGS = {
  localId: 1,
  peerId: 2,
  tokenTimeoutMs: 1000,
  isSupervised: true,
  hasWitness: true,
  addressesOfSecond: 50,
};
const ADDITION = {
  kind: "runKernelTask",
  taskId: 1,
  task: { kind: "add", request, lifetimeSec: 1, isFresh: false },
} as const;
const NEW: Guard = { ...initialGuard(SETTINGS, NOW), ring };
const PEER: PeerGuardView = {
  ...NEW.fallback.peer,
  offerState: "idle",
  isLive: true,
  holdsBack: true,
};

/** A guard that has lost its address, and has all the evidence to put it back. */
function released(fallback: Partial<Fallback> = {}, peer: Partial<PeerGuardView> = {}): Guard {
  return withFallback(NEW, {
    mode: { name: "released", reason: "", hasEnded: true, offersAt: 0, leavesRingAt: 0 },
    mayKeep: true,
    assigned: [{ place, request }],
    restorable: [ip],
    attempt: { ...NO_ATTEMPT, step: "awaitingHoldOff", dueAt: NOW + 500, probed: [place.name] },
    peer: { ...PEER, holdOffAt: NOW - 5, ...peer },
    ...fallback,
  });
}

suite("restoring an address", () => {
  const fenced = { isPeerFenced: true, peer: NEW.fallback.peer };
  for (const [when, state, expected] of [
    ["with all the evidence", released(), "restore peerHoldsOff"],
    ["beside a fenced peer", released(fenced), "restore peerFenced"],
    ["without the lease", revokeGrant(released(fenced)), "release witnessExpired"],
    ["without a hold-off", released({}, { holdOffAt: null }), "release noHoldOff"],
    ["with an old one", released({}, { holdOffAt: NOW - 250 }), "release noHoldOff"],
    ["beside a claim", released({}, { holdsBack: false }), "release noHoldOff"],
    ["while it is bound itself", released({ holdOff: "signalled" }), "release noHoldOff"],
    ["before the ARP check", released({ attempt: NO_ATTEMPT }), "release noHoldOff"],
    ["that the peer names", released({}, { holds: [ip] }), "release heldElsewhere"],
    ["without a server", released({ isServerDown: true }), "release serverDown"],
  ] as const) {
    test(`${when}: ${expected}`, () => {
      const { action, reason } = decideAddresses(state, null, NOW);
      assert.equal(`${action} ${reason}`, expected);
    });
  }

  test("the kernel is not told once the hold-off is old", () => {
    const echoed = noteEcho(released(), { sentAt: NOW - 5, ring: null, isPeerUnwell: false });
    const { state } = stepGuard(echoed, { kind: "timePassed" }, NOW);
    assert.equal(refuseTask(state, ADDITION, NOW), null);
    assert.notEqual(refuseTask(state, ADDITION, NOW + 250), null);
  });

  test("no promise covers it, and the next agent is told so", () => {
    const record = recordOf(stepGuard(released(), { kind: "timePassed" }, NOW).state);
    const { effects } = stepGuard(NEW, { kind: "recordFound", record }, NOW);
    assert.equal(record.keeping, "whileHeard");
    assert.ok(effects.some((one) => one.kind === "report" && one.report.kind === "rightsLost"));
  });
});

test("a deaf peer whose token is full may hold addresses that it does not name", () => {
  const echoed = noteEcho(released(), { sentAt: NOW - 5, ring: null, isPeerUnwell: false });
  const unattended = stepGuard(echoed, { kind: "timePassed" }, NOW).state;
  const decide = (length: number) => {
    const peerOnlyHolds = Array.from({ length }, (_each, at) => `192.0.2.${100 + at}`);
    return decideAddresses(unattended, { kind: "evicted", peerOnlyHolds }, NOW).action;
  };
  assert.deepEqual([decide(15), decide(16)], ["keep", "release"]);
});

suite("a hold-off", () => {
  const hear = (state: Guard, requestsHoldOff: boolean) =>
    stepGuard(state, { kind: "peerChanged", peer: { ...PEER, requestsHoldOff } }, NOW).state;
  const mayAdd = (given: Guard, now: number): boolean => {
    const awake = stepGuard(given, { kind: "timePassed" }, now).state;
    const asked = { requestId: 1, place, request, requestedIn: ring, requestedAt: now };
    return (
      refuseTask(
        stepGuard(awake, { kind: "leaseRequested", ...asked }, now).state,
        ADDITION,
        now,
      ) === null
    );
  };
  const given = hear(withFallback(NEW, { isTakeoverDeclined: true }), true);

  test("is not given while the agent may still take over", () => {
    assert.equal(mayAdd(hear(NEW, true), NOW), true);
  });

  test("binds for a while after the peer has stopped asking", () => {
    assert.equal(mayAdd(given, NOW + 5000), false);
    assert.equal(mayAdd(hear(given, false), NOW + 1200), false);
    assert.equal(mayAdd(hear(given, false), NOW + 1300), true);
  });

  test("binds the next guard", () => {
    const { state } = stepGuard(NEW, { kind: "recordFound", record: recordOf(given) }, NOW);
    assert.equal(mayAdd(state, NOW + 1200), false);
  });
});
