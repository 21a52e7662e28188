/** State shared by the parts that read rgmanager's services. */
import type { NodeName } from "../../agent/core/model/index.ts";
import { attributeOf, type XmlElement } from "../cib-xml/index.ts";
import type { ImportLines } from "./old-cluster.ts";

/** Facts that the reading of services needs besides their own elements. */
export interface ServiceReading {
  readonly rm: XmlElement;
  readonly lines: ImportLines;
  /** The shared resources by type and name. */
  readonly shared: ReadonlyMap<string, XmlElement>;
  /** Names of this cluster's nodes in order; `rename` maps old names to them. */
  readonly nodes: readonly NodeName[];
  readonly rename: (name: NodeName) => NodeName;
  /** Makes a unique id from the parts. */
  readonly takeId: (...parts: readonly string[]) => string;
}

/** The attribute that names an element: `address` for an `ip`, `name` for all others. */
export function nameAttributeOf(element: XmlElement): string {
  return element.name === "ip" ? "address" : "name";
}

/** The name of a service, resource or failover domain; "" when it has none. */
export function nameOf(element: XmlElement): string {
  return attributeOf(element, nameAttributeOf(element)) ?? "";
}
