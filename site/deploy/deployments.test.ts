import assert from "node:assert/strict";
import { existsSync, readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { setup, suite, teardown, test } from "mocha";
import { DeployingPair } from "../../test/support/site/deploying-pair.ts";
import type { Host } from "../../test/support/site/site-pair.ts";

suite("deployments between two trees", () => {
  let pair: DeployingPair;
  const read = (host: Host, name: string) =>
    pair.on(host, () => existsSync(pair.site.at(name)) && readFileSync(pair.site.at(name), "utf8"));
  const edit = (host: Host | "both", name: string, text: string | null) =>
    pair.put(host, { [name]: text });
  const warnings = async () => (await pair.compare()).warnings;

  setup(async () => {
    pair = new DeployingPair();
    [pair.roots, pair.included] = [
      ["www", "down"],
      ["www", "down"],
    ];
    pair.put("both", { "conf/users": "ann\n", "www/a": "1", "www/b": "1", "down/page": "down" });
    await pair.deploy("ip1");
    await pair.compare();
  });
  teardown(() => pair.remove());

  test("only --overwrite replaces the other host's edit, and --force does not", async () => {
    edit("ip2", "conf/users", "ann\nbob\n");
    const forced = await pair.deploy("ip1", { isForced: true });
    assert.deepEqual([forced.stop?.code, read("ip2", "conf/users")], ["otherEdit", "ann\nbob\n"]);
    const { status } = await pair.deploy("ip1", { overwrites: true });
    assert.deepEqual([status, read("ip2", "conf/users")], [0, "ann\n"]);
  });

  test("single included pages of a root are deployed, unless all of them are lost", async () => {
    pair.included = ["www/a", "www/b"];
    await pair.deploy("ip1", { isForced: true });
    pair.put("ip1", { "www/a": "2", "www/b": null });
    assert.equal((await pair.deploy("ip1")).status, 0);
    assert.deepEqual([read("ip2", "www/a"), read("ip2", "www/b")], ["2", false]);
    edit("ip1", "www", null);
    assert.deepEqual([(await pair.deploy("ip1")).status, read("ip2", "www/a")], [1, "2"]);
  });

  for (const [change, text] of [
    ["a new line", "ann\nbob\n"],
    ["a removal", null],
  ] as const) {
    test(`taking back ${change} that both hosts had is an edit`, async () => {
      edit("both", "conf/users", text);
      await pair.compare();
      edit("ip1", "conf/users", "ann\n");
      assert.equal((await pair.deploy("ip2")).stop?.code, "otherEdit");
      assert.equal(read("ip1", "conf/users"), "ann\n");
      assert.equal((await pair.deploy("ip1")).status, 0);
    });
  }

  test("a file that is removed during the steps does not come back", async () => {
    edit("ip1", "www/a", "2");
    const { stop } = await pair.deploy("ip1", { beforePut: () => edit("ip2", "conf/users", null) });
    assert.deepEqual([stop?.code, read("ip2", "conf/users")], ["changed", false]);
  });

  test("an edit on both hosts that has failed can be corrected on one", async () => {
    edit("both", "conf/users", "bad\n");
    await pair.compare();
    assert.equal((await pair.deploy("ip1", { breaksOn: "ip2" })).stop?.code, "pageBroken");
    edit("ip1", "conf/users", "good\n");
    assert.deepEqual([(await pair.deploy("ip1")).status, read("ip2", "conf/users")], [0, "good\n"]);
  });

  test("a page that was left is neither in the common state nor in the revision", async () => {
    pair.put("ip2", { "www/a": "new", "www/b": "new" });
    const first = await pair.deploy("ip2", { meanwhile: () => edit("ip1", "www/a", "late") });
    assert.deepEqual([first.unmet, (await pair.deploy("ip2")).unmet], [["www/a"], ["www/a"]]);
    for (const host of ["ip1", "ip2"] as const) {
      const { changes = [] } = pair.store(host).readList("web").revisions.at(-1) ?? {};
      assert.deepEqual(changes, [{ path: pair.site.at("www/b"), how: "changed" }]);
    }
    await pair.deploy("ip1", { revision: 0, withContent: true });
    assert.deepEqual([read("ip2", "www/a"), read("ip2", "www/b")], ["new", "1"]);
  });

  for (const name of ["down/page", "down"]) {
    test(`the removal of ${name}, which empties a root, fails; that root is refilled`, async () => {
      edit("ip1", name, null);
      assert.deepEqual((await pair.deploy("ip1")).unmet, ["down/page"]);
      assert.deepEqual([(await pair.deploy("ip2")).status, read("ip1", "down/page")], [0, "down"]);
    });

    for (const other of ["conf/users", "www/a"]) {
      test(`a root without ${name} fails no deployment of ${other}`, async () => {
        edit("ip1", name, null);
        const emptiedAtMs = Date.now();
        while (Date.now() < emptiedAtMs + 2) await sleep(1);
        edit("ip1", other, "new\n");
        const endings = [await pair.deploy("ip1")];
        // A missing root has the change time of the folder above it, which this pair renames.
        if (name !== "down") endings.push(await pair.deploy("ip1"));
        for (const { status, left } of endings)
          assert.deepEqual([status, left?.kept.at(-1)?.why], [0, "emptied"]);
        assert.deepEqual([read("ip2", other), read("ip2", "down/page")], ["new\n", "down"]);
      });
    }
  }

  test("a page's own time of writing causes no conflict and no warning", async () => {
    const generate = (host: Host, agoMs: number, urls: string) =>
      edit(host, "www/a", `${urls} ${new Date(Date.now() - agoMs).toISOString()}`);
    generate("ip1", 0, "/one");
    generate("ip2", 9000, "/one");
    assert.equal((await pair.deploy("ip1")).status, 0);
    const { warnings, listed } = await pair.compare();
    assert.deepEqual([warnings, listed], [[], ["www/a time-of-writing"]]);
    generate("ip1", 0, "/one /two");
    generate("ip2", 5000, "/one");
    assert.equal((await pair.deploy("ip1")).status, 0);
    assert.match(String(read("ip2", "www/a")), /two/);
    generate("ip1", 0, "/three");
    generate("ip2", 9000, "/four");
    assert.deepEqual((await pair.deploy("ip1")).unmet, ["www/a"]);
  });

  for (const [since, isCompared] of [
    ["deployment", true],
    ["deployment", false],
    ["copy by another tool", true],
  ] as const) {
    test(`a host reverted past a ${since} is behind; compared since: ${isCompared}`, async () => {
      edit("ip1", "www/b", "its own");
      const revert = pair.takeSnapshot("ip1");
      edit(since === "deployment" ? "ip2" : "both", "www/a", "2");
      if (since === "deployment") await pair.deploy("ip2");
      if (isCompared) await pair.compare();
      revert();
      const { peerReport } = await pair.compare();
      assert.deepEqual(
        peerReport.differences.map(({ path, changedOn }) => [pair.site.short(path), changedOn]),
        [
          ["www/a", "here"],
          ["www/b", "there"],
        ],
      );
      assert.equal((await pair.deploy("ip2")).status, 0);
      assert.deepEqual(await warnings(), ["ip2 is behind ip1: ip1 has changed www/b"]);
    });
  }

  test("a deployment notices a reverted host before any comparison", async () => {
    const revert = pair.takeSnapshot("ip1");
    edit("ip2", "www/a", "2");
    await pair.deploy("ip2");
    revert();
    assert.deepEqual([(await pair.deploy("ip2")).status, read("ip1", "www/a")], [0, "2"]);
  });
});
