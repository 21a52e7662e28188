/** The files for Prometheus and Grafana, and the metrics that they are made for. */
import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { suite, test } from "mocha";
import { CLUSTER_METRICS, renderMetrics } from "../../../ctl/render/render-metrics.ts";
import { EXAMPLE_STATUS } from "../../support/ctl/example-status.ts";
import { runPromtool } from "./promtool.ts";

const ROOT = join(import.meta.dirname, "../../..");
const FOLDER = join(ROOT, "examples/monitoring");
const KNOWN = new Set(CLUSTER_METRICS.map(({ name }) => name));

/** A status in which each metric has a value. */
const FACTS = {
  status: {
    ...EXAMPLE_STATUS,
    readiness: [{ node: "p2", state: "ready", reason: "", checkedAtWallMs: 1, findings: [] }],
    operations: [
      {
        resource: "webserver",
        node: "p1",
        operation: "start",
        intervalMs: 0,
        outcome: "ok",
        status: 0,
        callId: 1,
        atWallMs: 1000,
        ranForMs: 9,
      },
    ],
    failcounts: [
      { resource: "webserver", node: "p1", count: 2, migrationThreshold: 3, lastFailureWallMs: 1 },
    ],
    lastInterruption: {
      resources: ["webserver"],
      fromWallMs: 1,
      untilWallMs: 2,
      unsureMs: 0,
      cause: null,
    },
    clients: { node: "p1", level: "served", good: 9, bad: 1, unrecorded: [] },
    counters: {
      sent: 9,
      accepted: 8,
      wrongKey: 1,
      tokensLost: 1,
      roundTripMs: 2,
      delayMs: 3,
      pauses: 0,
      leaseMarginMs: 600,
    },
  },
  certificates: [{ file: "/etc/pki/tls/certs/a.pem", endsAtMs: 1000, lifetimeMs: 1000 }],
} as const;

suite("examples/monitoring", () => {
  for (const file of [
    "lb-cluster-alerts.yml",
    "grafana.json",
    "../../docs/recipes/prometheus.md",
  ]) {
    test(`${file} names only metrics that lbctl prints`, () => {
      const named = readFileSync(join(FOLDER, file), "utf8").match(/\blb_cluster_\w+/g) ?? [];
      assert.ok(named.length > 0);
      assert.deepEqual(
        named.filter((name) => !KNOWN.has(name)),
        [],
      );
    });
  }

  // Enterprise Linux has no package of it.
  if (!existsSync("/usr/bin/apt-get")) return;

  test("promtool finds nothing wrong with any metric", () => {
    const text = renderMetrics(CLUSTER_METRICS, FACTS);
    assert.deepEqual(new Set(text.match(/(?<=^# TYPE )\S+/gm)), KNOWN);
    assert.deepEqual(runPromtool(["check", "metrics"], text), { status: 0, said: "" });
  }).timeout(0);

  test("promtool accepts the configuration and its alerts", () => {
    const { status, said } = runPromtool(["check", "config", join(FOLDER, "prometheus.yml")]);
    assert.equal(status, 0, said);
    assert.match(said, /lb-cluster-alerts\.yml\n\s+SUCCESS: \d+ rules found/);
  }).timeout(0);

  test("each alert comes when it should, once for a pair", () => {
    const { status, said } = runPromtool([
      "test",
      "rules",
      join(ROOT, "test/lab/examples/alerts.yml"),
    ]);
    assert.equal(status, 0, said);
  }).timeout(0);
});
