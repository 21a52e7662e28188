import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { type FollowedOutage, followOutage, type OutageContext } from "./follow-outage.ts";

const DOWN = { level: "not-served", basis: "clients", summary: "the backends hang" } as const;
const UP = { level: "protected", basis: "none", summary: "" } as const;

/** The codes that a node sends in each period of ten seconds, with this rating and role. */
function play(...periods: readonly Pick<OutageContext, "rating" | "role">[]): readonly string[] {
  const fixed = {
    isMoveTried: false,
    node: "ip2",
    wallAheadMs: 0,
    measure: () => null,
    isOverruled: () => false,
  };
  let outage: FollowedOutage | null = null;
  return periods.map((period, index) => {
    const codes = Array.from({ length: 10 }, (_, second) => {
      const step = followOutage(outage, [], {
        ...fixed,
        ...period,
        now: 10_000 * index + 1000 * second,
      });
      outage = step.outage;
      return step.news.map(({ code }) => code);
    });
    return codes.flat().join();
  });
}

suite("the messages about an outage", () => {
  test("the DC sends one at its start and one at its end, and the other node sends none", () => {
    const sentAs = (role: OutageContext["role"]) =>
      play(...[DOWN, DOWN, UP].map((rating) => ({ rating, role })));
    assert.deepEqual(sentAs("dc"), ["clientsUnserved", "", "outage"]);
    assert.deepEqual(sentAs("other"), ["", "", ""]);
  });

  test("a survivor reports an outage once, because the lost DC may not have sent it", () => {
    const alone = { rating: DOWN, role: "alone" } as const;
    assert.deepEqual(
      play({ rating: DOWN, role: "other" }, alone, alone, { ...alone, rating: UP }),
      ["", "clientsUnserved", "", "outage"],
    );
  });

  test("a host that was cut off takes its report back, and gives no length", () => {
    const fixed = { isMoveTried: false, node: "ip1", wallAheadMs: 0, role: "alone" } as const;
    const timeline = { measure: () => null, isOverruled: () => true };
    let outage: FollowedOutage | null = null;
    const texts = [DOWN, DOWN, UP, UP].flatMap((rating, turn) => {
      const step = followOutage(outage, [], { ...fixed, ...timeline, rating, now: 10_000 * turn });
      outage = step.outage;
      return step.news.map(({ text }) => text);
    });
    assert.match(texts.at(-1) ?? "", /^clients are served; ip1 was cut off/);
  });
});
