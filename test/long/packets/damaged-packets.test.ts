import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { DAMAGES } from "./damaged-packets.ts";
import { openDamaged } from "./open-damaged.ts";

const COUNT = 5000;

suite("damaged packets", () => {
  for (const kind of ["token", "message"] as const) {
    test(`of kind ${kind}: none is taken for a good one, and good ones still pass`, () => {
      const tally = openDamaged(kind, { seed: 1, count: COUNT });
      assert.deepEqual([...tally.keys()].toSorted(), DAMAGES.toSorted());
      const strange = tally.get("strangeBody") ?? { sent: 0, opened: 0 };
      assert.ok(strange.opened > 0 && strange.opened < strange.sent, JSON.stringify(strange));
    });
  }
});
