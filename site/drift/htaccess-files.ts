/**
 * Finds the files that `.htaccess` files name outside of the site. Users can write `.htaccess`, so
 * what it names is only reported: it is never opened, compared or copied.
 */
import { readSync } from "node:fs";
import { normalize } from "node:path";
import { codeOf, type Remark } from "../../base/index.ts";
import { withPlainFile } from "../files/read-entry.ts";
import { inFolder } from "../files/real-paths.ts";
import { Stopped } from "../files/stopped.ts";

const READ_MAX_BYTES = 64 * 1024;
const FILES_MAX = 2000;
const NAMED_MAX = 50;
const PATH_MAX_CHARACTERS = 300;
const NAMING = /^(?:Auth(?:DBM)?(?:User|Group)File|php_value\s+auto_(?:pre|ap)pend_file)\s+(\S.*)/i;

/** `paths` are all paths of the site that are covered; the result has the others that are named. */
export function listNamedByHtaccess(paths: readonly string[]): readonly string[] {
  const files = paths.filter((path) => path.endsWith("/.htaccess")).slice(0, FILES_MAX);
  const named = new Set(files.flatMap((path) => parseHtaccess(readStart(path))));
  for (const path of named.size === 0 ? [] : paths) named.delete(path);
  return [...named].slice(0, NAMED_MAX);
}

/** The same as remarks of a comparison. */
export function remarkOnHtaccess(paths: readonly string[]): readonly Remark<"htaccess">[] {
  return listNamedByHtaccess(paths).map((name) => ({ name, reason: "htaccess", count: 1 }));
}

/** The files that a text names. A relative one lies below the server's root. */
function parseHtaccess(text: string): readonly string[] {
  return text.split("\n").flatMap((line) => {
    const word = NAMING.exec(line.trim())?.[1] ?? "";
    const [, quoted, plain] = /^(?:["']([^"']*)|(\S+))/.exec(word) ?? [];
    const path = quoted ?? plain ?? "";
    const isFile = !["", "none", "/dev/null"].includes(path) && path.length <= PATH_MAX_CHARACTERS;
    return isFile ? normalize(path) : [];
  });
}

/** "" if a user has put a link or a pipe in its place, or a link in the place of a folder. */
function readStart(place: string): string {
  const bytes = Buffer.allocUnsafe(READ_MAX_BYTES);
  const read = (file: number) => bytes.toString("utf8", 0, readSync(file, bytes));
  try {
    return inFolder(place, (held) => withPlainFile(held, read));
  } catch (error) {
    if (codeOf(error) === "" && !(error instanceof Stopped)) throw error;
    return ""; // The scan reports a file that cannot be read.
  }
}
