/** The files of the manual, and who reads each. Paths begin at the root of the sources. */
import { existsSync, readdirSync } from "node:fs";
import { join, relative } from "node:path";

const TOP_FILES = ["README.md", "CHANGELOG.md", "SECURITY.md", "CONTRIBUTING.md"];
/** Every file of these folders belongs to the manual. */
const WHOLE_FOLDERS = ["docs", "examples"];
/** These have pages beside the code. */
const CODE_FOLDERS = ["resource-agents", "agent", "linux", "migrations"];
const FOR_DEVELOPERS = [
  /^CONTRIBUTING\.md$/,
  /^docs\/(?:architecture\.md$|develop\/)/,
  /^resource-agents\/(?:README\.md$|server-process\/)/,
  /^(?:agent|linux|migrations)\//,
];

/** Pages, their pictures and the files of the examples, for operators and for developers. */
export function listManual(root: string): readonly string[] {
  const below = (folder: string): readonly string[] =>
    existsSync(join(root, folder))
      ? readdirSync(join(root, folder), { recursive: true, withFileTypes: true })
          .filter((entry) => !entry.isDirectory())
          .map((entry) => relative(root, join(entry.parentPath, entry.name)))
          .toSorted()
      : [];
  return [
    ...TOP_FILES.filter((file) => existsSync(join(root, file))),
    ...WHOLE_FOLDERS.flatMap(below),
    ...CODE_FOLDERS.flatMap(below).filter(isPage),
  ];
}

/** Whether the file is Markdown. */
export function isPage(path: string): boolean {
  return path.endsWith(".md");
}

/** Whether only developers need the file. The packages do not install those. */
export function isForDevelopers(path: string): boolean {
  return FOR_DEVELOPERS.some((pattern) => pattern.test(path));
}
