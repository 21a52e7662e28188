import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { byPath, type FileEntry } from "../../agent/core/deployment/index.ts";
import {
  applyChanges,
  type ContentSides,
  diffContent,
  mergeContent,
  revertContent,
} from "./content-changes.ts";
import { listLostEdits } from "./other-edits.ts";

/** Below /www: `a/` is a folder, `a=1` a file, and `a>b` a link. */
function tree(text: string): ReadonlyMap<string, FileEntry> {
  const entries = `/ ${text}`
    .trim()
    .split(" ")
    .map((word): FileEntry => {
      const [name = "", content = ""] = word.split(/[=>]/);
      const kind = word.endsWith("/") ? "folder" : word.includes(">") ? "link" : "file";
      const path = `/www/${name}`.replace(/\/+$/, "");
      return { path, kind, content, mode: 0o755, owner: "root:root", label: "" };
    });
  return byPath(entries);
}

const R1 = "r1/ r1/i=1";
const R2 = "r2/ r2/i=2";
const TO_R2: Partial<ContentSides> = {
  links: [["/www/now", "/www/r2"]],
  served: { source: ["/www/r2"], target: ["/www/r1"] },
};

suite("content in a deployment", () => {
  const rows: readonly (readonly [
    rule: string,
    common: string,
    source: string,
    target: string,
    after: string,
    more?: Partial<ContentSides>,
  ])[] = [
    ["this host's changes are copied", "a=1 b=1", "a=2 c=1", "a=1 b=1", "a=2 c=1"],
    ["the other host's changes stay", "a=1 b=1", "a=1 b=1", "a=2 c=1", "a=2 c=1"],
    ["a file that both have changed stays", "a=1 b=1", "a=2", "a=3 b=3", "a=3 b=3"],
    ["a removed folder keeps the other's new file", "d/ d/a=1", "", "d/ d/a=1 d/b=1", "d/ d/b=1"],
    ["a folder that the other has removed stays away", "d/", "d/ d/a=1", "", ""],
    ["nothing is written through a link", "d/ d/a=1", "d/ d/a=2 d/b=1", "d>x", "d>x"],
    ["a folder becomes a link", "d/ d/a=1", "d>x", "d/ d/a=1", "d>x"],
    [
      "a folder with uploads does not",
      "d/ d/a=1",
      "d>x",
      "d/ d/a=1",
      "d/ d/a=1",
      { unlisted: ["/www/d/up"] },
    ],
    [
      "a release comes with its link",
      `${R1} now>r1`,
      `${R2} now>r2`,
      `${R1} now>r1`,
      `${R2} now>r2`,
      TO_R2,
    ],
    [
      "without the release, the old one is served",
      `${R1} now>r1`,
      "now>r2",
      `${R1} now>r1`,
      `${R1} now>r1`,
      TO_R2,
    ],
    ["a root that is missing here stays there", R2, "", R2, R2, TO_R2],
    ["and so does one that is empty here", R2, "r2/", R2, R2, TO_R2],
    ["a root that the other host has lost comes back", R2, R2, "r2/", R2, TO_R2],
    [
      "each host keeps a release of its own",
      "now>r0",
      `${R2} now>r2`,
      `${R1} now>r1`,
      `${R1} now>r1`,
      TO_R2,
    ],
    ["all can be overwritten", "a=1", "a=1", "a=2 b=1", "a=1", { isOverwritten: () => true }],
  ];
  for (const [rule, common, source, target, after, more] of rows) {
    test(rule, () => {
      const { changes, kept } = mergeContent({
        ...{ common: tree(common), source: tree(source), target: tree(target) },
        ...{
          isOverwritten: () => false,
          unlisted: [],
          links: [],
          served: { source: [], target: [] },
        },
        ...more,
      });
      assert.deepEqual(applyChanges(tree(target), changes), tree(after));
      assert.deepEqual(
        kept.map(({ path }) => path),
        diffContent(tree(after), tree(source)).map(({ path }) => path),
      );
    });
  }
});

suite("content in a rollback", () => {
  for (const [rule, history, present, after] of [
    ["two deployments are undone", ["a=1 b=1", "a=2", "a=3 c=1"], "a=3 c=1", "a=1 b=1"],
    ["later changes stay", ["a=1 b=1", "a=2 b=2 d/"], "a=3 b=2 d/ d/x=1", "a=3 b=1 d/ d/x=1"],
    ["no link leads nowhere", ["now>gone", `now>r2 ${R2}`], `now>r2 ${R2}`, `now>r2 ${R2}`],
  ] as const) {
    test(rule, () => {
      const patches = history
        .slice(1)
        .map((next, at) => diffContent(tree(history[at] ?? ""), tree(next)));
      const host = { files: tree(present), unlisted: [], isPermanent: () => false };
      const { changes } = revertContent(patches, {
        ...host,
        isDangling: ({ content }) => content === "gone",
      });
      assert.deepEqual(applyChanges(host.files, changes), tree(after));
    });
  }
});

suite("edits of the other host", () => {
  for (const [rule, common, there, next, lost] of [
    ["there is none", "a=1", "a=1", "a=2", []],
    ["a change is lost", "a=1", "a=2", "a=1", ["/www/a"]],
    ["so are a removal and a new file", "a=1", "b=1", "a=1", ["/www/a", "/www/b"]],
    ["an editor's backup is no edit", "a=1", "a=1 a~=0", "a=1", []],
    ["one that both hosts have had is not", "a=2", "a=2", "a=3", []],
    ["nor is one that this host has too", "a=1", "a=1,x", "a=1,x,y", []],
    ["another edit of the same file is", "a=1", "a=1,x", "a=1,y", ["/www/a"]],
  ] as const) {
    test(rule, () => {
      const list = (text: string) => [...tree(text).values()];
      const known = {
        ...{ revision: tree("a=1"), common: tree(common) },
        readText: ({ content }: Pick<FileEntry, "content">) => content.replaceAll(",", "\n"),
      };
      assert.deepEqual(listLostEdits(list(there), list(next), known), lost);
    });
  }
});
