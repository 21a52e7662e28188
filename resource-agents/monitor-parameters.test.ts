import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { findBuiltInResourceAgent } from "./index.ts";
import { MONITOR_PARAMETERS } from "./server-process/read-parameters.ts";

const BALANCERS = ["ocf:heartbeat:apache", "ocf:heartbeat:nginx", "ocf:lb:haproxy"];

suite("a running load balancer whose parameters change", () => {
  for (const name of BALANCERS) {
    test(`${name}: new pages of its monitors need no restart, and no reload`, async () => {
      const agent = findBuiltInResourceAgent(name) ?? assert.fail(name);
      assert.equal(agent.reloadableParameters, MONITOR_PARAMETERS);
      assert.notEqual(agent.reloadService, undefined);
      assert.notEqual(agent.reloadService, agent.reload);
    });
  }

  test("every name in the list is a parameter of one of them", () => {
    const known = BALANCERS.flatMap(
      (name) => findBuiltInResourceAgent(name)?.metadata.parameters ?? [],
    );
    const names = new Set(known.map((parameter) => parameter.name));
    assert.deepEqual(
      MONITOR_PARAMETERS.filter((name) => !names.has(name)),
      [],
    );
  });
});
