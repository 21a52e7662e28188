import { existsSync } from "node:fs";
import { join } from "node:path";
import { listFolder, readText } from "../../linux/host-checks/index.ts";
import type { FileView } from "./file-access.ts";

const MAGIC = /[*?[]/;

/** The files as they are. */
export const DISK: FileView = { readText, listFolder, exists: existsSync };

/** An expanded pattern: the matching paths, sorted, and the folders that were searched. */
export interface Expanded {
  readonly paths: readonly string[];
  readonly folders: readonly string[];
}

/**
 * Expands `*`, `?` and `[...]` in each part of a full path, as glob(3) does: sorted, names with a
 * leading dot left out. A path without any of them stands for itself, whether it is there or not.
 */
export function expandGlob(pattern: string, view = DISK): Expanded {
  if (!MAGIC.test(pattern)) return { paths: [pattern], folders: [] };
  const folders: string[] = [];
  let paths = ["/"];
  for (const part of pattern.split("/").filter((each) => each !== "")) {
    if (!MAGIC.test(part)) {
      paths = paths.map((path) => join(path, part));
      continue;
    }
    folders.push(...paths);
    const regex = partRegex(part);
    paths = paths.flatMap((path) =>
      view
        .listFolder(path)
        .filter((name) => (part.startsWith(".") || !name.startsWith(".")) && regex.test(name))
        .map((name) => join(path, name)),
    );
  }
  return { paths: paths.filter((path) => view.exists(path)).sort(), folders };
}

/** Whether one name matches a pattern, also one that begins with a dot. */
export function matchesGlob(pattern: string, name: string): boolean {
  return MAGIC.test(pattern) ? partRegex(pattern).test(name) : pattern === name;
}

function partRegex(part: string): RegExp {
  const source = part.replace(/\[!?[^\]]+\]|[\s\S]/g, (piece) => {
    if (piece === "*") return ".*";
    if (piece === "?") return ".";
    if (piece.length > 1) return piece.replace(/^\[!/, "[^").replaceAll("\\", "\\\\");
    return piece.replace(/[\\^$.|+(){}[\]]/, "\\$&");
  });
  try {
    return new RegExp(`^${source}$`);
  } catch {
    return /(?!)/; // A reversed range, such as [a-Z], matches nothing.
  }
}
