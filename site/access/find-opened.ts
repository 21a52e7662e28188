/**
 * Finds the files that would become public if a configuration went back, and that have been closed
 * to strangers ever since they were written. It reads configurations, and requests no page.
 * docs/develop/site.md#what-was-closed-stays-closed has the reasons.
 */
import { basename } from "node:path";
import { byPath, type FileEntry } from "../../agent/core/deployment/index.ts";
import { compareText, isWithin } from "../../base/index.ts";
import type { Way } from "../../resource-agents/server-process/file-access.ts";
import { digestFile } from "../files/read-entry.ts";
import { inFolder, lstatOf, openResolver, unlessChanged } from "../files/real-paths.ts";
import type { ViewChange } from "./changed-view.ts";
import { listStepsBack, type SiteHistory, type StepBack } from "./earlier-states.ts";
import { isAsOpen, type NamedSite, ServedFiles } from "./served-files.ts";
import { type WalkedFile, walkRoots } from "./walk-roots.ts";

/** A command that takes configuration back on this host. */
export interface GoingBack extends NamedSite {
  readonly changes: readonly ViewChange[];
  readonly history: SiteHistory;
  /** True for a file that the returning configuration has served as it is now. */
  readonly wasServed?: (file: WalkedFile) => boolean;
  /**
   * True for the operator's new files, from a folder. They publish the pages of earlier folders,
   * and may reword a rule whose effect is not known, such as a test of the client's address.
   */
  readonly isEdit?: boolean;
}

/** A file that is closed in all states that were looked at so far. */
interface Closed extends WalkedFile {
  /** Its ways after the command. */
  readonly wanted: readonly Way[];
  /** False: no site has had it at all, so there is no rule that goes. */
  hasRule: boolean;
  /** True: a deployment has brought this version during one of these states. */
  isCarried: boolean;
}

/** Their real paths, sorted. Throws if that cannot be found out. */
export async function findOpened(given: GoingBack): Promise<readonly string[]> {
  if (given.changes.length === 0) return [];
  const steps = listStepsBack(given.history);
  const [next, onDisk] = [new ServedFiles(given, given.changes), new ServedFiles(given, [])];
  // The server may run the files on the disk, or those of the revision in force.
  const { value: first } = await steps.next();
  const inForce = first?.changes.length ? new ServedFiles(given, first.changes) : onDisk;
  let closed = listClosed(given, next, [...new Set([onDisk, inForce])]);
  const hidden: Closed[] = [];
  let [later, changes]: [ServedFiles, readonly ViewChange[]] = [onDisk, []];
  for (let step = first; step && closed.length > 0; step = (await steps.next()).value) {
    changes = [...changes, ...step.changes];
    const earlier = step === first ? inForce : new ServedFiles(given, changes);
    const result = judgeStep(closed, step, { earlier, later });
    hidden.push(...result.hidden);
    [closed, later] = [result.closed, earlier];
  }
  const opened = [...hidden, ...closed].flatMap(({ real, hasRule }) => (hasRule ? real : []));
  const isSpared = given.isEdit === true && opened.length > 0;
  const ofFolders = new Set(isSpared ? listSingles(given.history.present) : []);
  return opened.filter((real) => !ofFolders.has(real)).sort(compareText);
}

/** The real paths of the files that a revision has outside of the server's folders. */
function listSingles(files: readonly FileEntry[]): readonly string[] {
  const follow = openResolver();
  return files.flatMap(({ path, isSingle }) => (isSingle ? follow(path).real : []));
}

