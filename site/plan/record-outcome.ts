/** The records of a deployment follow from what the writers have done, and not from its plan. */
import type { FileEntry, LeftPath, Revision } from "../../agent/core/deployment/index.ts";
import type { ContentChange } from "./content-changes.ts";
import type { ContentPlan } from "./plan-content.ts";

/** The changes of the content, each path once. */
export function listPatch(
  { changes }: Pick<ContentPlan, "changes">,
  left: readonly LeftPath[] = [],
): readonly ContentChange[] {
  const skipped = new Set(left.map(({ node, path }) => `${node} ${path}`));
  const made = Object.entries(changes).flatMap(([node, own]) =>
    own.filter(({ path }) => !skipped.has(`${node} ${path}`)),
  );
  return [...new Map(made.map((one) => [one.path, one])).values()];
}

/** What both hosts have now of the content. A path that a writer has left keeps its former base. */
export function listAgreed(
  { common, removed }: ContentPlan,
  left: readonly LeftPath[],
): { readonly entries: readonly FileEntry[]; readonly removed: readonly string[] } {
  const skipped = new Set(left.map(({ path }) => path));
  return {
    entries: common.filter(({ path }) => !skipped.has(path)),
    removed: removed.filter((path) => !skipped.has(path)),
  };
}

/** The revision without the changes that no host has made. `store` keeps a patch by its digest. */
export function withoutLeft(
  revision: Revision,
  plan: ContentPlan,
  left: readonly LeftPath[],
  store: (patch: readonly ContentChange[]) => string,
): Revision {
  const patch = listPatch(plan, left);
  const made = new Set(patch.map(({ path }) => path));
  const unmade = new Set(left.flatMap(({ path }) => (made.has(path) ? [] : path)));
  if (unmade.size === 0) return revision;
  return {
    ...revision,
    changes: revision.changes.filter(({ path }) => !unmade.has(path)),
    changeCount: revision.changeCount - unmade.size,
    ...(revision.content && { content: store(patch) }),
    ...(revision.pages && { pages: store(patch) }),
  };
}
