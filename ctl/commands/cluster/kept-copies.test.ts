import assert from "node:assert/strict";
import { mkdirSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "mocha";
import { saveKeptFiles } from "./join-cluster.ts";

test("copies that are saved several times in a second each get their own folder", () => {
  const lib = mkdtempSync(join(tmpdir(), "lb-kept-"));
  try {
    for (const name of ["one", "two", "three"]) {
      mkdirSync(join(lib, "revisions/kept", name), { recursive: true });
      saveKeptFiles(Object({ paths: { lib }, terminal: { out: () => {} } }));
    }
    assert.equal(readdirSync(join(lib, "removed-files")).length, 3);
  } finally {
    rmSync(lib, { recursive: true });
  }
});
