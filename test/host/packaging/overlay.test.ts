import assert from "node:assert/strict";
import { rmSync } from "node:fs";
import { suite, test } from "mocha";
import { LABS_FOLDER, makeLabFolder } from "../../lab/stale-labs.ts";
import { Overlay } from "./overlay.ts";

suite("a copy of this host", () => {
  test("does not see the labs of tests that run beside it", () => {
    const machine = new Overlay();
    const lab = makeLabFolder();
    try {
      assert.equal(machine.must(`mkdir -p ${LABS_FOLDER} && ls ${LABS_FOLDER}`), "");
    } finally {
      rmSync(lab, { recursive: true });
      machine.close();
    }
  }).timeout(0);
});
