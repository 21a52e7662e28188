import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { checkLinkNetworks } from "./check-links.ts";

const ASSIGNED = ["192.0.2.18/24", "10.9.0.1/30", "198.51.100.20/24"].map((cidr) => ({
  address: cidr.split("/")[0] ?? "",
  cidr,
}));

suite("doctor: a heartbeat on the network of the virtual IP", () => {
  for (const [rule, locals, virtual, expected] of [
    [
      "a direct cable alone gets advice that fails nothing",
      ["10.9.0.1"],
      "192.0.2.20",
      ["nothing"],
    ],
    ["a second link there ends it", ["10.9.0.1", "192.0.2.18"], "192.0.2.20", []],
    ["a routed address gets none", ["10.9.0.1"], "203.0.113.20", []],
    ["nor does a network with only the virtual IP", ["10.9.0.1"], "198.51.100.20", []],
  ] as const) {
    test(rule, () => {
      const found = checkLinkNetworks(
        locals.map((local) => ({ local })),
        [virtual],
        ASSIGNED,
      );
      assert.deepEqual(
        found.map(({ affects }) => affects),
        expected,
      );
    });
  }
});
