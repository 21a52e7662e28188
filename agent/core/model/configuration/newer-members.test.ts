import assert from "node:assert/strict";
import { type Cib, emptyCib } from "./cib.ts";
import { joinNewer, splitNewer } from "./newer-members.ts";
import type { Primitive } from "./resource.ts";

function primitive(id: string): Primitive {
  const agent = { standard: "ocf", provider: "heartbeat", type: "Dummy" };
  return { kind: "primitive", id, agent, parameters: {}, meta: {}, operations: [] };
}

suite("members that the first release refuses", () => {
  for (const id of ["web", "constructor", "toString", "__proto__"]) {
    test(`a resource named ${id} is the same after they were split off and joined`, () => {
      const resources = [primitive(id), { ...primitive("db"), description: "the database" }];
      const cib: Cib = { ...emptyCib(["ip1", "ip2"]), resources };
      const { known, newer } = splitNewer(cib);
      assert.deepEqual(known.resources, [primitive(id), primitive("db")]);
      assert.deepEqual(joinNewer(known, newer ?? {}), cib);
    });
  }
});
