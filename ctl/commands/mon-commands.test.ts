import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { runWithAgent } from "../../test/support/ctl/run-with-agent.ts";
import { unreachable } from "../ctl-error.ts";

suite("lbctl mon -s, as a plug-in of a monitoring system", () => {
  test("without an agent the line says so where the plug-in is read", async () => {
    const getStatus = () => Promise.reject(unreachable("no lb-agent on this host"));
    assert.deepEqual(await runWithAgent("mon -s", { getStatus }), {
      exitCode: 3,
      out: "CLUSTER UNKNOWN: no lb-agent on this host",
      err: "",
    });
  });
});
