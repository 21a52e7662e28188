/** Where a site's content lies, as far as a deployment copies it: one view for both hosts. */
import type { FileEntry } from "../../agent/core/deployment/index.ts";
import { compareText, isWithin, listHolding, listParents } from "../../base/index.ts";

/** A part of the content that deployments leave alone. */
export interface LeftContent {
  readonly path: string;
  /** `unsafe`: a link leads into a folder of the system. `other`: not worth a line in a plan. */
  readonly why: "too-large" | "writable" | "unsafe" | "other";
  /** In a layout: only the host that is copied to has this reason. */
  readonly isOfTarget?: true;
  /** It is included data, which goes from the host that serves to the standby. */
  readonly isData?: true;
}

/** An included path on one host. */
export interface IncludedPlace {
  readonly path: string;
  /** The path without links, and the links that lead to it. */
  readonly real: string;
  readonly links: readonly string[];
  /** The longest start of the path that is a real folder. */
  readonly folder: string;
  /** True for pages. */
  readonly isContent: boolean;
  /** It is no configuration either, such as the code of an application. */
  readonly isOutside?: true;
  /** It is data, and stays out of the revision even if only this host says so. */
  readonly isData?: true;
}

/** The facts about content in one host's inventory. */
export interface HostContent {
  readonly places: readonly IncludedPlace[];
  /** The document roots as configured, and their real paths. */
  readonly roots: readonly string[];
  readonly served: readonly string[];
  /** The links on the way to the roots, each with the real path of a root behind it. */
  readonly links: readonly (readonly [link: string, root: string])[];
  /** The links that select a release of pages or code beside them. All behind them is content. */
  readonly switches: readonly string[];
  readonly left: readonly LeftContent[];
  /** The links of other users at which the way to an included path ends. */
  readonly unfollowed?: readonly string[];
  /** What its included releases share, and what is not included itself. */
  readonly ofReleases?: readonly string[];
}

/** The content of one host, as it is read. */
export interface ContentScan {
  readonly files: readonly FileEntry[];
  /** The writable places themselves, and the files of those that are small enough. */
  readonly data: readonly FileEntry[];
  /** The SQLite files among `data`. */
  readonly databases?: readonly string[];
  /** Paths that exist, and are not in `files`. */
  readonly unlisted: readonly string[];
  /** Tops and writable places that were not read, because they have too much. */
  readonly large: readonly string[];
  /** Tops behind another user's link, and names that are not UTF-8. */
  readonly unsafe: readonly string[];
}

/** The places that are read and written as content. */
export interface ContentLayout {
  /** The included paths with their patterns expanded, and those of them that are content. */
  readonly included: readonly string[];
  readonly content: readonly string[];
  /** The outermost files, links and folders. */
  readonly tops: readonly string[];
  /** Tops that are a link on one host, and have to stay a folder on the other. */
  readonly followed: readonly string[];
  readonly switches: readonly string[];
  readonly left: readonly LeftContent[];
}

/**
 * The layout for copying from `source`. Links are copied as links and their targets under their
 * real paths, except where one host has a folder in place of the link, and keeps it.
 * `ofTarget` are the parts that stay out for the target's sake.
 */
export function joinLayouts(
  source: HostContent,
  target: HostContent,
  ofTarget = target.left,
): ContentLayout {
  const others = new Map(target.places.map((one) => [one.path, one]));
  // The target's configuration may be a stock one, so only its roots count.
  const aboveServed = new Set(target.served.flatMap((root) => [...listParents(root), root]));
  const isServed = (other: IncludedPlace | undefined): boolean =>
    other?.isContent === true && aboveServed.has(other.real);
  const own = source.places.filter(
    (one) => one.isContent || one.isOutside || isServed(others.get(one.path)),
  );
  const known = new Set(own.map(({ path }) => path));
  const places = [
    ...own,
    ...target.places.filter(({ path, isData }) => isData && !known.has(path)),
  ];
  const left: readonly LeftContent[] = [
    ...source.left,
    ...ofTarget.map((one) => ({ ...one, isOfTarget: true }) as const),
  ];
  const byName = places.filter((one) => {
    const other = others.get(one.path);
    if (other === undefined || other.real === one.real) return false;
    const hasOwnFiles = target.left.some(({ path }) => isWithin(path, one.path));
    return (
      one.links.some(
        (link) => isWithin(other.folder, link) && (link !== one.path || hasOwnFiles),
      ) || other.links.some((link) => isWithin(one.folder, link))
    );
  });
  const renamed = byName.flatMap(({ path: name, real }) =>
    [real, others.get(name)?.real ?? real].flatMap((top) =>
      left.flatMap(({ path, ...reason }) =>
        isWithin(path, top) ? { path: name + path.slice(top.length), ...reason } : [],
      ),
    ),
  );
  const tops = listOutermost(
    places.flatMap((one) => (byName.includes(one) ? one.path : [...one.links, one.real])),
  );
  const isTouched = ({ path }: LeftContent): boolean => listHolding(tops, path).length > 0;
  // The source's reason counts.
  const all = [...left, ...renamed].filter(isTouched).toReversed();
  const reasons = [...all.filter((one) => one.isOfTarget), ...all.filter((one) => !one.isOfTarget)];
  return {
    included: [...new Set([...source.places.map(({ path }) => path), ...others.keys()])],
    content: places.map(({ path }) => path),
    tops,
    followed: byName.map(({ path }) => path),
    switches: [...new Set([...source.switches, ...target.switches])],
    left: [...new Map(reasons.map((one) => [one.path, one])).values()].sort((a, b) =>
      compareText(a.path, b.path),
    ),
  };
}

/** The paths that lie in none of the others, sorted. */
export function listOutermost(paths: readonly string[]): readonly string[] {
  const all = new Set(paths);
  return [...all]
    .filter((path) => !listParents(path).some((one) => all.has(one)))
    .sort(compareText);
}

/** True for a path with bytes that are not UTF-8. Node.js cannot open it again. */
export function isUnnameable(path: string): boolean {
  return path.includes("\ufffd");
}

/** The path that a link names, by its text alone. */
export function targetOfLink({ path, content }: Pick<FileEntry, "path" | "content">): string {
  const names: string[] = [];
  for (const name of (content.startsWith("/") ? content : `${path}/../${content}`).split("/")) {
    if (name === "..") names.pop();
    else if (name !== "" && name !== ".") names.push(name);
  }
  return `/${names.join("/")}`;
}
