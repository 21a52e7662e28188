import assert from "node:assert/strict";
import { test } from "mocha";
import { EXAMPLE_START } from "../../../../test/agent/example-start.ts";
import { initialAgent } from "../state/agent-state.ts";
import { acceptFencingRequest } from "./fence-peer.ts";

test("a node that is alone does not confirm that it is off itself", () => {
  const request = { kind: "fencing", what: "confirm", node: "ip1", by: "root" } as const;
  const asker = { from: "here", requestId: 1 } as const;
  const { effects } = acceptFencingRequest(initialAgent(EXAMPLE_START, 0, 0), asker, request, 0);
  assert.match(JSON.stringify(effects), /is online, so its resources must not be taken over/);
});
