/** The configurations that each release has stored: history, backup, and the record of `init`. */

import assert from "node:assert/strict";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join } from "node:path";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { parseCib } from "../../../agent/core/configuration/index.ts";
import {
  type Cib,
  emptyCib,
  type NameValues,
  PROPERTIES,
} from "../../../agent/core/model/index.ts";
import { refuseNewerFolder } from "../../../agent/shell/cluster-disk.ts";
import { readCibDocument } from "../../../ctl/cib-xml/read/read-cib-document.ts";
import { writeCib } from "../../../ctl/cib-xml/write/write-cib.ts";
import { readCibFile } from "../../../ctl/commands/asking/read-text-file.ts";
import { parseBackup } from "../../../ctl/commands/configuration/backup.ts";
import { readKept } from "../../../ctl/commands/configuration/kept-configurations.ts";
import {
  findUnwrittenValues,
  openInitRecord,
  upgradeConfiguration,
} from "../../../migrations/index.ts";
import { copyStoredState, KEPT } from "./stored-state.ts";

const PAIRS = readdirSync(KEPT, { recursive: true, encoding: "utf8" })
  .filter((path) => basename(path) === "configuration.xml")
  .map((path) => dirname(path))
  .toSorted();

const readJson = (path: string) => JSON.parse(readFileSync(path, "utf8"));

/** As the last release has printed them. */
const LAST_DEFAULTS: NameValues = Object.fromEntries(
  readJson(join(KEPT, "0.10.0/surface.json")).properties.map(
    (one: { name: string; default: string }) => [one.name, one.default],
  ),
);
/** As 0.9.0 has printed them. No release before it had other defaults. */
const EARLY_DEFAULTS: NameValues = {
  ...LAST_DEFAULTS,
  "auto-recovery": "false",
  "drain-timeout": "2s",
  "hold-connections": "false",
  "protect-edits": "false",
  "server-units": "false",
  "service-watch": "warn",
  "witness-backs-fencing": "false",
  "witness-fail-static": "false",
  "witness-fast-takeover": "false",
};

/** Asserts that `cib` has the values in force that `stored` had in its release. */
function assertSameValues(cib: Cib, stored: NameValues): void {
  const defaults = Object.fromEntries(PROPERTIES.map((one) => [one.name, one.default]));
  const inForce = { ...defaults, ...findUnwrittenValues(cib), ...cib.properties };
  // Later releases write out each property whose default has changed.
  assert.deepEqual(inForce, { ...EARLY_DEFAULTS, ...stored });
}

function readStoredProperties(path: string): NameValues {
  const { content, newer, later } = readJson(path);
  return { ...content.properties, ...newer?.content.properties, ...later?.content };
}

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

    test("every generation has the values in force that it had", () => {
      const kept = readKept(lib("ip1"));
      for (const name of readdirSync(lib("ip1")).filter((one) => /^cib(-\d+)?\.json$/.test(one))) {
        const path = join(lib("ip1"), name);
        const { epoch } = readJson(path).content.version;
        const { cib } = kept.find(({ number }) => number === epoch) ?? assert.fail(name);
        assertSameValues(cib, readStoredProperties(path));
      }
    });

    test("so have its exports and its backup", async () => {
      const kept = (name: string) => join(KEPT, pair, name);
      const { input } = await readCibFile(kept("configuration.xml"));
      assertSameValues(input.cib, readStoredProperties(join(lib("ip1"), "cib.json")));
      if (existsSync(kept("configuration.json"))) {
        const parsed = parseCib(readJson(kept("configuration.json")));
        assert.ok(parsed.kind === "cib");
        assertSameValues(upgradeConfiguration(parsed.cib), parsed.cib.properties);
      }
      if (existsSync(kept("backup.json"))) {
        const { properties } = readJson(kept("backup.json")).content.cib;
        assertSameValues(parseBackup(kept("backup.json")).cib, properties);
      }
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

test("an export of this release that lacks a property is not taken for an old one", () => {
  const written = writeCib(emptyCib(["ip1", "ip2"]));
  const read = readCibDocument(written.kind === "text" ? written.text : "");
  assert.deepEqual(read.kind === "cib" && read.input.cib.properties, {});
});
