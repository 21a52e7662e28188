/** Finds out whether a file of a server is edited in a checkout, or in place. */
import { join } from "node:path";
import { openJsonFile } from "../../linux/json-file.ts";
import { openBroughtFiles, openRevisionList } from "../../migrations/index.ts";
import { REVISIONS_FOLDER } from "../core/deployment/index.ts";

/** The files of these places, each `FILE:LINE`, that the revision in force has from a folder. */
export function listBrought(stateFolder: string, resource: string, places: readonly string[]) {
  if (places.length === 0) return [];
  const folder = join(stateFolder, REVISIONS_FOLDER);
  // It is only for advice, and the next deployment reports a record that cannot be read.
  const list = openJsonFile(join(folder, "lists", resource), openRevisionList);
  if (list?.kind !== "opened") return [];
  const { brought } =
    list.value.revisions.find(({ number }) => number === list.value.inForce) ?? {};
  const record = brought ? openJsonFile(join(folder, "objects", brought), openBroughtFiles) : null;
  const files = new Set(places.map((place) => place.replace(/:\d+$/, "")));
  return record?.kind === "opened" ? record.value.paths.filter((path) => files.has(path)) : [];
}
