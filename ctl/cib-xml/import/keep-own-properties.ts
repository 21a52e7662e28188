/** The properties that Pacemaker does not have, in a configuration that is imported. */

import { editCib } from "../../../agent/core/configuration/index.ts";
import { type Cib, PROPERTIES } from "../../../agent/core/model/index.ts";
import { withoutOldDefaults } from "../../../migrations/index.ts";
import type { ImportLine } from "./plan-import.ts";

interface Imported {
  readonly cib: Cib;
  readonly lines: readonly ImportLine[];
}

/**
 * Adds those properties of the `present` configuration that the file does not set, because no other
 * cluster manager could have written them. The file loses its unsafe defaults first.
 * `present` is null if no agent was asked.
 */
export function keepOwnProperties(imported: Imported, present: Cib | null): Imported {
  const { cib, removed } = withoutOldDefaults(imported.cib);
  const given = [cib.properties, ...(cib.propertySets ?? []).map(({ values }) => values)];
  const isMissing = (name: string) => given.every((values) => !Object.hasOwn(values, name));
  const kept = Object.entries(present === null ? {} : withoutOldDefaults(present).cib.properties)
    .filter(([name]) => PROPERTIES.some((one) => one.name === name && one.isNotInPacemaker))
    .filter(([name]) => isMissing(name));
  const change = { kind: "setProperties", values: Object.fromEntries(kept) } as const;
  const nodes = cib.nodes.map(({ name }) => name);
  const dropped = removed.map(({ name, text }): ImportLine => {
    return { kind: "dropped", subject: `property ${name}`, text };
  });
  return {
    cib: editCib(cib, [change], nodes).cib,
    lines: [
      ...imported.lines.filter((line) => dropped.every(({ subject }) => subject !== line.subject)),
      ...dropped,
      ...kept.map(([name, value]): ImportLine => {
        const text = `${value}, kept from this cluster`;
        return { kind: "carried", subject: `property ${name}`, text };
      }),
    ],
  };
}
