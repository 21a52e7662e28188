/** The files in which a host keeps what it knows of a site, below `site/RESOURCE`. */
import {
  choice,
  FLAG,
  fitsShape,
  list,
  NUMBER,
  nullable,
  object,
  optional,
  pair,
  type Shape,
  TEXT,
} from "../agent/core/model/index.ts";
import { type Opened, openChecked, TEXTS, upgraded, WORD } from "./opened.ts";
import { ENTRY_MEMBERS } from "./site-shapes.ts";

const ENTRY = object(ENTRY_MEMBERS);
const COMMON = object({
  peerId: optional(TEXT),
  files: list(pair(TEXT, ENTRY)),
  removed: optional(TEXTS),
});

/** `common`, and its copies for the peer without `peerId`. Up to 0.6.0 it has no `removed`. */
export function openCommonState(file: string, stored: unknown) {
  return upgraded(openChecked(file, stored, COMMON), (old) => ({ removed: [], ...old }));
}

const PATCH = list(pair(TEXT, nullable(ENTRY)));

/** `deployed-N`: the changes of the common state by one deployment. */
export function openCommonPatch(file: string, stored: unknown) {
  return openChecked(file, stored, PATCH);
}

const MARKS = object({ digest: TEXT, marks: list(NUMBER) });

/** `marks`: how far this host has got. */
export function openMarks(file: string, stored: unknown) {
  return openChecked(file, stored, MARKS);
}

/** `peer-mark`: how far the peer had got. */
export function openPeerMark(file: string, stored: unknown) {
  return openChecked(file, stored, NUMBER);
}

const MANIFEST = object({
  items: list(
    object({
      ...{ path: TEXT, form: WORD, kind: WORD, role: WORD, names: TEXTS, isMissing: FLAG },
      ...{ notCopied: nullable(WORD), compared: WORD, isNamed: FLAG },
    }),
  ),
  entries: list(pair(TEXT, ENTRY)),
  isRefused: FLAG,
});

/** `manifest` and `peer-manifest`. A peer of 0.9.0 samples no `data`, so none counts as missing. */
export function openManifest(file: string, stored: unknown) {
  return openChecked(file, stored, MANIFEST);
}

const DIGESTS = list(pair(TEXT, object({ stamp: TEXT, content: TEXT })));

/** `digests`: the cache of the last scan. */
export function openDigests(file: string, stored: unknown) {
  return openChecked(file, stored, DIGESTS);
}

const DIFFERENCES = list(object({ path: TEXT, here: TEXT, there: TEXT, sinceWallMs: NUMBER }));

/** `differences`: those of the last report. */
export function openDifferences(file: string, stored: unknown) {
  return openChecked(file, stored, DIFFERENCES);
}

type Progress = "copied" | { readonly from: "here" | "there"; readonly sinceWallMs: number };
const MISSING = object({ from: choice(["here", "there"]), sinceWallMs: NUMBER });
const PROGRESS: Shape<Progress> = { form: "json" };
const DATA = object({ peerId: TEXT, parts: list(pair(TEXT, PROGRESS)) });

/** The record of the data that has reached both hosts. */
export function openDataProgress(file: string, stored: unknown) {
  return upgraded(openChecked(file, stored, DATA), ({ peerId, parts }) => ({
    peerId,
    parts: parts.filter(([, one]) => one === "copied" || fitsShape(MISSING, one)),
  }));
}

/** The names of the peer's places of data. */
export function openAskedPlaces(file: string, stored: unknown): Opened<readonly string[]> {
  return openChecked(file, stored, TEXTS);
}
