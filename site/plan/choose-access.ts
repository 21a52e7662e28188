/** The owner and the mode of a file that a folder brings. Git stores neither. */
import {
  type BroughtVersion,
  byPath,
  type FileEntry,
  type FileScope,
  isContent,
} from "../../agent/core/deployment/index.ts";
import { isWithin, listParents } from "../../base/index.ts";
import { EMPTY_DIGEST } from "./other-edits.ts";

type Access = Pick<FileEntry, "mode" | "owner">;

const [OTHERS_READ, OTHERS_ENTER, GROUP_READS] = [0o004, 0o001, 0o040];

/** An entry of the folder. Its mode is that of the checkout, and its owner does not count. */
export interface HandedFile extends Pick<FileEntry, "path" | "kind" | "content" | "mode"> {
  /** True: somebody has closed it to other users on purpose. */
  readonly isClosed: boolean;
  /** Whether it has a private key. `likely`: only its name or its form says so. */
  readonly key: "sure" | "likely" | null;
  readonly hasPasswords: boolean;
  /** When a file was last written in the folder. */
  readonly writtenAtMs?: number;
}

/** A file that not all users can read, with the access that gives another file the same readers. */
export interface ClosedFile extends BroughtVersion, Access {
  /** The folder that closes it, if its own mode does not. */
  readonly gate?: string;
  /** True if the folder replaces it by another file, or has done so. */
  readonly isGone: boolean;
}

/** What decides the access on the host that gets the folder. */
export interface AccessFacts {
  readonly scope: FileScope;
  /** `user:group` of new files, and the same with the group of the server's workers, if known. */
  readonly owner: string;
  readonly workersOwner: string | null;
  readonly closed: readonly ClosedFile[];
  /** True if a present file has a private key already. */
  readonly hasKey: (entry: FileEntry) => boolean;
  readonly readText: (entry: BroughtVersion) => string;
}

/** The closed ones among these files. The outermost folders close everything, and do not count. */
export function listClosed(
  files: readonly FileEntry[],
  isGone: (path: string) => boolean,
): readonly ClosedFile[] {
  const all = byPath(files);
  const isGate = (entry: FileEntry | undefined): boolean =>
    entry !== undefined &&
    (entry.mode & OTHERS_ENTER) === 0 &&
    all.has(listParents(entry.path).at(-1) ?? "");
  return files.flatMap(({ path, kind, content, mode, owner }): readonly ClosedFile[] => {
    if (kind !== "file") return [];
    const file = { path, kind, content, isGone: isGone(path) };
    if ((mode & OTHERS_READ) === 0) return [{ ...file, mode, owner }];
    const gate = all.get(listParents(path).findLast((one) => isGate(all.get(one))) ?? "");
    if (gate === undefined) return [];
    // Whoever may enter that folder may read the new file, and nobody gains the right to write.
    const readers = (gate.mode & 0o110) << 2;
    const rights = readers | (gate.owner === owner ? mode & 0o300 : 0);
    return [{ ...file, mode: rights, owner: gate.owner, gate: gate.path }];
  });
}

/** Returns the access of each entry of a folder. `old` is the present one of that path and kind. */
export function openAccessChooser(facts: AccessFacts) {
  const findTwin = openTwinFinder(facts);
  return (handed: HandedFile, old: FileEntry | undefined): Access => {
    const { path, kind, content, mode, key } = handed;
    const isPage = isContent(facts.scope, path);
    const isKey = key === "sure" || (key !== null && !isPage);
    if (old !== undefined) {
      const isOpen = (old.mode & OTHERS_READ) !== 0;
      const gainsKey = isKey && isOpen && content !== old.content && !facts.hasKey(old);
      return { owner: old.owner, mode: gainsKey ? old.mode & 0o600 : old.mode };
    }
    const { owner, workersOwner } = facts;
    if (kind === "link") return { owner, mode: 0o777 };
    const twin = kind === "file" ? findTwin(handed) : undefined;
    if (twin !== undefined) return { owner: twin.owner, mode: twin.mode };
    if (isKey) return { owner, mode: 0o600 };
    // On a file system of Windows all files have mode 777.
    const mayRun = kind === "folder" || ((mode & 0o100) !== 0 && (mode & 0o777) !== 0o777);
    const open = mayRun ? 0o755 : 0o644;
    const isForGroup = handed.isClosed && (mode & GROUP_READS) !== 0 && !isPage;
    if (workersOwner !== null && (handed.hasPasswords || isForGroup))
      return { owner: workersOwner, mode: open & 0o750 };
    return { owner, mode: handed.isClosed ? open & 0o700 : open };
  };
}

/** Returns the closed file of which a new one is a copy, or the same under another name. */
function openTwinFinder({ closed, readText, scope }: AccessFacts) {
  const lines = new Map<string, ReadonlySet<string>>();
  const linesOf = (file: BroughtVersion): ReadonlySet<string> => {
    const known =
      lines.get(file.content) ??
      new Set(
        readText(file)
          .split(/\r?\n/)
          .filter((line) => /\w/.test(line)),
      );
    lines.set(file.content, known);
    return known;
  };
  const byContent = new Map(closed.toReversed().map((one) => [one.content, one]));
  // A new page may share most lines with any other, so only one that goes can be its origin.
  const similar = closed.filter(({ path, isGone }) => isGone || !isContent(scope, path));
  return (handed: HandedFile): ClosedFile | undefined => {
    const isDue = ({ gate }: ClosedFile): boolean => !gate || !isWithin(handed.path, gate);
    const same = byContent.get(handed.content);
    // All empty files are the same.
    if (same && (same.path === handed.path || same.content !== EMPTY_DIGEST))
      return isDue(same) ? same : undefined;
    const isPage = isContent(scope, handed.path);
    // A commit may rename a file and edit it. Like Git, half of the lines decide.
    return similar.find((one) => {
      if (!isDue(one) || (isPage && !one.isGone)) return false;
      const [theirs, ours] = [linesOf(one), linesOf(handed)];
      const [few, many] = theirs.size < ours.size ? [theirs, ours] : [ours, theirs];
      const shared = [...few].filter((line) => many.has(line)).length;
      return shared > 0 && 2 * shared >= (one.isGone ? few : many).size;
    });
  };
}
