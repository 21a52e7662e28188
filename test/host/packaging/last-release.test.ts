/** scripts/package-last-release.sh, with the real git. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setup, suite, teardown, test } from "mocha";

suite("the packages of the last release", () => {
  let folder = "";
  setup(() => {
    folder = mkdtempSync(join(tmpdir(), "lb-last-release-"));
  });
  teardown(() => rmSync(folder, { recursive: true, force: true }));

  test("a shallow clone is told in one line that the upgrade needs the history", () => {
    const script = `git init -q full && cd full && mkdir scripts
      cp "$0"/scripts/{package-last-release.sh,last-release} scripts/ && git add .
      commit() { git -c user.name=a -c user.email=a@localhost commit -qam "$1"; }
      commit first && git rev-parse HEAD >scripts/last-release && commit second
      bash scripts/package-last-release.sh --check
      git clone -q --depth 1 "file://$PWD" ../shallow
      bash ../shallow/scripts/package-last-release.sh packages`;
    const ended = spawnSync("bash", ["-ec", script, process.cwd()], {
      cwd: folder,
      encoding: "utf8",
    });
    assert.match(ended.stderr, /^package-last-release: .* shallow; run "git fetch --unshallow"\n$/);
    assert.equal(ended.status, 2);
  });
});
