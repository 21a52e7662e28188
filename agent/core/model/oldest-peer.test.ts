import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { fileNameOfQuery, newsForPeer, newsFromPeer, parseQueryFile } from "./oldest-peer.ts";
import { type ClientFinding, type ServiceNews, stateOfFinding } from "./service-evidence.ts";

const NOW = 50_000;

function failing(name: string, sinceMsAgo: number): ClientFinding {
  const subject = { kind: "answers", resource: "web", name, port: 0 } as const;
  return { subject, outcome: "failing", detail: "100", impact: "some", sinceMsAgo };
}

suite("the findings of counts between the hosts", () => {
  const [api, shop] = [failing("/api/", 3000), failing("/shop/", 9000)];
  const known = [stateOfFinding(shop, NOW)];
  const news: ServiceNews = { changed: [], gone: [], findings: [api] };

  test("travel as findings", () => {
    const sent = newsForPeer(news, known, { hasSafeDefaults: true });
    assert.deepEqual([sent, newsFromPeer(sent, known, NOW)], [news, news]);
  });

  test("reach the oldest peer as results of probes, and those that have ended as gone", () => {
    const { changed, gone, findings } = newsForPeer(news, known, {});
    assert.deepEqual(
      changed.map(({ subject, sinceAt }) => [subject.name, sinceAt]),
      [["/api/", -3000]],
    );
    assert.deepEqual([gone, findings], [["answers web /shop/ 0"], undefined]);
  });

  test("of the oldest peer come one change at a time, and are no results of probes", () => {
    const added = newsFromPeer({ changed: [stateOfFinding(api, 0)], gone: [] }, known, NOW);
    assert.deepEqual([added.changed, added.findings], [[], [shop, api]]);
    const ended = newsFromPeer({ changed: [], gone: ["answers web /shop/ 0"] }, known, NOW);
    assert.deepEqual(ended.findings, []);
    assert.equal(newsFromPeer({ changed: [], gone: [] }, known, NOW).findings, undefined);
  });
});

suite("queries as the files of the last release", () => {
  const rows = [
    ["lb-cluster runtime", { kind: "runtime" }],
    [
      "lb-cluster runtime web /a b.map",
      { kind: "runtimeEntries", resource: "web", item: "/a b.map" },
    ],
    ["lb-cluster runtime * backends tried", { kind: "backends", depth: "tried" }],
  ] as const;
  for (const [name, query] of rows) {
    test(`"${name}" is a query in both directions`, () => {
      assert.deepEqual([fileNameOfQuery(query), parseQueryFile(name)], [name, query]);
    });
  }

  test("no other name is one", () => {
    const names = ["/etc/passwd", "lb-cluster runtime * backends deep", "lb-cluster runtime * x"];
    assert.deepEqual(names.map(parseQueryFile), [null, null, null]);
  });
});
