/** The files for Prometheus and Grafana, and the metrics that they are made for. */
import assert from "node:assert/strict";
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { suite, test } from "mocha";
import { CLUSTER_METRICS, renderMetrics } from "../../../ctl/render/render-metrics.ts";
import { EXAMPLE_STATUS } from "../../support/ctl/example-status.ts";
import { runPromtool } from "./promtool.ts";
import { type Phase, renderStory, type Story } from "./recorded-pairs.ts";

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
    clients: {
      node: "p1",
      level: "served",
      good: 9,
      bad: 1,
      unrecorded: [],
      condition: "fine",
      backends: [{ resource: "webserver", name: "app", members: [], count: 0, state: "ok" }],
    },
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
  totals: {
    ...{ servedMs: 9000, outageMs: 1000, unknownMs: 0, plannedMs: 0, partialMs: 0 },
    ...{ withoutStandbyMs: 2000, outageCount: 1, failedRequests: 7, resetConnections: 2 },
  },
  backends: {
    nodes: [],
    backends: [
      {
        ...{ name: "app/a", resource: "webserver", server: "httpd" },
        control: "orders",
        ...{ group: "app", paths: [], address: "192.0.2.7:80", weight: 1, isBackup: false },
        ...{ reason: "", place: "", obstacle: "", otherRoutes: [] },
        hosts: [{ node: "p1", state: "enabled", health: "down", open: 0, idleSeconds: null }],
      },
    ],
  },
} as const;

const [NOT_SERVED, UNKNOWN] = ["LbClusterClientsNotServed", "LbClusterStateUnknown"];

/** Both hosts are healthy, and then go through the same. */
function onBoth(...phases: readonly Phase[]): Story["hosts"] {
  const of = (host: string): readonly Phase[] =>
    [["healthy", 2] as const, ...phases].map(([state, minutes]) => [
      ["down", "frozen", "empty", "dropped"].includes(state) ? state : `${state}.${host}`,
      minutes,
    ]);
  return [of("ip1"), of("ip2")];
}

const STORIES: readonly Story[] = [
  { name: "a healthy pair", hosts: onBoth(["healthy", 12]), critical: [] },
  ...["servers-stopped", "backends-dead", "firewall", "address-nowhere"].map((name) => ({
    name,
    hosts: onBoth([name, 0.5], ["healthy", 1]),
    critical: [NOT_SERVED],
  })),
  { name: "a long outage", hosts: onBoth(["servers-stopped", 12]), critical: [NOT_SERVED] },
  { name: "both hosts are down", hosts: onBoth(["down", 3]), critical: [UNKNOWN] },
  { name: "both targets have vanished", hosts: onBoth(["dropped", 3]), critical: [UNKNOWN] },
  { name: "both files are gone", hosts: onBoth(["empty", 3]), critical: [UNKNOWN] },
  {
    name: "the metrics of both hosts are stale",
    hosts: onBoth(["frozen", 8]),
    critical: [UNKNOWN],
    warnings: ["LbClusterMetricsOld"],
  },
  {
    name: "the metrics of one host are stale",
    hosts: [
      [["healthy.ip1", 12]],
      [
        ["healthy.ip2", 1],
        ["frozen", 11],
      ],
    ],
    critical: [],
    warnings: ["LbClusterMetricsOld"],
  },
  {
    name: "a host reboots",
    hosts: [
      [
        ["healthy.ip1", 1],
        ["ip2-away.ip1", 7],
        ["healthy.ip1", 2],
      ],
      [
        ["healthy.ip2", 1],
        ["ip2-away.ip2", 0.5],
        ["down", 6],
        ["frozen", 0.5],
        ["healthy.ip2", 2],
      ],
    ],
    critical: [],
  },
  {
    name: "a host crashes, and stays down",
    hosts: [
      [
        ["healthy.ip1", 1],
        ["survivor", 12],
      ],
      [
        ["healthy.ip2", 1],
        ["down", 12],
      ],
    ],
    critical: [],
    warnings: ["LbClusterNoFailover", "LbClusterMetricsMissing"],
  },
  {
    name: "one host starts alone, and waits for the other one",
    hosts: [[["alone", 4]], [["down", 4]]],
    critical: [UNKNOWN],
  },
  {
    name: "a broken standby",
    hosts: onBoth(["standby-broken", 12]),
    critical: [],
    warnings: ["LbClusterNoFailover"],
  },
  { name: "a disabled service", hosts: onBoth(["disabled", 12]), critical: [] },
];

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

  for (const story of STORIES) {
    test(`${story.name}: ${story.critical.join(" and ") || "nothing critical"}`, () => {
      const folder = mkdtempSync(join(tmpdir(), "lb-rules-"));
      try {
        const file = join(folder, "test.yml");
        writeFileSync(file, renderStory(story, join(FOLDER, "lb-cluster-alerts.yml")));
        const { status, said } = runPromtool(["test", "rules", file]);
        assert.equal(status, 0, said);
      } finally {
        rmSync(folder, { recursive: true });
      }
    }).timeout(0);
  }
});
