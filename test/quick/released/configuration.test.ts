/** The configurations that each release has stored: history, backup, and the record of `init`. */
import assert from "node:assert/strict";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { refuseNewerFolder } from "../../../agent/shell/cluster-disk.ts";
import { readKept } from "../../../ctl/commands/configuration/kept-configurations.ts";
import { openInitRecord } from "../../../migrations/index.ts";
import { copyStoredState, KEPT } from "./stored-state.ts";

const PAIRS = readdirSync(KEPT, { recursive: true, encoding: "utf8" })
  .filter((path) => basename(path) === "configuration.xml")
  .map((path) => dirname(path))
  .toSorted();

const readJson = (path: string) => JSON.parse(readFileSync(path, "utf8"));

for (const pair of PAIRS) {
  suite(`the configurations of ${pair}`, () => {
    let folder = "";
    const lib = (node: string) => join(folder, node, "var/lib/lb-cluster");

    suiteSetup(() => {
      folder = mkdtempSync(join(tmpdir(), "lb-released-"));
      copyStoredState(pair, folder);
    });

    suiteTeardown(() => rmSync(folder, { recursive: true }));

    // A generation is listed only if its stamp is in the lineage that the release has computed.
    test("every generation opens, with the stamp that it had", () => {
      const stored = readdirSync(lib("ip1"))
        .filter((name) => /^cib(-\d+)?\.json$/.test(name))
        .map((name) => readJson(join(lib("ip1"), name)).content.version.epoch);
      const listed = readKept(lib("ip1")).map(({ number }) => number);
      assert.deepEqual(new Set(listed), new Set(stored));
    });

    test("the record of init has each of its changes", () => {
      const path = join(folder, "ip1/etc/lb-cluster/init.json");
      if (!existsSync(path)) return;
      const stored = readJson(path);
      const entries = stored.entries.filter(({ key }: { key: string }) => !/^format/.test(key));
      const value = { ...stored, entries };
      assert.deepEqual(openInitRecord(path, stored), { kind: "opened", value });
      assert.equal(openInitRecord(path, { ...stored, format: 2 }).kind, "newer");
    });

    test("with a newer format, the agent and the commands refuse the folder", () => {
      const path = join(lib("ip2"), "cib.json");
      assert.equal(refuseNewerFolder(lib("ip2")), null);
      writeFileSync(path, JSON.stringify({ ...readJson(path), formatVersion: 2 }));
      assert.match(refuseNewerFolder(lib("ip2")) ?? "", /cib\.json has format 2/);
      assert.throws(() => readKept(lib("ip2")), /cib\.json has format 2/);
    });
  });
}
