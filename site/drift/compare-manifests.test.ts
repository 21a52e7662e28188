import assert from "node:assert/strict";
import { symlinkSync } from "node:fs";
import { setup, suite, teardown, test } from "mocha";
import { type Files, SiteFolder } from "../../test/support/site/site-folder.ts";
import type { Shared } from "../plan/three-way.ts";
import { readCommonState, writeCommonState } from "./baseline.ts";
import { compareManifests } from "./compare-manifests.ts";
import { HostView } from "./host-view.ts";
import { reportSite } from "./report-site.ts";
import { scanSite } from "./scan-site.ts";
import { siteFolder } from "./site-store.ts";

const NOTHING = { common: new Map() };

suite("the comparison of two manifests", () => {
  let site: SiteFolder;
  const scan = (files: Files): HostView => {
    site.put({ www: null, "www/index": "one", "conf/main.conf": "# monday\ndeny a;", ...files });
    const input = { source: site.source({ www: "root" }), mounts: [], hostNames: ["ip1", "ip2"] };
    return new HostView(scanSite(input, []).manifest);
  };
  const readEqual = () => compareManifests({ here: scan({}), there: scan({}) }, NOTHING);
  const compare = (here: Files, there: Files, common: Shared = readEqual()) =>
    compareManifests({ here: scan(here), there: scan(there) }, common).differences.map(
      ({ path, changedOn, excuse }) => `${site.short(path)} ${excuse ?? changedOn}`,
    );

  setup(() => {
    site = new SiteFolder();
  });
  teardown(() => site.remove());

  test("an empty root is damage, and no change to pass on", () => {
    assert.deepEqual(compare({}, { "www/index": null }), ["www/index here"]);
  });

  test("a replaced host has lost files, and not removed them", () => {
    const state = site.at("state");
    writeCommonState(
      siteFolder(state, "web"),
      { peerId: "old", files: [...readEqual().common], removed: [] },
      [],
    );
    const other = { "www/index": null, "www/welcome": "hello" };
    const verdicts = ["old", "new"].map(
      (id) => compare({}, other, readCommonState(state, "web", id))[0],
    );
    assert.deepEqual(verdicts, ["www/index there", "www/index here"]);
  });

  test("the setgid bit, which cannot be copied, is no difference", () => {
    assert.deepEqual(compare({ "www/d": 0o2775 }, { "www/d": 0o775 }), []);
  });

  test("comments do not count where both hosts have rewritten a file", () => {
    const main = (text: string) => ({ "conf/main.conf": text });
    const found = [main("# 2\ndeny a;"), main("# 2\ndeny b;"), {}].flatMap((there) =>
      compare(main("# 1\ndeny a;"), there),
    );
    assert.deepEqual(
      found,
      ["comments", "both", "here"].map((one) => `conf/main.conf ${one}`),
    );
  });

  test("uploads that are nested too deeply are past the limit, also on one host alone", () => {
    const here = scan({ "www/up": 0o777, [`www/up/${"d/".repeat(200)}a`]: "" });
    const { uncompared } = compareManifests({ here, there: scan({ "www/up": 0o777 }) }, NOTHING);
    assert.deepEqual(uncompared, [{ name: site.at("www/up"), reason: "too-many" }]);
  });

  test("a link target that is not UTF-8 is reported as valid text", () => {
    const there = scan({ "conf/link": "-> cafe" });
    const common = compareManifests({ here: there, there }, NOTHING);
    site.put({ "conf/link": null });
    symlinkSync(Buffer.from("caf\u00e9", "latin1"), site.at("conf/link"));
    const hosts = { here: scan({}), there };
    const report = reportSite(hosts, compareManifests(hosts, common), { before: [], nowWallMs: 0 });
    assert.equal(report.differences[0]?.here, "link to caf\ufffd");
  });

  test("the common state of release 0.5.0 opens", () => {
    const state = "test/quick/released/kept/0.5.0/state/ip1/var/lib/lb-cluster";
    const entries = [...readCommonState(state, "webserver").common.values()];
    assert.ok(entries.some(({ kind, content }) => kind === "file" && content.length === 64));
  });
});
