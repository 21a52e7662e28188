import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { EXAMPLE_START } from "../../test/support/agent/example-start.ts";
import type { ClusterEvent } from "../core/model/index.ts";
import { openAlerts } from "./open-alerts.ts";

suite("alerts of a node", () => {
  test("a mistake in them is logged, and does not reach the agent", () => {
    const problems: unknown[] = [];
    let tell = (_events: readonly ClusterEvent[]): void => assert.fail("nobody listens");
    openAlerts({
      settings: {
        start: EXAMPLE_START,
        programFolder: "/nowhere",
        events: {
          onKept: (listener) => {
            tell = listener;
          },
        },
        log: { write: ({ event, fields }) => problems.push([event, fields["problem"]]) },
      },
      driver: { state: () => assert.fail("broken") },
      isEnding: false,
    });
    tell([]);
    assert.deepEqual(problems, [["alertFailed", "broken"]]);
  });
});
