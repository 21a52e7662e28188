/**
 * A folder that drops an access rule is the operator's edit, and publishes the operator's pages. It
 * knows nothing of uploads and exports, so those are guarded as in a rollback.
 */
import { openContentChanges } from "../../migrations/index.ts";
import { realOf } from "../files/real-paths.ts";
import { readObject, type SiteHistory } from "./earlier-states.ts";
import type { GoingBack } from "./find-opened.ts";

/** Spares the files of folders, those that were deployed in place, and those from the pairing. */
export function spareOwnPages({
  store,
  list,
  present,
  obtain,
}: SiteHistory): Pick<GoingBack, "wasServed" | "listIntended"> {
  const deployed = list.revisions.filter(({ state }) => state === "deployed");
  // The files of a join have no list, but they are older than the next revision.
  const pairedAtMs = deployed[1]?.atWallMs ?? Number.POSITIVE_INFINITY;
  const listIntended = async (): Promise<ReadonlySet<string>> => {
    const paths = present.map(({ path }) => realOf(path));
    for (const { content, pages, isFromFolder } of deployed) {
      const patch = content || pages;
      if (isFromFolder || !patch || !(await obtain([patch]))) continue;
      for (const { path } of readObject(store, patch, openContentChanges) ?? []) paths.push(path);
    }
    return new Set(paths);
  };
  return { wasServed: ({ changedAtMs }) => changedAtMs < pairedAtMs, listIntended };
}
