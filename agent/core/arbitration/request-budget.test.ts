// Routers and switches limit ARP, so a takeover sends no more requests than its evidence needs.

import assert from "node:assert/strict";
import { suite, test } from "mocha";
import {
  type Arbitration,
  initialArbitration,
  noteLoss,
  noteLossyLink,
  notePeerJoined,
  noteSuspicion,
} from "./arbitration.ts";
import { needsNeighbours, noteProbed } from "./probe-results.ts";
import { stepArbitration } from "./step-arbitration.ts";

const TARGETS = [{ ip: "192.0.2.20", nic: "eth0" }];
const SILENCE = [{ ip: "192.0.2.20", answeredBy: null, couldAsk: true }];
const NO_VETO = {
  hasOtherFiles: false,
  isDropping: false,
  mustFence: false,
  lacksWitness: false,
  mayStillRun: false,
};
const GATEWAY = { neighbours: "answered", reach: "clients" } as const;
const NOBODY = { neighbours: "silent", reach: "nobody" } as const;

/** Plays a crash of the peer at 0 ms, and counts what is sent until the peer is gone. */
function countUntilGone(tokenMs: number, found: typeof GATEWAY | typeof NOBODY, isLossy = false) {
  const suspectedAt = tokenMs / 2;
  const member = notePeerJoined(initialArbitration(tokenMs, 0));
  let state: Arbitration = noteSuspicion(member, TARGETS, suspectedAt);
  if (isLossy) state = noteLossyLink(state);
  const sent = { requests: 0, neighbourProbes: 0 };
  let open: { readonly endsAt: number; readonly hasNeighbours: boolean } | null = null;
  for (let now = suspectedAt; now < 10_000; now++) {
    if (open !== null && now >= open.endsAt) {
      state = noteProbed(state, SILENCE, now, open.hasNeighbours ? found : {});
      open = null;
    }
    if (now === tokenMs) {
      state = noteLoss(state, { loss: "silent", targets: TARGETS, timeoutsToWait: 1 }, now);
    }
    const hasNeighbours = needsNeighbours(state);
    const { state: next, probe } = stepArbitration(state, now, NO_VETO);
    if (next.peer === "gone") return { ...sent, goneAt: now };
    state = next;
    if (probe === null) continue;
    open = { endsAt: now + probe.waitMs, hasNeighbours };
    sent.requests += probe.requests;
    sent.neighbourProbes += Number(hasNeighbours);
  }
  return null;
}

suite("ARP requests of a takeover", () => {
  test("after the 30 requests of the evidence, each probe sends one", () => {
    const lan = { requests: 32, neighbourProbes: 1, goneAt: 1000 };
    const guest = { requests: 38, neighbourProbes: 1, goneAt: 2100 };
    assert.deepEqual([countUntilGone(1000, GATEWAY), countUntilGone(2100, GATEWAY)], [lan, guest]);
  });

  test("on a lossy link each probe needs the answer of a neighbour", () => {
    const expected = { requests: 80, neighbourProbes: 8, goneAt: 1300 };
    assert.deepEqual(countUntilGone(1000, GATEWAY, true), expected);
  });

  test("a host that nobody answers slows down, and waits no longer for it", () => {
    const expected = { requests: 170, neighbourProbes: 17, goneAt: 5800 };
    assert.deepEqual(countUntilGone(1000, NOBODY), expected);
  });
});
