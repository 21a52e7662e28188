import assert from "node:assert/strict";
import { suite, test } from "mocha";

import type { OperationRequest } from "../model/index.ts";
import { countRepair, isRepairable } from "./index.ts";

const MONITOR: OperationRequest = {
  resource: "ip-1",
  agent: { standard: "ocf", provider: "heartbeat", type: "IPaddr2" },
  operation: "monitor",
  intervalMs: 10_000,
  timeoutMs: 20_000,
  parameters: {},
  digest: "0",
  expectedStatus: 0,
  checkLevel: 0,
  onFail: "restart",
};

suite("repairs in place", () => {
  test("twelve in a minute hide a failure, the next one does not", () => {
    let repairedAt: readonly number[] = [];
    for (let now = 0; now < 12_000; now += 1000) repairedAt = countRepair(repairedAt, now) ?? [];
    assert.equal(repairedAt.length, 12);
    assert.equal(countRepair(repairedAt, 59_999), null);
    assert.equal(countRepair(repairedAt, 60_000)?.length, 12);
  });

  const rows = [
    ["an address that is not there", MONITOR, 7, true],
    ["an error without a name", MONITOR, 1, true],
    ["a monitor that passes", MONITOR, 0, false],
    ["a wrong configuration", MONITOR, 6, false],
    ["a probe, which only looks", { ...MONITOR, intervalMs: 0 }, 7, false],
    ["a start that fails", { ...MONITOR, operation: "start", intervalMs: 0 }, 1, false],
  ] as const;
  for (const [name, order, status, isOne] of rows) {
    test(`${isOne ? "for" : "not for"} ${name}`, () => {
      assert.equal(isRepairable(order, { kind: "exited", status }), isOne);
    });
  }

  test("not for what timed out: nothing is known", () => {
    assert.equal(isRepairable(MONITOR, { kind: "timedOut" }), false);
  });
});
