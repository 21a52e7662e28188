/**
 * Finds the edits on the hosts that the folder of `deploy --from` would undo. The common state
 * cannot tell: it follows an edit as soon as both hosts have it, and the folder does not.
 */
import {
  type BroughtVersion,
  byPath,
  type FileChange,
  type FileEntry,
  listChanges,
} from "../../agent/core/deployment/index.ts";
import { lacksEdit } from "./has-edit.ts";
import { type Bases, keepsEdit, readKnownText } from "./other-edits.ts";

type State = BroughtVersion | undefined;

/** What is known of a path that the folder replaces, adds or prunes. */
export interface PathHistory {
  /** The version that the last folder had. */
  readonly brought?: BroughtVersion | undefined;
  /** Where that is not on record: the versions that the hosts have had. */
  readonly former: readonly BroughtVersion[];
  /** True for a page that no folder has brought. An application may have added to it. */
  readonly mayHaveGrown: boolean;
  /** True if the host's file was written after the folder's, and after the pairing. */
  readonly isOlder: boolean;
}

/** The changes from a host's files to the `next` ones that would undo an edit. */
export function listUndoneEdits(
  present: readonly FileEntry[],
  next: { readonly files: readonly FileEntry[]; readonly gone: readonly string[] },
  histories: ReadonlyMap<string, PathHistory>,
  readText: Bases["readText"],
): readonly FileChange[] {
  if (histories.size === 0) return [];
  const [ofHost, ofFolder] = [byPath(present), byPath(next.files)];
  return listChanges(present, next.files, next.gone).filter(({ path, how }) => {
    const history = histories.get(path);
    if (history === undefined || how === "access") return false;
    const [edited, handed] = [ofHost.get(path), ofFolder.get(path)];
    const { brought, former, mayHaveGrown, isOlder } = history;
    if (brought !== undefined && !isSameVersion(brought, edited))
      return !keepsEdit(handed, { from: brought, to: edited }, readText);
    if (former.some((from) => predates(handed, { from, to: edited }, readText))) return true;
    const isLacking = (from: BroughtVersion): boolean =>
      !isSameVersion(from, edited) && !keepsEdit(handed, { from, to: edited }, readText);
    const isUnrecorded = mayHaveGrown && former.length === 0;
    if (isOlder && (isUnrecorded || former.some(isLacking))) return true;
    const [start, whole] = [handed, edited].map((one) => one && readKnownText(one, readText));
    return mayHaveGrown && typeof start === "string" && whole?.startsWith(start) === true;
  });
}

/** True if the folder's file has something as it was before an edit. */
function predates(
  handed: State,
  { from, to }: { readonly from: BroughtVersion; readonly to: State },
  readText: Bases["readText"],
): boolean {
  if (isSameVersion(from, to)) return false;
  if (handed === undefined || to === undefined || isSameVersion(handed, from)) return true;
  const [text, before, after] = [handed, from, to].map((one) => readKnownText(one, readText));
  if (typeof text !== "string" || typeof before !== "string" || typeof after !== "string")
    return false;
  return lacksEdit(text, { from: before, to: after });
}

/** Owners and modes do not count, because a folder does not bring them. */
export function isSameVersion(a: State, b: State): boolean {
  return a?.kind === b?.kind && a?.content === b?.content;
}
