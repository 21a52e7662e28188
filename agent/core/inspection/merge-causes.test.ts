import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type { Obstacle } from "../../../base/index.ts";
import { assertMergedByParts } from "../../../test/support/agent/merged-by-parts.ts";
import { EXAMPLE_STATUS } from "../../../test/support/ctl/example-status.ts";
import {
  type Difference,
  type DriftRemedy,
  type DriftStatus,
  findingOfObstacle,
} from "../model/index.ts";
import { listFindings } from "./list-findings.ts";
import { mergeCauses } from "./merge-causes.ts";

const FILE = "/etc/nginx/sites-enabled/www";
const DEPLOY = "on ip1: lbctl resource deploy webserver";
const REMEDY = { resource: "webserver", count: 1, choices: [] };
const BEHIND = {
  ...REMEDY,
  node: "ip2",
  text: `ip2 is behind ip1: it lacks ${FILE}`,
  fix: DEPLOY,
  fixKind: "deploy",
} as const;
const STUCK = { ...REMEDY, node: "", text: `${FILE} changed on ip1, with a problem`, fix: "" };
const UNREAD = {
  severity: "warns",
  code: "files-unread",
  problem: `has not read ${FILE}`,
  remedy: "",
} as const;
const blocks = (problem: string): Obstacle => ({ severity: "blocks", problem, remedy: "" });

/** All findings and the shown ones, after ip1 has changed a file. */
function after(
  ip1: readonly Obstacle[],
  ip2: readonly Obstacle[],
  remedy: DriftRemedy,
  { kind = "file", uncompared = [] }: Partial<Pick<Difference, "kind"> & DriftStatus> = {},
) {
  const readiness = Object.entries({ ip1, ip2 }).map(([node, obstacles]) => ({
    ...({
      node,
      state: node === "ip1" ? "active" : "ready",
      reason: "",
      checkedAtWallMs: 1,
    } as const),
    findings: obstacles.map((one) => findingOfObstacle(node, "webserver", one)),
  }));
  const sides = ["ip1", "ip2"].map((node) => ({ node, value: node }));
  const about = { resources: ["webserver"], sinceWallMs: 1, changedOn: ["ip1"] };
  const differences = [{ kind, name: FILE, sides, ...about } as const];
  const drift = {
    ...EXAMPLE_STATUS.drift,
    differences,
    differenceCount: 1,
    remedies: [remedy],
    uncompared,
  };
  const status = { ...EXAMPLE_STATUS, readiness, drift };
  const all = listFindings(status);
  assertMergedByParts(status, all);
  return { all, shown: mergeCauses(status, all).map(({ code, fix }) => [code, fix]) };
}

suite("one message for one cause", () => {
  test("a typo: its line, and a command that keeps the edit", () => {
    const { all, shown } = after([blocks(`${FILE}:5: not terminated`), UNREAD], [], STUCK);
    assert.deepEqual(shown, [["cannot-restart", DEPLOY]]);
    assert.equal(all.length, 3, "programs still get each code");
  });

  test("an edit that is neither loaded nor deployed: the more urgent finding stays", () => {
    assert.deepEqual(after([UNREAD], [], BEHIND).shown, [["readiness-warning", DEPLOY]]);
  });

  test("a standby that cannot start because it is behind", () => {
    assert.deepEqual(after([], [blocks(`${FILE}:2: no such upstream`)], BEHIND).shown, [
      ["standby-not-ready", DEPLOY],
    ]);
  });

  test("a placeholder beside the site's certificate, where neither host is behind", () => {
    const problem = `certificate "${FILE}": is a placeholder`;
    const stock = { ...blocks(problem), code: "placeholder-certificate" } as const;
    const choices = [{ node: "ip1", command: "rsync" }];
    const { shown } = after([], [stock], { ...STUCK, choices }, { kind: "certificate" });
    assert.deepEqual(
      shown.map(([code]) => code),
      ["standby-not-ready"],
    );
    assert.match(shown.join(), /on ip1: scp/);
  });

  test("a certificate that has expired on a host that is behind", () => {
    const problem = `certificate "${FILE}": EXPIRED`;
    const expired = { ...UNREAD, code: "certificate-expired", problem } as const;
    const { shown } = after([], [expired], BEHIND, { kind: "certificate" });
    assert.deepEqual(shown, [["readiness-warning", DEPLOY]]);
  });

  test("a package that is missing together with its configuration", () => {
    const absent = { ...blocks("nginx: not found"), remedy: "dnf install -y nginx" };
    const uncompared = [{ name: "version nginx", reason: "unknown", count: 1 } as const];
    const { shown } = after([], [absent], BEHIND, { uncompared });
    assert.deepEqual(shown, [["standby-not-ready", "on ip2: dnf install -y nginx"]]);
  });

  test("a missing file that the server's test and our own check both report", () => {
    const both = [blocks(`cannot load "${FILE}"`), blocks(`key "${FILE}": not found`)];
    assert.deepEqual(after([], both, BEHIND).shown, [["standby-not-ready", DEPLOY]]);
    assert.equal(after([], [...both, blocks("port 80: taken")], BEHIND).shown.length, 2);
  });

  test("a file whose name only begins like that of the changed one is another cause", () => {
    assert.equal(after([], [blocks(`${FILE}-old:2: no such upstream`)], BEHIND).shown.length, 2);
  });

  test("two causes stay two messages", () => {
    const { shown } = after([], [blocks("port 80: taken by python3")], BEHIND);
    assert.deepEqual(
      shown.map(([code]) => code),
      ["standby-not-ready", "drift"],
    );
  });
});
