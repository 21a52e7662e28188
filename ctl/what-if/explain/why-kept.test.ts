import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { dummy, type SmallInput, smallInput } from "../../../test/quick/scheduler/small-input.ts";
import { findKeepers } from "./explain-cause.ts";

const STOPPED = { alpha: { web: ["probe 7"] }, beta: { web: ["probe 7"] } };
const RUNNING = { ...STOPPED, alpha: { web: ["start 0"] } };

suite("what keeps resources as they are", () => {
  const resources = [dummy("web")];
  const rows: readonly (readonly [string, SmallInput])[] = [
    [
      "fencing is on (stonith-enabled) and there is no fence device",
      { properties: { "stonith-enabled": "true" } },
    ],
    ["maintenance-mode is on", { properties: { "maintenance-mode": "true" } }],
    ["stop-all-resources is on", { properties: { "stop-all-resources": "true" } }],
    ["there is no quorum", { isQuorate: false }],
    [
      "without quorum nothing more is started (freeze)",
      { isQuorate: false, properties: { "no-quorum-policy": "freeze" } },
    ],
    [
      "not on alpha, because symmetric-cluster is off and no location constraint names alpha; " +
        "not on beta, because symmetric-cluster is off and no location constraint names beta",
      { properties: { "symmetric-cluster": "false" } },
    ],
    [
      "it is disabled (meta attribute target-role=Stopped)",
      { resources: [dummy("web", { "target-role": "Stopped" })] },
    ],
    [
      "it is not managed (meta attribute is-managed)",
      { resources: [dummy("web", { "is-managed": "false" })] },
    ],
    [
      "not on alpha, because alpha is in standby; not on beta, because beta is in standby",
      { nodeAttributes: { alpha: { standby: "on" }, beta: { standby: "on" } } },
    ],
    [
      "not on alpha, because alpha is in maintenance; not on beta, because beta is in maintenance",
      { nodeAttributes: { alpha: { maintenance: "on" }, beta: { maintenance: "on" } } },
    ],
  ];
  for (const [words, small] of rows) {
    test(`a stopped resource: ${words}`, () => {
      const keepers = findKeepers(smallInput({ resources, history: STOPPED, ...small }));
      assert.deepEqual([keepers.of("web"), keepers.ofAll], [words, words]);
    });
  }

  test("what keeps a single one is no matter of the others", () => {
    const other = dummy("other", { "target-role": "Stopped" });
    const input = smallInput({ resources: [...resources, other], history: RUNNING });
    const keepers = findKeepers(input);
    assert.equal(keepers.of("other"), "it is disabled (meta attribute target-role=Stopped)");
    assert.deepEqual([keepers.of("web"), keepers.ofAll], ["", ""]);
  });

  test("a resource that stays on a node in maintenance, or where nobody looks after it", () => {
    const held = { nodeAttributes: { alpha: { maintenance: "on" } } };
    const keepers = findKeepers(smallInput({ resources, history: RUNNING, ...held }));
    assert.match(keepers.ofAll, /^node alpha is in maintenance/);
  });
});
