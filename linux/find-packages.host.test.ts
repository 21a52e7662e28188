import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { suite, test } from "mocha";
import { findEdited, findPackages, findUnverifiedEdits } from "./find-packages.ts";
import { inOneLook } from "./in-rounds.ts";

test("one look at a host asks the package manager about each path once", async () => {
  const folder = mkdtempSync(join(tmpdir(), "lb-packages-"));
  const { PATH } = process.env;
  // This stands in for the package manager, to count its starts.
  const script = `#!/bin/sh\necho "$*" >>${folder}/calls\necho "site: /a"\n`;
  const calls = () => readFileSync(join(folder, "calls"), "utf8").trim().split("\n");
  try {
    for (const name of ["dpkg-query", "dpkg", "rpm"])
      writeFileSync(join(folder, name), script, { mode: 0o755 });
    process.env["PATH"] = folder;
    await inOneLook(async () => {
      findPackages(["/a", "/b"]);
      findEdited(["site"]);
      const before = calls();
      const again = [findPackages(["/b"]), findPackages(["/a"]), findEdited(["site"])];
      assert.deepEqual([again, calls()], [[{}, { "/a": "site" }, []], before]);
      findPackages(["/a", "/c"]);
      assert.match(calls().at(-1) ?? "", /-- \/c$/);
    });
    findPackages(["/a"]);
    assert.match(calls().at(-1) ?? "", /-- \/a$/);
  } finally {
    process.env["PATH"] = PATH;
    rmSync(folder, { recursive: true });
  }
});

suite("the files of an RPM", () => {
  test("an edit is found although the package exempts the file from verification", () => {
    const folder = mkdtempSync(join(tmpdir(), "lb-rpm-"));
    const [edited, stock] = [join(folder, "edited"), join(folder, "stock")];
    const spec = `Name: site\nVersion: 1\nRelease: 1\nSummary: s\nLicense: MIT\nBuildArch: noarch
%description\ns
%install\nmkdir -p %{buildroot}${folder}; cd %{buildroot}${folder}; echo a | tee edited stock gone
%files\n%verify(not md5 size mtime) ${folder}/*\n`;
    try {
      writeFileSync(join(folder, "site.spec"), spec);
      const words = ["-bb", "--define", `_topdir ${folder}/build`, join(folder, "site.spec")];
      execFileSync("rpmbuild", words, { stdio: "pipe" });
      writeFileSync(edited, "b\n");
      writeFileSync(stock, "a\n");
      const file = join(folder, "build/RPMS/noarch/site-1-1.noarch.rpm");
      assert.deepEqual(findUnverifiedEdits(["--package", file]), [edited]);
    } finally {
      rmSync(folder, { recursive: true });
    }
  });
});
