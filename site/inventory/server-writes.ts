/**
 * Tells the data of a server from its configuration and its pages, among the included files.
 * docs/reference/site-files.md has the rules, under "Data".
 */
import type { Stats } from "node:fs";
import { dirname } from "node:path";
import { isWithin } from "../../base/index.ts";
import type { ServerWriter } from "../../resource-agents/server-process/server-files.ts";
import {
  openUserTest,
  type WriteTest,
} from "../../resource-agents/server-process/written-folders.ts";
import { isDatabase } from "../files/databases.ts";
import { lstatOf } from "../files/real-paths.ts";
import { databaseOf, isGenerated } from "../plan/by-products.ts";
import type { InventoryItem } from "./inventory-item.ts";

const WRITABLE_BY_OTHERS = 0o022;

/** What the inventory knows of a site. All paths are real ones, and none is on shared storage. */
export interface DataFacts {
  readonly writer: ServerWriter | undefined;
  /** The test for the users of the built-in servers. */
  readonly isWritable: WriteTest;
  /** The included files and folders, the document roots, and the paths of `writer.code`. */
  readonly tops: readonly string[];
  readonly roots: readonly string[];
  readonly code: readonly string[];
  /** The folders of `writer.managed`. */
  readonly managed: readonly string[];
  /** True in a folder that is included with a final slash. */
  readonly isNamed: (path: string) => boolean;
}

/** Returns a function that gives the kind of data at a path, if it is known to be data. */
export function openDataTest(facts: DataFacts) {
  const { writer, isWritable, tops, roots, code, managed, isNamed } = facts;
  const isRoot = writer?.users.length === 0;
  const mayWrite = writer === undefined ? isWritable : openUserTest(writer.users);
  const ownCode = code.filter(
    (path) => mayWrite(path) || (lstatOf(path)?.isFile() && mayWrite(dirname(path))),
  );
  // The user's right says nothing where it owns the code or the pages too.
  const owned = [
    ...tops.filter((top) => ownCode.some((one) => isWithin(one, top) || isWithin(top, one))),
    ...roots.filter((root) => mayWrite(root)),
  ];
  const isOwned = (path: string) => isRoot || owned.some((top) => isWithin(path, top));

  /** A database that the server cannot write to is a table that the operator deploys. */
  const isWrittenDatabase = (path: string, stat: Stats | null): boolean => {
    if (stat === null || !isDatabase(path, stat)) return false;
    if (isRoot || mayWrite(path, stat)) return true;
    const isOfRoot = stat.uid === 0 && (stat.mode & WRITABLE_BY_OTHERS) === 0;
    // The application behind a built-in server may run as any user.
    return !isOfRoot || (writer === undefined && !isWithin(path, "/etc"));
  };

  return (path: string, stat: Stats | null): InventoryItem["data"] => {
    const main = databaseOf(path);
    if (isWrittenDatabase(main, main === path ? stat : lstatOf(main))) return "database";
    if (writer === undefined || stat === null || code.includes(path)) return undefined;
    if (writer.open.includes(path)) return "files";
    // With `DynamicUser=`, such a folder belongs to the unit's user only inside of the unit.
    if (managed.some((folder) => isWithin(path, folder))) return "files";
    if (isWithin(path, "/etc") || (stat.isFile() && tops.includes(path))) return undefined;
    if (!isOwned(path) && !isNamed(path)) return mayWrite(path, stat) ? "files" : undefined;
    return isGenerated(path) && (isRoot || mayWrite(path, stat)) ? "files" : undefined;
  };
}
