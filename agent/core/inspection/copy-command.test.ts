import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { listPathsIn } from "../../../base/index.ts";
import { exampleObstacle } from "../../../test/support/ctl/example-obstacle.ts";
import { EXAMPLE_STATUS } from "../../../test/support/ctl/example-status.ts";
import type { ClusterStatus } from "../model/index.ts";
import { findGoodCopy } from "./compare-inspections.ts";
import { listFindings } from "./list-findings.ts";

type Difference = ClusterStatus["drift"]["differences"][number];

const differs = (kind: Difference["kind"], name: string, there = "1"): Difference => ({
  kind,
  name,
  resources: ["web"],
  sides: [
    { node: "ip1", value: "2" },
    { node: "ip2", value: there },
  ],
  sinceWallMs: 0,
});

const keeping = (paths: string): string =>
  `on ip1: install -Dm600 --backup=t -t /var/backups/lb-cluster ${paths}; then `;

/** The way out of a problem on ip1, where ip2 has none. */
function copyFor(problem: string, differences: readonly Difference[]): string {
  const found = { state: "ready", reason: "", checkedAtWallMs: 1, findings: [] } as const;
  const readiness = ["ip1", "ip2"].map((node) => ({ ...found, node }));
  const counts = { differenceCount: differences.length, comparedAtWallMs: 1 };
  const drift = { ...counts, differences, ignored: [], ignoredCount: 0 };
  const about = { node: "ip1", resource: "web", paths: listPathsIn(problem) };
  return findGoodCopy({ drift, readiness }, about)?.fix ?? "";
}

suite("files to copy from the node where nothing is wrong", () => {
  test("a certificate goes with its key where both differ", () => {
    const certificate = differs("certificate", "/tls/a.crt");
    const key = differs("key", "/tls/a.key");
    const one = "on ip2: scp -p /tls/a.crt ip1:/tls/a.crt";
    const both = `${one}; then on ip2: scp -p /tls/a.key ip1:/tls/a.key`;
    const conf = differs("file", "/web.conf");
    const problem = 'certificate "/tls/a.crt": expires in 9 days';
    assert.equal(
      copyFor(problem, [certificate, conf, key]),
      keeping("/tls/a.crt /tls/a.key") + both,
    );
    assert.equal(copyFor(problem, [certificate, conf]), keeping("/tls/a.crt") + one);
  });

  test("a start that has failed for the file takes a cleanup after the copy", () => {
    const failure = exampleObstacle("web", "/web.conf:9: unknown", { code: "forbidden" });
    const ready = { state: "ready", reason: "", checkedAtWallMs: 1, findings: [] } as const;
    const cleanup = "lbctl resource cleanup web node=ip1";
    const findings = listFindings({
      ...EXAMPLE_STATUS,
      readiness: [
        { ...ready, node: "ip1", state: "notReady", findings: [failure] },
        { ...ready, node: "ip2" },
      ],
      drift: { ...EXAMPLE_STATUS.drift, differences: [differs("file", "/web.conf")] },
    });
    assert.equal(
      findings.find(({ code }) => code === "standby-not-ready")?.fix,
      `on ip1: lbctl resource deploy web; then ${cleanup}`,
    );
  });

  const deploy = "on ip1: lbctl resource deploy web";
  for (const [code, difference, fix] of [
    ["files-unread", differs("file", "/etc/web.conf"), deploy],
    ["files-unread", differs("certificate", "/etc/ssl/m.pem"), deploy],
    [
      "files-unread",
      differs("key", "/srv/m.pem"),
      `on ip1: scp -p /srv/m.pem ip2:/srv/m.pem; then ${deploy}`,
    ],
    ["serves-old-certificate", differs("certificate", "/etc/ssl/m.pem"), deploy],
  ] as const) {
    test(`${code}: the newer ${difference.name} is brought to the other node`, () => {
      const unread = exampleObstacle("web", `has not read ${difference.name}`, {
        code,
        severity: "warns",
      });
      const ready = { state: "ready", reason: "", checkedAtWallMs: 1 } as const;
      const findings = listFindings({
        ...EXAMPLE_STATUS,
        readiness: [
          { ...ready, node: "ip1", findings: [unread] },
          { ...ready, node: "ip2", findings: [] },
        ],
        drift: { ...EXAMPLE_STATUS.drift, differences: [difference] },
      });
      assert.equal(findings.find((one) => one.code === "readiness-warning")?.fix, fix);
    });
  }

  test("a file goes alone, and nothing goes that the other node does not have", () => {
    const conf = differs("file", "/web.conf");
    const key = differs("key", "/tls/a.key");
    const copy = `${keeping("/web.conf")}on ip2: scp -p /web.conf ip1:/web.conf`;
    assert.equal(copyFor("/web.conf:9: unknown", [conf, key]), copy);
    assert.equal(copyFor("/web.conf:9: unknown", [differs("file", "/web.conf", "")]), "");
  });
});
