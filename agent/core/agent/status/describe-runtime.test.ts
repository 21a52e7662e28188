import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type { RuntimeItem } from "../../../../base/index.ts";
import {
  type Edit,
  healthyPair,
  inspected,
  property,
} from "../../../../test/quick/words/pair-states.ts";
import { EXAMPLE_NOW_MS } from "../../../../test/support/ctl/example-status.ts";
import { explainRuntime } from "./describe-runtime.ts";

const SAVED: RuntimeItem = {
  name: "/m",
  label: "map /m",
  state: "saved",
  digest: "1",
  isCopyable: true,
};
const CHANGED: RuntimeItem = { ...SAVED, state: "changed", digest: "2", changedAtWallMs: 1 };
const has = (side: "here" | "there", item: RuntimeItem) => inspected(side, {}, { runtime: [item] });

suite("the warning about runtime changes", () => {
  const rows: readonly [string, Edit, readonly string[]][] = [
    [
      "is fixed on the node that lacks them",
      has("there", SAVED),
      ["on ip2: lbctl resource pull-runtime webserver"],
    ],
    ["advises neither node if both have changed", has("there", { ...CHANGED, digest: "3" }), [""]],
    [
      "waits until both nodes were inspected since",
      has("here", { ...CHANGED, changedAtWallMs: EXAMPLE_NOW_MS + 20_000 }),
      [],
    ],
    ["leaves out what traffic writes", has("here", { ...CHANGED, state: "automatic" }), []],
    ["leaves out a peer that reports none", inspected("there", {}), []],
    ["ends with drift-ignore", property({ "drift-ignore": "runtime:/m" }), []],
  ];
  for (const [rule, edit, fixes] of rows) {
    test(rule, () => {
      const state = edit(has("here", CHANGED)(has("there", SAVED)(healthyPair())));
      assert.deepEqual(
        explainRuntime(state).map(({ fix }) => fix),
        fixes,
      );
    });
  }
});
