import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type { ClientCounts, ClientReport } from "../model/index.ts";
import { boundOutageStart } from "./outage-start.ts";

const [LAST_GOOD_AT, NOW] = [50_000, 60_000];

function reportOf(state: ClientCounts["state"], resource = "web"): ClientReport {
  const counts = [{ resource, state, percent: 0, good: 0, bad: 0, usual: 5000 }];
  const silentMs = state === "served" ? 0 : NOW - LAST_GOOD_AT;
  return { counts, silentMs, drops: 0, unrecorded: [], otherPorts: [] };
}

suite("the start of an outage", () => {
  for (const [rule, state, probedAt, servedAt, failedAt] of [
    ["logged errors date it before the first probe", "failing", 58_000, 49_000, 50_000],
    ["a silent log proves nothing before a probe fails", "missing", 58_000, 49_000, 58_000],
    ["a probe that failed first dates it", "missing", 48_000, 47_000, 48_000],
    ["an old fault had spared the clients", "missing", 20_000, 49_000, 50_000],
    ["while some clients are served, only probes date it", "served", 58_000, 55_000, 58_000],
  ] as const) {
    test(rule, () => {
      const evidence = { reports: [null, reportOf(state)], turnedAt: LAST_GOOD_AT, probedAt };
      assert.deepEqual(boundOutageStart(evidence, NOW), { servedAt, failedAt });
    });
  }

  test("connections that have stopped date it before the first probe", () => {
    const reports = [reportOf("missing", "")];
    const evidence = { reports, turnedAt: LAST_GOOD_AT, probedAt: 58_000 };
    assert.equal(boundOutageStart(evidence, NOW).failedAt, LAST_GOOD_AT);
  });
});
