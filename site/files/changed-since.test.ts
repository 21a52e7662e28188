import assert from "node:assert/strict";
import { statSync } from "node:fs";
import { test } from "mocha";
import { SiteFolder } from "../../test/support/site/site-folder.ts";
import { hasChangedBelow } from "./changed-since.ts";

test("a change deep in a tree counts for the tree, and a missing tree has none", () => {
  const site = new SiteFolder();
  try {
    site.put({ "icons/small/a.gif": "a" });
    const { ctimeMs } = statSync(site.at("icons/small/a.gif"));
    const asked = [
      ["icons", ctimeMs],
      ["icons", ctimeMs + 1000],
      ["missing", 0],
    ] as const;
    assert.deepEqual(
      asked.map(([name, sinceMs]) => hasChangedBelow(site.at(name), sinceMs)),
      [true, false, false],
    );
  } finally {
    site.remove();
  }
});
