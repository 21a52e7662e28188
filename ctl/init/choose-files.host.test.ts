import assert from "node:assert/strict";
import { truncateSync } from "node:fs";
import { setup, suite, teardown, test } from "mocha";
import { chooseIncluded } from "../../site/inventory/choose-files.ts";
import { SiteFolder } from "../../test/support/site/site-folder.ts";

suite("init: the files for the other host", () => {
  let site: SiteFolder;
  const choose = (roots: readonly string[]) =>
    chooseIncluded(
      site.source(Object.fromEntries(roots.map((one) => [one, "root"] as const))),
      [],
    ).map(site.short);
  setup(() => {
    // Nothing below /tmp is ever included.
    site = new SiteFolder("/var/tmp");
    site.put({ "conf/main.conf": "" });
  });
  teardown(() => site.remove());

  test("the limit holds for all roots together", () => {
    for (const [name, mb] of [
      ["a", 20],
      ["b", 40],
      ["c", 30],
    ] as const) {
      site.put({ [`${name}/film`]: "" });
      truncateSync(site.at(`${name}/film`), mb * 1e6);
    }
    assert.deepEqual(choose(["a", "b", "c"]), ["a", "c"]);
  });

  test("a root behind a link goes by its configured name", () => {
    site.put({ "app/r1/index.html": "", "app/current": "-> r1" });
    assert.deepEqual(choose(["app/current"]), ["app/current"]);
  });

  test("hundreds of roots become a pattern that matches nothing else", () => {
    const roots = Array.from({ length: 200 }, (_, n) => `www/site${n}.example/html`);
    site.put(Object.fromEntries(roots.map((root) => [root, 0o755])));
    assert.deepEqual(choose(roots), ["www/*/html"]);
    site.put({ "www/private/html": 0o755 });
    assert.deepEqual(choose(roots), ["www/*.*/html"]);
    site.put({ "www/secret.example/html": 0o755 });
    const fitting = choose(roots);
    assert.ok(
      fitting.every((one) => roots.includes(one)) && fitting.map(site.at).join(" ").length <= 4096,
    );
  });
});
