import assert from "node:assert/strict";
import { chmodSync, existsSync, readFileSync } from "node:fs";
import { setup, suite, teardown, test } from "mocha";
import { DeployingPair } from "../../test/support/site/deploying-pair.ts";
import type { Host } from "../../test/support/site/site-pair.ts";

const WITH_CODE = { revision: 0, withContent: true };
const DATABASE = "app/shop.store";
const database = (rows: string): string => `SQLite format 3\0${rows}`.padEnd(512);

suite("the data of a server", () => {
  let pair: DeployingPair;
  const read = (host: Host, name: string) =>
    pair.on(host, () => existsSync(pair.site.at(name)) && readFileSync(pair.site.at(name), "utf8"));
  const onBoth = (name: string) => [read("ip1", name), read("ip2", name)];
  /** The application stores an order. Its user may write by the modes alone. */
  const order = (host: Host, name: string): void => {
    pair.put(host, { [DATABASE]: database(name), [`app/uploads/${name}`]: name });
    pair.put(host, { "app/shop.log": name });
    for (const file of [DATABASE, "app/shop.log"])
      pair.on(host, () => chmodSync(pair.site.at(file), 0o666));
  };
  const runAs = (...users: string[]): void => {
    pair.writer = { users, open: [], code: [pair.site.at("app/code")] };
  };
  const release = async (name: string, host: Host = "ip1") => {
    pair.put(host, { "app/code": name });
    const meanwhile = () => order(pair.holder, `planned-${name}`);
    const beforePut = () => order(pair.holder, `late-${name}`);
    const { status, stop } = await pair.deploy(host, { meanwhile, beforePut });
    assert.deepEqual([status, stop, ...onBoth("app/code")], [0, null, name, name]);
  };

  setup(() => {
    pair = new DeployingPair();
    [pair.roots, pair.included] = [[], ["app"]];
    pair.put("ip1", { "app/code": "one", "app/uploads": 0o777 });
    order("ip1", "first");
  });
  teardown(() => pair.remove());

  for (const [who, users, word] of [
    ["a user", ["nobody"], "app"],
    ["root", [], "app"],
    ["a user, in a folder with a final slash,", ["nobody"], "app/"],
  ] as const) {
    test(`what ${who} writes outlasts two deployments and a rollback`, async () => {
      runAs(...users);
      pair.included = [word];
      await pair.deploy("ip1");
      assert.deepEqual(onBoth(DATABASE), [database("first"), database("first")]);
      await release("two");
      await release("three");
      const beforePut = () => order("ip1", "last");
      const { status, left } = await pair.deploy("ip1", { ...WITH_CODE, beforePut });
      assert.deepEqual([status, ...onBoth("app/code")], [0, "two", "two"]);
      assert.deepEqual(onBoth(DATABASE), [database("last"), database("first")]);
      for (const name of [
        "first",
        "planned-two",
        "late-two",
        "planned-three",
        "late-three",
        "last",
      ])
        assert.equal(read("ip1", `app/uploads/${name}`), name);
      assert.equal(read("ip1", "app/shop.log"), "last");
      assert.ok(left?.skipped.some(({ path, isData }) => isData && path.endsWith(DATABASE)));
    });
  }

  for (const users of [["nobody"], []]) {
    const who = users[0] ?? "root";
    test(`a deployment from the standby leaves what ${who} writes on the other host`, async () => {
      runAs(...users);
      await pair.deploy("ip1");
      order("ip1", "second");
      await release("two", "ip2");
      assert.equal((await pair.deploy("ip2", { overwrites: true })).status, 0);
      assert.deepEqual(onBoth("app/uploads/second"), ["second", false]);
      assert.equal(read("ip1", DATABASE), database("late-two"));
    });

    test(`a deployment that is taken back leaves what ${who} has written`, async () => {
      runAs(...users);
      await pair.deploy("ip1");
      order("ip1", "second");
      pair.put("ip1", { "app/code": "bad" });
      assert.equal((await pair.deploy("ip1", { breaksOn: "ip1" })).stop?.code, "pageBroken");
      assert.deepEqual(onBoth("app/code"), ["bad", "one"], "the undo takes back its own copy");
      assert.equal(read("ip1", "app/uploads/second"), "second");
      assert.equal(read("ip1", DATABASE), database("second"));
    });

    test(`a host that joins again keeps what ${who} has written there`, async () => {
      runAs(...users);
      pair.put("ip2", { "app/code": "old", "app/uploads": 0o777 });
      order("ip2", "newer");
      pair.put("ip1", { [`${DATABASE}-wal`]: "of the other database" });
      await pair.deploy("ip1", { overwrites: true, overwritesContent: true });
      const names = ["app/code", DATABASE, `${DATABASE}-wal`, "app/uploads/newer"];
      const expected = ["one", database("newer"), false, "newer"];
      assert.deepEqual(
        names.map((name) => read("ip2", name)),
        expected,
      );
    });

    test(`a backup has the data of ${who}, and a restore replaces none`, async () => {
      runAs(...users);
      await pair.deploy("ip1");
      order("ip1", "second");
      const { text } = pair.backUp("ip1");
      order("ip1", "third");
      pair.put("ip2", { app: null });
      for (const host of ["ip1", "ip2"] as const) pair.restore(host, text);
      assert.deepEqual(onBoth(DATABASE), [database("third"), database("second")]);
      assert.deepEqual(onBoth("app/uploads/third"), ["third", false]);
    });
  }

  test("revisions and backups that have the data as configuration bring none back", async () => {
    // Nothing tells that these files are data.
    pair.put("ip1", { [DATABASE]: "first", "app/uploads": 0o755 });
    await pair.deploy("ip1");
    pair.put("ip1", { [DATABASE]: "second", "app/uploads/second": "", "app/code": "two" });
    await pair.deploy("ip1");
    const { text } = pair.backUp("ip1");
    pair.put("both", { "app/uploads": 0o777 });
    order("ip1", "third");
    pair.restore("ip1", text);
    assert.deepEqual(
      [read("ip1", DATABASE), read("ip1", "app/uploads/third")],
      [database("third"), "third"],
    );
    runAs("nobody");
    assert.equal((await pair.deploy("ip1", WITH_CODE)).status, 0);
    assert.deepEqual(onBoth("app/code"), ["one", "one"]);
    assert.deepEqual(onBoth(DATABASE), [database("third"), "second"]);
    assert.deepEqual(onBoth("app/uploads/second"), ["", ""]);
  });

  test("data goes to the standby, but not over its changes and never from it", async () => {
    runAs("nobody");
    pair.put("ip1", { "app/uploads/a": "1", "app/uploads/b": "1", "app/uploads/c": "1" });
    await pair.deploy("ip1");
    pair.put("ip1", { "app/uploads/a": "2", "app/uploads/b": "2", "app/uploads/c": null });
    pair.put("ip2", { "app/uploads/b": "its own", "app/uploads/d": "its own" });
    const all = (host: Host) => [..."abcd"].map((name) => read(host, `app/uploads/${name}`));
    assert.equal((await pair.deploy("ip2")).status, 0);
    assert.deepEqual(all("ip1"), ["2", "2", false, false]);
    assert.equal((await pair.deploy("ip1")).status, 0);
    assert.deepEqual(all("ip2"), ["2", "its own", false, "its own"]);
    pair.put("ip1", { "app/uploads/a": "3" });
    await pair.deploy("ip1");
    await pair.deploy("ip1", WITH_CODE);
    assert.deepEqual(onBoth("app/uploads/a"), ["3", "3"]);
    order("ip1", "second");
    assert.match((await pair.compare()).warnings.join(), /different data.*shop\.store/);
  });

  test("uploads are no part of the edit that a failed deployment blames", async () => {
    runAs();
    pair.put("ip1", { "app/z-code": "good" });
    await pair.deploy("ip1");
    pair.put("ip1", { "app/z-code": "bad", "app/uploads/second": "" });
    const made = await pair.listEdit("ip1");
    assert.deepEqual(
      made.map(({ path }) => pair.site.short(path)),
      ["app/z-code"],
    );
  });

  test("a file that is open for writing is data, also for root", async () => {
    pair.put("ip1", { "app/state": "1" });
    runAs();
    await pair.deploy("ip1");
    pair.writer = { users: [], open: [pair.site.at("app/state")], code: [] };
    pair.put("ip1", { "app/state": "2" });
    await release("two");
    await pair.deploy("ip1", WITH_CODE);
    assert.deepEqual(onBoth("app/state"), ["2", "2"]);
  });

  test("a folder that systemd makes for the unit is data, whoever owns it", async () => {
    pair.put("ip1", { "app/state/orders": "1" });
    pair.writer = { users: ["61234"], open: [], code: [], managed: [pair.site.at("app/state")] };
    await pair.deploy("ip1");
    pair.put("ip1", { "app/state/orders": "2" });
    await release("two");
    await pair.deploy("ip1", { revision: 0, contentPaths: [pair.site.at("app")] });
    assert.deepEqual(
      [...onBoth("app/state/orders"), ...onBoth("app/code")],
      ["2", "2", "one", "one"],
    );
  });

  test("a database beside a built-in server is data, whatever its name", async () => {
    await pair.deploy("ip1");
    pair.put("ip1", { [DATABASE]: database("second"), "app/code": "two" });
    await pair.deploy("ip1");
    assert.equal((await pair.deploy("ip1", WITH_CODE)).status, 0);
    assert.deepEqual(onBoth(DATABASE), [database("second"), database("first")]);
  });
});
