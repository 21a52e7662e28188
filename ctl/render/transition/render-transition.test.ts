import assert from "node:assert/strict";
import { test } from "mocha";
import { exampleInput, nodeStatus } from "../../../test/support/what-if/example.ts";
import { runSteps } from "../../what-if/index.ts";
import { renderSimulation } from "./render-transition.ts";

test("a probe that finds a resource running ends the plan, and is no failure", () => {
  const dummy = (id: string): string =>
    `<primitive id="${id}" class="ocf" provider="heartbeat" type="Dummy"/>`;
  const input = exampleInput({
    resources: dummy("a") + dummy("b"),
    status: nodeStatus("ip1", {}) + nodeStatus("ip2", {}),
  });
  const found = { resource: "a", operation: "monitor", intervalMs: 0, node: "ip1", status: 0 };
  const simulation = runSteps(input, { faults: [found], stepsMax: 1 });
  const text = renderSimulation(simulation, { withScores: false, isRepeated: false });
  assert.match(text, /start b on ip\d: does not start/);
  assert.doesNotMatch(text, /fail/);
});
