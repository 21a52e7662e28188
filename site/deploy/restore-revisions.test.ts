import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { setup, suite, teardown, test } from "mocha";
import { DeployingPair } from "../../test/support/site/deploying-pair.ts";
import type { Host } from "../../test/support/site/site-pair.ts";
import { listDue, listKept, putBack } from "../files/put-back.ts";

suite("a backup and its restore", () => {
  let pair: DeployingPair;
  const read = (host: Host, ...names: readonly string[]) =>
    pair.on(host, () =>
      names.map(pair.site.at).map((path) => existsSync(path) && readFileSync(path, "utf8")),
    );
  const bringBack = (folder: string) =>
    pair.on("ip1", () => putBack(listDue(listKept(folder)), pair.store("ip1").keptFolder("b", 1)));

  setup(() => {
    pair = new DeployingPair();
    pair.included = ["www", "app/"];
    pair.put("both", { "conf/main.conf": "1", "conf/users": "alice bob" });
    pair.put("both", { "www/index": "1", "www/old": "1", "app/orders": "1" });
  });
  teardown(() => pair.remove());

  test("outside the configuration it only adds, and offers the versions that differ", async () => {
    await pair.deploy("ip1");
    const { text } = pair.backUp("ip1");
    pair.put("ip1", { "conf/main.conf": "2", "conf/new": "2" });
    pair.put("ip1", { "www/old": null, "www/upload": "2", "app/orders": "2" });
    const { differing, keptFolder, offeredFolder } = pair.restore("ip1", text);
    assert.deepEqual(read("ip1", "conf/main.conf", "conf/new"), ["1", false]);
    assert.deepEqual(read("ip1", "www/old", "www/upload", "app/orders"), ["1", "2", "2"]);
    assert.deepEqual(differing.map(pair.site.short), ["app/orders"]);
    bringBack(offeredFolder);
    bringBack(keptFolder);
    assert.deepEqual(read("ip1", "app/orders", "conf/main.conf", "conf/new"), ["1", "2", "2"]);
  });

  test("a file that it has added does not replace the other host's newer one", async () => {
    await pair.deploy("ip1");
    const { text } = pair.backUp("ip1");
    pair.put("ip1", { "app/orders": "2" });
    await pair.deploy("ip1");
    pair.put("ip1", { app: null });
    pair.restore("ip1", text);
    await pair.deploy("ip1");
    assert.deepEqual([...read("ip1", "app/orders"), ...read("ip2", "app/orders")], ["1", "2"]);
  });

  test("nor does it replace or remove what another restored host has kept", async () => {
    await pair.deploy("ip1");
    const { text } = pair.backUp("ip1");
    pair.put("ip1", { "app/orders": "2", "app/upload": "2" });
    await pair.deploy("ip1");
    pair.put("ip1", { app: null });
    for (const host of ["ip1", "ip2"] as const) pair.restore(host, text);
    await pair.deploy("ip2");
    await pair.deploy("ip1");
    assert.deepEqual(read("ip2", "app/orders", "app/upload"), ["2", "2"]);
  });

  test("a restored file that the other host never had is not taken for removed there", async () => {
    await pair.deploy("ip1");
    pair.put("ip1", { "www/upload": "1", "app/orders": "2" });
    const { text } = pair.backUp("ip1");
    pair.put("ip1", { www: null, app: null });
    pair.restore("ip1", text);
    await pair.deploy("ip1");
    assert.deepEqual(read("ip2", "www/upload"), ["1"]);
    await pair.deploy("ip2");
    assert.deepEqual(read("ip1", "www/upload", "app/orders"), ["1", "2"]);
  });

  for (const isDeployed of [true, false]) {
    test(`a backup has the edits that both hosts have; deployed: ${isDeployed}`, async () => {
      await (isDeployed ? pair.deploy("ip1") : pair.compare());
      pair.put("both", { "conf/users": "alice" });
      await pair.compare();
      pair.put("ip1", { "conf/main.conf": "only here" });
      const { text, gaps } = pair.backUp("ip1");
      assert.deepEqual(
        gaps.map(({ path, why }) => `${pair.site.short(path)} ${why}`),
        ["conf/main.conf undeployed"],
      );
      pair.put("ip2", { "conf/users": null, www: null });
      pair.restore("ip2", text);
      assert.deepEqual(read("ip2", "conf/users", "conf/main.conf", "www/index"), [
        "alice",
        "1",
        "1",
      ]);
    });
  }

  test("an edit that a server has not loaded stays out, and is named", async () => {
    await pair.deploy("ip1");
    pair.put("both", { "conf/main.conf": "half done" });
    await pair.compare();
    const { text, gaps } = pair.backUp("ip1", ["web"]);
    pair.restore("ip2", text);
    assert.deepEqual([gaps.length, ...read("ip2", "conf/main.conf")], [1, "1"]);
  });
});
