/** Finds the operator's pages that deployments do not copy, because they are not included. */
import type { UncopiedPages } from "../../agent/core/deployment/index.ts";
import { coversPath, isWithin } from "../../base/index.ts";
import { pathsOf } from "../../resource-agents/server-process/site-path.ts";
import { hasChangedBelow } from "../files/changed-since.ts";
import { openGateLister, realOf } from "../files/real-paths.ts";
import { isIncludable, listOwnFiles, listTooLarge } from "../inventory/choose-files.ts";
import { OF_PACKAGES, type SiteSource } from "../inventory/index.ts";

/**
 * A root of which nothing is included is probably published with another tool. So it counts only
 * if the deployment has nothing else to do. To ask the package manager takes up to a second, so a
 * package's root counts only if something in it has changed since the last deployment.
 */
export function listUncopied(
  source: SiteSource,
  { hasChanges, deployedAtMs }: { readonly hasChanges: boolean; readonly deployedAtMs: number },
): readonly UncopiedPages[] {
  const { included } = source;
  const roots = pathsOf(source.paths ?? [], "root")
    .map((root) => [root, realOf(root)])
    .filter((names) => !names.some((name) => included.some((word) => coversPath(word, name))))
    .flat()
    .filter((root) => !hasChanges || included.some((word) => isWithin(word, root)))
    .filter((root) => !OF_PACKAGES.test(root) || hasChangedBelow(root, deployedAtMs));
  if (roots.length === 0) return [];
  const isInRoot = (path: string): boolean => roots.some((root) => isWithin(path, root));
  const isWanted = (path: string) => isInRoot(path) || roots.some((root) => isWithin(root, path));
  const paths = listOwnFiles(source, isWanted).filter(isInRoot);
  const [large, listGates] = [listTooLarge(source, paths), openGateLister()];
  return paths.map((path) => ({
    path,
    canInclude: isIncludable(path) && !large.includes(path),
    gates: listGates(path),
  }));
}
