/** `npm run package` on a machine like Enterprise Linux 9: a dist tag, and no dpkg. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import {
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";

const ABSENT = /^(apt|dpkg|dnf$|yum$|micromamba$|node$)/;

suite("packages on a machine without dpkg", () => {
  let folder = "";

  suiteSetup(() => {
    folder = mkdtempSync(join(tmpdir(), "lb-missing-tools-"));
    mkdirSync(join(folder, "bin"));
    for (const name of readdirSync("/usr/bin").filter((each) => !ABSENT.test(each))) {
      symlinkSync(join("/usr/bin", name), join(folder, "bin", name));
    }
    symlinkSync(process.execPath, join(folder, "bin/node"));
    rmSync(join(folder, "bin/npm"), { force: true });
    symlinkSync(join(process.execPath, "../npm"), join(folder, "bin/npm"));
    writeFileSync(join(folder, ".rpmmacros"), "%dist .el9\n");
  });
  suiteTeardown(() => rmSync(folder, { recursive: true }));

  function makePackages(...words: readonly string[]) {
    const env = { HOME: folder, PATH: join(folder, "bin"), SOURCE_DATE_EPOCH: "1700000000" };
    const argv = ["scripts/package.sh", "--output", join(folder, "packages"), ...words];
    return spawnSync("bash", argv, { encoding: "utf8", env });
  }

  test("the RPM has the name that the README installs, and the deb is reported", () => {
    const { status, stdout, stderr } = makePackages();
    assert.equal(status, 0, stderr);
    const named = /\.\/(lb-cluster-\S+\.rpm)/.exec(readFileSync("README.md", "utf8"))?.[1] ?? "";
    assert.ok(readdirSync(join(folder, "packages")).includes(named), stdout);
    assert.match(stdout, /^package: no \.deb: dpkg-deb is missing/m);
  });

  test("a format that is asked for by name and cannot be built fails", () => {
    const { status, stderr } = makePackages("rpm", "deb");
    assert.equal(status, 3);
    assert.match(stderr, /^package: no \.deb: [^\n]*\n$/);
  });
});
