import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "mocha";
import { listNamedByHtaccess } from "./htaccess-files.ts";

test("a file that .htaccess names is reported unless the site has it; a link is not read", () => {
  const root = mkdtempSync(join(tmpdir(), "lb-htaccess-"));
  try {
    const [plain, linked] = [join(root, ".htaccess"), join(root, "a", ".htaccess")];
    const lines = [
      '  authuserfile "/srv/my users"\r',
      "AuthGroupFile /dev/null",
      "# AuthUserFile /srv/old",
      `AuthGroupFile ${root}/groups`,
    ];
    writeFileSync(plain, lines.join("\n"));
    writeFileSync(join(root, "other"), "AuthUserFile /srv/other");
    mkdirSync(join(root, "a"));
    symlinkSync(join(root, "other"), linked);
    // This folder has become a link since the scan.
    mkdirSync(join(root, "closed"));
    writeFileSync(join(root, "closed/.htaccess"), "AuthUserFile /srv/closed");
    symlinkSync("closed", join(root, "b"));
    const paths = [plain, linked, `${root}/b/.htaccess`, `${root}/groups`];
    assert.deepEqual(listNamedByHtaccess(paths), ["/srv/my users"]);
  } finally {
    rmSync(root, { recursive: true });
  }
});
