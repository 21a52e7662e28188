import assert from "node:assert/strict";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { suite, test } from "mocha";
import { anchorsOf } from "../support/page-anchors.ts";
import { PAGES } from "../support/page-list.ts";

suite("links between pages", () => {
  for (const page of PAGES) {
    test(`${page} links to pages and headings that exist`, () => {
      const links = [...readFileSync(page, "utf8").matchAll(/\]\(([^)\s]+)\)/g)];
      const dead = links
        .map(([, link = ""]) => link)
        .filter((link) => !/^[a-z]+:/.test(link))
        .filter((link) => {
          const [file = "", anchor] = link.split("#");
          const path = file === "" ? page : join(dirname(page), file);
          if (!existsSync(path)) return true;
          return anchor !== undefined && !anchorsOf(readFileSync(path, "utf8")).has(anchor);
        });
      assert.deepEqual(dead, []);
    });
  }
});

/** Folders whose files are installed, or become the programs. */
const SOURCES = [
  "agent",
  "base",
  "cockpit",
  "ctl",
  "examples",
  "linux",
  "migrations",
  "packaging",
  "resource-agents",
  "site",
];

/** What matches in the files of the programs and scripts, with the file that has it. */
function findInSources(pattern: RegExp): readonly { file: string; found: string }[] {
  return [...SOURCES, "proto", "scripts"]
    .flatMap((folder) => readdirSync(folder, { recursive: true, withFileTypes: true }))
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name))
    .flatMap((file) =>
      (readFileSync(file, "utf8").match(pattern) ?? []).map((found) => ({ file, found })),
    );
}

suite("paths of pages", () => {
  test("each one that a program, unit or comment names exists", () => {
    const named = findInSources(/\bdocs\/[\w/-]+\.md/g);
    assert.deepEqual(
      named.filter(({ found }) => !existsSync(found)),
      [],
    );
  });

  test("each heading that a comment cites exists", () => {
    const cited = findInSources(/\bdocs\/[\w/-]+\.md#[\w-]+/g);
    assert.ok(cited.length > 0);
    const dead = cited.filter(({ found }) => {
      const [page = "", anchor = ""] = found.split("#");
      return !anchorsOf(readFileSync(page, "utf8")).has(anchor);
    });
    assert.deepEqual(dead, []);
  });

  test("the index of the manual, or that for developers, links to every page", () => {
    const missing = PAGES.filter((page) => /^docs\/(?!README)/.test(page)).filter((page) => {
      const isInSecondIndex = /^docs\/(?:architecture|develop\/(?!README))/.test(page);
      const folder = isInSecondIndex ? "docs/develop" : "docs";
      const index = readFileSync(join(folder, "README.md"), "utf8");
      return !index.includes(`](${relative(folder, page)})`);
    });
    assert.deepEqual(missing, []);
  });
});

test("every page copies the status page under its own name, or httpd would listen twice", () => {
  const copies = PAGES.flatMap((page) => [
    ...readFileSync(page, "utf8").matchAll(/cp \S+\/serverstatus\.conf (\S+)/g),
  ]);
  assert.ok(copies.length > 0);
  assert.deepEqual(
    copies.map(([, to = ""]) => to).filter((to) => !to.endsWith("/")),
    [],
  );
});
