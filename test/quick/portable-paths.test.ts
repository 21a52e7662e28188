/** A Vagrant drill starts from a clone on a laptop, which may run Windows or macOS. */
import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { suite, test } from "mocha";

const RESERVED = /[<>:"|?*\\]|[. ](\/|$)|(^|\/)(aux|con|nul|prn|com\d|lpt\d)([./]|$)/i;
/** Git for Windows takes 259 characters by default. The rest is for the place of the clone. */
const LENGTH_MAX = 190;

/** Files and folders, without following links. */
function listPaths(folder: string, ignored: readonly string[]): readonly string[] {
  return readdirSync(`./${folder}`, { withFileTypes: true }).flatMap((entry) => {
    const path = `${folder}${entry.name}`;
    if (ignored.includes(`${entry.name}/`)) return [];
    return entry.isDirectory() ? [path, ...listPaths(`${path}/`, ignored)] : [path];
  });
}

suite("the paths of the repository", () => {
  const paths = listPaths("", [".git/", ...readFileSync(".gitignore", "utf8").split("\n")]);

  test("none has a name or a length that Windows refuses", () => {
    assert.ok(paths.includes("test/quick/portable-paths.test.ts"));
    const refused = paths.filter((path) => RESERVED.test(path) || path.length > LENGTH_MAX);
    assert.deepEqual(refused, []);
  });

  test("no two differ only in case", () => {
    const lower = paths.map((path) => path.toLowerCase()).toSorted();
    assert.deepEqual(
      lower.filter((path, index) => path === lower[index + 1]),
      [],
    );
  });
});
