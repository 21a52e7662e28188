import { readdirSync } from "node:fs";
import { join } from "node:path";

const FOLDERS = ["docs", "examples", "linux", "resource-agents", "test"];

/** The pages for people, as paths from the root of the repository. */
export const PAGES: readonly string[] = [
  "README.md",
  "CONTRIBUTING.md",
  "CHANGELOG.md",
  "SECURITY.md",
  ...FOLDERS.flatMap((folder) =>
    readdirSync(folder, { recursive: true, encoding: "utf8" })
      .filter((name) => name.endsWith(".md"))
      .map((name) => join(folder, name)),
  ),
];
