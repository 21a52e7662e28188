/** The shapes of the steps of an exchange, as the peer calls and answers them. */
import {
  COUNT,
  FIGURE,
  FLAG,
  list,
  type Members,
  mapOf,
  nullable,
  object,
  optional,
  TEXT,
  VALUES,
} from "../../agent/core/model/index.ts";
import { PARCEL, SITE_PATH, TEXTS, TROUBLES, TRUE, WORD } from "../../migrations/index.ts";
import { type CallShapes, NOTHING } from "../call-checks.ts";
import type { StepCall, Steps } from "./certificate-steps.ts";

const PATHS = mapOf(list(SITE_PATH));
const DATED = { fingerprint: TEXT, validFromMs: FIGURE, validToMs: FIGURE };
const CHOICES = list(object({ chosen: TEXT, over: object(DATED), number: COUNT }));
const NAMED = nullable(object({ ...DATED, names: TEXTS, about: TEXT, authority: optional(TEXT) }));

const BUNDLE = object({
  ...{ id: TEXT, certificate: NAMED, before: NAMED, problem: TEXT, digest: TEXT },
  ...{ fileCount: COUNT, isPublished: FLAG, lineage: TEXT, isLineage: FLAG },
});

const SURVEY = object({
  bundles: list(BUNDLE),
  settings: object({ now: VALUES, before: VALUES, hasRenewals: FLAG }),
  adopted: TEXTS,
  choices: CHOICES,
  paths: PATHS,
  sites: TEXTS,
  lineages: mapOf(object({ fingerprint: TEXT, isDeleted: FLAG, isUsed: FLAG, isCopy: FLAG })),
  first: TEXT,
});

const SETTLING = {
  ...{ deployed: TEXTS, loaded: TEXTS, changed: TEXTS, digests: VALUES, choices: CHOICES },
  shared: nullable(object({ adopted: TEXTS, hasSameSettings: FLAG })),
  ...{ troubles: TROUBLES, deletions: mapOf(WORD), doubts: VALUES },
  ...{ isInHook: FLAG, isCommand: FLAG },
};

const SHAPES = {
  survey: [step({ theirs: optional(VALUES) }), SURVEY],
  pack: [step({ digests: VALUES, settings: TEXTS }), PARCEL],
  install: [step({ digests: VALUES, parcel: PARCEL, lineages: TEXTS }), NOTHING],
  remember: [step({ parcel: PARCEL }), NOTHING],
  settle: [
    step(SETTLING),
    object({ lines: TEXTS, warnings: TEXTS, failures: TEXTS, isDown: optional(TRUE) }),
  ],
} as const;

/** The call of each step, and its result. */
export const STEP_SHAPES: CallShapes<
  { readonly [Step in keyof Steps]: [StepCall<Step>, Steps[Step][1]] },
  typeof SHAPES
> = SHAPES;

function step<All extends Members>(members: All) {
  const common = { step: WORD, resources: TEXTS, paths: optional(PATHS), isCaller: FLAG };
  return object({ ...common, ...members });
}
