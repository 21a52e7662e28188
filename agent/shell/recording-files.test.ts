import assert from "node:assert/strict";
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setup, suite, teardown, test } from "mocha";

import type { LogEvent } from "./event-log.ts";
import { RecordingFiles } from "./recording-files.ts";

suite("files of recordings, with a real folder", () => {
  let folder: string;
  let logged: LogEvent[];
  let opened: RecordingFiles[];

  setup(() => {
    folder = mkdtempSync(join(tmpdir(), "lbt-recordings-"));
    logged = [];
    opened = [];
  });

  teardown(async () => {
    for (const files of opened) await files.close();
    rmSync(folder, { recursive: true, force: true });
  });

  const open = (path: string, bytesMax?: number) => {
    const log = (entry: LogEvent): void => void logged.push(entry);
    const more = bytesMax === undefined ? {} : { bytesMax };
    const files = new RecordingFiles({ folder: path, log, ...more });
    opened.push(files);
    return files;
  };

  test("lines go to the file that was begun last, for its owner alone", async () => {
    const files = open(folder);
    files.beginFile();
    files.write("a\n");
    assert.equal(await files.flush(), true);
    files.write("b\n");
    files.beginFile();
    files.write("c\n");
    assert.equal(await files.flush(), true);
    const names = readdirSync(folder).sort();
    const texts = names.map((name) => readFileSync(join(folder, name), "utf8"));
    assert.deepEqual(texts, ["a\nb\n", "c\n"]);
    assert.deepEqual(
      names.map((name) => statSync(join(folder, name)).mode & 0o777),
      [0o600, 0o600],
    );
  });

  test("the oldest ones make room, and other files stay", async () => {
    const files = open(folder, 25);
    mkdirSync(join(folder, "agent.log"));
    for (const letter of ["a", "b", "c", "d", "e"]) {
      files.beginFile();
      files.write(`${letter.repeat(9)}\n`);
      assert.equal(await files.flush(), true);
    }
    const [first, ...recordings] = readdirSync(folder).sort();
    const texts = recordings.map((name) => readFileSync(join(folder, name), "utf8")[0]);
    assert.deepEqual([first, texts], ["agent.log", ["c", "d", "e"]]);
  });

  test("a folder that cannot be written is said once, until it works again", async () => {
    const place = join(folder, "taken");
    const block = (): void => writeFileSync(place, "a file in its place");
    block();
    const files = open(place);
    const attempt = (): Promise<boolean> => {
      files.beginFile();
      files.write("a\n");
      return files.flush();
    };
    assert.deepEqual([await attempt(), await attempt(), logged.length], [false, false, 1]);
    assert.match(String(logged[0]?.fields["problem"]), /not written: EEXIST/);
    rmSync(place);
    assert.equal(await attempt(), true);
    rmSync(place, { recursive: true });
    block();
    assert.deepEqual([await attempt(), logged.length], [false, 2]);
  });

  test("a file that was deleted is noticed, and the next one has a folder again", async () => {
    const place = join(folder, "cleaned");
    const files = open(place);
    files.beginFile();
    files.write("a\n");
    assert.equal(await files.flush(), true);
    rmSync(place, { recursive: true });
    files.write("b\n");
    assert.equal(await files.flush(), false);
    assert.match(String(logged[0]?.fields["problem"]), /the file was deleted/);
    files.beginFile();
    files.write("c\n");
    assert.equal(await files.flush(), true);
    assert.equal(readdirSync(place).length, 1);
  });
});
