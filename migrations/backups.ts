/** A backup, apart from the configuration in it, and the gaps of backups that were accepted. */
import { type FileEntry, type FileScope, findTop, isData } from "../agent/core/deployment/index.ts";
import {
  list,
  object,
  optional,
  type Shape,
  TEXT,
  type ValueOf,
} from "../agent/core/model/index.ts";
import { isWithin } from "../base/index.ts";
import { listOutermost } from "../site/plan/content-layout.ts";
import { openChecked, TEXTS, upgraded, WORD } from "./opened.ts";
import { FILE_ENTRY, LAYOUT, NO_LAYOUT, REVISION, SCOPE, SITE_SOURCE } from "./site-shapes.ts";

/** A part that its reader checks, because a restore can do without it or has its own message. */
const PART: Shape = { form: "json" };
const GAPS = list(object({ path: TEXT, why: WORD }));
const BACKUP = object({
  texts: optional(PART),
  cib: optional(PART),
  host: optional(PART),
  access: optional(PART),
  revisions: optional(TEXT),
  gaps: optional(GAPS),
  acls: optional(list(object({ path: TEXT, owner: TEXT, entries: TEXTS }))),
});

/** The content of a backup's record. It has no `acls` up to 0.7.0, and no `access` up to 0.9.0. */
export function openBackup(file: string, stored: unknown) {
  return upgraded(openChecked(file, stored, BACKUP), (old) => ({
    ...{ texts: null, cib: null, host: null, access: null, revisions: "", gaps: [], acls: [] },
    ...old,
  }));
}

/** `accepted-backup-gaps.json`. */
export function openAcceptedGaps(file: string, stored: unknown) {
  return openChecked(file, stored, GAPS);
}

const SITE = object({
  resource: TEXT,
  revision: REVISION,
  scope: SCOPE,
  objects: TEXTS,
  content: optional(
    object({
      site: SITE_SOURCE,
      layout: LAYOUT,
      files: list(FILE_ENTRY),
      data: list(FILE_ENTRY),
      unshared: optional(TEXTS),
    }),
  ),
});

/** One site, as any release has saved it. */
export type SavedSite = ValueOf<typeof SITE>;
type Source = ValueOf<typeof SITE_SOURCE>;

/** The member `revisions` of a backup, parsed. */
export function openSavedSites(file: string, stored: unknown) {
  return openChecked(file, stored, list(SITE));
}

/** What only the restored host can tell. */
interface RestoringHost {
  readonly openConfigurationTest: (site: Source) => (path: string) => boolean;
  readonly placeOf: (path: string) => string;
}

/**
 * One of these sites in today's form, with only configuration in `scope` and `files`. Up to 0.9.0
 * a revision may have folders outside the configuration, and up to 0.4.0 it has all content.
 */
export function separateContent(saved: SavedSite, all: readonly FileEntry[], host: RestoringHost) {
  const { scope, content } = saved;
  const site = content?.site ?? guessSource(scope);
  const isConfiguration = host.openConfigurationTest(site);
  const own = { ...scope, trees: scope.trees.filter(isConfiguration) };
  const outside = scope.trees.filter((tree) => !isConfiguration(tree));
  const isOutside = ({ path }: FileEntry): boolean =>
    outside.some((tree) => isWithin(path, tree)) && findTop(own, path) === undefined;
  const { layout = NO_LAYOUT, files = [], data = [] } = content ?? {};
  // The content of the backup is newer than its revision.
  const isInContent = (tree: string) =>
    layout.tops.some((top) => isWithin(host.placeOf(tree), top));
  // A folder that the revision lacks would count as missing, and take the data in it along.
  const added = outside.filter(
    (tree) => !isInContent(tree) && all.some(({ path }) => isWithin(path, tree)),
  );
  const moved = all.filter((one) => isOutside(one) && added.some((top) => isWithin(one.path, top)));
  const whole = {
    site,
    layout: {
      ...layout,
      content: [...layout.content, ...added],
      tops: listOutermost([...layout.tops, ...added]),
      followed: [...layout.followed, ...added],
    },
    files: [...moved.filter(({ path }) => !isData(scope, path)), ...files],
    data: [...moved.filter(({ path }) => isData(scope, path)), ...data],
    // Up to 0.9.0 a backup does not say which files the other host has had.
    unshared: content?.unshared ?? [...moved, ...files, ...data].map(({ path }) => path),
  };
  return { scope: own, files: all.filter((one) => !isOutside(one)), content: whole };
}

/** The first tree is the server's own folder. */
function guessSource({ trees }: FileScope): Source {
  const paths = trees.slice(0, 1).map((path) => ({ path, role: "config" }));
  return { configs: [], paths: Object(paths), included: trees, excluded: [], ignored: [] };
}
