import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { listUntouchedSites } from "./touched-sites.ts";

const SITES = [
  { name: "a", roots: ["/srv/a"] },
  { name: "a", roots: [] },
  { name: "ab", roots: ["/srv/ab"] },
  { name: "shop", roots: ["/srv/shop/current/public"] },
  { name: "mirror", roots: ["/srv/mirror", "/srv/ab/logos"] },
];
const LINKS = [{ path: "/srv/a/old", kind: "link", content: "../mirror/old" }] as const;
const realOf = (path: string): string => path.replace("/current/", "/releases/2/");

suite("the sites that a change of content leaves alone", () => {
  for (const [rule, changed, expected] of [
    ["a page touches its own site", "/srv/a/1.html", "ab shop mirror"],
    ["and each site that serves its folder", "/srv/ab/logos/1.png", "a shop"],
    ["or links to it", "/srv/mirror/old/1.html", "ab shop"],
    ["the link of a release touches its site", "/srv/shop/current", "a ab mirror"],
    ["so does a page of that release", "/srv/shop/releases/2/public/1.html", "a ab mirror"],
    ["a file in no root may be used by any site", "/srv/shop/releases/2/lib.php", ""],
  ] as const) {
    test(rule, () => {
      const update = { changed: [changed], entries: LINKS, realOf };
      assert.equal(listUntouchedSites(SITES, update).join(" "), expected);
    });
  }

  test("a file in no root may be used by any site, also if a page changes with it", () => {
    const [page, shared] = ["/srv/a/1.html", "/srv/common/header.php"];
    for (const changed of [
      [page, shared],
      [shared, page],
    ]) {
      assert.deepEqual(listUntouchedSites(SITES, { changed, entries: LINKS, realOf }), []);
    }
  });
});
