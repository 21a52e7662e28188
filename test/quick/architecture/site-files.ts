// The site's files have one walker, resolver, writer and three-way function. Copies of them have
// had rules of their own for links and modes, and the faults lay between those.

import { type Finding, findInCode, findingAt, isTest, type SourceFile } from "./source.ts";

/** What only `owners` may do, among the files of `site/` and `ctl/init/change-record.ts`. */
const RESERVED = [
  {
    pattern: /\b(?:readdirSync|opendirSync)\(/g,
    owners: ["files/walk.ts", "files/revision-store.ts"],
    message: "a second walker: use walk of site/files/walk.ts",
  },
  {
    pattern: /\brealpathSync\b/g,
    owners: [],
    message: "this follows any user's link: use site/files/real-paths.ts",
  },
  {
    pattern: /\b(?:copyFile|cp|symlink|link|[fl]?chown|f?chmod|unlink|rmdir)Sync\(/g,
    owners: ["files/write-entries.ts", "files/kept-files.ts", "deploy/staged-test.ts"],
    message: "a second writer: use replaceEntries of site/files/write-entries.ts",
  },
];

/** Matched against the text, because they concern strings. */
const RESERVED_WORDS = [
  {
    pattern: /\?\s*"(?:here|there|theirs)"\s*:\s*"both"/g,
    owner: "site/plan/three-way.ts",
    isOfSite: true,
    message: "a second three-way comparison: use whoChanged of site/plan/three-way.ts",
  },
  {
    pattern: /"file" \| "link" \| "folder";[^}]*\breadonly content\b/g,
    owner: "agent/core/deployment/revision.ts",
    message: "a second type of entry: use FileEntry",
  },
  {
    pattern: /"rsync"|\brsync -a/g,
    owner: "base/rsync-line.ts",
    message: "a second builder of rsync lines: use renderRsync",
  },
];

export function checkSiteFiles(files: readonly SourceFile[]): readonly Finding[] {
  const product = files.filter((file) => !isTest(file) && !file.path.startsWith("test/"));
  return product.flatMap((file) => {
    const isOfSite = /^(?:site\/|ctl\/init\/change-record)/.test(file.path);
    const calls = (isOfSite ? RESERVED : [])
      .filter(({ owners }) => !owners.some((one) => file.path === `site/${one}`))
      .flatMap(({ pattern, message }) => findInCode(file, pattern, { rule: "site", message }));
    const words = RESERVED_WORDS.filter(
      (one) => one.owner !== file.path && (isOfSite || !one.isOfSite),
    ).flatMap(({ pattern, message }) =>
      [...file.text.matchAll(pattern)].map(({ index }) =>
        findingAt(file, index, { rule: "site", message }),
      ),
    );
    return [...calls, ...words];
  });
}
