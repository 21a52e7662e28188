import assert from "node:assert/strict";
import { EventEmitter, once } from "node:events";
import { mock } from "node:test";
import { setup, suite, teardown, test } from "mocha";
import { SiteComparer } from "./site-comparer.ts";

/** Each round waits until the test ends it, and then reports a failure. */
function openComparer() {
  const events = new EventEmitter();
  const reasons: string[] = [];
  const comparer = new SiteComparer({
    listServing: () => [],
    stateFolder: "/nonexistent",
    program: ["lb-site"],
    run: () => assert.fail("no round gets as far as a job"),
    describe: async () => {
      events.emit("begun");
      await once(events, "end");
      return null;
    },
    listServers: () => ["web"],
    isDeploying: () => false,
    isBusy: () => false,
    send: () => true,
    onDropped: assert.fail,
    wallMs: () => 0,
    onCompared: (reports) => {
      reasons.push(...reports.flatMap(({ uncompared }) => uncompared.map(({ reason }) => reason)));
      events.emit("reported");
    },
  });
  return { comparer, events, reasons };
}

suite("rounds of comparisons", () => {
  setup(() => mock.timers.enable({ apis: ["setTimeout"] }));
  teardown(() => mock.timers.reset());

  test("a round that began before an operator's request does not answer it", async () => {
    const { comparer, events, reasons } = openComparer();
    comparer.compareIfDue();
    await once(events, "begun");
    const asked = comparer.compareNow();
    mock.timers.runAll();
    await asked;
    events.emit("end");
    await once(events, "begun");
    assert.deepEqual(reasons, ["pending"]);
    events.emit("end");
    await once(events, "reported");
    assert.deepEqual(reasons, ["pending", "failed"]);
  });
});
