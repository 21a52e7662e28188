import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { loadExternalResourceAgent } from "./index.ts";

suite("names of external agents", () => {
  for (const name of ["systemd:getty@", "systemd:getty@.service"]) {
    test(`${name} is refused as a template, with the name of an instance`, async () => {
      assert.deepEqual(await loadExternalResourceAgent(name, () => assert.fail("nothing runs")), {
        kind: "unavailable",
        reason: "a template, expected an instance such as getty@1",
      });
    });
  }
});
