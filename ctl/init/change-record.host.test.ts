import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import * as fs from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setup, suite, teardown, test } from "mocha";
import { recordCommonState } from "../../site/drift/baseline.ts";
import { listFiles } from "../../site/files/former-files.ts";
import { RevisionStore } from "../../site/files/revision-store.ts";
import { REMOVED_FOLDER } from "../commands/cluster/join-cluster.ts";
import { readPaths } from "../paths.ts";
import type { Session } from "../session.ts";
import { carryOut } from "./carry-out.ts";
import { BROUGHT, noteBegun, readRecord, undoEntry } from "./change-record.ts";
import { command, type InitStep } from "./plan-steps.ts";

const CHANGE =
  "echo new >a; rm -f gone; ln -sfn a link; mkdir -p more; echo key >more/key; chmod 700 .";

suite("init: the record of changes", () => {
  let home = "";
  let site = "";
  let session: Session;
  const step = (script: string): InitStep & { key: string } => ({
    key: BROUGHT,
    text: "",
    run: [command("sh", "-c", `cd "$0"; ${script}`, site)],
    files: [site],
  });

  setup(() => {
    home = fs.mkdtempSync(join(tmpdir(), "lb-record-"));
    site = join(home, "site");
    fs.mkdirSync(site);
    for (const name of ["a", "gone"]) fs.writeFileSync(join(site, name), name, { mode: 0o640 });
    fs.symlinkSync("gone", join(site, "link"));
    session = {
      paths: readPaths({ LB_CLUSTER_ETC: join(home, "etc"), LB_CLUSTER_LIB: join(home, "lib") }),
      terminal: { out: () => {}, data: () => {}, err: assert.fail },
      withAgent: () => assert.fail("no agent"),
    };
    // Both folders are the server's own.
    const configs = ["site/a", "release/a"].map((name) => join(home, name));
    const source = { configs, paths: [], included: [], excluded: [], ignored: [] };
    const store = new RevisionStore(join(session.paths.lib, "revisions"));
    store.writeList("web", { inForce: 0, revisions: [], site: source });
  });
  teardown(() => fs.rmSync(home, { recursive: true }));

  test("an undo names all the folders that it leaves after a later change", async () => {
    const [root, said]: [string, string[]] = [join(home, "www"), []];
    await carryOut(session, [{ ...step("mkdir ../www"), files: [site, root, join(home, "no")] }]);
    fs.writeFileSync(join(root, "page"), "");
    const terminal = { ...session.terminal, out: (line: string) => void said.push(line) };
    await undoEntry({ ...session, terminal }, BROUGHT);
    assert.deepEqual(said.join().match(/\/[^\s,]+/g), [site, root]);
  });

  test("an undo restores contents, links and modes, and keeps what it removes", async () => {
    const before = listFiles([site]);
    await carryOut(session, [step(CHANGE)]);
    assert.notDeepEqual(listFiles([site]), before);
    await undoEntry(session, BROUGHT);
    assert.deepEqual(listFiles([site]), before);
    const removed = join(session.paths.lib, REMOVED_FOLDER, site, "more/key");
    assert.equal(fs.readFileSync(removed, "utf8"), "key\n");
    assert.deepEqual(readRecord(session.paths)?.entries, []);
  });

  test("an undo removes nothing through a link that has replaced a folder", async () => {
    for (const folder of [join(site, "media"), join(home, "share")]) {
      fs.mkdirSync(folder);
      fs.writeFileSync(join(folder, "logo"), folder);
    }
    fs.utimesSync(join(site, "media/logo"), 1000, 1000);
    const before = listFiles([site, join(home, "share")]);
    await carryOut(session, [step("rm -r media; ln -s ../share media")]);
    await undoEntry(session, BROUGHT);
    assert.deepEqual(listFiles([site, join(home, "share")]), before);
    assert.equal(fs.statSync(join(site, "media/logo")).mtimeMs, 1_000_000);
  });

  for (const [way, link] of [
    ["a link that is named too", "site/current"],
    ["a link in a folder that is named too", "site"],
  ] as const) {
    test(`an undo restores what was reached through ${way}`, async () => {
      fs.mkdirSync(join(home, "release/web"), { recursive: true });
      fs.writeFileSync(join(home, "release/web/page"), "old");
      fs.symlinkSync(join(home, "release"), join(site, "current"));
      const files = [join(site, "current/web"), join(home, link)];
      const before = listFiles([site, join(home, "release")]);
      const change = "echo new >current/web/page; ln -sfn a current";
      await carryOut(session, [{ ...step(change), files }]);
      await undoEntry(session, BROUGHT);
      assert.deepEqual(listFiles([site, join(home, "release")]), before);
    });
  }

  test("a socket among the files stops nothing", async () => {
    const server = createServer().listen(join(site, "socket"));
    await carryOut(session, [step(CHANGE)]).finally(() => server.close());
    await undoEntry(session, BROUGHT);
    assert.equal(fs.readFileSync(join(site, "a"), "utf8"), "a");
  });

  test("files that somebody has changed since stay as they are", async () => {
    await carryOut(session, [step(CHANGE)]);
    fs.writeFileSync(join(site, "edit"), "");
    const edited = listFiles([site]);
    await undoEntry(session, BROUGHT);
    assert.deepEqual(listFiles([site]), edited);
  });

  test("outside the configuration, an undo removes only what both hosts have had", async () => {
    const root = join(home, "www");
    const script = "mkdir ../www; touch ../www/page; echo written >../www/order";
    await carryOut(session, [{ ...step(script), files: [root] }]);
    const content = createHash("sha256").digest("hex");
    const page = { path: join(root, "page"), content, mode: 0o644, owner: "", label: "" };
    recordCommonState(session.paths.lib, "web", [{ ...page, kind: "file" }], []);
    await undoEntry(session, BROUGHT);
    assert.deepEqual(fs.readdirSync(root), ["order"]);
  });

  test("a step that fails is undone at once", async () => {
    const before = listFiles([site]);
    await assert.rejects(
      carryOut(session, [{ ...step(`${CHANGE}; echo full >&2; false`), key: "own step" }]),
      /: full /,
    );
    assert.deepEqual(listFiles([site]), before);
  });

  test("a step that was interrupted and repeated leads back to the first state", async () => {
    const before = listFiles([site]);
    noteBegun(session.paths, step(""));
    fs.writeFileSync(join(site, "a"), "half");
    await carryOut(session, [step(CHANGE)]);
    await undoEntry(session, BROUGHT);
    assert.deepEqual(listFiles([site]), before);
  });
});
