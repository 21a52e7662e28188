/**
 * Servers that are left to wait for their disk, or for file descriptors or memory, and the
 * addresses that go to the other copy meanwhile (docs/develop/watch-and-rating.md#a-hanging-disk).
 */

import { earliest, type Instant } from "../../../../base/index.ts";
import { findWhole, resourcesNamedIn } from "../../configuration/index.ts";
import { type Cib, type Constraint, type ResourceId, withContents } from "../../model/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { historyOf, latestResultOf } from "./active.ts";
import { cloneOf, isForEveryNode } from "./effective-values.ts";
import { isWell } from "./hanging-copies.ts";
import { hasPeer } from "./ring-members.ts";

/**
 * Time for which the other copy must have worked before clients are sent there. Disks on one
 * storage system return together, and a move would cut the connections that have waited.
 */
const WELL_FOR_MS = 2000;

/** A server on one of the nodes. */
export interface DiskWait {
  readonly resource: ResourceId;
  readonly isHere: boolean;
}

/** The servers that wait, on this node and on a peer that is a member. */
export function listDiskWaits(state: AgentState): readonly DiskWait[] {
  return (hasPeer(state) ? [true, false] : [true]).flatMap((isHere) => {
    const history = historyOf(state, isHere);
    return history.resources
      .filter(({ records }) => records.some(({ waitsForDisk }) => waitsForDisk))
      .filter(({ resource }) => latestResultOf(history, resource)?.waitsForDisk)
      .map(({ resource }) => ({ resource, isHere }));
  });
}

/**
 * The servers that leave connections waiting, on a host that lacks the means to check them. A
 * restart could not even find their processes.
 */
export function listStarved(state: AgentState): readonly DiskWait[] {
  return state.slowServers
    .filter(({ isHere, isConfirmed }) => isConfirmed && (isHere || hasPeer(state)))
    .filter(({ resource, isHere }) => latestResultOf(historyOf(state, isHere), resource)?.wasShort)
    .map(({ resource, isHere }) => ({ resource, isHere }));
}

/**
 * The resources that have to leave these copies, because the other copy works. They are moved by a
 * ban, because the constraint that `resource move` leaves behind would outweigh a preference.
 */
export function listLeaving(
  state: AgentState,
  waits: readonly DiskWait[],
  now: Instant,
): readonly DiskWait[] {
  return waits
    .filter((wait) => now >= (leavesAt(state, wait) ?? now + 1))
    .flatMap(({ resource, isHere }) =>
      listColocated(state.cib, resource).map((id) => ({ resource: id, isHere })),
    );
}

/** The next time at which that list grows without an event; null: never. */
export function nextLeavingAt(state: AgentState, now: Instant): Instant | null {
  const times = [...listDiskWaits(state), ...listStarved(state)].map((wait) =>
    leavesAt(state, wait),
  );
  return earliest(times.filter((at) => at !== null && at > now));
}

function leavesAt(state: AgentState, { resource, isHere }: DiskWait): Instant | null {
  const other = historyOf(state, !isHere);
  const isBetter = hasPeer(state) && isForEveryNode(state.cib, resource) && isWell(other, resource);
  const isSlow = state.slowServers.some(
    (one) => one.resource === resource && one.isHere !== isHere,
  );
  const latest = isBetter && !isSlow ? latestResultOf(other, resource) : null;
  return latest === null || latest.wasShort ? null : latest.changedAt + WELL_FOR_MS;
}

/** The resources that have to be beside a copy. Clones stay, because they run on both nodes. */
function listColocated(cib: Cib, copy: ResourceId): readonly ResourceId[] {
  const clone = cloneOf(cib, copy)?.clone;
  const ids = clone === undefined ? [] : withContents(clone).map(({ id }) => id);
  const wholes = cib.constraints
    .flatMap((one) => listFollowers(one, ids))
    .flatMap((id) => findWhole(cib, id) ?? []);
  return [...new Set(wholes.filter(({ kind }) => kind !== "clone").map(({ id }) => id))];
}

function listFollowers(one: Constraint, ids: readonly ResourceId[]): readonly ResourceId[] {
  if ((one.kind !== "colocation" && one.kind !== "colocationSets") || one.score <= 0) return [];
  const named = resourcesNamedIn(one);
  return named.some((id) => ids.includes(id)) ? named : [];
}
