// The package database is a real one of dpkg, in a temporary folder.
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { setup, suite, teardown, test } from "mocha";
import { DeployingPair } from "../../test/support/site/deploying-pair.ts";
import { SiteFolder } from "../../test/support/site/site-folder.ts";

suite("a page that a package owns", () => {
  let [pair, database]: [DeployingPair, SiteFolder] = Object([]);
  const isThere = () => pair.on("ip2", () => existsSync(pair.site.at("www/welcome")));

  setup(async () => {
    [pair, database] = [new DeployingPair(), new SiteFolder()];
    const fields = "Status: install ok installed\nVersion: 1\nArchitecture: all\nMaintainer: x";
    database.put({
      status: `Package: stock\n${fields}\nDescription: x\n`,
      "info/stock.list": `${pair.site.at("www/welcome")}\n`,
    });
    process.env["DPKG_ADMINDIR"] = database.top;
    pair.put("both", { "www/index": "shop" });
  });
  teardown(() => {
    delete process.env["DPKG_ADMINDIR"];
    pair.remove();
    database.remove();
  });

  test("is removed if both hosts had it, and one has removed it", async () => {
    pair.put("both", { "www/welcome": "hello" });
    await pair.deploy("ip1");
    pair.put("ip1", { "www/welcome": null });
    assert.deepEqual([(await pair.deploy("ip1")).status, isThere()], [0, false]);
  });

  test("stays if only the other host has ever had it, and is only reported", async () => {
    await pair.deploy("ip1");
    pair.put("ip2", { "www/welcome": "hello" });
    const { status, notes } = await pair.deploy("ip1", { overwritesContent: true });
    const named = notes.flatMap(({ code, value }) => (code === "packaged" ? value : []));
    assert.deepEqual([status, named, isThere()], [0, [pair.site.at("www/welcome")], true]);
  });
});
