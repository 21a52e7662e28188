import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { readPathSettings } from "./path-settings.ts";

suite("parameters of a path", () => {
  const refused = [
    [{ network: "bgp" }, 'network "bgp": expected one of segment, probe, routed, api'],
    [{ probe_port: "61000" }, "probe_port: expected only with network=probe"],
    [{ network: "probe", probe_port: "0" }, /^probe_port "0": expected/],
    [{ network: "api", assign_command: "true" }, /only one is given, expected both$/],
    [{ network: "routed", settle_time: "soon" }, /^settle_time "soon": expected/],
  ] as const;
  for (const [parameters, expected] of refused) {
    test(`${JSON.stringify(parameters)} is refused in one line`, () => {
      const problems: string[] = [];
      readPathSettings({ parameters }, problems);
      assert.equal(problems.length, 1);
      assert.match(problems.join(), new RegExp(expected));
    });
  }

  test("an address has the path of a cloud's agent, unless it names another", () => {
    const network = () => ({ implied: "api", generation: 0, peerIp: "" }) as const;
    const read = (parameters: Record<string, string>) =>
      readPathSettings({ parameters, network }, []);
    assert.deepEqual([read({}).name, read({}).isOwn], ["api", false]);
    assert.equal(read({ network: "segment" }).name, "segment");
  });
});
