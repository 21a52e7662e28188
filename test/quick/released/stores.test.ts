/** The functions of `migrations/`, on what each release has stored. */

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, dirname, join, relative } from "node:path";
import { gunzipSync } from "node:zlib";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { asObject } from "../../../base/index.ts";
import { DrainStore } from "../../../linux/drain-state/index.ts";
import * as stores from "../../../migrations/index.ts";
import { KEPT_INDEX, readKeptIndex } from "../../../site/files/kept-files.ts";
import { RevisionStore } from "../../../site/files/revision-store.ts";
import { openConfigurationTest } from "../../../site/inventory/index.ts";
import { DeployingPair } from "../../support/site/deploying-pair.ts";
import { SiteFolder } from "../../support/site/site-folder.ts";
import { lost } from "./lost-members.ts";
import { copyStoredState, KEPT, PAIRS } from "./stored-state.ts";

const withContent =
  (open: stores.Opener<unknown>): stores.Opener<unknown> =>
  (file, stored) => {
    const opened = open(file, asObject(stored)["content"]);
    return opened.kind === "opened"
      ? { ...opened, value: { ...asObject(stored), content: opened.value } }
      : opened;
  };

const openPages: stores.Opener<unknown> = (file, stored) => {
  const servers = stores.requireOpened(stores.openDifferingPages(file, stored));
  return { kind: "opened", value: { format: 1, servers } };
};

