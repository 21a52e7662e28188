/** Stops a command that would make closed files public. */

import { join } from "node:path";
import { REVISIONS_FOLDER } from "../../agent/core/deployment/index.ts";
import { openFileList } from "../../migrations/index.ts";
import { RevisionStore } from "../files/revision-store.ts";
import { scanFiles } from "../files/scan-files.ts";
import { Stopped } from "../files/stopped.ts";
import { readObject, type SiteHistory } from "./earlier-states.ts";
import { findOpened, type GoingBack } from "./find-opened.ts";

/** Files that a refusal names. */
const NAMED_MAX = 200;

/** Throws `wouldOpen`, or `accessUnknown`. */
export async function refuseOpening(given: GoingBack): Promise<void> {
  const opened = await findOpened(given);
  const [first] = opened;
  if (first === undefined) return;
  const more = { detail: String(opened.length), opened: opened.slice(0, NAMED_MAX) };
  throw new Stopped("wouldOpen", first, more);
}

/** The records of a host that cannot ask its peer. */
export function readOwnHistory(stateFolder: string, resource: string): SiteHistory {
  const store = new RevisionStore(join(stateFolder, REVISIONS_FOLDER));
  const list = store.readList(resource);
  const digest = list.revisions.find(({ number }) => number === list.inForce)?.files;
  const inForce = (digest && readObject(store, digest, openFileList)) || [];
  const singles = inForce.flatMap(({ path, isSingle }) => (isSingle ? path : []));
  return {
    ...{ store, list, present: list.scope ? scanFiles(list.scope, singles).files : [] },
    obtain: async (digests) => digests.every((one) => store.has(one)),
  };
}
