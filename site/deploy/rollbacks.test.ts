import assert from "node:assert/strict";
import { existsSync, readFileSync, readlinkSync } from "node:fs";
import { setup, suite, teardown, test } from "mocha";
import { DeployingPair, type Ending } from "../../test/support/site/deploying-pair.ts";

suite("a rollback and the files outside the configuration", () => {
  let pair: DeployingPair;
  let first = 0;
  const onBoth = (name: string) =>
    (["ip1", "ip2"] as const).map((host) => {
      const path = pair.site.at(name);
      return pair.on(host, () => existsSync(path) && readFileSync(path, "utf8"));
    });
  const listStaying = ({ left, stop }: Ending) =>
    (left?.pages ?? stop?.staying ?? []).map(({ why, paths }) =>
      pair.site.short(`${why} ${paths}`),
    );
  const rollBack = (...paths: string[]) =>
    pair.deploy("ip1", { revision: first, contentPaths: paths.map(pair.site.at) });

  /** The application writes as root, among the pages and beside its code. */
  setup(async () => {
    pair = new DeployingPair();
    pair.included = ["www", "app"];
    pair.put("ip1", { "conf/a": "1", "www/index": "1", "app/code": "1", "app/orders": "1" });
    await pair.deploy("ip1");
    first = pair.store("ip1").readList("web").inForce;
    pair.put("ip1", { "www/index": "2", "www/upload": "2", "app/code": "2", "app/orders": "2" });
  });
  teardown(() => pair.remove());

  test("a plain one changes only the configuration, and names the rest", async () => {
    pair.put("ip1", { "conf/a": "2" });
    await pair.deploy("ip1");
    const ending = await rollBack();
    assert.equal(ending.status, 0);
    assert.deepEqual(onBoth("conf/a"), ["1", "1"]);
    for (const name of ["www/index", "www/upload", "app/code", "app/orders"])
      assert.deepEqual(onBoth(name), ["2", "2"], name);
    assert.deepEqual(listStaying(ending), [
      "changed app/code,app/orders,www/index",
      "added www/upload",
    ]);
  });

  test("it fails, and makes no revision, if the deployment has changed nothing else", async () => {
    await pair.deploy("ip1");
    const ending = await rollBack();
    assert.deepEqual([ending.stop?.code, listStaying(ending).length], ["onlyContent", 2]);
    assert.equal(pair.store("ip1").readList("web").inForce, first + 1);
  });

  test("without paths, --with-content removes nothing and keeps later writes", async () => {
    await pair.deploy("ip1");
    pair.put("ip2", { "app/orders": "3" });
    const ending = await pair.deploy("ip1", { revision: 0, withContent: true });
    assert.deepEqual([...onBoth("www/index"), ...onBoth("app/code")], ["1", "1", "1", "1"]);
    assert.deepEqual([...onBoth("www/upload"), ...onBoth("app/orders")], ["2", "2", "2", "3"]);
    assert.deepEqual(listStaying(ending), ["added www/upload", "later app/orders"]);
  });

  test("a named folder loses what was added, and only a named file a later write", async () => {
    await pair.deploy("ip1");
    pair.put("ip1", { "www/index": "3" });
    await rollBack("www");
    assert.deepEqual([...onBoth("www/index"), ...onBoth("www/upload")], ["3", "2", false, false]);
    await rollBack("www/index");
    assert.deepEqual([...onBoth("www/index"), ...onBoth("app/code")], ["1", "1", "2", "2"]);
  });

  test("a rollback to the revision before it brings back what it has removed", async () => {
    await pair.deploy("ip1");
    await rollBack("www");
    await pair.deploy("ip1", { revision: first + 1, withContent: true });
    assert.deepEqual([...onBoth("www/index"), ...onBoth("www/upload")], ["2", "2", "2", "2"]);
  });

  test("that way back works on one host although the other has written since", async () => {
    await pair.deploy("ip1");
    await rollBack("app");
    pair.put("ip1", { "app/orders": "3" });
    await pair.deploy("ip1", { revision: first + 1, withContent: true });
    assert.deepEqual(onBoth("app/orders"), ["3", "2"]);
  });

  test("that way back does not undo a deployment that a restore has skipped", async () => {
    await pair.deploy("ip1");
    const { text } = pair.backUp("ip1");
    pair.put("ip1", { "app/orders": "3" });
    await pair.deploy("ip1");
    for (const host of ["ip1", "ip2"] as const) pair.restore(host, text);
    await rollBack("app");
    await pair.deploy("ip1", { revision: first + 1, withContent: true });
    assert.deepEqual(onBoth("app/orders"), ["3", "3"]);
  });

  test("a path that is not deployed as content is refused", async () => {
    await pair.deploy("ip1");
    for (const path of ["conf/a", "elsewhere"])
      assert.equal((await rollBack(path)).stop?.code, "notContent");
  });

  test("the code of a failed deployment stays on its host, until it is named", async () => {
    await pair.deploy("ip1", { breaksOn: "ip2" });
    assert.deepEqual(onBoth("app/code"), ["2", "1"]);
    await rollBack("app/code");
    assert.deepEqual([...onBoth("app/code"), ...onBoth("app/orders")], ["1", "1", "2", "1"]);
  });

  test("a plain one switches the link to an application's release, and leaves both", async () => {
    pair.writer = { users: [], open: [], code: [pair.site.at("app/current")] };
    pair.put("ip1", { "app/r1/code": "1", "app/current": "-> r1" });
    await pair.deploy("ip1");
    pair.put("ip1", { "app/r1": null, "app/r2/code": "2", "app/current": "-> r2" });
    await pair.deploy("ip1");
    const ending = await pair.deploy("ip1", { revision: 0 });
    assert.deepEqual([ending.status, listStaying(ending)], [0, []]);
    assert.equal(
      pair.on("ip2", () => readlinkSync(pair.site.at("app/current"))),
      "r1",
    );
    assert.deepEqual(
      [...onBoth("app/current/code"), ...onBoth("app/r2/code")],
      ["1", "1", "2", "2"],
    );
  });

  test("a plain one does not bring back what was removed from the release in use", async () => {
    pair.writer = { users: [], open: [], code: [pair.site.at("app/current")] };
    pair.put("ip1", { "app/r1/code": "1", "app/r1/old": "1", "app/current": "-> r1" });
    await pair.deploy("ip1");
    const revision = pair.store("ip1").readList("web").inForce;
    pair.put("ip1", { "app/r1/old": null });
    await pair.deploy("ip1");
    pair.put("ip1", { "app/r1": null, "app/r2/code": "2", "app/current": "-> r2" });
    await pair.deploy("ip1");
    await pair.deploy("ip1", { revision });
    assert.deepEqual(
      [...onBoth("app/current/code"), ...onBoth("app/current/old")],
      ["1", "1", false, false],
    );
  });
});

