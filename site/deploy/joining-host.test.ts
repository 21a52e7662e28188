import assert from "node:assert/strict";
import { existsSync, readFileSync, rmSync, utimesSync } from "node:fs";
import { setup, suite, teardown, test } from "mocha";
import { DeployingPair } from "../../test/support/site/deploying-pair.ts";

suite("the content of a joining host", () => {
  let pair: DeployingPair;
  const read = (...names: readonly string[]) =>
    pair.on("ip2", () =>
      names.map(pair.site.at).map((path) => existsSync(path) && readFileSync(path, "utf8")),
    );
  const join = () => pair.deploy("ip1", { overwrites: true });
  const dateBack = (host: "ip1" | "ip2", name: string) =>
    pair.on(host, () => utimesSync(pair.site.at(name), 1, 1));

  setup(() => {
    pair = new DeployingPair();
    pair.put("ip1", { "www/index": "1", "www/orders": "1", "www/page": "1" });
  });
  teardown(() => pair.remove());

  test("a first join replaces only older files, and removes none", async () => {
    pair.put("ip2", { "www/index": "older", "www/orders": "newer", "www/upload": "own" });
    dateBack("ip2", "www/index");
    dateBack("ip1", "www/orders");
    const { unmet } = await join();
    assert.deepEqual(read("www/index", "www/orders", "www/upload", "www/page"), [
      "1",
      "newer",
      "own",
      "1",
    ]);
    assert.deepEqual(unmet, ["www/orders"]);
  });

  test("a first join keeps a file that was written in the same tick of the clock", async () => {
    pair.put("ip2", { "www/orders": "its own" });
    for (const host of ["ip1", "ip2"] as const) dateBack(host, "www/orders");
    const { unmet } = await join();
    assert.deepEqual([read("www/orders"), unmet], [["its own"], ["www/orders"]]);
  });

  test("a first join also replaces a newer start page", async () => {
    pair.put("both", { "www/index.html": "the site" });
    pair.put("ip2", { "www/index.html": "it works" });
    dateBack("ip1", "www/index.html");
    await join();
    assert.deepEqual(read("www/index.html"), ["the site"]);
  });

  test("the link to a unit's folder of state takes the place of an empty folder", async () => {
    pair.included = ["www", "lib/shop"];
    const writer = { users: [], open: [], code: [], managed: [pair.site.at("lib/shop")] };
    pair.put("ip1", { "lib/private/shop/order": "1", "lib/shop": "-> private/shop" });
    pair.put("ip2", { "lib/shop": 0o755 });
    // The joining host does not have the unit yet.
    const source = pair.source.bind(pair);
    const isFirst = () => existsSync(pair.site.at("www/page"));
    pair.source = () => ({ ...source(), writer: isFirst() ? writer : { ...writer, managed: [] } });
    await join();
    assert.deepEqual(read("lib/shop/order", "lib/private/shop/order"), ["1", "1"]);
  });

  test("a repeated one replaces only versions that a deployment has replaced", async () => {
    await join();
    pair.put("ip1", { "www/index": "2", "www/orders": "2" });
    await pair.deploy("ip1");
    pair.put("ip2", { "www/index": "1", "www/orders": "its own", "www/page": null });
    dateBack("ip2", "www/orders");
    rmSync(`${pair.stateFolder("ip2")}/revisions/lists`, { recursive: true });
    await join();
    assert.deepEqual(read("www/index", "www/orders", "www/page"), ["2", "its own", "1"]);
  });
});
