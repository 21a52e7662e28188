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
    assert.deepEqual(listNamedByHtaccess([plain, linked, `${root}/groups`]), ["/srv/my users"]);
  } finally {
    rmSync(root, { recursive: true });
  }
});
