import { type Cib, INFINITY_SCORE, type ResourceId, withContents } from "../../model/index.ts";
import { settingsOfClone } from "../../scheduler/index.ts";

/**
 * True for a resource with a copy on each node that is not colocated with another resource. Such a
 * copy has to start even where the address is absent.
 */
export function runsEverywhere(cib: Cib, id: ResourceId): boolean {
  const clone = cib.resources.find(
    (one) => one.kind === "clone" && withContents(one).some((part) => part.id === id),
  );
  if (clone?.kind !== "clone" || settingsOfClone(cib, clone).max === 1) return false;
  const ids = withContents(clone).map((part) => part.id);
  return !cib.constraints.some((one) => {
    if (one.kind === "colocationSets") {
      return one.sets.some(({ resources }) => resources.some((each) => ids.includes(each)));
    }
    return one.kind === "colocation" && one.score >= INFINITY_SCORE && ids.includes(one.resource);
  });
}
