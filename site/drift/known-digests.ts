/** Lets a deployment take the digests of unchanged files from the last scan of `lb-site`. */

import { lstatSync } from "node:fs";
import { join } from "node:path";
import { stampFile } from "../../linux/host-checks/read-files.ts";
import { openDigests } from "../../migrations/index.ts";
import { type Digester, digestFile } from "../files/read-entry.ts";
import type { DigestCache } from "./scan-site.ts";
import { DIGESTS_FILE, readStored, siteFolder } from "./site-store.ts";
import { stampOf } from "./watch-paths.ts";

let last: { readonly key: string; readonly known: Map<string, DigestCache[number][1]> } | undefined;

/**
 * A stamp has the inode and the kernel's change time, which no program can set. So a file that was
 * rewritten with its former size and time of writing is read again.
 */
export function openKnownDigests(stateFolder: string, resource: string): Digester {
  const file = join(siteFolder(stateFolder, resource), DIGESTS_FILE);
  const key = `${file} ${stampFile(file)}`;
  if (last?.key !== key) last = { key, known: new Map(readStored(file, openDigests) ?? []) };
  const { known } = last;
  return (held, place) => {
    const { stamp, content, unread } = known.get(place) ?? {};
    if (!content || unread !== undefined) return digestFile(held);
    const stat = lstatSync(held, { bigint: true });
    return stamp?.startsWith(`${stampOf(stat)} ${stat.size} `) ? content : digestFile(held);
  };
}
