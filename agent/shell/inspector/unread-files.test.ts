import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { once } from "node:events";
import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setup, suite, teardown, test } from "mocha";
import { UnreadFiles } from "./unread-files.ts";

suite("a server that is older than", () => {
  let [folder, name] = ["", ""];
  let unread: UnreadFiles;
  let standard = "";
  setup(() => {
    folder = mkdtempSync(join(tmpdir(), "lb-unread-"));
    name = join(folder, "site.conf");
    writeFileSync(name, "");
    unread = new UnreadFiles();
    standard = "systemd";
  });
  teardown(() => rmSync(folder, { recursive: true }));

  /** `value`: the digest of the file; null: the server's files no longer name it. */
  async function codes(value: string | null, server: object = {}, listedAtWallMs = Date.now() + 1) {
    const loaded = {
      pid: 0,
      generation: "1",
      atWallMs: 1,
      readAtOnce: [],
      readAtStart: [],
      startedAtWallMs: 1,
      ...server,
    };
    const facts = value === null ? [] : [{ kind: "file", name, value } as const];
    const running = {
      resource: "web",
      standard,
      loaded,
      facts,
      listedAtWallMs,
      listeners: [],
    };
    return (await unread.find(running)).findings.map(({ code }) => code);
  }

  test("a certificate that it has got through its socket: no finding", async () => {
    const find = async (value: string, readAtOnce: readonly string[]) => {
      const times = { atWallMs: Date.now() + 1000, startedAtWallMs: 1 };
      const { findings } = await unread.find({
        resource: "web",
        loaded: { pid: 0, generation: "1", readAtOnce, readAtStart: [], ...times },
        facts: [{ kind: "certificate", name, value }],
        listedAtWallMs: Date.now() + 1000,
        listeners: [],
      });
      return findings;
    };
    assert.deepEqual([await find("a", []), await find("b", [name])], [[], []]);
  });

  test("a file is named, unless the server reads it for each request", async () => {
    assert.deepEqual(await codes("a"), ["files-unread"]);
    assert.deepEqual(await codes("a", { readAtOnce: [name] }), []);
  });

  test("a file is judged by its content, once that is known", async () => {
    assert.deepEqual(await codes("a", { atWallMs: Date.now() }), []);
    assert.deepEqual(await codes("a"), []);
    assert.deepEqual(await codes("b"), ["files-unread"]);
    assert.deepEqual(await codes(null), ["files-unread"]);
    assert.deepEqual(await codes("b", { generation: "2", atWallMs: Date.now() }), []);
  });

  test("a file that only its former agent has listed: no finding", async () => {
    assert.deepEqual(await codes("a", { atWallMs: Date.now() }), []);
    standard = "ocf";
    assert.deepEqual(await codes(null), []);
  });

  test("a file is not named after an edit and a reload during an inspection", async () => {
    const reloaded = { atWallMs: Date.now() };
    assert.deepEqual([await codes("old", reloaded, 1), await codes("new", reloaded)], [[], []]);
  });

  test("a file of its environment is named until a restart, whatever is reloaded", async () => {
    const started = { readAtStart: [name], startedAtWallMs: Date.now() };
    const reloaded = { readAtStart: [name], generation: "2", atWallMs: Date.now() };
    assert.deepEqual([await codes("a", started), await codes("a", reloaded)], [[], []]);
    assert.deepEqual(await codes("b", { ...reloaded, generation: "3" }), ["files-unread"]);
    assert.deepEqual(await codes("b", { ...started, pid: -1, generation: "4" }), []);
  });

  test("its program is named", async () => {
    const program = join(folder, "cat");
    copyFileSync("/bin/cat", program);
    const child = spawn(program);
    try {
      child.stdin.write("runs");
      await once(child.stdout, "data");
      assert.deepEqual(await codes(null, { pid: child.pid }), []);
      rmSync(program);
      assert.deepEqual(await codes(null, { pid: child.pid }), ["program-replaced"]);
    } finally {
      child.kill();
    }
  });
});
