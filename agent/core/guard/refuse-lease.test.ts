import assert from "node:assert/strict";
import { suite, test } from "mocha";

import { type LeaseFacts, type LeaseUse, refuseLease } from "./refuse-lease.ts";

const RING = { representative: 1, seq: 4 };
const WELL: LeaseFacts = {
  isLeaving: false,
  isAgentUnwell: false,
  hasGivenWay: false,
  ring: RING,
  askedIn: RING,
  askedAgoMs: 3,
  renewedAgoMs: 400,
  gapMs: 100,
  tokenTimeoutMs: 1000,
  lifetimeMs: 1000,
};

suite("guard: may an address be held here", () => {
  const rows: readonly [string, Partial<LeaseFacts>, RegExp, readonly LeaseUse[]][] = [
    ["the node is leaving", { isLeaving: true }, /leaving/, ["begin", "renew"]],
    ["the agent hangs", { isAgentUnwell: true }, /presumed dead/, ["begin", "renew"]],
    ["the peer takes over", { hasGivenWay: true }, /takes over/, ["begin", "renew", "stay"]],
    ["the agent knew no ring", { askedIn: null }, /without a ring/, ["begin"]],
    ["the ring has ended", { askedIn: { ...RING, seq: 3 } }, /1\.3, expected ring 1\.4/, ["begin"]],
    ["this process stood still", { gapMs: 1001 }, /pause of 1001 ms/, ["begin"]],
    ["the request waited too long", { askedAgoMs: 1001 }, /1001 ms ago/, ["begin"]],
    ["it was not renewed in time", { renewedAgoMs: 901 }, /for 901 ms/, ["renew", "stay"]],
    ["it is late for `fast`", { renewedAgoMs: 701, tokenTimeoutMs: 200 }, /701/, ["renew", "stay"]],
  ];
  for (const use of ["begin", "renew", "stay"] as const) {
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
