import assert from "node:assert/strict";
import { test } from "mocha";
import type { ListedItem } from "../local-agents/list-site.ts";
import { renderInventory } from "./render-inventory.ts";

const FILE: ListedItem = {
  ...{ path: "", form: "file", kind: "configuration", notCopied: "host", compared: "yes" },
  ...{ isMissing: false, files: 1, bytes: 1 },
};

test("the modules of a server share a row, except for one that is missing", () => {
  const items = [
    ...["a", "b", "c"].map((name) => ({
      ...FILE,
      path: `/etc/site/${name}.conf`,
      notCopied: null,
    })),
    ...["a", "b", "c"].map((name) => ({ ...FILE, path: `/usr/lib/modules/mod_${name}.so` })),
    { ...FILE, path: "/usr/lib/modules/mod_gone.so", isMissing: true },
    { ...FILE, path: "/etc/mime.types" },
  ];
  const rows = renderInventory({ resource: "web", isRefused: false, items }, "ip1").split("\n");
  assert.deepEqual(
    rows.slice(2).map((row) => row.slice(row.indexOf("/"))),
    [
      ...["/etc/site/a.conf", "/etc/site/b.conf", "/etc/site/c.conf"],
      "/usr/lib/modules/*.so (3 files in use)",
      "/usr/lib/modules/mod_gone.so (missing)",
      "/etc/mime.types",
    ],
  );
});
