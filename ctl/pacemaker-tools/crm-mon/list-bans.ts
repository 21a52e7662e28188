import type { Cib } from "../../../agent/core/model/index.ts";

/** A constraint that keeps a resource off a node. */
export interface Ban {
  readonly id: string;
  readonly resource: string;
  readonly node: string;
  readonly score: number;
  /** True if only the promoted role is banned. */
  readonly isForPromoted: boolean;
}

/** The bans from named nodes whose ids begin with `prefix`. */
export function listBans(cib: Cib, prefix: string): readonly Ban[] {
  return cib.constraints.flatMap((constraint) => {
    if (constraint.kind !== "location" || constraint.score >= 0) return [];
    const { id, resource, node, score, role } = constraint;
    if (!id.startsWith(prefix)) return [];
    return [{ id, resource, node, score, isForPromoted: role === "Promoted" }];
  });
}
