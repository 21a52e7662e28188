import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { OCF } from "../../../resource-agents/contract.ts";
import { OCF_STATUS } from "../../core/base/index.ts";

// The core and the resource agents may not import each other, so each has its own table.
suite("OCF exit statuses", () => {
  test("the core knows the statuses of the resource agents, and one for no result", () => {
    assert.deepEqual(Object.values(OCF_STATUS), [...Object.values(OCF), OCF_STATUS.unknown]);
  });
});
