/** Changes that only one node has, as they are stored beside its configuration. */
import { CHANGE, hasShape, type UnsharedChange } from "../../core/model/index.ts";

/** The changes of a record that was written by `sealRecord`, of this release or another one. */
export function decodeUnshared(content: unknown): readonly UnsharedChange[] {
  if (!Array.isArray(content)) return [];
  const changes = content as readonly UnsharedChange[];
  // An entry with a change that this release does not know stays listed, without its changes.
  const isKnown = (change: unknown): boolean => hasShape(CHANGE, change);
  return changes.map((one) => (one.changes.every(isKnown) ? one : { ...one, changes: [] }));
}
