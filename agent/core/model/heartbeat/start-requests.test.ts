import assert from "node:assert/strict";
import { suite, test } from "mocha";

import { requestsOfStart } from "../index.ts";

suite("requests before a start", () => {
  test("few addresses at once are asked for often, many once", () => {
    const counts = [1, 4, 5, 100].map((count) => requestsOfStart(30, count));
    assert.deepEqual(counts, [6, 6, 1, 1]);
  });
});
