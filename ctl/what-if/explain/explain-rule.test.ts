import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type { LocationRules, Primitive, ResourceId } from "../../../agent/core/model/index.ts";
import { dummy, type SmallInput, smallInput } from "../../../test/quick/scheduler/small-input.ts";
import { parseRule } from "../../parse/parse-rule.ts";
import { explainFacts } from "./explain-resource.ts";

/** `web` is kept off the nodes on which the rule holds. */
function keptOff(rule: string): LocationRules {
  return {
    kind: "locationRules",
    id: "off",
    target: { kind: "resource", resource: "web" },
    nodes: {
      kind: "rules",
      rules: [{ rule: { ...parseRule(rule.split(" ")), id: "r" }, score: -1_000_000, role: null }],
    },
  };
}

function explainAlpha(small: SmallInput, transient: Readonly<Record<string, string>> = {}) {
  const input = smallInput({ resources: [dummy("web")], ...small });
  const histories = input.histories.map((one) => ({ ...one, attributes: transient }));
  const found = explainFacts({ ...input, histories }, "web" satisfies ResourceId);
  const place = found?.explanation.places.find(({ node }) => node === "alpha");
  assert.ok(place !== undefined);
  return { sentence: place.sentence, remedies: place.remedies };
}

suite("a rule that keeps a resource off a node", () => {
  test("is told as people write it, with what it found there", () => {
    const gateway = keptOff("pingd lt number 1 or not_defined pingd");
    const low = explainAlpha({ constraints: [gateway] }, { pingd: "0" });
    assert.match(
      low.sentence,
      /"pingd lt 1 or not_defined pingd" forbids alpha: pingd is 0 there$/,
    );
    const none = explainAlpha({ constraints: [gateway] });
    assert.match(none.sentence, /forbids alpha: pingd is not defined there$/);
  });

  test("a type is kept where it makes a difference", () => {
    const rule = "release lt version 2.10 and disks ne number 2";
    const { sentence } = explainAlpha(
      { constraints: [keptOff(rule)] },
      { release: "2.9", disks: "3" },
    );
    assert.ok(sentence.includes(`"${rule}" forbids alpha: release is 2.9 there, disks is 3 there`));
  });

  test("who sets the attribute comes first, the end of the constraint last", () => {
    const ping: Primitive = {
      ...dummy("gateway"),
      agent: { standard: "ocf", provider: "pacemaker", type: "ping" },
      parameters: { host_list: "192.0.2.1", name: "reach" },
    };
    const parts = { resources: [dummy("web"), ping], constraints: [keptOff("reach lt 1")] };
    assert.deepEqual(explainAlpha(parts, { reach: "0" }).remedies, [
      {
        command: "",
        effect: "gateway, which sets reach, has to reach its hosts (192.0.2.1) from alpha",
      },
      { command: "lbctl constraint delete off", effect: "removes the rule" },
    ]);
  });

  test("an attribute of the configuration is set by a command", () => {
    const small = { constraints: [keptOff("site eq b")], nodeAttributes: { alpha: { site: "b" } } };
    const commands = explainAlpha(small).remedies.map(({ command }) => command);
    assert.deepEqual(commands, [
      "lbctl node attribute alpha site=VALUE",
      "lbctl constraint delete off",
    ]);
  });
});
