import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { generateKeyPairSync } from "node:crypto";
import * as fs from "node:fs";
import { setup, suite, teardown, test } from "mocha";
import { FolderPair } from "../../test/support/site/folder-pair.ts";

const { privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
const KEY = String(privateKey.export({ type: "pkcs8", format: "pem" }));

suite("a deployment from a folder", () => {
  let site: FolderPair;
  let pair: FolderPair["pair"];
  let folder: FolderPair["folder"];

  setup(async () => {
    site = await new FolderPair().begin({ "conf/own": "1", "conf/a": "1", "www/index": "1" });
    ({ pair, folder } = site);
  });
  teardown(() => site.remove());

  test("both hosts get its files, and a second run changes nothing", async () => {
    site.write({ "conf/a": "2", "conf/new/b": "2", "www/new/page": "2", "conf/.gitkeep": "" });
    folder.put({ "README.md": "", ".git/config": "", ".github/workflows/ci.yml": "" });
    await site.pass();
    const names = ["conf/a", "conf/new/b", "www/new/page", "conf/own", "conf/.gitkeep"];
    assert.deepEqual(site.read(names), ["2", "2", "2", "1", false]);
    assert.equal((await site.deploy()).isRevision, false);
    assert.equal((await pair.deploy("ip2")).isRevision, false);
    assert.deepEqual((await pair.compare()).warnings, []);
  });

  test("only files that a folder has brought are pruned, and only on request", async () => {
    site.write({ "conf/a": "1", "conf/new/b": "2", "www/page": "2", "conf/stays": "2" });
    await site.pass();
    site.write({ "conf/a": null, "conf/new": null, "www/page": null });
    assert.equal((await site.deploy({ prunes: false })).isRevision, false);
    pair.put("ip2", { "conf/later": "3" });
    await pair.deploy("ip2");
    await site.pass();
    const names = ["conf/a", "conf/new", "www/page", "conf/own", "conf/later", "www/index"];
    assert.deepEqual(site.read(names), [false, false, false, "1", "3", "1"]);
    pair.put("ip1", { "conf/a": "by hand" });
    await pair.deploy("ip1");
    await site.pass();
    assert.deepEqual(site.read(["conf/a"]), ["by hand"]);
  });

  test("files in place are adopted without a revision, but not by a plan", async () => {
    site.write({ "conf/a": "1", "conf/own": "1", "www/index": "1" });
    await site.pass({ isPlanOnly: true });
    site.write({ "conf/own": null });
    assert.equal((await site.deploy()).isRevision, false);
    site.write({ "conf/a": null, "www/index": null, "conf/b": "1" });
    assert.equal((await pair.deploy("ip2", { from: folder.top, prunes: true })).stop, null);
    assert.deepEqual(site.read(["conf/a", "www/index", "conf/own"]), [false, false, "1"]);
    await site.rollBack();
    assert.deepEqual(site.read(["conf/a", "www/index", "conf/b"]), ["1", "1", false]);
  });

  test("plain rollbacks undo its pages, and never remove one that was there before", async () => {
    pair.put("ip1", { "conf/own": "2" });
    await pair.deploy("ip1");
    for (const text of ["2", "3"]) {
      site.write({ "www/index": text, "www/page": text });
      await site.pass();
    }
    for (const expected of [
      ["2", "2", "2"],
      ["1", false, "2"],
      ["1", false, "1"],
    ]) {
      await site.rollBack();
      assert.deepEqual(site.read(["www/index", "www/page", "conf/own"]), expected);
    }
  });

  test("a rollback past the adoption of a page brings the page of that time", async () => {
    const first = pair.store("ip1").readList("web").inForce;
    site.write({ "www/index": "2" });
    await site.pass();
    assert.equal((await pair.deploy("ip1", { revision: first })).stop, null);
    assert.deepEqual(site.read(["www/index"]), ["1"]);
    assert.equal((await pair.deploy("ip2", { revision: first, isForced: true })).stop, null);
    assert.deepEqual(site.read(["www/index"]), ["1"]);
  });

  for (const breaksOn of ["ip1", "ip2"] as const) {
    test(`nothing of it stays if a page breaks on ${breaksOn}`, async () => {
      site.write({ "conf/a": "2", "conf/b": "2", "www/new/page": "2", "www/index": "2" });
      assert.equal((await site.deploy({ breaksOn })).stop?.code, "pageBroken");
      assert.deepEqual(site.read(["conf/a", "conf/b", "www/new", "www/index"]), [
        "1",
        false,
        false,
        "1",
      ]);
      assert.deepEqual(pair.store("ip1").readDrafts("web"), { takenBack: [], refused: null });
    });

    test(`an edit on ${breaksOn} stops it, and the plan has the change of each host`, async () => {
      site.write({ "conf/a": "2" });
      pair.put(breaksOn, { "conf/a": "by hand" });
      const { stop } = await site.deploy();
      assert.deepEqual([stop?.code, stop?.node], ["folderEdit", breaksOn]);
      const { shown } = await site.deploy({ overwrites: true });
      const old = shown?.changes.map(({ node, lines }) => `${node} ${lines[0]}`);
      assert.deepEqual(
        old,
        breaksOn === "ip1" ? ["ip1 -by hand", "ip2 -1"] : ["ip1 -1", "ip2 -by hand"],
      );
      assert.deepEqual(site.read(["conf/a"]), ["2"]);
    });

    test(`it is refused if ${breaksOn} cannot test outside of its live folders`, async () => {
      site.write({ "conf/a": "2" });
      pair.stagedOn[breaksOn] = null;
      const { stop } = await site.deploy({ isAgreed: true, isForced: true });
      assert.deepEqual([stop?.code, stop?.node], ["cannotStage", breaksOn]);
    });
  }

  test("a key gets no readers, and a file that exists keeps its mode", async () => {
    pair.put("ip1", { "conf/cert.pem": "certificate" });
    pair.on("ip1", () => fs.chmodSync(pair.site.at("conf/a"), 0o640));
    await pair.deploy("ip1");
    const ticket = `${"A".repeat(64)}\r\n`.repeat(3);
    site.write({ "conf/a": "2", "conf/cert.pem": KEY, "conf/k": KEY.replaceAll("\n", "\r\n") });
    site.write({ "conf/tickets": ticket, "conf/der": "", "conf/closed": "", "www/talk.key": "" });
    fs.writeFileSync(
      site.inFolder("conf/der"),
      privateKey.export({ type: "pkcs8", format: "der" }),
    );
    fs.chmodSync(site.inFolder("conf/closed"), 0o640);
    await site.pass();
    assert.deepEqual(site.modes("conf/a", "www/talk.key"), ["640", "644"]);
    const closed = site.modes("conf/cert.pem", "conf/k", "conf/tickets", "conf/der", "conf/closed");
    assert.deepEqual(closed, Array(5).fill("600"));
  });

  test("an existing file keeps its mode, whatever it has in the folder", async () => {
    site.write({ "conf/a": "2", "www/index": "1" });
    for (const name of ["conf/a", "www/index"]) fs.chmodSync(site.inFolder(name), 0o640);
    await site.pass();
    assert.deepEqual(site.modes("conf/a", "www/index"), ["644", "644"]);
  });

  test("the plan shows the mode of a file that gains a key", async () => {
    site.write({ "conf/a": KEY });
    const [shown] = (await site.pass()).shown?.modes ?? [];
    assert.deepEqual([shown?.before?.slice(0, 3), shown?.after.slice(0, 3)], ["644", "600"]);
  });

  const LOGINS = "alice:one\nbob:two\n";
  for (const [how, closed, files] of [
    ["renamed", "conf/d/old", { "conf/d/old": null, "conf/new": LOGINS }],
    ["copied", "conf/d/old", { "conf/new": LOGINS }],
    ["renamed and edited", "conf/d/old", { "conf/d/old": null, "conf/new": "bob:two\ncarol:3\n" }],
    ["moved out of a closed folder", "conf/d", { "conf/d/old": null, "conf/new": LOGINS }],
    ["pruned, and brought back later", "conf/d/old", { "conf/new": LOGINS }],
  ] as const) {
    test(`a closed file that is ${how} stays closed, and is not shown`, async () => {
      pair.put("ip1", { "conf/d/old": LOGINS });
      pair.on("ip1", () => fs.chmodSync(pair.site.at(closed), closed === "conf/d" ? 0o750 : 0o640));
      await pair.deploy("ip1");
      site.write({ "conf/a": "1", "conf/d/old": LOGINS });
      await site.pass();
      if (how.startsWith("pruned")) {
        site.write({ "conf/d/old": null });
        await site.pass();
      }
      site.write({ ...files, "conf/other": "listen 80;" });
      const { shown } = await site.pass();
      assert.deepEqual(site.modes("conf/new", "conf/other"), ["640", "644"]);
      assert.deepEqual(
        shown?.modes?.map(({ path }) => path),
        [pair.site.at("conf/new")],
      );
      assert.doesNotMatch(JSON.stringify(shown), /bob:two/);
    });
  }

  test("with --prune a file becomes a folder, and a file again", async () => {
    for (const files of [{ "conf/b": "1" }, { "conf/b/c": "2" }, { "conf/b": "3" }] as const) {
      site.write({ "conf/b": null });
      site.write(files);
      await site.pass();
      assert.deepEqual(site.read(Object.keys(files)), Object.values(files));
    }
  });

  for (const mode of ["go=", "a+rwX", "a=rwx"]) {
    test(`the modes of a whole checkout do not count: chmod -R ${mode}`, async () => {
      site.write({ "www/new/page": "2", "conf/k": KEY });
      execFileSync("chmod", ["-R", mode, folder.top]);
      await site.pass();
      assert.deepEqual(site.modes("www/new", "www/new/page", "conf/k"), ["755", "644", "600"]);
    });
  }

  test("a link is copied as a link, and none may lead into the checkout", async () => {
    site.write({ "conf/b": "2", "conf/on/b": "-> ../b" });
    await site.pass();
    assert.deepEqual(site.read(["conf/on/b"], fs.readlinkSync), ["../b"]);
    site.write({ "conf/on/b": `-> ${site.inFolder("conf/b")}` });
    assert.equal(await site.refusal(), "badSource foreignLink");
  });

  for (const [fault, files] of [
    ["empty", { conf: 0o755 }],
    ["outside", { "conf/b": "2", "elsewhere/b": "2" }],
    ["excluded", { "conf/local": "2" }],
    ["kind", { "conf/a/b": "2" }],
    ["behindLink", { "conf/linked/b": "2" }],
  ] as const) {
    test(`a folder is refused whole: ${fault}`, async () => {
      const source = pair.source.bind(pair);
      pair.source = () => ({ ...source(), excluded: [pair.site.at("conf/local")] });
      pair.put("both", { "conf/real": 0o755, "conf/linked": "-> real" });
      site.write(files);
      folder.put({ "README.md": "" });
      assert.equal(await site.refusal(), `badSource ${fault}`);
      assert.deepEqual(site.read(["conf/b", "conf/real/b"]), [false, false]);
    });
  }

  test("a pipe, a name that is not UTF-8 and a link at the top are refused", async () => {
    site.write({ "conf/b": "2" });
    execFileSync("mkfifo", [site.inFolder("conf/odd")]);
    assert.equal(await site.refusal(), "badSource special");
    site.write({ "conf/odd": null });
    const name = Buffer.concat([Buffer.from(site.inFolder("conf/")), Buffer.from([0xe4])]);
    fs.writeFileSync(name, "");
    assert.equal(await site.refusal(), "badSource special");
    fs.rmSync(name);
    folder.put({ etc: `-> ${site.inFolder("conf")}` });
    assert.equal(await site.refusal(), "badSource linkAtTop");
  });

  test("a backup keeps the record of the files that were brought", async () => {
    site.write({ "conf/b": "2", "conf/c": "2" });
    await site.pass();
    const { text } = pair.backUp("ip1");
    for (const host of ["ip1", "ip2"] as const) {
      pair.restart(host, { losesState: true });
      pair.restore(host, text);
    }
    site.write({ "conf/b": null });
    await site.pass();
    assert.deepEqual(site.read(["conf/b"]), [false]);
  });
});
