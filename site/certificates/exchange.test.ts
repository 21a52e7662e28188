import assert from "node:assert/strict";
import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { setup, suite, teardown, test } from "mocha";
import { pairPaths } from "../../resource-agents/server-process/site-path.ts";
import { repositoryRoot } from "../../test/lab/repository-root.ts";
import { PemAuthority } from "../../test/support/site/pem-forms.ts";
import { SiteFolder } from "../../test/support/site/site-folder.ts";
import type { Host } from "../deploy/deploy-host.ts";
import { RevisionStore } from "../files/revision-store.ts";
import { listBundles, readBundle } from "./bundles.ts";
import { install } from "./certificate-steps.ts";
import { loadCertificates } from "./load-certificates.ts";
import type { LocalSite } from "./local-certificates.ts";
import { installParcel, packRemoval } from "./parcels.ts";
import { readRecord } from "./record.ts";
import { openDeployed } from "./survey-certificates.ts";
import { keepVersions, openVersions, packVersion, sweepVersions } from "./versions.ts";

const DAY_MS = 86_400_000;

/** The files and the store are real. The server and the agent are mocks. */
suite("a host that gets a certificate", () => {
  const authority = new PemAuthority();
  const issue = (): string => Object.values(authority.whole()).join("");
  let folder: SiteFolder;
  let store: RevisionStore;
  let path: string;
  let former: string;
  const read = (): string => readFileSync(path, "utf8");
  const bundles = () => listBundles(pairPaths([{ certificateFile: path, keyFile: null }]));

  setup(() => {
    folder = new SiteFolder();
    former = issue();
    folder.put({ "tls/shop.pem": former, store: 0o700 });
    [store, path] = [new RevisionStore(folder.at("store")), folder.at("tls/shop.pem")];
  });
  teardown(() => folder.remove());

  function open(server: object, link: object = {}): { host: Host; site: LocalSite } {
    const paths = pairPaths([{ certificateFile: path, keyFile: null }]);
    return {
      host: Object({ node: "a", peer: "b", store, closed: [], link }),
      site: Object({ servers: [{ resource: "web", server, paths }], bundles: bundles() }),
    };
  }

  function receive(text: string, testFiles: () => string) {
    const { host, site } = open({ test: async () => testFiles() });
    const [bundle = assert.fail()] = site.bundles;
    const parcel = packVersion(store, bundle, { [path]: text });
    const asked = { step: "install", resources: [], isCaller: false, lineages: [] } as const;
    return install(host, site, {
      ...asked,
      parcel,
      digests: { [path]: readBundle(bundle).digest },
    });
  }

  test("takes it back if it fails the server's test", async () => {
    const refused = receive(issue(), () => (read() === former ? "" : "refused"));
    await assert.rejects(refused, /testFailed refused/);
    assert.equal(read(), former);
  });

  test("keeps it if the test has failed before too", async () => {
    const next = issue();
    await receive(next, () => "an unrelated edit");
    assert.equal(read(), next);
  });

  for (const [rule, startsWithFormer] of [
    ["starts a server that has ended over it with the former files", true],
    ["keeps it if the server does not start with the former files either", false],
  ] as const) {
    test(rule, async () => {
      const next = issue();
      keepVersions(store, bundles());
      writeFileSync(path, next);
      let pid = 1;
      const request = async ({ command }: { command: { kind: string } }) => {
        pid = Number(command.kind === "cleanup" && startsWithFormer && read() === former);
        return pid === 0 ? { kind: "failed", text: "ended" } : { kind: "done" };
      };
      const { host, site } = open(
        {
          findUnread: async (paths: readonly string[]) => ({ paths }),
          commitCertificates: async () => "it needs a reload",
          findReloadLosses: async () => [],
          keepRuntime: async (_: unknown, reload: () => unknown) => {
            return { result: await reload(), lost: [] };
          },
          findPid: async () => pid,
        },
        { request, describe: async () => ({ isBusy: false, isCloned: true, runsOn: [] }) },
      );
      const all = site.bundles;
      const loading = { due: all, deployed: all, changed: all, isUrgent: true };
      const { isDown } = await loadCertificates(host, site, loading);
      assert.deepEqual(
        [isDown, pid, read()],
        [true, ...(startsWithFormer ? [1, former] : [0, next])],
      );
    });
  }

  test("keeps three replaced keys, and none for longer than a month", async () => {
    for (let count = 0; count < 5; count++) await receive(issue(), () => "");
    const kept = join(store.keptFolder("certificates", 0), dirname(path));
    sweepVersions(store);
    assert.equal(readdirSync(kept).length, 3);
    sweepVersions(store, Date.now() + 31 * DAY_MS);
    assert.deepEqual(readdirSync(kept), []);
  });

  test("removes a deleted lineage with its folders, and keeps a copy", () => {
    folder.put({ "tls/archive/a/key": "1", "tls/archive/b/key": "2", "tls/renewal/a.conf": "" });
    const packing = {
      trees: [folder.at("tls/archive/a")],
      files: [folder.at("tls/renewal/a.conf")],
    };
    installParcel({ store, closed: [] }, packRemoval(store, packing));
    const left = ["archive", "renewal"].map((name) => readdirSync(folder.at(`tls/${name}`)));
    assert.deepEqual(left, [["b"], []]);
    const copy = join(store.keptFolder("certificates", 0), folder.at("tls/archive/a/key"));
    assert.equal(readFileSync(copy, "utf8"), "1");
  });

  test("opens what release 0.5.0 has stored", () => {
    const state = "test/quick/released/kept/0.5.0/state/ip1/var/lib/lb-cluster/revisions";
    const released = new RevisionStore(join(repositoryRoot(), state));
    const { deployed, notices } = readRecord(released);
    const versionsOf = openVersions(released);
    const kept = Object.keys(deployed)
      .flatMap((id) => listBundles(pairPaths([{ certificateFile: id, keyFile: null }])))
      .flatMap(versionsOf)
      .map(({ certificate }) => certificate.fingerprint);
    const isKept = Object.values(deployed).some(({ fingerprint }) => kept.includes(fingerprint));
    assert.deepEqual([notices, isKept], [{}, true]);
    const authorities = Object.keys(deployed)
      .flatMap((id) => listBundles(pairPaths([{ certificateFile: id, keyFile: null }])))
      .map(openDeployed(released, readRecord(released)))
      .flatMap((one) => one?.authority ?? []);
    assert.notDeepEqual(authorities, [], "the kept files tell where a chain has ended");
  });
});
