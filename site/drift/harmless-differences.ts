/** Tells the differences that healthy pairs have, which are listed without a warning. */

import type { KeyedEntry } from "../../agent/core/deployment/index.ts";
import { fitsPattern, type ListedReason } from "../../base/index.ts";
import { databaseOf, isByProduct, isChallenge, isGenerated } from "../plan/by-products.ts";
import { type Changer, isSameEntry } from "../plan/three-way.ts";
import type { Found } from "./host-view.ts";
import { PLACEHOLDER } from "./manifest.ts";

/** The bits of a mode that let any user read a file, run it, or enter a folder. */
const OPEN_TO_ALL = 0o005;

/** A path that differs, and the last state that both hosts had. */
export interface Mismatch {
  readonly here: Found;
  readonly there: Found;
  readonly common: KeyedEntry | undefined;
  /** `neither`: only the times of writing differ. */
  readonly who: Changer;
}

/** True if only owner, mode or label differ. */
export function isOfAccess({ here: { entry: a }, there: { entry: b } }: Mismatch): boolean {
  return a?.kind === b?.kind && a?.content === b?.content;
}

/** True if both hosts have SELinux, and give the path different types. */
export function hasOtherLabel({ here: { entry: a }, there: { entry: b } }: Mismatch): boolean {
  return Boolean(a?.label && b?.label) && a?.label !== b?.label;
}

/** Null: the difference deserves a warning. */
export function excuseDifference(mismatch: Mismatch): ListedReason | null {
  const { here, there, common } = mismatch;
  const sides = [here, there];
  const listed = sides.find(({ item }) => item.compared === "listed");
  if (listed !== undefined) return listed.item.notCopied === "excluded" ? "excluded" : "packaged";
  if (sides.every((side) => isUnused(side, common))) return "unused";
  const writable = sides.find(({ item }) => item.kind === "writable");
  if (writable?.item.data !== undefined) {
    const isOwn = databaseOf(writable.path) !== writable.path || writable.item.compared !== "yes";
    return isOwn || isOfAccess(mismatch) ? "writable" : null;
  }
  if (writable !== undefined) {
    // Uploads fail on a host that lacks their folder, or may not write to it.
    const isTop = writable.path === writable.item.path && writable.entry?.kind === "folder";
    return isTop && here.item.kind !== there.item.kind ? null : "writable";
  }
  const guessed = sides.find(({ item }) => item.role === "guessed");
  if (guessed !== undefined && here.entry !== undefined && there.entry !== undefined) {
    if (guessed.item.compared === "presence" || common === undefined) return "guessed";
  }
  if (isOfAccess(mismatch)) return mattersToServer(mismatch) ? null : "access";
  if (differsInComments(mismatch)) return "comments";
  if (mismatch.who === "neither") return "time-of-writing";
  const isPage = here.item.kind === "content" || /\.html?$/.test(here.path);
  return isPage && onlyNamesHost(mismatch) ? "host-name" : null;
}

function isUnused({ path, item }: Found, common: KeyedEntry | undefined): boolean {
  // A module may read a file that no directive names, so a change counts once both hosts had it.
  if (item.role === "server-folder")
    return common === undefined || path.includes("-available/") || isByProduct(path);
  // An ACME client's state has its own checks.
  if (item.role === "included" && item.kind === "certificates") return true;
  if (isChallenge(path) || (path !== item.path && isGenerated(path))) return true;
  if (item.served === undefined || item.notCopied === null) return false;
  return !item.served.some((pattern) => fitsPattern(pattern, path.slice(item.path.length)));
}

/** Hosts that were set up by hand may never have had the same owners and modes. */
function mattersToServer(mismatch: Mismatch): boolean {
  const { here, there, common } = mismatch;
  const [a, b] = [here.entry, there.entry];
  if (a === undefined || b === undefined || common !== undefined) return true;
  // The other files are read by root.
  if (here.item.kind !== "content" && here.item.role !== "data") return false;
  return hasOtherLabel(mismatch) || (a.mode & OPEN_TO_ALL) !== (b.mode & OPEN_TO_ALL);
}

/** A comment that one host has got may be somebody's note, and is a change like any other. */
function differsInComments({ here: { entry: a }, there: { entry: b }, who }: Mismatch): boolean {
  if (a?.bare === undefined || a.bare !== b?.bare) return false;
  const isRewritten = who === "both" || who === "neither";
  return isRewritten && isSameEntry(a, { ...b, content: a.content });
}

function onlyNamesHost({ here, there, common }: Mismatch): boolean {
  const [a, b] = [here, there].map(({ entry }) => (entry ? entry.anonymous : PLACEHOLDER));
  const isEdit = common && [here, there].some(({ entry }) => entry?.content === common.content);
  return a !== undefined && a === b && (a === PLACEHOLDER || !isEdit);
}
