/**
 * Finds the content of a joining host that may be replaced or removed. The rest stays, because the
 * host may have served before, and may have the only copy of what an application has written.
 */
import { dirname } from "node:path";
import { byPath, type Revision } from "../../agent/core/deployment/index.ts";
import { diffContent } from "../plan/content-changes.ts";
import type { ContentSurvey } from "../plan/plan-content.ts";
import { isSameEntry } from "../plan/three-way.ts";
import { ask, type Host } from "./deploy-host.ts";
import { listPublished } from "./survey-content.ts";

const START_PAGE = /\/index\.(?:html?|php)$/;

/**
 * These are the files of its distribution, and versions that a deployment has replaced since. In a
 * pair that has never been deployed, a file that is older than the source's counts too, and so does
 * the start page of a site: a new host is often given one, to show that its server works.
 */
export async function findOutdated(
  host: Host,
  { layout, source, target, isUndeployed }: ContentSurvey,
  given: { readonly revisions: readonly Revision[]; readonly hasOrigins: boolean },
): Promise<ReadonlySet<string>> {
  const own = byPath(target.scan.files);
  const differing = diffContent(own, byPath(source.scan.files)).flatMap(({ from, to }) =>
    from === null || from.kind === "folder" ? [] : { from, to },
  );
  // A start page hides an application's `index.php`, also in a root that the server can write to.
  const written = diffContent(byPath(target.scan.data), byPath(source.scan.data)).flatMap(
    ({ from }) => (from !== null && source.served.includes(dirname(from.path)) ? from : []),
  );
  if (differing.length + written.length === 0) return new Set();
  // If the peer cannot tell where its files come from, the source's files count.
  if (!given.hasOrigins)
    return new Set(differing.flatMap(({ from, to }) => (to && isUndeployed ? from.path : [])));
  const entries = differing.map(({ from }) => from);
  const offered = differing.map(({ from, to }) => to ?? from);
  const [ours, theirs] = await Promise.all([
    ask(host, source.node, { kind: "origins", layout, entries: offered, withStock: false }),
    ask(host, target.node, {
      kind: "origins",
      layout,
      entries: [...entries, ...written],
      withStock: true,
    }),
  ]);
  const older = differing.flatMap(({ from, to }, at) => {
    const isOlder = (theirs.writtenAtMs[at] ?? 0) < (ours.writtenAtMs[at] ?? 0);
    const isStartPage = source.served.includes(from.path.replace(START_PAGE, ""));
    return to !== null && isUndeployed && (isOlder || isStartPage) ? from.path : [];
  });
  const published = await listPublished(host, given.revisions, {
    to: 0,
    isContent: () => false,
    isListOnly: true,
  });
  const replaced = published
    .flatMap(({ changes }) => changes)
    .flatMap(({ path, from }) => (from !== null && isSameEntry(from, own.get(path)) ? path : []));
  return new Set([...theirs.stock, ...older, ...replaced]);
}
