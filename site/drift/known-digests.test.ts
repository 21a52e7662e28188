import assert from "node:assert/strict";
import * as fs from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { setup, suite, teardown, test } from "mocha";
import { digestFile } from "../files/read-entry.ts";
import { openKnownDigests } from "./known-digests.ts";
import { type DigestCache, scanSite } from "./scan-site.ts";
import { DIGESTS_FILE, siteFolder, writeStored } from "./site-store.ts";

/** No file has this digest, so it shows that the file was not read. */
const RECORDED = "0".repeat(64);

suite("the digests that a deployment takes from the last scan", () => {
  let top = "";
  const at = (name: string): string => join(top, name);
  const digestOf = (path: string): string => openKnownDigests(at("state"), "web")(path, path);

  /** Scans until the file is old enough to be recorded. */
  async function record(more: Partial<DigestCache[number][1]> = {}): Promise<void> {
    const options = { included: [], excluded: [], ignored: [] };
    const source = { ...options, configs: [at("conf/main.conf")], paths: [] };
    let cache: DigestCache = [];
    for (; cache.length === 0; await nextTurn())
      cache = scanSite({ source, mounts: [], hostNames: [] }, []).cache;
    const marked = cache.map(([path, one]) => [path, { ...one, content: RECORDED, ...more }]);
    writeStored(join(siteFolder(at("state"), "web"), DIGESTS_FILE), marked);
  }

  setup(() => {
    top = fs.realpathSync(fs.mkdtempSync(join(tmpdir(), "lb-digests-")));
    fs.mkdirSync(at("conf"));
    fs.writeFileSync(at("conf/main.conf"), "one");
    fs.utimesSync(at("conf/main.conf"), 1000, 1000);
  });
  teardown(() => fs.rmSync(top, { recursive: true }));

  test("spare the reading of a file that has not changed", async () => {
    await record();
    assert.equal(digestOf(at("conf/main.conf")), RECORDED);
  });

  test("do not hide a file that was rewritten with the same size and time", async () => {
    await record();
    fs.writeFileSync(at("conf/main.conf"), "two");
    fs.utimesSync(at("conf/main.conf"), 1000, 1000);
    assert.equal(digestOf(at("conf/main.conf")), digestFile(at("conf/main.conf")));
  });

  test("leave out a digest of samples", async () => {
    await record({ unread: "too-large" });
    assert.equal(digestOf(at("conf/main.conf")), digestFile(at("conf/main.conf")));
  });
});
