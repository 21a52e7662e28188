import assert from "node:assert/strict";
import { suite, test } from "mocha";

import { type LeaseFacts, type LeaseUse, refuseLease } from "./refuse-lease.ts";

const RING = { representative: 1, seq: 4 };
const WELL: LeaseFacts = {
  isLeaving: false,
  isAgentUnwell: false,
  hasGivenWay: false,
  ring: RING,
  requestedIn: RING,
  requestedAgoMs: 3,
  renewedAgoMs: 400,
  gapMs: 100,
  tokenTimeoutMs: 1000,
  lifetimeMs: 1000,
};

suite("guard: may an address be held here", () => {
  const rows: readonly [string, Partial<LeaseFacts>, RegExp, readonly LeaseUse[]][] = [
    ["the node is leaving", { isLeaving: true }, /leaving/, ["add", "renew"]],
    ["the agent hangs", { isAgentUnwell: true }, /presumed dead/, ["add", "renew"]],
    ["the peer takes over", { hasGivenWay: true }, /takes over/, ["add", "renew", "extend"]],
    ["the agent knew no ring", { requestedIn: null }, /without a ring/, ["add"]],
    [
      "the ring has ended",
      { requestedIn: { ...RING, seq: 3 } },
      /1\.3, expected ring 1\.4/,
      ["add"],
    ],
    ["this process stood still", { gapMs: 1001 }, /pause of 1001 ms/, ["add"]],
    ["the request waited too long", { requestedAgoMs: 1001 }, /1001 ms ago/, ["add"]],
    ["it was not renewed in time", { renewedAgoMs: 901 }, /for 901 ms/, ["renew", "extend"]],
    [
      "it is late for `fast`",
      { renewedAgoMs: 701, tokenTimeoutMs: 200 },
      /701/,
      ["renew", "extend"],
    ],
  ];
  for (const use of ["add", "renew", "extend"] as const) {
    test(`${use}: yes, when all is well`, () => assert.equal(refuseLease(use, WELL), null));
    for (const [name, facts, refusal, forbids] of rows) {
      const isForbidden = forbids.includes(use);
      test(`${use}: ${isForbidden ? "no" : "yes"}, when ${name}`, () => {
        const found = refuseLease(use, { ...WELL, ...facts });
        if (isForbidden) assert.match(found ?? "", refusal);
        else assert.equal(found, null);
      });
    }
  }
});
