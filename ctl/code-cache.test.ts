import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import {
  chmodSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { transformSync } from "esbuild";
import { setup, suite, suiteSetup, suiteTeardown, teardown, test } from "mocha";

const START = `const { cachingLoad } = require("./code-cache.cjs");
  const [programs, cache, key] = process.argv.slice(2);
  const load = cachingLoad({ programs, cache, loadOther: require });
  process.stdout.write(String(load("./first.cjs#" + key).answer()));`;

suite("code cache of the parts of a program", () => {
  let built = "";
  let folder = "";
  let programs = "";
  let cache = "";

  suiteSetup(() => {
    built = mkdtempSync(join(tmpdir(), "lb-code-built-"));
    for (const name of ["code-cache", "paths"]) {
      const text = readFileSync(`ctl/${name}.ts`, "utf8").replaceAll('.ts"', '.cjs"');
      const { code } = transformSync(text, { loader: "ts", format: "cjs" });
      writeFileSync(join(built, `${name}.cjs`), code);
    }
    writeFileSync(join(built, "start.cjs"), START);
  });
  suiteTeardown(() => rmSync(built, { recursive: true }));

  setup(() => {
    folder = mkdtempSync(join(tmpdir(), "lb-code-"));
    programs = join(folder, "programs");
    cache = join(folder, "cache");
    mkdirSync(programs);
    write(
      "first",
      'exports.answer = () => require("./second.cjs#main").number + require("node:path").sep;',
    );
    write("second", "exports.number = 1;");
  });
  teardown(() => rmSync(folder, { recursive: true }));

  const write = (name: string, text: string, other = ""): void => {
    const modules = `({ main(exports, require) { ${text} }, other(exports) { ${other} } })`;
    writeFileSync(join(programs, `${name}.cjs`), modules);
  };
  const start = (key = "main"): string => {
    const argv = [join(built, "start.cjs"), programs, cache, key];
    const { stdout, stderr, status } = spawnSync(process.execPath, argv, { encoding: "utf8" });
    assert.deepEqual({ stderr, status }, { stderr: "", status: 0 });
    return stdout;
  };
  const kept = (): readonly string[] => readdirSync(cache).sort();
  const keptOf = (name: string): string => {
    const found = kept().find((each) => each.startsWith(name));
    assert.ok(found !== undefined, `${name} in ${kept().join(" ")}`);
    return join(cache, found);
  };
  /** Another text of the same length and time: what is kept of the former one is taken for it. */
  const replaceUnseen = (name: string, text: string, other = ""): void => {
    const path = join(programs, `${name}.cjs`);
    const { atime, mtime } = statSync(path);
    write(name, text, other);
    utimesSync(path, atime, mtime);
  };

  test("keeps each part, and starts with what was kept", () => {
    assert.equal(start(), "1/");
    assert.equal(kept().length, 2);
    const { ino } = statSync(keptOf("second"));
    assert.equal(start(), "1/");
    assert.equal(statSync(keptOf("second")).ino, ino);
    replaceUnseen("second", "exports.number = 2;");
    assert.equal(start(), "1/");
  });

  test("adds a module at its first use, and keeps those that it had", () => {
    const answer = (value: number): string => `exports.answer = () => ${value};`;
    write("first", answer(1), answer(2));
    assert.deepEqual([start(), start("other")], ["1", "2"]);
    const { ino } = statSync(keptOf("first"));
    replaceUnseen("first", answer(3), answer(4));
    assert.deepEqual([start(), start("other")], ["1", "2"]);
    assert.equal(statSync(keptOf("first")).ino, ino);
  });

  test("reads a part as UTF-8", () => {
    write("second", 'exports.number = "ü";');
    assert.equal(start(), "ü/");
  });

  test("a part of another time is another part, and the former one is removed", () => {
    start();
    const former = keptOf("second");
    write("second", "exports.number = 2;");
    utimesSync(join(programs, "second.cjs"), 1, 1);
    assert.equal(start(), "2/");
    assert.equal(kept().length, 2);
    assert.notEqual(keptOf("second"), former);
  });

  test("what is damaged is not run, and is replaced", () => {
    start();
    for (const at of [0, 40, 52, 200, -1]) {
      const path = keptOf("second");
      const good = readFileSync(path);
      const bytes = Buffer.from(good);
      const index = (at + bytes.length) % bytes.length;
      bytes.writeUInt8(bytes.readUInt8(index) ^ 0xff, index);
      writeFileSync(path, bytes);
      assert.equal(start(), "1/", `byte ${index}`);
      assert.notDeepEqual(readFileSync(path), bytes);
    }
    for (const length of [0, 10, 32, 100]) {
      writeFileSync(keptOf("second"), readFileSync(keptOf("second")).subarray(0, length));
      assert.equal(start(), "1/", `${length} bytes`);
    }
  });

  test("a folder that others may write to is neither read nor written", () => {
    start();
    replaceUnseen("second", "exports.number = 2;");
    rmSync(keptOf("first"));
    chmodSync(cache, 0o777);
    assert.equal(start(), "2/");
    assert.equal(kept().length, 1);
  });

  test("a strict umask does not close the cache to other users", () => {
    const umask = process.umask(0o077);
    try {
      start();
    } finally {
      process.umask(umask);
    }
    const modes = [cache, keptOf("first")].map((path) => statSync(path).mode & 0o777);
    assert.deepEqual(modes, [0o755, 0o644]);
  });

  test("a cache that can be neither read nor written is ignored in silence", () => {
    // Unlike a closed folder, a file in its place is an obstacle for root too.
    writeFileSync(cache, "", { mode: 0o644 });
    assert.equal(start(), "1/");
  });

  test("without a place to keep anything, all is loaded as it is", () => {
    cache = join(folder, "missing", "cache");
    assert.equal(start(), "1/");
  });
});
