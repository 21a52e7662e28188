/** Finds the operator's pages that deployments do not copy, because they are not included. */
import type { UncopiedPages } from "../../agent/core/deployment/index.ts";
import { coversPath, isWithin } from "../../base/index.ts";
import { pathsOf } from "../../resource-agents/server-process/site-path.ts";
import { openGateLister, realOf } from "../files/real-paths.ts";
import { isIncludable, listOwnFiles, listTooLarge } from "../inventory/choose-files.ts";
import type { SiteSource } from "../inventory/index.ts";

/**
 * A root of which nothing is included is probably published with another tool. So it counts only
 * if the deployment has nothing else to do.
 */
export function listUncopied(source: SiteSource, hasChanges: boolean): readonly UncopiedPages[] {
  const { included } = source;
  const roots = pathsOf(source.paths ?? [], "root")
    .map((root) => [root, realOf(root)])
    .filter((names) => !names.some((name) => included.some((word) => coversPath(word, name))))
    .flat()
    .filter((root) => !hasChanges || included.some((word) => isWithin(word, root)));
  if (roots.length === 0) return [];
  const paths = listOwnFiles(source).filter((path) => roots.some((root) => isWithin(path, root)));
  const [large, listGates] = [listTooLarge(source, paths), openGateLister()];
  return paths.map((path) => ({
    path,
    canInclude: isIncludable(path) && !large.includes(path),
    gates: listGates(path),
  }));
}
