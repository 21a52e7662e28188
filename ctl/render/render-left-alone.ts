/** What a deployment leaves as each host has it, with the command that would copy it. */

import type { KeptContent, LeftAlone, SkippedContent } from "../../agent/core/deployment/index.ts";
import { groupBy, renderRsync, shellWord, visibleLine } from "../../base/index.ts";

const PATHS_SHOWN = 5;

/** The reason, and the way to end the difference. */
const KEPT: Readonly<Record<KeptContent["why"], (node: string, id: string) => readonly string[]>> =
  {
    theirs: (node, id) => [
      `only ${node} has changed it`,
      `To get it, run on ${node}: lbctl resource deploy ${id}`,
    ],
    both: (_node, id) => [
      "both hosts have changed it",
      `On the host with the right content: lbctl resource deploy ${id} --overwrite-content`,
    ],
    "no-target": () => ["a document root or its link would be lost otherwise"],
    later: () => ["it has changed since that deployment"],
  };

/** True if content is known to differ afterwards. */
export function hasLeftDifferences(left: LeftAlone | undefined): boolean {
  return (
    left !== undefined &&
    (left.keptCount > 0 || left.skipped.some(({ differing }) => differing?.length))
  );
}

/** The lines of a plan. An `lb-deploy` that has outlived an upgrade sends no `left`. */
export function renderLeft(left: LeftAlone | undefined, id: string): readonly string[] {
  if (left === undefined) return [];
  const { kept, keptCount, skipped, renewals } = left;
  const groups = [...groupBy(kept, ({ node, why }) => `${node} ${why}`).values()];
  const keptLines = groups.flatMap((group) => {
    const [first] = group;
    if (first === undefined) return [];
    const [reason, advice] = KEPT[first.why](first.node, id);
    const paths = renderPaths(group.map(({ path }) => path));
    return [
      `Kept on ${first.node}, because ${reason}: ${paths}`,
      ...(advice ? [`  ${advice}`] : []),
    ];
  });
  const renewalLines = [
    `Keeps the renewed certificate: ${renderPaths(renewals)}`,
    "  To go back to an older one: lbctl certificate rollback NAME",
  ];
  return [
    ...(renewals.length > 0 ? renewalLines : []),
    ...keptLines,
    ...(keptCount > kept.length ? [`More paths that are kept: ${keptCount - kept.length}`] : []),
    ...skipped.flatMap((one) => renderSkipped(one, left, id)),
  ].map(visibleLine);
}

/** The command that sets `deploy_include`. */
export function renderInclude(id: string, value: string): string {
  return `lbctl resource update ${id} deploy_include=${shellWord(value)}`;
}

function renderSkipped(
  { path, why, differing, isBehindClosed }: SkippedContent,
  { peer, included }: LeftAlone,
  id: string,
) {
  const line = renderRsync({
    to: peer,
    paths: [path],
    isBehindClosed,
    keepsLinks: isBehindClosed === true,
  });
  const copy = `  If this host has the newer files: ${line}`;
  switch (why) {
    case "changing":
      return [`Not copied, because it was being written: ${path}`];
    case "too-large":
      return [`Not copied, because it is too large: ${path}`, copy];
    case "unsafe":
      return [
        `Not copied, because of another user's link or a name that is not UTF-8: ${path}`,
        copy,
      ];
    case "writable": {
      const head = `Left alone, because the server can write there: ${path}`;
      if (!differing?.length) return [`${head} (to deploy it, add ${path}/ to deploy_include)`];
      const value = [...included.filter((word) => word !== path), `${path}/`].join(" ");
      return [
        head,
        `  Differs between the hosts: ${renderPaths(differing)}`,
        `  To deploy it, if it has no uploads: ${renderInclude(id, value)}`,
      ];
    }
  }
}

function renderPaths(paths: readonly string[]): string {
  const more = paths.length > PATHS_SHOWN ? ` and ${paths.length - PATHS_SHOWN} more` : "";
  return `${paths.slice(0, PATHS_SHOWN).join(", ")}${more}`;
}
