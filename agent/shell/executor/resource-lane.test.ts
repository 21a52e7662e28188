import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { EXAMPLE_ORDER } from "../../../test/support/agent/example-order.ts";
import { untilNextMs } from "./executor.ts";

const SERVER = { ...EXAMPLE_ORDER, intervalMs: 1000 };
const ADDRESS = { ...SERVER, agent: { standard: "ocf", provider: "heartbeat", type: "IPaddr2" } };

suite("time until the next monitor", () => {
  test("a server's monitor waits for its interval, whenever it ended", () => {
    for (const nowMs of [5000, 5300, 5950]) assert.equal(untilNextMs(SERVER, nowMs), 1000);
  });

  test("monitors of addresses that ended at different times run at the same moment", () => {
    for (const nowMs of [4950, 5000, 5003, 5400, 5800]) {
      assert.equal(nowMs + untilNextMs(ADDRESS, nowMs), 6000, `ended at ${nowMs}`);
    }
  });

  test("the monitor of an address is put off by at most 100 ms, or else runs early", () => {
    assert.equal(untilNextMs(ADDRESS, 5900), 1100);
    assert.equal(untilNextMs(ADDRESS, 5899), 101);
  });
});
