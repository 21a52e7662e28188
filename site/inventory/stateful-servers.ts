/** Tells whether clients would miss data of a server if its virtual IP moved. */

import { type DataPlace, findDataPlaces, NEVER_DATA, openLocalPaths } from "./find-stores.ts";
import { takeInventory } from "./inventory.ts";
import { listSharedMounts } from "./shared-mounts.ts";
import type { SiteSource } from "./site-source.ts";
import { listDataPaths, readDataFile } from "./stored-files.ts";

/**
 * True for a unit that keeps the virtual IP while it restarts, because it has data on this host. A
 * caller that has found the places of its data passes them.
 */
export function restartsInPlace(
  source: SiteSource,
  mounts = listSharedMounts(),
  places?: readonly DataPlace[],
): boolean {
  if (source.writer === undefined) return false;
  const { isShared, locate } = openLocalPaths(source, mounts);
  // An empty folder of state counts too, because a server may write its data only when it stops.
  const isOwn = (store: string) => !NEVER_DATA.test(store) && !isShared(locate(store).path);
  if (source.writer.stores?.some(isOwn)) return true;
  const isFilled = ({ path }: DataPlace): boolean => {
    const { files, isPastLimit } = listDataPaths(path, isShared);
    return isPastLimit || files.some((file) => readDataFile(file) !== null);
  };
  const all = places ?? findDataPlaces(source, takeInventory(source, mounts).items, mounts).places;
  return all.some((place) => place.isWritten && isFilled(place));
}
