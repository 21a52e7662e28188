import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type { SiteDifference, SiteReport } from "../../../base/index.ts";
import type { ComparedFact, ResourceInspection } from "../model/index.ts";
import { type AdviceFacts, adviseCopies } from "./advise-copies.ts";
import { compareHosts } from "./merge-site-reports.ts";

const [ENABLED, AVAILABLE] = ["/etc/web/enabled/a", "/etc/web/available/a"];
const EDIT: SiteDifference = {
  ...{ path: AVAILABLE, names: [ENABLED], kind: "file", siteKind: "configuration" },
  ...{ here: "1", there: "2", changedOn: "there", sinceWallMs: 1, isCopied: true },
};
const REPORT: SiteReport = {
  ...{ resource: "web", folder: "/site", differences: [], moreCount: 0 },
  ...{ listed: [], uncompared: [], places: [] },
};

function file(digit: string, name = ENABLED): ComparedFact {
  return { kind: "file", name, value: `sha256:${digit.repeat(32)}` };
}

function compare(
  sides: readonly Partial<ResourceInspection>[],
  differences: readonly SiteDifference[] | null,
  declared = "",
) {
  const of = (at: number) => ({
    resources: [{ resource: "web", findings: [], facts: [], hasSite: true, ...sides[at] }],
  });
  const sites = differences === null ? [] : [{ ...REPORT, differences }];
  return compareHosts({ here: of(0), there: of(1), sites, declared });
}

function advise(differences: readonly SiteDifference[], more: Partial<AdviceFacts> = {}) {
  const facts = { nodes: { here: "a", there: "b" }, report: REPORT, canDeploy: true, broken: [] };
  return adviseCopies(compare([], differences).differences, { ...facts, ...more }).map(
    ({ fix }) => fix,
  );
}

suite("inspections and site reports together", () => {
  test("a loaded file counts once, under its configured name, without a grace period", () => {
    const edit = { ...EDIT, isNew: true } as const;
    const { differences } = compare([{ facts: [file("1")] }, { facts: [file("2")] }], [edit]);
    assert.deepEqual(
      differences.map(({ name, files }) => [name, files]),
      [[ENABLED, [edit]]],
    );
  });

  test("a file that inspections find equal is equal, unless they have not read it", () => {
    const count = (fact: ComparedFact) =>
      compare([{ facts: [fact] }, { facts: [fact] }], [EDIT]).differences.length;
    assert.equal(count(file("1", `${ENABLED} without the local peer`)), 0);
    assert.equal(count({ ...file("1"), value: "9000000 bytes, too large to be read" }), 1);
  });

  test("drift-ignore applies at once, by either name or by a folder", () => {
    for (const entry of [ENABLED, `file:${AVAILABLE}`, "/etc/web"])
      assert.deepEqual(compare([], [EDIT], entry).differences, []);
  });

  test("a file past the limit of an inspection is not missing, and is still compared", () => {
    const sides = [{ facts: [file("1")] }, { cutCount: 1 }];
    assert.deepEqual([compare(sides, []).differences, compare(sides, []).uncompared], [[], []]);
    assert.equal(compare(sides, [EDIT]).differences.length, 1);
  });

  test("what the peer leaves out, or is not known yet, counts as not compared", () => {
    const facts = Array.from({ length: 1050 }, (_, at) => file("1", `/${at}`));
    const mixed = compare(
      [{ facts }, { facts: facts.slice(0, 1000), cutCount: 50, hasSite: false }],
      null,
    );
    assert.deepEqual(mixed.differences, []);
    assert.deepEqual(
      mixed.uncompared.map(({ reason, count }) => `${reason} ${count}`),
      ["too-many 50", "older-peer 1"],
    );
    assert.equal(compare([], null).uncompared[0]?.reason, "pending");
  });

  test("an unfinished comparison names its server, and comes before all other remarks", () => {
    const uncompared = [
      { name: "/nfs", reason: "shared", count: 1 },
      { name: "/www", reason: "pending", count: 1 },
    ] as const;
    const resources = ["web", "api"].map((resource) => {
      return { resource, findings: [], facts: [], hasSite: true };
    });
    const sites = [{ ...REPORT, uncompared }];
    const all = compareHosts({ here: { resources }, there: { resources }, sites, declared: "" });
    assert.deepEqual(
      all.uncompared.map(({ resource, reason }) => `${resource} ${reason}`),
      ["web pending", "api pending", "web shared"],
    );
  });

  test("an unknown version counts as not compared, and a retired setting does not", () => {
    const facts: readonly ComparedFact[] = [
      { kind: "version", name: "nginx", value: "?" },
      { kind: "sysctl", name: "net.ipv4.conf.eth0.promote_secondaries", value: "?" },
    ];
    assert.deepEqual(
      compare([{ facts }, { facts }], []).uncompared.map(({ name }) => name),
      ["version nginx"],
    );
  });

  test("no advice spreads a broken configuration, or deploys over the other host's edit", () => {
    assert.deepEqual(advise([EDIT]), ["on b: lbctl resource deploy web"]);
    assert.deepEqual(advise([EDIT], { broken: ["there"] }), [""]);
    assert.deepEqual(
      advise([EDIT, { ...EDIT, path: "/etc/web/b", names: [], changedOn: "here" }]),
      [
        `on b: rsync -acR --no-implied-dirs ${AVAILABLE} a:/`,
        "on a: rsync -acR --no-implied-dirs /etc/web/b b:/",
      ],
    );
  });
});
