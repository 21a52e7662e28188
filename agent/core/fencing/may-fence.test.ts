import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { mayFence } from "./index.ts";

suite("nodes that a device may be for, by its configuration", () => {
  const rows = [
    [{}, true],
    [{ pcmk_host_list: "ip1 ip2" }, true],
    [{ pcmk_host_list: "ip1,IP2" }, true],
    [{ pcmk_host_list: "ip1" }, false],
    [{ pcmk_host_map: "ip1:4;ip2:5" }, true],
    [{ pcmk_host_map: "ip1:4;ip2" }, false],
    [{ pcmk_host_list: "ip1", pcmk_host_map: "ip2:5" }, true],
    [{ pcmk_host_check: "static-list" }, false],
    [{ pcmk_host_check: "none", pcmk_host_list: "ip1" }, true],
    [{ pcmk_host_check: "dynamic-list", pcmk_host_map: "ip1:4" }, true],
  ] as const;
  for (const [parameters, expected] of rows) {
    test(`${JSON.stringify(parameters)}: ip2 ${expected}`, () => {
      assert.equal(mayFence(parameters, "ip2"), expected);
    });
  }
});
