/** Drops everything that refers to a missing resource, which Pacemaker ignores too. */
import { listResources, resourcesNamedIn } from "../../../agent/core/configuration/index.ts";
import type { Cib } from "../../../agent/core/model/index.ts";
import type { ImportLine } from "./import-line.ts";

/** The configuration without dangling constraints, tag members and fencing levels. */
export function dropDangling(cib: Cib, tell: (line: ImportLine) => void): Cib {
  const resources = new Set([...listResources(cib), ...(cib.templates ?? [])].map(({ id }) => id));
  const names = new Set([...resources, ...(cib.tags ?? []).map(({ id }) => id)]);
  // A tag may name a constraint too.
  const taggable = new Set([...names, ...cib.constraints.map(({ id }) => id)]);
  const drop = (subject: string, absent: string): void => {
    tell({ kind: "dropped", subject, text: `names ${absent}, which does not exist` });
  };
  const constraints = cib.constraints.filter((constraint) => {
    const absent = resourcesNamedIn(constraint).find((id) => !names.has(id));
    if (absent !== undefined) drop(`constraint ${constraint.id}`, absent);
    return absent === undefined;
  });
  const tags = cib.tags?.map((tag) => ({
    ...tag,
    members: tag.members.filter((member) => {
      if (taggable.has(member)) return true;
      drop(`tag ${tag.id}`, member);
      return false;
    }),
  }));
  const fencingLevels = cib.fencingLevels?.filter(({ id, devices }) => {
    const absent = devices.find((device) => !resources.has(device));
    if (absent !== undefined) drop(`fencing level ${id}`, absent);
    return absent === undefined;
  });
  return {
    ...cib,
    constraints,
    ...(tags === undefined ? {} : { tags: tags.filter(({ members }) => members.length > 0) }),
    ...(fencingLevels === undefined ? {} : { fencingLevels }),
  };
}
