/**
 * Decides how far a rollback reaches into the content. A deployment also carries what an
 * application has written, so nothing there goes back unless the operator asks for it.
 */
import type { DeployRequest, FileEntry } from "../../agent/core/deployment/index.ts";
import { groupBy, isWithin } from "../../base/index.ts";
import type { ContentChange } from "./content-changes.ts";
import { type ContentLayout, targetOfLink } from "./content-layout.ts";
import { isSameEntry } from "./three-way.ts";

type Files = ReadonlyMap<string, FileEntry>;
/** The changes of each deployment, oldest first. */
type Patches = readonly (readonly ContentChange[])[];

/** The part of the undone deployments that a rollback takes back. */
export interface Reach {
  readonly takes: (change: ContentChange) => boolean;
  /** True where it may remove what they have added. */
  readonly removes: (path: string) => boolean;
  /** True where it may replace what was written since. */
  readonly replaces: (path: string) => boolean;
}

type Layout = Pick<ContentLayout, "switches" | "tops">;

/** All that the operator could be offered. */
export function chooseWidestReach(patches: Patches, layout: Layout): Reach {
  const { takes } = chooseReach({ withContent: true }, patches, layout);
  return { takes, removes: () => true, replaces: () => true };
}

/** `switches` are the links that select a release. They always go back. */
export function chooseReach(
  { withContent, contentPaths = [] }: Pick<DeployRequest, "withContent" | "contentPaths">,
  patches: Patches,
  { switches, tops }: Layout,
): Reach {
  const isSwitch = (one: ContentChange): boolean =>
    isBetweenLinks(one) && switches.includes(one.path);
  const pruned = new Set(switches.flatMap((link) => listPruned(patches, link)));
  const isNamed = (path: string): boolean => contentPaths.some((top) => isWithin(path, top));
  // A link needs its release, and a file its folders, also if a deployment has removed them.
  const isNeeded = (one: ContentChange): boolean =>
    pruned.has(one) || (one.to === null && contentPaths.some((inner) => isWithin(inner, one.path)));
  // A release that only its link includes is out of sight once the link has left it. A change
  // there would serve nobody, and could not be undone.
  const left = switches
    .flatMap((link) => findLeftRelease(patches, link) ?? [])
    .filter((release) => tops.includes(release));
  const isOffered = ({ path }: ContentChange): boolean =>
    withContent === true && !left.some((release) => isWithin(path, release));
  return {
    takes: (one) => isOffered(one) || isSwitch(one) || isNamed(one.path) || isNeeded(one),
    removes: isNamed,
    replaces: (path) => contentPaths.includes(path),
  };
}

function isBetweenLinks({ from, to }: ContentChange): boolean {
  return from?.kind === "link" && to?.kind === "link";
}

/** The release that a link selects now, if it goes back to another. */
function findLeftRelease(patches: Patches, link: string): string | undefined {
  const switched = patches.flat().filter((one) => one.path === link && isBetweenLinks(one));
  const [former, present] = [switched[0]?.from, switched.at(-1)?.to].map((entry) =>
    entry ? targetOfLink(entry) : undefined,
  );
  return present === former ? undefined : present;
}

/**
 * The removals from the release that a link goes back to, while it selected another. What was
 * removed from the release in use was withdrawn on purpose, and stays away.
 */
function listPruned(patches: Patches, link: string): readonly ContentChange[] {
  const switchIn = (patch: readonly ContentChange[]) => patch.find(({ path }) => path === link);
  const former = patches.map(switchIn).find((one) => one && isBetweenLinks(one))?.from;
  if (!former) return [];
  const release = targetOfLink(former);
  const isOfRelease = ({ path }: ContentChange): boolean =>
    isWithin(path, release) || isWithin(release, path);
  let isInUse = true;
  return patches.flatMap((patch) => {
    const switched = switchIn(patch);
    if (switched) isInUse = switched.to?.kind === "link" && targetOfLink(switched.to) === release;
    return isInUse ? [] : patch.filter((one) => one.to === null && isOfRelease(one));
  });
}

/** The paths that a host has changed since the last of these deployments. */
export function listWrittenSince(patches: Patches, files: Files): readonly string[] {
  const written = [...groupBy(patches.flat(), ({ path }) => path)].filter(([path, changes]) => {
    const known = [changes.at(-1)?.to, ...changes.flatMap(({ from }) => from ?? [])];
    // A host that lacks an added file has not got it, or has been rolled back.
    const states = changes[0]?.from === null ? [...known, null] : known;
    return !states.some((one) => isSameEntry(files.get(path), one));
  });
  return written.map(([path]) => path);
}
