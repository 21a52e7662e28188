import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { begin, perform } from "../scenario-script.ts";

suite("the judge of a host without an agent", () => {
  test("a lease that expires in a pause without any event is no fault of the guard", () => {
    const sim = begin("cluster of token 1000 ms, without supervisor", null);
    const serve = ["start a", "start b", "run 2 s", "create protected warm on a", "run 3 s"];
    const leaveGuardAlone = ["crash b", "run 3 s", "kill agent of a", "run 10 s"];
    for (const command of [...serve, ...leaveGuardAlone]) perform(sim, command);
    const { active } = sim.hosts[0];
    assert.equal(active.has("ip"), true);
    // As in a seed, both ends of the pause are events, after which the judges look.
    sim.timeline.after(1, () => sim.pause(0));
    sim.timeline.after(20_000, () => sim.resume(0));
    sim.runMs(21_000);
    assert.equal(active.has("ip"), false);
  });
});
