import assert from "node:assert/strict";
import { test } from "mocha";
import { emptyCib, type NameValues, type Primitive } from "../../agent/core/model/index.ts";
import { EXAMPLE_STATUS } from "../../test/ctl/example-status.ts";
import { firstPage } from "./plan-drill.ts";

function pageOf(parameters: NameValues): string | undefined {
  const address: Primitive = {
    kind: "primitive",
    id: "virtual_ip",
    agent: { standard: "ocf", provider: "heartbeat", type: "IPaddr2" },
    parameters,
    meta: {},
    operations: [],
  };
  return firstPage(EXAMPLE_STATUS, { ...emptyCib(["p1", "p2"]), resources: [address] })?.href;
}

test("a drill asks for the page at the first address", () => {
  assert.equal(pageOf({ ip: "192.0.2.1" }), "http://192.0.2.1/");
  assert.equal(pageOf({ ip: "fd00::1" }), "http://[fd00::1]/");
});

test("an address that only a rule or a template gives is no page for a drill", () => {
  assert.equal(pageOf({}), undefined);
});
