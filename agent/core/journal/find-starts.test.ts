import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { exampleEvents } from "../../../test/support/agent/example-events.ts";
import { findStarts } from "./index.ts";

const ran = (atMs: number, operation: string, status = 0, node = "ip1") =>
  `${atMs} ${node} operationFinished resource=vip operation=${operation} ` +
  `outcome="exited ${status}"`;

suite("the start of a resource by the journal", () => {
  for (const [rule, later, expected] of [
    ["outlasts a restart of the agent", ["9000 ip1 agentStarted bootedMsAgo=8500"], [1000]],
    ["and the probe that finds it running", [ran(9000, "monitor")], [1000]],
    ["and a probe on the other node", [ran(9000, "monitor", 7, "ip2")], [1000]],
    ["ends with a boot", ["9000 ip1 agentStarted bootedMsAgo=500"], []],
    ["ends with a probe that finds it stopped", [ran(9000, "monitor", 7)], []],
    ["follows a move", [ran(5000, "migrate_from", 0, "ip2"), ran(5100, "stop")], [5000]],
  ] as const) {
    test(rule, () => {
      const events = exampleEvents(ran(1000, "start"), ...later);
      const starts = findStarts(findStarts([], events), events.slice(1));
      assert.deepEqual(
        starts.map(({ atWallMs }) => atWallMs),
        expected,
      );
    });
  }
});
