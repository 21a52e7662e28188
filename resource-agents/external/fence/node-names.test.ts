import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { isForAnyNode, nameOnDevice, plugOf, readNodeMap } from "./call-device.ts";

test("fence devices: names of nodes on a device", () => {
  const map = readNodeMap("ip1:4; ip2=5,6 broken");
  assert.deepEqual(
    [...map],
    [
      ["ip1", "4"],
      ["ip2", "5,6"],
    ],
  );
  assert.equal(nameOnDevice({ pcmk_host_map: "ip2:5" }, "ip1"), "ip1");
});

suite("a device that may switch off the wrong host", () => {
  const ipmi = new Set(["on", "off", "status"]);
  const rows = [
    ["nobody has said which node it is for", {}, ipmi, true],
    ["its node is named", { pcmk_host_list: "ip1" }, ipmi, false],
    ["somebody wants it to be asked", { pcmk_host_check: "status" }, ipmi, false],
    ["it has a list of its own", {}, new Set([...ipmi, "list"]), false],
  ] as const;
  for (const [what, parameters, able, expected] of rows) {
    test(`${what}: ${expected}`, () => assert.equal(isForAnyNode(parameters, able), expected));
  }
});

suite("the plug of ip1", () => {
  const rows = [
    [{ pcmk_host_list: "ip1" }, "ip1"],
    [{ pcmk_host_map: "ip1:4;ip2:5" }, "4"],
    [{ pcmk_host_list: "ip1", plug: "7" }, "7"],
    [{ pcmk_host_list: "ip1", port: "7" }, "7"],
    [{ pcmk_host_list: "ip1", port: "dynamic" }, "ip1"],
    [{ pcmk_host_check: "none", plug: "7" }, "7"],
    [{ pcmk_host_map: "ip1:4", plug: "7" }, "4"],
    [{ pcmk_host_map: "ip1:4", port: "7" }, "7"],
    [{ pcmk_host_map: "ip1:4;ip2:5", plug: "7" }, "4"],
    [{ pcmk_host_map: "ip1:4;ip2:5", port: "7" }, "4"],
    [{ pcmk_host_list: "ip1 ip2", plug: "7" }, "ip1"],
    [{ plug: "7" }, "ip1"],
  ] as const;
  for (const [parameters, plug] of rows) {
    test(`with ${JSON.stringify(parameters)} is ${plug}`, () => {
      assert.equal(plugOf(parameters, "ip1", new Set(["list"])), plug);
    });
  }
});
