/** The defaults of new clusters that an upgraded or imported pair lacks. None is a finding. */
import {
  type Cib,
  type ClusterConfig,
  PROPERTIES,
  readProperty,
} from "../../agent/core/model/index.ts";
import { propertiesAt } from "../../agent/core/scheduler/index.ts";

/** A setting that the operator may adopt. */
export interface NewerDefault {
  readonly setting: string;
  readonly gain: string;
  readonly price: string;
  readonly command: string;
}

/** A property that the operator has set, to any value, is a decision and is not listed. */
export function listNewerDefaults(
  cib: Cib,
  witness: ClusterConfig["witness"],
): readonly NewerDefault[] {
  const properties = propertiesAt(cib, Date.now());
  const hasFencing = readProperty(properties, "stonith-enabled");
  const hasEtcd = witness?.model === "etcd";
  return PROPERTIES.flatMap(({ name, newClusters }) => {
    if (newClusters === undefined || Object.hasOwn(properties, name)) return [];
    const needs = { hasEtcd, hasFencing, ...newClusters.onlyIf };
    if (needs.hasEtcd !== hasEtcd || needs.hasFencing !== hasFencing) return [];
    const setting = `${name}=${newClusters.value}`;
    const { gain, price, command = `lbctl property set ${setting}` } = newClusters;
    return [{ setting, gain, price, command }];
  });
}

export function renderNewerDefaults(defaults: readonly NewerDefault[]): readonly string[] {
  const lines = defaults.flatMap(({ setting, gain, price, command }) => [
    `* ${setting}`,
    `    gain: ${gain}`,
    `    price: ${price}`,
    `    to adopt: ${command}`,
  ]);
  return lines.length === 0 ? [] : ["", "Optional, and the default of new clusters:", ...lines];
}
