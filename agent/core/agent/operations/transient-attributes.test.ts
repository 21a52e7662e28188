import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { EXAMPLE_START } from "../../../../test/support/agent/example-start.ts";
import { acceptRequest } from "../dispatch/requests.ts";
import { type AgentState, initialAgent } from "../state/agent-state.ts";

function set(state: AgentState, values: Readonly<Record<string, string>>) {
  const command = { kind: "setTransientAttributes", node: "ip1", values } as const;
  const request = { kind: "command", command, by: "a test", atWallMs: 0 } as const;
  return acceptRequest(state, { requestId: 1, request }, 0);
}

suite("attributes that agents set again and again", () => {
  test("what changes nothing is answered, and is no reason to plan", () => {
    const first = set(initialAgent(EXAMPLE_START, 0, 0), { load: "1", gone: "" }).state;
    assert.deepEqual([first.localHistory.attributes, first.isPlanDue], [{ load: "1" }, true]);
    const settled = { ...first, isPlanDue: false };
    const again = set(settled, { load: "1", gone: "" });
    assert.equal(again.state.isPlanDue, false);
    assert.deepEqual(
      again.effects.map(({ kind }) => kind),
      ["reply"],
    );
    assert.equal(set(settled, { load: "2" }).state.isPlanDue, true);
    assert.deepEqual(set(settled, { load: "" }).state.localHistory.attributes, {});
  });
});
