/** The facts about the origin of a revision's files that a later rollback needs. */
import { byPath } from "../../agent/core/deployment/index.ts";
import { lstatOf } from "../files/real-paths.ts";
import type { SitePlan } from "../plan/plan-site.ts";
import { isSameEntry } from "../plan/three-way.ts";
import type { Known, Surveyed } from "./survey-hosts.ts";

type Found = Known & Surveyed & { readonly site: SitePlan };

export function describeOrigin(found: Found) {
  return {
    joining: listJoining(found),
    carried: listCarried(found),
    editedAtMs: findEditTime(found),
  };
}

/** The edits of the leader that go along with a folder, such as a new password. */
function listCarried({ folder, pair, site, current }: Found): readonly string[] {
  if (folder === null || current === undefined) return [];
  const [present, next] = [byPath(pair.here.files), byPath(site.files)];
  const handed = new Set([...folder.handed.map(({ path }) => path), ...folder.dropped]);
  return site.changes
    .map(({ path }) => path)
    .filter((path) => !handed.has(path) && isSameEntry(present.get(path), next.get(path)));
}

/** A later edit changes the time of a file, so the revision keeps it; see `findClosingTime`. */
function findEditTime({ pair, site }: Found): number | undefined {
  const [present, next] = [byPath(pair.here.files), byPath(site.files)];
  const times = site.changes
    .filter(({ path }) => pair.texts.has(path) && isSameEntry(present.get(path), next.get(path)))
    .flatMap(({ path }) => lstatOf(path)?.ctimeMs ?? []);
  return times.length === 0 || pair.restored ? undefined : Math.floor(Math.min(...times));
}

/** Before the first revision, the leader's files are the site. */
function listJoining({ lists, current, here, there }: Found): readonly string[] {
  return [there, here]
    .filter((one, at) => lists[at]?.inForce === 0 && (current || one.files !== here.files))
    .map(({ node }) => node);
}
