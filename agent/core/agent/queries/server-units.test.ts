import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { EXAMPLE_START } from "../../../../test/support/agent/example-start.ts";
import type { NameValues } from "../../model/index.ts";
import { initialAgent } from "../state/agent-state.ts";
import { withServerUnits } from "./servers.ts";

suite("a new server in an upgraded cluster", () => {
  const rows: readonly [string, NameValues, NameValues, string | undefined][] = [
    ["nginx", {}, {}, "true"],
    ["nginx", {}, { "server-unit": "false" }, "false"],
    ["nginx", { "server-units": "false" }, {}, undefined],
    ["IPaddr2", {}, {}, undefined],
  ];
  for (const [type, properties, meta, expected] of rows) {
    test(`${type} with ${JSON.stringify({ ...properties, ...meta })}: ${expected}`, () => {
      const cib = { ...EXAMPLE_START.cib, properties };
      const agent = { standard: "ocf", provider: "heartbeat", type } as const;
      const rest = {
        operations: [],
        defaultOperations: [],
        group: null,
        before: null,
        after: null,
      };
      const [change] = withServerUnits(initialAgent({ ...EXAMPLE_START, cib }, 0, 0), [
        { kind: "createResource", id: "web", agent, parameters: {}, meta, ...rest },
      ]);
      assert.equal(change?.kind === "createResource" && change.meta["server-unit"], expected);
    });
  }
});
