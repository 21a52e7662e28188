import type { NameValues, NodeName } from "../../model/index.ts";
import type { Source } from "./resource-values.ts";
import { resolveValues } from "./value-sets.ts";

/** Facts about a node that are not in the configuration. */
export interface NodeFacts {
  readonly node: NodeName;
  readonly isDc: boolean;
  /** The attributes that last until its agent restarts. */
  readonly transient: NameValues;
}

/** The attributes that rules see: the permanent ones, then the built-in, then the transient. */
export function resolveAttributes(
  { cib, context }: Source,
  { node, isDc, transient }: NodeFacts,
  clusterName: string | undefined,
): ReadonlyMap<string, string> {
  const entry = cib.nodes.find(({ name }) => name === node);
  const values: Record<string, string> = {
    ...resolveValues([[entry?.attributes, entry?.attributeSets]], context),
    "#kind": "cluster",
    "#uname": node,
    "#id": entry?.id ?? node,
    "#is_dc": String(isDc),
    ...(clusterName === undefined ? {} : { "#cluster-name": clusterName }),
    ...transient,
  };
  const site = values["site-name"] ?? clusterName;
  if (site !== undefined) values["#site-name"] ??= site;
  return new Map(Object.entries(values));
}
