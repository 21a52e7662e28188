/** The records in the folder of revisions, except those of certificates. */
import type { Deployment, Drafts, PageRecords } from "../agent/core/deployment/index.ts";
import {
  COUNT,
  choice,
  FLAG,
  list,
  mapOf,
  NUMBER,
  nullable,
  object,
  optional,
  TEXT,
} from "../agent/core/model/index.ts";
import { type Opened, openChecked, TEXTS, upgraded, WORD } from "./opened.ts";
import {
  ENTRY_MEMBERS,
  FILE_ENTRY,
  LAYOUT,
  NO_LAYOUT,
  REVISION,
  SCOPE,
  SITE_SOURCE,
} from "./site-shapes.ts";

/** The members of a `RevisionList`. */
export const REVISION_LIST_MEMBERS = {
  inForce: COUNT,
  revisions: list(REVISION),
  scope: optional(SCOPE),
  site: optional(SITE_SOURCE),
};
const REVISIONS = object(REVISION_LIST_MEMBERS);

/** `lists/RESOURCE`. Its revisions stay as they were made; see `earlier-revisions.ts`. */
export function openRevisionList(file: string, stored: unknown) {
  return openChecked(file, stored, REVISIONS);
}

const FILE_LIST = list(FILE_ENTRY);

/** An object with the files of a revision. */
export function openFileList(file: string, stored: unknown) {
  return openChecked(file, stored, FILE_LIST);
}

const CHANGES = list(object({ path: TEXT, from: nullable(FILE_ENTRY), to: nullable(FILE_ENTRY) }));

/** An object with the changes that a revision has made to the content. */
export function openContentChanges(file: string, stored: unknown) {
  return openChecked(file, stored, CHANGES);
}

const BROUGHT = object({
  ...{ paths: TEXTS, created: TEXTS, adopted: TEXTS },
  versions: optional(
    list(object({ path: TEXT, kind: ENTRY_MEMBERS.kind, content: TEXT, to: optional(TEXT) })),
  ),
});

/** An object with the paths that `deploy --from` has handed in. */
export function openBroughtFiles(file: string, stored: unknown) {
  return openChecked(file, stored, BROUGHT);
}

const KEPT = object({ ...ENTRY_MEMBERS, path: TEXT, copy: TEXT });

/** One line in the index of a folder below `kept`. */
export function openKeptEntry(file: string, stored: unknown) {
  return openChecked(file, stored, KEPT);
}

/** The members of a `DeployStep`. */
export const STEP_MEMBERS = {
  work: choice(["prepare", "leave", "put", "load", "compare", "commit", "undo"]),
  node: TEXT,
};
const STEPS = list(object(STEP_MEMBERS));

/** A `DeployStop`. */
export const STOP = object({ code: WORD, node: TEXT, subject: TEXT });

/** A list of `LeftPath`. */
export const LEFT_PATHS = list(object({ node: TEXT, path: TEXT }));

/** A `Deployment`. */
export const DEPLOYMENT = object({
  id: TEXT,
  leader: TEXT,
  plan: TEXT,
  ahead: STEPS,
  reached: STEPS,
  stop: nullable(STOP),
  left: optional(LEFT_PATHS),
});

/** `open.json`: the deployment under way. */
export function openDeployment(file: string, stored: unknown): Opened<Deployment> {
  return openChecked(file, stored, DEPLOYMENT);
}

const PLAN = object({
  resource: TEXT,
  revision: REVISION,
  revisions: list(REVISION),
  inForce: TEXT,
  gone: TEXTS,
  hosts: list(object({ node: TEXT, scope: SCOPE, files: TEXT, fallback: TEXT, pid: COUNT })),
  first: TEXT,
  content: optional(
    object({ layout: LAYOUT, site: optional(SITE_SOURCE), plan: TEXT, nodes: TEXTS }),
  ),
});

/**
 * The object with the plan of that deployment. The members by which files are written are checked.
 * A host that was stopped during a deployment takes it back after an upgrade, so the plan may be of
 * any release. Up to 0.4.0 it has no `content`, and its surveys have fewer members.
 */
export function openPlan(file: string, stored: unknown) {
  return upgraded(openChecked(file, stored, PLAN), (plan) => ({
    content: { layout: NO_LAYOUT, plan: "", nodes: [], mayDiffer: false, reportsSkipped: false },
    ...plan,
    hosts: plan.hosts.map((host) => ({
      ...{ needs: null, wanted: [], absent: [], identity: [host.node], isRefused: false },
      ...{ included: [], used: [], unread: { paths: [], needsRestart: false } },
      ...host,
    })),
  }));
}

const DRAFTS = object({
  takenBack: list(
    object({ revision: COUNT, files: TEXT, base: TEXT, isBad: FLAG, path: TEXT, pathCount: COUNT }),
  ),
  refused: nullable(object({ stamps: mapOf(nullable(TEXT)) })),
});

/** `drafts/RESOURCE`: the edits that deployments have stopped. */
export function openDrafts(file: string, stored: unknown): Opened<Drafts> {
  return openChecked(file, stored, DRAFTS);
}

const PAGE = object({
  page: object({ host: TEXT, port: COUNT, speaks: WORD, site: TEXT, path: TEXT }),
  found: object({ url: TEXT, own: TEXT, other: TEXT, source: TEXT }),
});
const PAGES = object({
  servers: mapOf(object({ pages: list(PAGE), gapMs: NUMBER, masked: TEXTS })),
});

/** `differing-pages.json`, by resource. */
export function openDifferingPages(file: string, stored: unknown): Opened<PageRecords["servers"]> {
  return upgraded(openChecked(file, stored, PAGES), ({ servers }) => servers);
}