/** By path in the state folder. */
const STORES: readonly (readonly [RegExp, stores.Opener<unknown>])[] = [
  [/^backend-orders\.json$/, stores.openBackendOrders],
  [/^accepted-backup-gaps\.json$/, stores.openAcceptedGaps],
  [/^ring-seq\.json$/, withContent(stores.openRingNumber)],
  [/^witness-promises\.json$/, withContent(stores.openPromises)],
  [/^witness-addresses\.json$/, stores.openWitnessAddresses],
  [/^revisions\/lists\//, stores.openRevisionList],
  [/^revisions\/drafts\//, stores.openDrafts],
  [/^revisions\/differing-pages\.json$/, openPages],
  [/^revisions\/certificates\.json$/, stores.openCertificates],
  [/^revisions\/certificate-duties\.json$/, stores.openCertificateDuties],
  [/^revisions\/certificate-history\.json$/, stores.openCertificateHistory],
  [/^site\/.*\/(?:offered-|peer-)?common$/, stores.openCommonState],
  [/^site\/.*\/deployed-\d+$/, stores.openCommonPatch],
  [/^site\/.*\/(?:peer-)?manifest$/, stores.openManifest],
  [/^site\/.*\/marks$/, stores.openMarks],
  [/^site\/.*\/peer-mark$/, stores.openPeerMark],
  [/^site\/.*\/digests$/, stores.openDigests],
  [/^site\/.*\/differences$/, stores.openDifferences],
  [/^site\/.*\/copied-data$/, stores.openDataProgress],
  [/^site\/.*\/peer-data-places$/, stores.openAskedPlaces],
];

/** Plain files, and the stores that have tests of their own. */
const OTHERS = [
  /^(?:cib[-.]|left-on-peer|before-|journal\/)/,
  /^revisions\/(?:objects|kept)\//,
  /^site\/.*\/(?:host-id|changed-|watched-)/,
];

function readStored(path: string): unknown {
  const bytes = readFileSync(path);
  return JSON.parse(String(bytes[0] === 0x1f ? gunzipSync(bytes) : bytes));
}

for (const release of PAIRS) {
  suite(`the stores of release ${release}`, () => {
    let folder = "";
    const libs = () => ["ip1", "ip2"].map((node) => join(folder, node, "var/lib/lb-cluster"));
    suiteSetup(() => {
      folder = mkdtempSync(join(tmpdir(), "lb-stores-"));
      copyStoredState(release, folder);
    });
    suiteTeardown(() => rmSync(folder, { recursive: true }));

    test("each file of the state folder belongs to a store, and opens whole", () => {
      const problems = libs().flatMap((lib) =>
        readdirSync(lib, { recursive: true, withFileTypes: true })
          .filter((entry) => entry.isFile())
          .map((entry) => relative(lib, join(entry.parentPath, entry.name)))
          .filter((name) => !OTHERS.some((pattern) => pattern.test(name)))
          .flatMap((name) => {
            const [, open] = STORES.find(([pattern]) => pattern.test(name)) ?? [];
            if (open === undefined) return `${name} belongs to no store`;
            const stored = readStored(join(lib, name));
            const opened = open(name, stored);
            return opened.kind === "opened" ? lost(stored, opened.value, name) : opened.problem;
          }),
      );
      assert.deepEqual(problems, []);
    });

    test("the objects of its revisions open whole, and a sweep keeps them", () => {
      for (const lib of libs()) {
        const store = new RevisionStore(join(lib, "revisions"));
        const all = store.listResources().flatMap((one) => store.readList(one).revisions);
        const lists = all.map(({ files }) => files).filter((one) => store.has(one));
        const patches = all
          .flatMap((one) => one.content || one.pages || [])
          .filter((one) => store.has(one));
        store.sweep();
        for (const one of lists) assert.deepEqual(store.readFiles(one), store.read(one));
        for (const one of patches)
          assert.deepEqual(store.open(one, stores.openContentChanges), store.read(one));
      }
    });

    test("the indexes of its kept files open whole", () => {
      for (const name of readdirSync(folder, { recursive: true, encoding: "utf8" })) {
        if (basename(name) !== KEPT_INDEX) continue;
        const lines = readFileSync(join(folder, name), "utf8").split("\n").filter(Boolean);
        const entries = lines.map((line) => JSON.parse(line));
        assert.deepEqual(readKeptIndex(join(folder, dirname(name))), entries);
      }
    });

    const backup = join(KEPT, release, "backup.json");
    if (!existsSync(backup)) return;

    test("its backup opens whole, and each file is either configuration or content", () => {
      const { content } = asObject(readStored(backup));
      const opened = stores.requireOpened(stores.openBackup(backup, content));
      assert.deepEqual(lost(content, opened), []);
      const sites = stores.requireOpened(
        stores.openSavedSites(backup, JSON.parse(opened.revisions)),
      );
      assert.notDeepEqual(sites, []);
      for (const site of sites) {
        const list = site.objects
          .map((one) => gunzipSync(Buffer.from(one, "base64")))
          .find((one) => createHash("sha256").update(one).digest("hex") === site.revision.files);
        const all = stores.requireOpened(stores.openFileList(backup, JSON.parse(String(list))));
        const host = { openConfigurationTest, placeOf: (path: string) => path };
        const { files, content } = stores.separateContent(site, all, host);
        const kept = new Set([...files, ...content.files, ...content.data].map(({ path }) => path));
        const saved = [...all, ...(site.content?.files ?? []), ...(site.content?.data ?? [])];
        assert.deepEqual(
          saved.filter(({ path }) => !kept.has(path)),
          [],
        );
      }
    });
  });
}

suite("records that only an unplanned stop leaves", () => {
  test("a deployment is taken back by a plan with the members of release 0.2.0", async () => {
    const pair = new DeployingPair();
    try {
      [pair.roots, pair.included] = [[], []];
      await pair.deploy("ip1");
      pair.put("ip1", { "conf/main.conf": "edited" });
      const { stop } = await pair.deploy("ip1", {
        breaksOn: "ip2",
        storesPlanAs: ({ content: _, ...plan }) => ({
          ...plan,
          hosts: plan.hosts.map(({ node, scope, names, files, fallback, pid, served }) => ({
            node,
            scope,
            names,
            files,
            fallback,
            pid,
            served,
          })),
        }),
      });
      const text = pair.on("ip2", () => readFileSync(pair.site.at("conf/main.conf"), "utf8"));
      assert.deepEqual([stop?.code, text], ["pageBroken", ""]);
    } finally {
      pair.remove();
    }
  });

  test("a drain record in format 1, which no drain outlives, does no harm", () => {
    const run = new SiteFolder();
    run.put({ "drains.json": '{"format":1,"draining":[],"forwarding":[],"reserved":[]}' });
    const { addresses } = new DrainStore(run.top, assert.fail).record;
    run.remove();
    assert.deepEqual(addresses, {});
  });

  test("an address on lo counts as a clone in an ownership record of release 0.4.0", () => {
    const place = { name: "192.0.2.1%lo", address: "192.0.2.1", ip: "192.0.2.1", nic: "lo" };
    const addresses = [{ place, state: "unknown" }];
    const stored = { format: 1, addresses, unmanaged: [], serverPorts: [], keeping: "always" };
    const { restoring } = stores.requireOpened(stores.openOwnership("", stored));
    assert.deepEqual([restoring.cloned, restoring.restorable], [["192.0.2.1"], []]);
  });

  test("a guard goes on with the right in an ownership record of release 0.5.0", () => {
    const stored = asObject(readStored(join(KEPT, "0.5.0/during-a-drain/ip1/ownership.json")));
    const limitOf = (keeping: string) =>
      stores.requireOpened(stores.openOwnership("", { ...stored, keeping })).right.limit;
    const limits = ["always", "whileApart", "whileHeard"].map(limitOf);
    assert.deepEqual(limits, [null, null, { renewsUntil: 0, removesAt: 0 }]);
  });
});
