/** The shapes that several stores of a site have in common. */
import {
  COUNT,
  choice,
  FLAG,
  list,
  NUMBER,
  nullable,
  object,
  optional,
  TEXT,
} from "../agent/core/model/index.ts";
import { TEXTS, TRUE, WORD } from "./opened.ts";

const ACCESS = { mode: COUNT, owner: TEXT, acl: optional(TEXTS) };

/** The members of a `KeyedEntry`. */
export const ENTRY_MEMBERS = {
  ...ACCESS,
  kind: choice(["file", "link", "folder"]),
  content: TEXT,
  label: TEXT,
  sharedAcl: optional(TEXTS),
  undated: optional(TEXT),
  isSingle: optional(TRUE),
  parents: optional(list(object({ ...ACCESS, path: TEXT }))),
};

/** A `FileEntry`. */
export const FILE_ENTRY = object({ ...ENTRY_MEMBERS, path: TEXT });

/** A `FileScope`. */
export const SCOPE = object({
  trees: TEXTS,
  shared: TEXTS,
  excluded: TEXTS,
  data: optional(TEXTS),
  content: optional(TEXTS),
});

/** A `Revision`. */
export const REVISION = object({
  number: COUNT,
  id: TEXT,
  state: choice(["deployed", "stopped", "found"]),
  files: TEXT,
  node: TEXT,
  by: TEXT,
  atWallMs: NUMBER,
  replaces: COUNT,
  restores: COUNT,
  changes: list(object({ path: TEXT, how: WORD })),
  changeCount: COUNT,
  configCount: optional(COUNT),
  undefinedNames: optional(TEXTS),
  content: optional(TEXT),
  pages: optional(TEXT),
  brought: optional(TEXT),
  isFromFolder: optional(TRUE),
  carried: optional(TEXTS),
  editedAtMs: optional(NUMBER),
  commit: optional(object({ id: TEXT, subject: TEXT, hasUncommittedChanges: FLAG })),
  isAlone: optional(TRUE),
});

/** A `SitePath`. */
export const SITE_PATH = object({ path: TEXT, role: WORD });

/** A `SiteSource`. Up to 0.8.0, that of a unit has no `writer` either. */
export const SITE_SOURCE = object({
  configs: TEXTS,
  paths: nullable(list(SITE_PATH)),
  included: TEXTS,
  excluded: TEXTS,
  ignored: TEXTS,
  contentRoots: optional(TEXTS),
  writer: optional(object({ users: TEXTS, open: TEXTS, code: TEXTS })),
});

/** A list of `LeftContent`. */
export const LEFT_CONTENT = list(object({ path: TEXT, why: WORD }));

/** A `ContentLayout`. */
export const LAYOUT = object({
  included: TEXTS,
  content: TEXTS,
  tops: TEXTS,
  followed: TEXTS,
  switches: TEXTS,
  left: LEFT_CONTENT,
});

/** The layout of a site without content. */
export const NO_LAYOUT = {
  ...{ included: [], content: [], tops: [] },
  ...{ followed: [], switches: [], left: [] },
} as const;