suite("a rollback and the files that a host had before it got the site", () => {
  let pair: DeployingPair;
  const read = (host: "ip1" | "ip2") =>
    pair.on(host, () => readFileSync(pair.site.at("conf/main.conf"), "utf8"));

  setup(async () => {
    pair = new DeployingPair();
    pair.put("ip1", { "conf/main.conf": "site", "www/index": "1" });
    pair.put("ip2", { "conf/main.conf": "stock" });
    await pair.deploy("ip1");
  });
  teardown(() => pair.remove());

  for (const isStored of [false, true]) {
    test(`no step goes back to them; the list is of 0.10.0: ${isStored}`, async () => {
      for (const store of isStored ? [pair.store("ip1"), pair.store("ip2")] : []) {
        const list = store.readList("web");
        const revisions = list.revisions.map((one) => ({ ...one, replaces: one.number - 1 }));
        store.writeList("web", { ...list, revisions });
      }
      pair.put("ip1", { "conf/main.conf": "change" });
      await pair.deploy("ip1");
      assert.equal((await pair.deploy("ip1", { revision: 0 })).status, 0);
      const { stop } = await pair.deploy("ip1", { revision: 0, isForced: true });
      assert.deepEqual([stop?.code, read("ip1"), read("ip2")], ["noRevision", "site", "site"]);
    });
  }

  test("their number is refused without --force", async () => {
    const { stop } = await pair.deploy("ip2", { revision: 1, overwrites: true });
    assert.deepEqual([stop?.code, stop?.node, read("ip2")], ["beforePairing", "ip2", "site"]);
    await pair.deploy("ip2", { revision: 1, isForced: true });
    assert.equal(read("ip1"), "stock");
  });

  test("that holds for a host that has replaced another, too", async () => {
    pair.restart("ip2", { losesState: true });
    pair.put("ip2", { "conf/main.conf": "newer stock" });
    await pair.deploy("ip1", { overwrites: true });
    assert.equal((await pair.deploy("ip1", { revision: 3 })).stop?.code, "beforePairing");
  });
});
