import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { type AskedPage, listWorse, type PageAnswer } from "./compare-answers.ts";

const PAGE: AskedPage = { host: "*", port: 443, speaks: "https", site: "shop", path: "/t1/" };
const OK = { outcome: "ok", status: 200 };
const GONE = { outcome: "notFound", status: 404 };
const DOWN = { outcome: "serverError", status: 503 };
const MISNAMED = { outcome: "wrongName", status: 200 };

// The former answer, the new one, whether the new files name the page, and the verdict.
const ROWS: readonly (readonly [PageAnswer, PageAnswer, boolean, string])[] = [
  [OK, OK, true, ""],
  [GONE, OK, true, ""],
  [DOWN, DOWN, true, ""],
  [MISNAMED, MISNAMED, true, ""],
  [OK, null, true, ""],
  [OK, DOWN, true, "pageBroken 200 503"],
  [GONE, DOWN, true, "pageBroken 404 503"],
  [OK, { outcome: "stalled" }, true, "pageBroken 200 stalled"],
  [OK, MISNAMED, true, "pageBroken 200 wrongName"],
  [OK, null, false, "pageBroken 200 refused removed"],
  [OK, GONE, true, "pageGone 200 404"],
  [MISNAMED, { ...MISNAMED, status: 404 }, false, "pageGone 200 404 removed"],
];

suite("the answers of a new revision", () => {
  for (const [before, after, isNamed, verdict] of ROWS) {
    test(`${JSON.stringify([before, after, isNamed])}: ${verdict || "no worse"}`, () => {
      const named = isNamed ? [PAGE] : [];
      const worse = listWorse({
        node: "ip2",
        pages: [PAGE],
        before: [before],
        after: [after],
        named,
      });
      const words = worse.flatMap((one) => [one.code, one.answers, one.isRemoved ? "removed" : []]);
      assert.equal(words.flat().join(" "), verdict);
    });
  }
});
