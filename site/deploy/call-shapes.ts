/**
 * The shapes of the calls between the two `lb-deploy` processes, and of their answers. Optional
 * members that only describe a server or a page are not checked.
 */
import {
  COUNT,
  either,
  FIGURE,
  FLAG,
  list,
  mapOf,
  NUMBER,
  nullable,
  object,
  optional,
  pair,
  type Shape,
  TEXT,
  VALUES,
} from "../../agent/core/model/index.ts";
import { asObject } from "../../base/index.ts";
import {
  DEPLOYMENT,
  FILE_ENTRY,
  LAYOUT,
  LEFT_CONTENT,
  LEFT_PATHS,
  REVISION_LIST_MEMBERS,
  SCOPE,
  SITE_SOURCE,
  STEP_MEMBERS,
  STOP,
  TEXTS,
  WORD,
} from "../../migrations/index.ts";
import { type CallShapes, NOTHING, openCallChecks } from "../call-checks.ts";
import { STEP_SHAPES } from "../certificates/step-shapes.ts";
import type { PeerCall, Requests } from "./deploy-host.ts";

const resource = TEXT;
const OF_RESOURCE = object({ resource });
const ENTRIES = list(FILE_ENTRY);
const PLACE = { host: TEXT, port: FIGURE };
const PAGE = { site: TEXT, path: TEXT };

const SERVED = object({
  listeners: list(object({ ...PLACE, speaks: WORD, pages: list(object(PAGE)) })),
  groups: list(object({ name: TEXT, members: list(object(PLACE)) })),
});

const NEEDS = nullable(
  object({
    undefinedNames: TEXTS,
    doubledNames: optional(list(object({ key: TEXT, name: TEXT, places: TEXTS }))),
    files: list(object({ path: TEXT, kind: WORD })),
    plainBackends: list(object({ ...PLACE, isUdp: FLAG })),
    gapMs: FIGURE,
    closedPaths: list(object({ path: TEXT, why: WORD })),
  }),
);

const OUTLINE = { served: SERVED, pid: FIGURE, needs: NEEDS, identity: TEXTS, used: TEXTS };

const SURVEY = object({
  ...OUTLINE,
  ...{ scope: SCOPE, names: TEXTS, files: TEXT, outside: VALUES, absent: TEXTS, included: TEXTS },
  ...{ problem: TEXT, isUntested: optional(FLAG), isRefused: FLAG },
  wanted: list(object({ path: TEXT, name: TEXT, kind: WORD, isExcluded: FLAG, isHere: FLAG })),
  unread: object({ paths: TEXTS, needsRestart: FLAG }),
});

const HOST_CONTENT = object({
  places: list(object({ path: TEXT, real: TEXT, links: TEXTS, folder: TEXT, isContent: FLAG })),
  ...{ roots: TEXTS, served: TEXTS, links: list(pair(TEXT, TEXT)), switches: TEXTS },
  ...{ left: LEFT_CONTENT, unfollowed: optional(TEXTS), ofReleases: optional(TEXTS) },
  site: SITE_SOURCE,
});

const STEP_END = { stop: nullable(STOP), left: optional(LEFT_PATHS) };

const SHAPES = {
  list: [OF_RESOURCE, object({ ...REVISION_LIST_MEMBERS, marks: list(NUMBER) })],
  common: [OF_RESOURCE, TEXT],
  undated: [
    object({ files: list(object({ path: TEXT, content: optional(TEXT) })) }),
    list(nullable(TEXT)),
  ],
  layout: [object({ resource, roots: TEXTS, included: TEXTS, adopted: TEXTS }), HOST_CONTENT],
  content: [
    object({ resource, layout: LAYOUT, paths: TEXTS, withData: optional(FLAG) }),
    object({ scan: TEXT, existing: TEXTS }),
  ],
  origins: [
    object({ layout: LAYOUT, entries: ENTRIES, withStock: FLAG }),
    object({ writtenAtMs: list(NUMBER), stock: TEXTS }),
  ],
  keep: [object({ layout: LAYOUT, entries: ENTRIES }), TEXTS],
  survey: [
    object({
      ...{ resource, names: TEXTS, paths: optional(TEXTS), layout: LAYOUT },
      ...{ withData: optional(FLAG), skipsTest: optional(FLAG) },
    }),
    SURVEY,
  ],
  agree: [object({ resource, plan: TEXT }), NOTHING],
  adopt: [object({ resource, id: TEXT, brought: TEXT }), NOTHING],
  stage: [
    object({ resource, from: TEXT, to: TEXT, gone: TEXTS, layout: optional(LAYOUT) }),
    nullable(TEXT),
  ],
  checkAccess: [
    object({ resource, from: TEXT, to: TEXT, gone: TEXTS, content: TEXT, isFolder: FLAG }),
    NOTHING,
  ],
  packages: [object({ paths: TEXTS }), VALUES],
  served: [OF_RESOURCE, SERVED],
  needs: [OF_RESOURCE, NEEDS],
  outline: [OF_RESOURCE, object(OUTLINE)],
  forgetPages: [OF_RESOURCE, FLAG],
  pages: [
    object({
      pages: list(object({ ...PLACE, ...PAGE, speaks: WORD })),
      ...{ gapMs: optional(FIGURE), masked: optional(TEXTS) },
    }),
    list(nullable(object({ outcome: TEXT }))),
  ],
  checks: [OF_RESOURCE, mapOf(WORD)],
  probe: [OF_RESOURCE, nullable(object({ outcome: WORD, text: TEXT }))],
  names: [object({ names: TEXTS }), list(FLAG)],
  members: [object({ members: list(object(PLACE)) }), TEXTS],
  read: [object({ digests: TEXTS, from: COUNT }), object({ parts: TEXTS, isCut: FLAG })],
  order: [object({ deployment: DEPLOYMENT }), NOTHING],
  answer: [object({ answer: object({ id: TEXT, ...STEP_MEMBERS, ...STEP_END }) }), NOTHING],
  note: [object({ note: object({ code: WORD, node: TEXT, value: TEXT }) }), NOTHING],
  retrying: [object({ stop: STOP }), NOTHING],
} as const;

/** The calls that only tell something. */
type Notices = {
  readonly [Call in Exclude<
    PeerCall,
    { readonly kind: keyof Requests | "certificates" }
  > as Call["kind"]]: [Omit<Call, "kind">, null];
};

const CALLS: CallShapes<Requests & Notices, typeof SHAPES> = SHAPES;

/** A step of an exchange lies inside a call, and its result or its failure inside the answer. */
const STEP_CALLS = Object.entries<readonly [Shape, Shape]>(STEP_SHAPES).map(
  ([step, [call, value]]) =>
    [
      `certificates ${step}`,
      [object({ call }), either(object({ stop: STOP }), object({ value, stop: optional(STOP) }))],
    ] as const,
);

/** The checks of all that `PeerCall` has. */
export const DEPLOY_CALL_CHECKS = openCallChecks(
  { ...CALLS, ...Object.fromEntries(STEP_CALLS) },
  ({ kind, call }) => {
    const { step } = asObject(call);
    if (kind !== "certificates") return kind;
    return typeof step === "string" ? `${kind} ${step}` : null;
  },
);
