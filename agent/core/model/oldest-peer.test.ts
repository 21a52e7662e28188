import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { newsForPeer, newsFromPeer } from "./oldest-peer.ts";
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
