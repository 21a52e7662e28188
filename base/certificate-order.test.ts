import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { compareCertificates, expiryWarnedFromMs } from "./certificate-order.ts";

const DAY_MS = 86_400_000;
const issued = (day: number, days: number) => ({
  fingerprint: `${day}+${days}`,
  validFromMs: day * DAY_MS,
  validToMs: (day + days) * DAY_MS,
});
const [OLD, MIDDLE, NEW, NEXT] = [issued(20, 90), issued(50, 90), issued(80, 90), issued(99, 90)];
const BACK = { chosen: OLD.fingerprint, over: NEW, number: 1 };
const FORWARD = { chosen: NEW.fingerprint, over: OLD, number: 2 };

suite("the order of certificates", () => {
  for (const [rule, winner, loser, choices] of [
    ["a renewal wins", NEW, OLD, []],
    ["a renewal wins although it expires sooner", issued(99, 6), issued(1, 365), []],
    ["a chosen certificate wins against the withdrawn one", OLD, NEW, [BACK]],
    ["it also wins against one that an absent host has kept", OLD, MIDDLE, [BACK]],
    ["the next certificate ends the choice", NEXT, OLD, [BACK]],
    ["a later choice ends it too", NEW, OLD, [BACK, FORWARD]],
  ] as const) {
    test(rule, () => {
      assert.ok(compareCertificates(winner, loser, choices) > 0);
      assert.ok(compareCertificates(loser, winner, choices) < 0);
    });
  }
});

suite("the warning of expiry", () => {
  for (const [days, left] of [
    [6, 1.5],
    [45, 11.25],
    [90, 14],
    [365, 14],
  ] as const) {
    test(`begins ${left} days before the end of ${days} days`, () => {
      assert.equal(expiryWarnedFromMs(issued(0, days)), (days - left) * DAY_MS);
    });
  }
});
