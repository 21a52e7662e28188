/**
 * What a peer of 0.9.0 expects in the calls of `lb-deploy`, and what it leaves out. The file goes
 * when 0.9.0 is no longer the oldest peer.
 */
import type { FileScope } from "../agent/core/deployment/index.ts";
import { asList, asObject, isWithin } from "../base/index.ts";
import type { HostContent, LeftContent } from "../site/plan/content-layout.ts";

/** The answer to `list`. Without `hasLayouts`, a leader of 0.9.0 takes content into a revision. */
export function withAbilities<List extends object>(list: List): List {
  const since = { hasLayouts: true, hasOrigins: true, keepsBrought: true, runsProbes: true };
  return { ...list, ...since, checksAccess: true };
}

/** Whether that host knows the call `checkAccess`, which 0.10.0 lacks too. */
export function checksAccess(list: object): boolean {
  return asObject(list)["checksAccess"] === true;
}

/** Whether the host that has sent this answer to `list` knows the call `origins`. */
export function answersOrigins(list: object): boolean {
  return asObject(list)["hasOrigins"] === true;
}

/** Whether that host keeps the record of `deploy --from`, which 0.9.0 would sweep away. */
export function keepsBrought(list: object): boolean {
  return asObject(list)["keepsBrought"] === true;
}

/** Whether that host knows the parameter `probe_command`. */
export function runsProbes(list: object): boolean {
  return asObject(list)["runsProbes"] === true;
}

/** The content of a plan. A follower of 0.9.0 has a second flag for the files of packages. */
export function withNoteFlags<Content extends { readonly reportsSkipped: boolean }>(
  content: Content,
): Content {
  return { ...content, reportsPackaged: content.reportsSkipped };
}

/**
 * A scope that names its trees outside the configuration. Only a leader of 0.9.0 takes such a tree
 * into a revision, and it removes nothing there.
 */
export function withMixedTrees(scope: FileScope, isOutside: (tree: string) => boolean): FileScope {
  const mixed = scope.trees.filter(isOutside);
  return { ...scope, ...(mixed.length > 0 && { mixed }) };
}

/** The paths in those trees that stay as each host has them, by the plan of such a leader. */
export function listSparedPaths(plan: object): readonly string[] {
  return asList(asObject(plan)["written"]).map(String);
}

/**
 * The parts of the target's content that deployments leave alone. A target of 0.9.0 lists a folder
 * with a final slash among them, because it mirrors that folder with the revision.
 */
export function listLeftOfTarget(source: HostContent, target: HostContent): readonly LeftContent[] {
  const others = new Map(target.places.map((one) => [one.path, one]));
  const mirrored = source.places.flatMap(({ path, isOutside }) => {
    const other = others.get(path);
    return isOutside && other && !other.isContent && !other.isOutside ? other.real : [];
  });
  return target.left.filter(
    ({ path, why }) => why !== "other" || !mirrored.some((top) => isWithin(path, top)),
  );
}
