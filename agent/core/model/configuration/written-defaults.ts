/**
 * Some properties are written out even at their default. In a file or a message their absence means
 * another value, which `migrations/` fills in
 * (docs/develop/scheduler.md#one-default-for-each-property).
 */
import type { Change } from "./change.ts";
import { CIB, type Cib } from "./cib.ts";
import { PROPERTIES } from "./cluster-properties.ts";
import { hasShape, type NameValues } from "./shape.ts";

type Sets = Cib["propertySets"];

/** Those properties, with their defaults. */
export const WRITTEN_DEFAULTS: NameValues = Object.fromEntries(
  PROPERTIES.flatMap((row) => (row.isWrittenOut ? [[row.name, row.default]] : [])),
);

/** The CIB with `values` in place of the properties that it leaves unset. */
export function fillProperties(cib: Cib, values: NameValues): Cib {
  const missing = listFillable(values, cib.propertySets).filter(
    ([name]) => !Object.hasOwn(cib.properties, name),
  );
  if (missing.length === 0) return cib;
  return { ...cib, properties: { ...cib.properties, ...Object.fromEntries(missing) } };
}

/**
 * The changes, setting `values` where they would leave those properties unset. `sets` are the
 * property sets of the configuration that they are made to.
 */
export function fillChanges(
  changes: readonly Change[],
  values: NameValues,
  sets?: Sets,
): readonly Change[] {
  return changes.map((change) => {
    // One of another shape is refused when it is applied.
    if (change.kind === "replaceConfiguration" && hasShape(CIB, change.cib)) {
      return { ...change, cib: fillProperties(change.cib, values) };
    }
    if (change.kind !== "setProperties") return change;
    const unset = listFillable(values, sets).filter(([name]) => change.values[name] === "");
    return { ...change, values: { ...change.values, ...Object.fromEntries(unset) } };
  });
}

/** True if a plain value of the property would override what one of the sets gives it. */
export function isLeftToSets(name: string, sets: Sets = []): boolean {
  const isInSet = sets.some(({ score, values }) => score <= 0 && Object.hasOwn(values, name));
  return isInSet && !PROPERTIES.some((row) => row.name === name && row.ignoresSets);
}

function listFillable(values: NameValues, sets: Sets): readonly (readonly [string, string])[] {
  return Object.entries(values).filter(([name]) => !isLeftToSets(name, sets));
}
