/** Tells pages from the other content, which may be code that a server reads only at its start. */
import type { FileChange } from "../../agent/core/deployment/index.ts";
import { isWithin } from "../../base/index.ts";
import { isByProduct, isGenerated } from "./by-products.ts";
import { type ContentChange, toFileChange } from "./content-changes.ts";
import type { ContentLayout, HostContent } from "./content-layout.ts";
import { openDataFinder } from "./written-files.ts";

type Roots = Pick<HostContent, "roots" | "served" | "links">;

/** True for a document root, for all in it, and for a link that leads to one. */
export function isPage({ roots, served, links }: Roots, path: string): boolean {
  return (
    [...roots, ...served].some((root) => isWithin(path, root)) ||
    links.some(([link]) => link === path)
  );
}

/** The changes of the content that are neither pages nor known data. */
export function listCodeChanges(
  survey: { readonly source: Roots; readonly layout: ContentLayout } | undefined,
  patch: readonly ContentChange[],
): readonly FileChange[] {
  if (survey === undefined) return [];
  const dataPlaceOf = openDataFinder(survey.layout);
  return patch
    .filter(({ from, to }) => (to ?? from)?.kind !== "folder")
    .filter(({ path }) => !isPage(survey.source, path) && !dataPlaceOf(path))
    .filter(({ path }) => !isGenerated(path) && !isByProduct(path))
    .map(toFileChange);
}
