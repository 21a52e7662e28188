import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { setup, suite, teardown, test } from "mocha";
import { DeployingPair } from "../../test/support/site/deploying-pair.ts";
import { WELCOME_PAGES } from "../files/stock-files.ts";

suite("a joining host, where the server can write to the whole root", () => {
  let pair: DeployingPair;
  const read = (name: string) =>
    pair.on(
      "ip2",
      () => existsSync(pair.site.at(name)) && readFileSync(pair.site.at(name), "utf8"),
    );

  setup(() => {
    pair = new DeployingPair();
    const welcome = WELCOME_PAGES.find(existsSync) ?? assert.fail("no web server is installed");
    pair.put("ip1", { www: 0o777, "www/index.php": "blog" });
    pair.put("ip2", { "www/index.html": readFileSync(welcome, "utf8"), "www/own": "own" });
  });
  teardown(() => pair.remove());

  test("loses its distribution's start page, and nothing else", async () => {
    await pair.deploy("ip1", { overwrites: true });
    assert.deepEqual(["www/index.php", "www/index.html", "www/own"].map(read), [
      "blog",
      false,
      "own",
    ]);
  });

  test("gets the site's start page in its place", async () => {
    pair.put("ip1", { "www/index.html": "the site" });
    await pair.deploy("ip1", { overwrites: true });
    assert.equal(read("www/index.html"), "the site");
  });
});
