import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "mocha";
import type { Change } from "../../agent/core/model/index.ts";
import { parseLocation } from "../../ctl/parse/parse-constraint.ts";
import { ask, FIRST_CHANGES, PAIR } from "../sim/faults/workload.ts";
import { Simulation, TWO_NODE } from "../sim/simulation.ts";

test("the rule in ping's README follows the pings, and stops nothing when both lose them", () => {
  const page = readFileSync(
    new URL("../../resource-agents/ping/README.md", import.meta.url),
    "utf8",
  );
  const rule = /constraint location virtual_ip (rule .*)/.exec(page)?.[1] ?? assert.fail("no rule");
  const settings = { seed: 1, tokenTimeoutMs: 1000, isSupervised: true, onLine: null };
  const sim = new Simulation({ ...settings, quorum: TWO_NODE });
  const ownersAfter = (...changes: readonly Change[]): string => {
    ask(sim, 0, { kind: "apply", changes, isDryRun: false, by: "test", atWallMs: 0 });
    sim.runMs(2000);
    return sim.hosts.flatMap(({ name, active }) => (active.has("ip") ? [name] : [])).join();
  };
  const ping = (node: string, pingd: string): Change => ({
    kind: "setNodeAttributes",
    node,
    values: { pingd },
  });
  for (const { side } of sim.hosts) sim.startNode(side);
  sim.runMs(2000);
  const first = [...FIRST_CHANGES, ...PAIR.changes, ...parseLocation(["ip", ...rule.split(" ")])];
  assert.equal(ownersAfter(...first, ping("a", "1000"), ping("b", "0")), "a");
  assert.equal(ownersAfter(ping("a", "0"), ping("b", "1000")), "b");
  assert.equal(ownersAfter(ping("b", "0")), "b");
});
