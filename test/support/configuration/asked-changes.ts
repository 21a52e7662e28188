/** Changes as people ask for them, with what they leave out. */
import type { Change } from "../../../agent/core/model/index.ts";

type Order = Change & { readonly kind: "addOrder" };

/** Starts the first before the second. */
export function order(first: string, then: string, rest: Partial<Order> = {}): Order {
  return {
    kind: "addOrder",
    id: null,
    first,
    firstAction: "start",
    then,
    thenAction: "start",
    strength: "Mandatory",
    isSymmetrical: true,
    ...rest,
  };
}

/** Runs the first beside the second. */
export function colocate(resource: string, withResource: string, score = "INFINITY"): Change {
  return { kind: "addColocation", id: null, resource, withResource, score };
}

/** Gives a node a score. */
export function locate(resource: string, node: string, score: string): Change {
  return { kind: "addLocation", id: null, resource, node, score };
}

/** Makes a group of these. */
export function group(name: string, ...members: readonly string[]): Change {
  return { kind: "groupResources", group: name, members, before: null, after: null };
}

/** Sets meta attributes. */
export function meta(id: string, values: Record<string, string>): Change {
  return { kind: "setResourceMeta", ids: [id], values };
}
