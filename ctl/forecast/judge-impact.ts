/** Finds the scheduler's decisions that disrupt resources, and which were not asked for. */
import {
  type Absence,
  type Decision,
  type NodeName,
  type ResourceId,
  withoutNumber,
} from "../../agent/core/model/index.ts";
import type { Intent } from "./intent.ts";

/** A disruption of something that is running. */
export interface Disruption {
  readonly what: "stop" | "restart" | "move" | "migrate" | "demote" | "fence";
  /** Null: the node `from` itself is affected. */
  readonly resource: ResourceId | null;
  readonly from: NodeName;
  readonly to: NodeName | null;
  readonly isAskedFor: boolean;
  /** True: afterwards the resource runs on no node. */
  readonly isLast: boolean;
}

/** Effects of a change or a command on what runs. */
export interface Impact {
  readonly disruptions: readonly Disruption[];
  /** Total time for which resources are away; null: none is stopped and started again. */
  readonly absence: Absence | null;
}

/** Decisions after the request, and those that would be made without it (`anyway`). */
export interface Decided {
  readonly decisions: readonly Decision[];
  readonly anyway: readonly Decision[];
  readonly absence: Absence | null;
}

const DISRUPTIONS: Readonly<Partial<Record<Decision["what"], Disruption["what"]>>> = {
  stop: "stop",
  restart: "restart",
  recover: "restart",
  move: "move",
  migrate: "migrate",
  demote: "demote",
  fence: "fence",
};

/** The effects of the request itself, without those that would come anyway. */
export function judgeImpact({ decisions, anyway, absence }: Decided, intent: Intent): Impact {
  const known = new Set(anyway.map(keyOf));
  const own = decisions.filter((decision) => !known.has(keyOf(decision)));
  const moved = new Set(
    own.filter(({ resource }) => isIn(intent.moves, resource)).map(({ from }) => from),
  );
  const disruptions = own.flatMap((decision): readonly Disruption[] => {
    const { resource, from, to } = decision;
    const what =
      to !== null && from !== null && to !== from && decision.what === "recover"
        ? "move"
        : DISRUPTIONS[decision.what];
    if (what === undefined || from === null || decision.isBlocked) return [];
    const isLast = what === "stop" && !decisions.some((other) => isElsewhere(other, decision));
    // Resources that belong to a moved one go with it.
    const isLeaving = intent.leaves.has(from) || isIn(intent.moves, resource) || moved.has(from);
    const isAskedFor =
      what !== "fence" &&
      (intent.stopsAll ||
        isIn(intent.stops, resource) ||
        (what === "restart" && isIn(intent.restarts, resource)) ||
        (what !== "restart" && !isLast && isLeaving));
    return [{ what, resource, from, to, isAskedFor, isLast }];
  });
  return { disruptions, absence };
}

function isElsewhere(other: Decision, { resource, from }: Decision): boolean {
  if (other.resource === null || resource === null) return false;
  const isSame = withoutNumber(other.resource) === withoutNumber(resource);
  return isSame && other.to !== null && other.to !== from;
}

function isIn(ids: ReadonlySet<ResourceId>, resource: ResourceId | null): boolean {
  return resource !== null && (ids.has(resource) || ids.has(withoutNumber(resource)));
}

function keyOf({ what, resource, from, to }: Decision): string {
  return [what, resource, from, to].join(" ");
}
