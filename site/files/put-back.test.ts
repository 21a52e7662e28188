import assert from "node:assert/strict";
import { appendFileSync, chmodSync, readFileSync, readlinkSync, statSync } from "node:fs";
import { join } from "node:path";
import { setup, suite, teardown, test } from "mocha";
import { DeployingPair } from "../../test/support/site/deploying-pair.ts";
import { indexKept, KEPT_INDEX, readKeptIndex } from "./kept-files.ts";
import { listDue, listKept, putBack } from "./put-back.ts";

suite("putting kept copies back", () => {
  let pair: DeployingPair;
  let kept = "";
  const read = (name: string) => pair.on("ip2", () => readFileSync(pair.site.at(name), "utf8"));
  const bringBack = (copy: string) =>
    pair.on("ip2", () => putBack(listDue(listKept(copy)), pair.store("ip2").keptFolder("back", 1)));

  /** A join replaces the configuration of ip2. */
  setup(async () => {
    pair = new DeployingPair();
    pair.put("ip1", { "conf/a": "new", "conf/b": "own", "www/index": "" });
    pair.put("ip2", { "conf/a": "own", "conf/private/key": "key", "conf/link": "-> a" });
    pair.put("ip2", { "conf/private": 0o700 });
    pair.on("ip2", () => chmodSync(pair.site.at("conf/private/key"), 0o400));
    const { notes } = await pair.deploy("ip1", { overwrites: true });
    kept = notes.find(({ code }) => code === "kept")?.value ?? "";
    assert.equal(read("conf/a"), "new");
  });
  teardown(() => pair.remove());

  test("files, links and their folders come back with their modes", () => {
    bringBack(kept);
    assert.deepEqual([read("conf/a"), read("conf/private/key")], ["own", "key"]);
    pair.on("ip2", () => {
      const modeOf = (name: string) => statSync(pair.site.at(name)).mode & 0o777;
      assert.deepEqual([modeOf("conf/private"), modeOf("conf/private/key")], [0o700, 0o400]);
      assert.equal(readlinkSync(pair.site.at("conf/link")), "a");
    });
  });

  test("a single copy comes back alone, and what it replaces can be put back too", () => {
    assert.equal(bringBack(join(kept, pair.site.at("conf/a"))), true);
    assert.throws(() => read("conf/private/key"), /ENOENT/);
    bringBack(pair.store("ip2").keptFolder("back", 1));
    assert.equal(read("conf/a"), "new");
  });

  test("nothing is added to an index of a newer format", () => {
    const index = join(kept, KEPT_INDEX);
    const copies = readKeptIndex(kept).filter(({ copy }) => copy !== "");
    appendFileSync(index, '\n{"format":9}');
    const before = readFileSync(index, "utf8");
    assert.throws(() => indexKept(kept, copies), /format 9/);
    assert.equal(readFileSync(index, "utf8"), before);
  });

  test("a line that a crash has cut off costs no other copy", () => {
    appendFileSync(join(kept, KEPT_INDEX), '\n{"path":"/cut');
    assert.equal(listKept(kept).filter(({ kind }) => kind !== "folder").length, 3);
  });
});
