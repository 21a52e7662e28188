import assert from "node:assert/strict";
import { test } from "mocha";
import {
  emptyCib,
  type NameValues,
  type Primitive,
  type ValueSet,
} from "../../agent/core/model/index.ts";
import { onNode, setOf } from "../../test/support/agent/example-set.ts";
import { EXAMPLE_STATUS } from "../../test/support/ctl/example-status.ts";
import { firstPage } from "./run-drill.ts";

function pageOf(
  parameters: NameValues,
  parameterSets: readonly ValueSet[] = [],
): string | undefined {
  const address: Primitive = {
    kind: "primitive",
    id: "virtual_ip",
    agent: { standard: "ocf", provider: "heartbeat", type: "IPaddr2" },
    parameters,
    parameterSets,
    meta: {},
    operations: [],
  };
  return firstPage(EXAMPLE_STATUS, { ...emptyCib(["p1", "p2"]), resources: [address] })?.href;
}

test("a drill asks for the page at the first address", () => {
  assert.equal(pageOf({ ip: "192.0.2.1" }), "http://192.0.2.1/");
  assert.equal(pageOf({ ip: "fd00::1" }), "http://[fd00::1]/");
});

test("an address that a rule gives is that of the node where the resource runs", () => {
  const [active = ""] = EXAMPLE_STATUS.resources.find(({ id }) => id === "virtual_ip")?.nodes ?? [];
  assert.equal(pageOf({}, [setOf({ ip: "192.0.2.2" }, onNode(active))]), "http://192.0.2.2/");
  assert.equal(pageOf({}, [setOf({ ip: "192.0.2.2" }, onNode("elsewhere"))]), undefined);
});
