/** The states that a host's files have had, from the revision in force backwards. */
import {
  type FileEntry,
  isBeforePairing,
  type Revision,
  type RevisionList,
} from "../../agent/core/deployment/index.ts";
import {
  type Opener,
  openContentChanges,
  openFileList,
  unlessDamaged,
} from "../../migrations/index.ts";
import { listContents, type RevisionStore } from "../files/revision-store.ts";
import type { ContentChange } from "../plan/content-changes.ts";
import { diffConfigurations, toViewChanges, type ViewChange } from "./changed-view.ts";

/** The records of a host. */
export interface SiteHistory {
  readonly store: RevisionStore;
  readonly list: RevisionList;
  /** The configuration on its disk. */
  readonly present: readonly FileEntry[];
  /** Makes sure that the store has these objects. False: they are lost. */
  readonly obtain: (digests: readonly string[]) => Promise<boolean>;
}

/** One step back in time. */
export interface StepBack {
  /** They come on top of those of the steps before. */
  readonly changes: readonly ViewChange[];
  /** When the earlier state was replaced. Absent: by edits that were never deployed. */
  readonly endedAtMs?: number;
  /** The content that came with the later state. */
  readonly carried: readonly ContentChange[];
}

/** The first step leads to the revision in force. They end where the records do. */
export async function* listStepsBack(history: SiteHistory): AsyncGenerator<StepBack, void> {
  const { store, list, obtain } = history;
  const placeOf = ({ content }: FileEntry): string => store.pathOf(content);
  // The copy of a revision of `--alone` names the one before that as replaced.
  const findBefore = ({ number, replaces, files }: Revision) =>
    list.revisions.findLast(
      (one) =>
        one.number === replaces || (one.number < number && one.isAlone && one.files === files),
    );
  const inForce = list.revisions.find(({ number }) => number === list.inForce);
  let later: { readonly revision?: Revision; readonly files: readonly FileEntry[] } = {
    files: history.present,
  };
  for (let one = inForce; one && !isBeforePairing(one); one = findBefore(one)) {
    const { revision: undone } = later;
    const patch = undone?.content || undone?.pages;
    if (!(await obtain([one.files, ...(patch ? [patch] : [])]))) return;
    const files = readObject(store, one.files, openFileList);
    const carried = patch ? readObject(store, patch, openContentChanges) : [];
    if (files === null || carried === null) return;
    const added = undone?.changes.flatMap(({ path, how }) => (how === "added" ? path : [])) ?? [];
    const reversed = carried.map(({ path, from, to }) => ({ path, from: to, to: from }));
    const former = reversed.flatMap(({ to }) => to ?? []);
    if (!(await obtain(listContents([...files, ...former])))) return;
    const changes = [
      ...diffConfigurations([later.files, files], added, placeOf),
      ...toViewChanges(reversed, placeOf),
    ];
    yield { changes, carried, ...(undone && { endedAtMs: undone.editedAtMs ?? undone.atWallMs }) };
    later = { revision: one, files };
  }
}

/** Null for one that is lost or damaged: that must not keep a restore from repairing the host. */
export function readObject<Value>(store: RevisionStore, digest: string, open: Opener<Value>) {
  return unlessDamaged(store.openNamed(`objects/${digest}`, open));
}
