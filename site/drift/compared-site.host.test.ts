import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { chmodSync, statSync, utimesSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { setup, suite, teardown, test } from "mocha";
import { SitePair } from "../../test/support/site/site-pair.ts";
import { readCommonState, recordCommonState } from "./baseline.ts";
import { GRACE_MS } from "./compared-site.ts";

suite("comparing a site on two hosts", () => {
  let pair: SitePair;
  const warnings = async () => (await pair.compare()).warnings;
  const quietly = async () => {
    const found = await pair.compare();
    assert.deepEqual(found.warnings, []);
    return found;
  };
  const use = (...given: Parameters<SitePair["site"]["source"]>): void => {
    pair.input = () => ({ source: pair.site.source(...given) });
  };

  setup(async () => {
    pair = new SitePair();
    pair.put("both", { "www/index.html": "one", "www/css/a.css": "a" });
    const { listed, uncompared } = await quietly();
    assert.deepEqual([listed, uncompared], [[], []]);
  });
  teardown(() => pair.remove());

  test("advice starts from the host that has changed, also after a restart", async () => {
    use({ www: "root" }, { included: [pair.site.at("www")] });
    pair.restart("ip1");
    pair.put("ip2", { "www/index.html": "two" });
    const found = await pair.compare();
    assert.deepEqual(found.warnings, ["ip1 is behind ip2: ip2 has changed www/index.html"]);
    assert.equal(found.remedies[0]?.fix, "on ip2: lbctl resource deploy web");
  });

  test("where both have changed, neither is advised", async () => {
    pair.put("ip1", { "www/index.html": "two" });
    pair.put("ip2", { "www/index.html": "three" });
    const [remedy] = (await pair.compare()).remedies;
    assert.deepEqual([remedy?.node, remedy?.fix, remedy?.choices.length], ["", "", 2]);
  });

  test("the removal of a folder is not advised if the other host has added to it", async () => {
    pair.put("ip1", { "www/css": null });
    pair.put("ip2", { "www/css/new.css": "" });
    const { remedies } = await pair.compare();
    assert.deepEqual(
      remedies.map(({ fix, count }) => [fix, count]),
      [["", 1]],
    );
  });

  test("a deployment counts as common even if no comparison has seen it", async () => {
    const path = pair.site.at("www/index.html");
    const before = readCommonState(pair.stateFolder("ip1"), "web").common.get(path);
    assert.ok(before);
    const content = createHash("sha256").update("two").digest("hex");
    pair.put("both", { "www/index.html": "two" });
    recordCommonState(pair.stateFolder("ip1"), "web", [{ ...before, path, content }], []);
    pair.put("ip1", { "www/index.html": "one" });
    assert.deepEqual(await warnings(), ["ip2 is behind ip1: ip1 has changed www/index.html"]);
  });

  test("the undo of a deployment is not a change of the other host", async () => {
    pair.isDeploying = true;
    pair.put("both", { "www/index.html": "two" });
    await quietly();
    pair.put("ip2", { "www/index.html": "one" });
    pair.isDeploying = false;
    assert.deepEqual(await warnings(), ["ip2 is behind ip1: ip1 has changed www/index.html"]);
  });

  test("a root for ACME challenges may be missing on the host that does not renew", async () => {
    use({ "acme/.well-known/acme-challenge": "root" });
    pair.put("ip1", { "acme/.well-known/acme-challenge/token": "" });
    await quietly();
  });

  test("a replaced host has lost files, and not removed them", async () => {
    pair.put("ip2", { "www/css": null });
    assert.deepEqual(await warnings(), ["ip1 is behind ip2: ip2 has removed www/css"]);
    pair.restart("ip2", { losesState: true });
    assert.deepEqual(await warnings(), ["ip2 is behind ip1: it lacks www/css"]);
  });

  test("an empty root, as of a disk that is not mounted, is never passed on", async () => {
    pair.put("ip2", { "www/css": null, "www/index.html": null });
    assert.deepEqual(await warnings(), ["ip2 is behind ip1: it lacks www/css, www/index.html"]);
  });

  test("a change with the same size and time is found, and so is one of the mode", async () => {
    const [page, style] = [pair.site.at("www/index.html"), pair.site.at("www/css/a.css")];
    pair.on("ip1", () => {
      const { atime, mtime } = statSync(page);
      writeFileSync(page, "two");
      utimesSync(page, atime, mtime);
      chmodSync(style, 0o600);
    });
    assert.equal((await pair.compare()).report.differences.length, 2);
  });

  test("an unchanged site needs no job", async () => {
    // A file that was written just before a scan is scanned once more.
    let [before, rounds] = [-1, 0];
    for (; before !== pair.jobCount && rounds < 500; rounds++) {
      before = pair.jobCount;
      await pair.compare("routine");
    }
    assert.equal(pair.jobCount, before);
    pair.put("ip2", { "www/css/b.css": "b" });
    assert.deepEqual((await pair.compare("routine")).listed, ["www/css/b.css new"]);
  });

  test("publications that reach both hosts within a minute raise no warning", async () => {
    for (const release of ["two", "three", "four"]) {
      pair.put("ip1", { "www/index.html": release });
      assert.deepEqual((await pair.compare("routine")).listed, ["www/index.html new"]);
      pair.wallMs += GRACE_MS - 1;
      assert.deepEqual((await pair.compare("routine")).warnings, []);
      pair.put("ip2", { "www/index.html": release });
    }
  });

  test("a host that misses publications is behind since the first", async () => {
    const sinceWallMs = pair.wallMs;
    pair.put("ip1", { "www/index.html": "two" });
    await pair.compare("routine");
    pair.wallMs += GRACE_MS;
    pair.put("ip1", { "www/index.html": "three" });
    const { report, remedies } = await pair.compare("routine");
    assert.deepEqual([remedies[0]?.node, report.differences[0]?.sinceWallMs], ["ip2", sinceWallMs]);
  });

  test("uploads are listed without their names, and their missing folder warns", async () => {
    pair.put("ip1", { "www/uploads": 0o777, "www/uploads/secret": "" });
    assert.deepEqual(await warnings(), ["ip2 is behind ip1: it lacks www/uploads"]);
    pair.put("ip2", { "www/uploads": 0o777 });
    assert.deepEqual((await quietly()).listed, ["www/uploads writable"]);
  });

  test("a .htaccess file among uploads warns if both hosts have its folder", async () => {
    pair.put("both", { "www/uploads": 0o777, "www/uploads/bills/1.pdf": "bill" });
    pair.put("ip1", { "www/uploads/new/.htaccess": "Require all denied" });
    assert.deepEqual((await quietly()).listed, ["www/uploads writable"]);
    pair.put("ip1", { "www/uploads/bills/.htaccess": "Require all denied" });
    assert.match(
      (await warnings()).join(),
      /^ip2 is behind ip1: .*www\/uploads\/bills\/.htaccess$/,
    );
  });

  test("what healthy pairs have is listed without a warning", async () => {
    pair.put("ip1", { "conf/main.conf.bak": "", "www/who": "I am ip1", "www/.git/HEAD": "" });
    pair.put("ip2", { "www/.well-known/acme-challenge/token": "", "www/who": "I am ip2" });
    assert.deepEqual((await quietly()).listed, [
      "conf/main.conf.bak unused",
      "www/.well-known unused",
      "www/who host-name",
    ]);
  });

  test("a guessed file warns only if a host lacks it", async () => {
    use({ "app/rules": "guessed" });
    pair.put("ip1", { "app/rules": "one" });
    assert.deepEqual(await warnings(), ["ip2 is behind ip1: it lacks app/rules"]);
    pair.put("ip2", { "app/rules": "two" });
    assert.deepEqual((await quietly()).listed, ["app/rules guessed"]);
  });

  test("a switched link stands for its release, and is harmless with equal files", async () => {
    use({ "app/current": "root" });
    pair.put("both", { "app/r1/index.html": "one", "app/current": "-> r1" });
    await quietly();
    pair.put("ip1", { "app/r2/index.html": "two", "app/current": "-> r2" });
    for (const _again of [1, 2])
      assert.deepEqual(await warnings(), ["ip2 is behind ip1: ip1 has changed app/current"]);
    pair.put("ip2", { "app/r3/index.html": "two", "app/current": "-> r3" });
    assert.deepEqual((await quietly()).listed, ["app/current same-files"]);
  });

  test("a link on one host and a folder on the other are compared by name", async () => {
    use({ "app/current": "root" });
    pair.put("ip1", { "app/r1/index.html": "one", "app/current": "-> r1" });
    pair.put("ip2", { "app/current/index.html": "one" });
    assert.deepEqual((await quietly()).uncompared, []);
    pair.put("ip1", { "app/r2/index.html": "two", "app/current": "-> r2" });
    assert.deepEqual(await warnings(), [
      "ip2 is behind ip1: ip1 has changed app/current/index.html",
    ]);
  });

  test("shared storage has to be mounted, unless the cluster mounts it", async () => {
    const www = pair.site.at("www");
    pair.put("ip2", { www: null });
    pair.input = (host) => ({ mounts: host === "ip1" ? [www] : [] });
    assert.equal((await pair.compare()).remedies[0]?.fix, `on ip2: mount ${www}`);
    use({ www: "root" }, { clusterMounts: [www] });
    assert.deepEqual((await quietly()).uncompared, ["www shared"]);
  });

  test("what is ignored, unreadable or past a limit is counted as not compared", async () => {
    pair.put("ip1", { "www/css/b.css": "", "www/css/c.css": "" });
    use({ www: "root" }, { ignored: [pair.site.at("www/css")] });
    assert.deepEqual((await quietly()).uncompared, ["www/css ignored"]);
    pair.input = () => ({ entriesMax: { site: 6, writable: 6 } });
    assert.deepEqual((await quietly()).uncompared, ["www/css too-many"]);
    pair.put("both", { "www/css": null });
    const latin = Buffer.from(pair.site.at("www/\u00e4"), "latin1");
    for (const host of ["ip1", "ip2"] as const) pair.on(host, () => writeFileSync(latin, host));
    assert.deepEqual((await quietly()).uncompared, ["www/\ufffd unreadable"]);
  });

  test("a failed comparison says so, and the next one repairs its files", async () => {
    pair.put("ip1", { "www/index.html": "two" });
    await pair.compare();
    writeFileSync(join(pair.stateFolder("ip1"), "site/web/peer-manifest"), "damaged");
    pair.put("ip1", { "www/index.html": "three" });
    const { report, remedies } = await pair.compare();
    assert.deepEqual([report.uncompared[0]?.reason, remedies.length], ["failed", 1]);
    assert.deepEqual((await pair.compare()).uncompared, []);
  });
});
