import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { emptyCib, type FencingLevel, type Primitive } from "../model/index.ts";
import { listLevels, mayFence } from "./index.ts";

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

suite("the levels for ip2", () => {
  const deviceOf = (id: string, priority: string): Primitive => {
    const agent = { standard: "stonith", provider: null, type: "fence_ipmilan" } as const;
    return { kind: "primitive", id, agent, parameters: { priority }, meta: {}, operations: [] };
  };
  const resources = [deviceOf("a", "1"), deviceOf("b", "5"), deviceOf("banned", "9")];
  const list = (...levels: readonly Omit<FencingLevel, "id">[]): string => {
    const fencingLevels = levels.map((one, at) => ({ id: `level${at}`, ...one }));
    const found = listLevels(
      { ...emptyCib(["ip1", "ip2"]), resources, fencingLevels },
      { target: "ip2", attributes: { rack: "2" }, isAllowedHere: (id) => id !== "banned" },
    );
    return found.map((level) => level.map(({ device }) => device).join("+")).join(" ");
  };

  for (const [target, isMeant] of [
    [{ kind: "node", node: "ip2" }, true],
    [{ kind: "node", node: "ip1" }, false],
    [{ kind: "pattern", pattern: "ip1|ip2" }, true],
    [{ kind: "pattern", pattern: "ip|p2" }, false],
    [{ kind: "attribute", attribute: "rack", value: "2" }, true],
    [{ kind: "attribute", attribute: "rack", value: "1" }, false],
  ] as const) {
    test(`${JSON.stringify(target)}: ${isMeant ? "that level" : "each device by priority"}`, () => {
      assert.equal(list({ target, index: 1, devices: ["a", "b"] }), isMeant ? "a+b" : "b a");
    });
  }

  test("they come by index, without one that lacks a power supply's device", () => {
    const target = { kind: "node", node: "ip2" } as const;
    const levels = [
      { target, index: 3, devices: ["b"] },
      { target, index: 1, devices: ["b", "banned"] },
      { target, index: 2, devices: ["a"] },
    ];
    assert.equal(list(...levels), "a b");
  });
});
