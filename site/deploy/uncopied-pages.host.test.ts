// The package database is a real one of dpkg, in a temporary folder.
import assert from "node:assert/strict";
import { truncateSync } from "node:fs";
import { setup, suite, teardown, test } from "mocha";
import { renderLeft } from "../../ctl/render/render-left-alone.ts";
import { DeployingPair } from "../../test/support/site/deploying-pair.ts";
import { SiteFolder } from "../../test/support/site/site-folder.ts";

suite("pages that are not in deploy_include", () => {
  let [pair, database]: [DeployingPair, SiteFolder] = Object([]);
  const deploy = async () => {
    const { status, left } = await pair.deploy("ip1");
    const text = pair.site.short(renderLeft(left, "web").join("\n"));
    assert.equal(status, 0, text);
    return text;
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
    const expected = /not in deploy_include: www\/new\n.*deploy_include='www\/a www\/new'$/;
    assert.match(await deploy(), expected);
    assert.match(await deploy(), expected);
    pair.included = ["www/a", "www/new"];
    assert.equal(await deploy(), "");
  });

  test("one that is too large to be included gets an rsync command", async () => {
    pair.put("ip1", { "www/film": "" });
    pair.on("ip1", () => truncateSync(pair.site.at("www/film"), 68_000_000));
    assert.match(await deploy(), /not in deploy_include: www\/film\n.*rsync .*film/);
  });

  test("a root that is left out as a whole is reported only if nothing is deployed", async () => {
    pair.roots = ["www", "other"];
    pair.put("both", { "other/index": "by rsync" });
    pair.put("ip1", { "www/a": "changed" });
    assert.equal(await deploy(), "");
    assert.match(await deploy(), /not in deploy_include: other\n/);
  });
});
