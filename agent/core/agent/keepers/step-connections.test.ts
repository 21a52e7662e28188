import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { hasMalformedChange } from "./step-connections.ts";

const V4 = "0A21A8C0:0050 0121A8C0:D431";
const V6 = `${"F".repeat(32)}:01BB ${"0".repeat(32)}:D431`;

suite("the peer's list of connections", () => {
  test("has changes of both families, and may have lines of a newer release", () => {
    assert.equal(hasMalformedChange(`+${V4}\n-${V6}\n=newer`), false);
  });

  test("is malformed if a change names no connection", () => {
    for (const line of ["+", "-0A21A8C0:0050", `+${V4} more`])
      assert.equal(hasMalformedChange(`+${V4}\n${line}\n-${V6}`), true, line);
  });
});
