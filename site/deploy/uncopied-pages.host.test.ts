// The package database is a real one of dpkg, in a temporary folder.
import assert from "node:assert/strict";
import { truncateSync } from "node:fs";
import { setup, suite, teardown, test } from "mocha";
import { DeployingPair } from "../../test/support/site/deploying-pair.ts";
import { SiteFolder } from "../../test/support/site/site-folder.ts";

suite("pages that are not in deploy_include", () => {
  let [pair, database]: [DeployingPair, SiteFolder] = Object([]);
  const deploy = async () => {
    const { status, left } = await pair.deploy("ip1");
    assert.equal(status, 0);
    const { uncopied = [] } = left ?? {};
    return pair.site.short(uncopied.map(({ path, canInclude }) => `${path} ${canInclude}`).join());
  };

  setup(async () => {
    // `init` includes nothing below /tmp.
    [pair, database] = [new DeployingPair("/var/tmp"), new SiteFolder()];
    const fields = "Status: install ok installed\nVersion: 1\nArchitecture: all\nMaintainer: x";
    database.put({
      status: `Package: stock\n${fields}\nDescription: x\n`,
      "info/stock.list": `${pair.site.at("www")}\n${pair.site.at("www/welcome")}\n`,
    });
    process.env["DPKG_ADMINDIR"] = database.top;
    pair.included = ["www/a"];
    pair.put("both", { "www/welcome": "stock", "www/a": "own" });
    assert.equal(await deploy(), "");
  });
  teardown(() => {
    delete process.env["DPKG_ADMINDIR"];
    pair.remove();
    database.remove();
  });

  test("a new one beside included pages is reported, with or without another change", async () => {
    pair.put("ip1", { "www/new": "page", "www/a": "changed" });
    assert.equal(await deploy(), "www/new true");
    assert.equal(await deploy(), "www/new true");
    pair.included = ["www/a", "www/new"];
    assert.equal(await deploy(), "");
  });

  test("one that is too large is reported, and cannot be included", async () => {
    pair.put("ip1", { "www/film": "" });
    pair.on("ip1", () => truncateSync(pair.site.at("www/film"), 68_000_000));
    assert.equal(await deploy(), "www/film false");
  });

  test("a root that is left out as a whole is reported only if nothing is deployed", async () => {
    pair.roots = ["www", "other"];
    pair.put("both", { "other/index": "by rsync" });
    pair.put("ip1", { "www/a": "changed" });
    assert.equal(await deploy(), "");
    assert.equal(await deploy(), "other true");
  });
});
