import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { NOBODY } from "../../test/support/ctl/run-with-agent.ts";
import { awaitMember } from "./run-join.ts";

suite("join", () => {
  test("a status with the peer's resources is not yet the configuration", async () => {
    const empty = await NOBODY.getCib();
    const cibs = [empty, empty, { ...empty, resources: [Object({ id: "virtual_ip" })] }];
    const agent = { ...NOBODY, getCib: async () => cibs.shift() ?? empty };
    await awaitMember({ withAgent: (use) => use(agent) }, Object({ peer: { name: "ip1" } }));
    assert.deepEqual(cibs, []);
  });
});
