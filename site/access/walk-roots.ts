/** Visits the files below document roots, also through the links among them. */
import type { Stats } from "node:fs";
import { dirname } from "node:path";
import { execaSync } from "execa";
import { isWithin } from "../../base/index.ts";
import { lstatOf, openResolver } from "../files/real-paths.ts";
import { Stopped } from "../files/stopped.ts";
import { walk } from "../files/walk.ts";
import { listRemoteMounts } from "../inventory/shared-mounts.ts";
import type { ChangedView } from "./changed-view.ts";
import type { FoundFile } from "./served-files.ts";

/** Most files and folders below one root. */
const ENTRIES_MAX = 2_000_000;
const MOUNT_ANSWER_MAX_MS = 5000;

export interface WalkedFile extends FoundFile {
  /** The real path of the root. */
  readonly root: string;
  /** When it was last written, or came to this place. */
  readonly changedAtMs: number;
}

/**
 * Visits the files that are on the disk, and that the view leaves as they are. Throws if a root
 * cannot be read to its end.
 */
export function walkRoots(
  roots: readonly FoundFile[],
  view: ChangedView,
  take: (file: WalkedFile) => void,
): void {
  const [follow, expectAnswer] = [openResolver(), openMountCheck()];
  const tops = new Map(roots.map(({ named, real }) => [real, named]));
  for (const [top, name] of tops) {
    expectAnswer(top);
    const movedAtMs = new Map<string, number>();
    const visit = (named: string, held: string) => {
      const real = top + named.slice(name.length);
      const stat = lstatOf(held);
      if (stat === null || (real !== top && tops.has(real))) return "pass";
      const aboveMs = movedAtMs.get(dirname(named)) ?? 0;
      if (stat.isDirectory()) {
        movedAtMs.set(named, real === top ? 0 : Math.max(aboveMs, findMove(stat)));
        return "enter";
      }
      const target = stat.isSymbolicLink() && !follow(real).isUnfollowed ? view.realOf(real) : "";
      if (target !== "" && !isWithin(real, target) && lstatOf(target)?.isDirectory()) {
        if (!tops.has(target)) tops.set(target, named);
      } else if (!view.changes.has(real)) {
        take({ named, real, root: top, changedAtMs: Math.max(aboveMs, stat.ctimeMs) });
      }
      return "pass";
    };
    walk(name, { place: top, entriesMax: ENTRIES_MAX, visit, onUnread: () => refuse(top) });
  }
}

/** The files in a folder keep their times when it is moved. Only its own change time shows that. */
function findMove({ ctimeMs, mtimeMs }: Stats): number {
  return ctimeMs > mtimeMs ? ctimeMs : 0;
}

/** A network file system may hang, so a child that can be ended looks at each one first. */
function openMountCheck(): (top: string) => void {
  const unasked = new Set(listRemoteMounts().map(({ point }) => point));
  return (top) => {
    for (const point of unasked) {
      if (!isWithin(point, top) && !isWithin(top, point)) continue;
      unasked.delete(point);
      const limit = { timeout: MOUNT_ANSWER_MAX_MS, killSignal: "SIGKILL", reject: false } as const;
      if (execaSync("stat", ["--file-system", "--", point], limit).timedOut) refuse(point);
    }
  };
}

function refuse(folder: string): never {
  throw new Stopped("accessUnknown", folder);
}
