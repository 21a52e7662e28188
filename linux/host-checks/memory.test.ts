import assert from "node:assert/strict";
import { totalmem } from "node:os";
import { suite, test } from "mocha";
import { readMemory } from "./resources-left.ts";

suite("memory of the host", () => {
  test("what is available is part of what the kernel says there is", async () => {
    const { totalBytes, availableBytes, freeSwapBytes } = await readMemory();
    assert.equal(totalBytes, totalmem());
    assert.ok(availableBytes > 0 && availableBytes <= totalBytes, String(availableBytes));
    assert.ok(freeSwapBytes >= 0);
  });
});
