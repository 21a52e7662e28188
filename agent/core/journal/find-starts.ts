/** Since when each resource has been active, which the history forgets with its agent. */
import type { ClusterEvent, NodeName } from "../model/index.ts";
import { numberOf, readState } from "./read-facts.ts";

/** Operations that make a resource active where it is. */
const STARTS = ["start", "promote", "migrate_from"];

/** The start of a resource that has been active ever since. */
export interface ResourceStart {
  readonly resource: string;
  readonly node: NodeName;
  readonly atWallMs: number;
}

/** Applies events, oldest first, to the known starts. The last ones may be applied again. */
export function findStarts(known: readonly ResourceStart[], events: readonly ClusterEvent[]) {
  const starts = new Map(known.map((one) => [`${one.node} ${one.resource}`, one]));
  for (const event of events) {
    const { code, node, atWallMs } = event;
    if (code === "agentStarted") {
      // What runs after a boot was started by somebody else.
      const bootedAtMs = atWallMs - numberOf(event, "bootedMsAgo");
      const hasBoot = bootedAtMs < atWallMs;
      for (const [key, one] of starts)
        if (hasBoot && one.node === node && one.atWallMs < bootedAtMs) starts.delete(key);
    }
    const end = readState(event);
    if (end === null) continue;
    const { resource, operation, isActive } = end;
    const key = `${node} ${resource}`;
    const isGone = operation === "stop" || event.fields["outcome"] === "exited 7";
    if (isActive && STARTS.includes(operation)) starts.set(key, { resource, node, atWallMs });
    else if (isGone && code !== "operationRepaired") starts.delete(key);
  }
  return [...starts.values()];
}
