import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { findNewReader } from "./new-readers.ts";

suite("the readers of a copy", () => {
  const members = new Map([
    ["web", ["www"]],
    ["staff", ["www", "anna"]],
  ]);
  /** The mode, the owner, and the entries of an ACL. */
  const toAccess = (text: string) => {
    const [mode = "", owner = "", ...acl] = text.split(" ");
    return { path: "", mode: Number.parseInt(mode, 8), owner, acl };
  };
  const OPEN = "755 root:root";
  for (const [file, source, target, who] of [
    ["644 root:root", "750 root:web", OPEN, "all users"],
    ["644 root:root", "750 root:web", "750 root:staff", "anna"],
    ["644 root:root", "750 root:staff", "700 www:web", undefined],
    ["640 root:web", "750 root:web", OPEN, undefined],
    ["600 www:web", "700 root:root", OPEN, "www"],
    ["644 root:root", "705 root:web", OPEN, "www"],
    ["644 root:root", "750 root:web", "750 root:directory", "the group directory"],
    ["640 root:staff group::--- user:www:r--", OPEN, OPEN, "anna"],
    ["660 root:staff group::r-- user:bob:rw-", OPEN, OPEN, undefined],
    ["644 root:root group::r-- user:anna:---", OPEN, OPEN, "anna"],
    ["644 root:root", "710 root:root group::--- user:www:--x", "750 root:web", undefined],
    ["644 root:root", "750 root:web", "750 root:web group::r-x user:bob:r-x", "bob"],
  ] as const) {
    test(`${file} from a folder ${source} into ${target} adds ${who ?? "nobody"}`, () => {
      const ways = {
        source: { file: toAccess(file), folders: [toAccess(source)] },
        target: { file: { ...toAccess(file), acl: [] }, folders: [toAccess(target)] },
      };
      assert.equal(findNewReader(ways, members)?.who, who);
    });
  }
});
