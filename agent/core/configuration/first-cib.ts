import { type Cib, emptyCib, NEWER_PROPERTIES, type NodeName } from "../model/index.ts";

/**
 * The configuration that a new cluster begins with: resources stay where they run, unless a score
 * of more than 1 speaks for the other node. Pacemaker's own default is 0, with which a resource
 * that is added, or a node that comes back, may move another one; pcs gives new clusters 1 as well.
 * It also has the properties that would surprise the operator of an existing cluster.
 *
 * Either node may start first, and both may start alone: they begin with the same stamp, and any
 * configuration that was changed once is newer.
 */
export function firstCib(nodes: readonly NodeName[]): Cib {
  const resourceDefaults = { "resource-stickiness": "1" };
  const set = Object.entries(NEWER_PROPERTIES).filter(([, value]) => value !== "");
  return { ...emptyCib(nodes), properties: Object.fromEntries(set), resourceDefaults };
}
