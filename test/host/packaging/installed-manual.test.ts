/** The manual as an operator finds it in /usr/share/doc/lb-cluster. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { gunzipSync } from "node:zlib";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { anchorsOf } from "../../support/page-anchors.ts";
import { type GeneratedFiles, generateFiles } from "./generated-files.ts";

const DEVELOPERS = /^(?:CONTRIBUTING\.md|docs\/(?:architecture\.md|develop\/))/;

function read(path: string): string {
  const content = readFileSync(path);
  return (path.endsWith(".gz") ? gunzipSync(content) : content).toString();
}

function listFiles(folder: string): readonly string[] {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name));
}

function findDeadLinks(page: string): readonly string[] {
  return [...read(page).matchAll(/\]\(([^)\s]+)\)|<img src="([^"]+)"/g)]
    .map(([, link, picture = ""]) => link ?? picture)
    .filter((link) => !/^[a-z]+:/.test(link))
    .filter((link) => {
      const [file = "", anchor] = link.split("#");
      const path = file === "" ? page : join(dirname(page), file);
      if (!existsSync(path)) return true;
      return anchor !== undefined && !anchorsOf(read(path)).has(anchor);
    });
}

suite("the installed manual", () => {
  let generated: GeneratedFiles;
  suiteSetup(() => {
    generated = generateFiles();
  });
  suiteTeardown(() => generated?.close());

  for (const [family, changelog] of [
    ["rpm", "CHANGELOG.md"],
    ["deb", "changelog.gz"],
  ] as const) {
    suite(`of the ${family}`, () => {
      let root = "";
      let manual = "";
      let pages: readonly string[] = [];
      const isInstalled = (page: string) => pages.includes(page);

      suiteSetup(() => {
        root = join(generated.folder, family);
        manual = join(root, "usr/share/doc/lb-cluster");
        const words = ["scripts/stage-package.mjs", family, root, generated.folder];
        execFileSync(process.execPath, words);
        pages = listFiles(manual)
          .map((path) => relative(manual, path))
          .filter((page) => page.endsWith(".md") || page === changelog);
      });

      test("every link leads to a page and an anchor that are installed", () => {
        const dead = pages.flatMap((page) =>
          findDeadLinks(join(manual, page)).map((link) => `${page}: ${link}`),
        );
        assert.deepEqual(dead, []);
      });

      test("it has the pages for operators", () => {
        const agents = ["track", "notify"].map((name) => `resource-agents/${name}/README.md`);
        const wanted = ["README.md", "SECURITY.md", changelog, "docs/README.md", ...agents];
        assert.deepEqual(wanted.filter(isInstalled), wanted);
      });

      test("it has no page for developers", () => {
        assert.deepEqual(
          pages.filter((page) => DEVELOPERS.test(page)),
          [],
        );
      });

      test("each path that it names in the sources is there", () => {
        const named = pages.flatMap(
          (page) => read(join(manual, page)).match(/[^`\s]+(?=` in the sources)/g) ?? [],
        );
        assert.ok(named.includes("docs/architecture.md"));
        assert.deepEqual(
          named.filter((path) => !existsSync(path.replace(/#.*/, ""))),
          [],
        );
      });

      test("programs, units, examples and manual pages name installed pages or the sources", () => {
        const named = listFiles(root)
          .filter((path) => !path.endsWith(".md") && path !== join(manual, changelog))
          // Roff escapes its hyphens.
          .flatMap(
            (path) =>
              read(path)
                .replaceAll("\\-", "-")
                .match(/\bdocs\/[\w/-]+\.md(?!#[\w-]+ in the sources)/g) ?? [],
          );
        assert.ok(named.includes("docs/recipes/witness.md"));
        assert.deepEqual(
          named.filter((page) => !isInstalled(page)),
          [],
        );
      });
    });
  }
});
