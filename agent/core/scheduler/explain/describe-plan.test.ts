import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { dummy, smallInput } from "../../../../test/quick/scheduler/small-input.ts";
import type { Primitive } from "../../model/index.ts";
import { digestCall, scheduleTransition } from "../index.ts";

type Call = Pick<Primitive, "agent" | "parameters">;

/** The calls of the stop and the start when a resource that runs as `before` becomes `after`. */
function callsOfRestart(before: Call, after: Call): readonly Call[] {
  const history = { alpha: { web: ["start 0"] }, beta: { web: ["probe 7"] } };
  const input = smallInput({ resources: [{ ...dummy("web"), ...after }], history });
  const histories = input.histories.map((one) => {
    const resources = one.resources.map((entry) => {
      const records = entry.records.map((record) => ({ ...record, digest: digestCall(before) }));
      return one.node === "alpha" ? { ...entry, records, lastCall: before } : entry;
    });
    return { ...one, resources };
  });
  return scheduleTransition({ ...input, histories })
    .actions.flatMap(({ task }) => (task.kind === "operation" ? task.order : []))
    .filter(({ operation }) => operation === "stop" || operation === "start")
    .map(({ agent, parameters }) => ({ agent, parameters }));
}

suite("a stop calls what was started", () => {
  const server = (parameters: Call["parameters"]): Call => {
    return { agent: { standard: "ocf", provider: "heartbeat", type: "apache" }, parameters };
  };
  const unit = (type: string): Call => {
    return { agent: { standard: "systemd", provider: null, type }, parameters: {} };
  };
  for (const [change, before, after] of [
    ["a parameter has changed", server({ configfile: "/a" }), server({ configfile: "/b" })],
    ["the last parameter was removed", server({ configfile: "/a" }), server({})],
    ["the first parameter was added", server({}), server({ configfile: "/b" })],
    ["the unit is another one now", unit("nginx"), unit("haproxy")],
  ] as const) {
    test(`when ${change}`, () => {
      assert.deepEqual(callsOfRestart(before, after), [before, after]);
    });
  }
});