/** The files that are more open after the command than in one of the present states. */
function listClosed(given: GoingBack, next: ServedFiles, present: readonly ServedFiles[]) {
  const keys = present.map(({ roots }) => new Set(roots.map(({ site }) => site.key)));
  // Links and `.htaccess` files decide too, and are no part of a site's key.
  const deciding = [next, ...present]
    .flatMap(({ view }) => [...view.changes])
    .flatMap(([path, to]) => (to?.kind === "link" || basename(path)[0] === "." ? path : []));
  const roots = next.roots.filter(
    ({ site, named, real }) =>
      keys.some((known) => !known.has(site.key)) ||
      deciding.some((path) => isAbove(path, named) || isAbove(path, real) || isWithin(path, real)),
  );
  const closed: Closed[] = [];
  const view = (ways: readonly Way[]) => (given.isEdit ? ways.map(withoutWording) : ways);
  const changed = new Set(roots.map(({ site }) => site));
  // A link may return to a release that no state on record serves, and that the rules would close.
  const links = given.changes.filter(({ to }) => to?.kind === "link");
  const relinked = links.length > 0 && roots.length > 0 ? new ServedFiles(given, links) : null;
  const isClosedBehindLink = (file: WalkedFile, wanted: readonly Way[]): boolean => {
    const ways = relinked?.listWays(file) ?? [];
    return ways.length > 0 && !isAsOpen(view(ways), view(wanted));
  };
  walkRoots(roots, next.view, (file) => {
    if (present.every((one) => one.isPublic(file)) || given.wasServed?.(file)) return;
    if (next.isClosedIn(changed, file)) return;
    const wanted = next.listWays(file);
    const state = present.find((one) => !isAsOpen(view(one.listWays(file)), view(wanted)));
    if (state === undefined) return;
    const hasRule = hasRuleFor(state, file) || isClosedBehindLink(file, wanted);
    closed.push({ ...file, wanted, hasRule, isCarried: false });
  });
  return closed;
}

/** Leaves only the number of the conditions. */
function withoutWording(way: Way): Way {
  return { ...way, conditions: way.conditions.map((_text, at) => String(at)) };
}

/** True for a link on the way to a root, and for a hidden file in a folder above it. */
function isAbove(path: string, root: string): boolean {
  return isWithin(root, path.replace(/\/\.[^/]*$/, ""));
}

function hasRuleFor(state: ServedFiles, file: WalkedFile): boolean {
  return state.listWays(file).length > 0 || state.isNarrowerThan(file.root);
}

/**
 * Goes one state back. A file that was public there is `hidden` if it was written with the rule or
 * after it. The others that were public drop out.
 */
function judgeStep(
  files: readonly Closed[],
  step: StepBack,
  { earlier, later }: Readonly<Record<"earlier" | "later", ServedFiles>>,
) {
  const carried = new Map(step.carried.map((one) => [one.path, one]));
  const [closed, opened]: [Closed[], Closed[]] = [[], []];
  for (const file of files) {
    if (isAsOpen(earlier.listWays(file), file.wanted)) {
      opened.push(file);
      continue;
    }
    const hasRule = file.hasRule || hasRuleFor(earlier, file);
    const isCarried = file.isCarried || carried.has(file.real);
    closed.push({ ...file, hasRule, isCarried });
  }
  const closedAtMs = findClosingTime(step, later);
  const hidden = opened.filter(
    ({ real, isCarried, changedAtMs }) =>
      isCarried || Boolean(carried.get(real)?.to) || changedAtMs >= closedAtMs,
  );
  return { closed, hidden };
}

/** A rule counts from the time when it was written, because somebody may have loaded it by hand. */
function findClosingTime({ changes, endedAtMs }: StepBack, later: ServedFiles): number {
  const times = changes.flatMap(({ path }) => {
    const real = later.view.realOf(path);
    return later.view.read.has(real) ? (lstatOf(path)?.ctimeMs ?? []) : [];
  });
  const all = [...times, ...(endedAtMs === undefined ? [] : [endedAtMs])];
  return all.length === 0 ? 0 : Math.min(...all);
}

/** Returns a `wasServed` for the files that are as one of these entries. */
export function isAmong(entries: readonly FileEntry[]): (file: WalkedFile) => boolean {
  const known = byPath(entries);
  return ({ real }) => known.has(real) && known.get(real)?.content === readDigest(real);
}

/** "" for a file that has gone, or is none. */
function readDigest(real: string): string {
  return unlessChanged(() => inFolder(real, digestFile)) ?? "";
}
