/**
 * The agent's side of ending a split brain. If both hosts hold an address, the guard that loses the
 * tie-break cedes it: it removes the address, and reports that. The agent then stops the resources
 * that belong to the address.
 */

import { type Instant, isSameAddress } from "../../../../base/index.ts";
import { noteElsewhere } from "../../arbitration/index.ts";
import type { HeartbeatReport, ResourceId } from "../../model/index.ts";
import { planOperationOn } from "../../scheduler/index.ts";
import { giveUpResources } from "../operations/drop-resources.ts";
import { beginOperation } from "../operations/local-operations.ts";
import { listUnmanaged } from "../queries/ask-scheduler.ts";
import { viewOf } from "../queries/effective-values.ts";
import { listActiveExclusive, listUnreleased, listUnreleasedIds } from "../queries/ownership.ts";
import { countVotes, hasPeer, isMeetingOver } from "../queries/ring-members.ts";
import { listProbeTargets } from "../queries/takeover-evidence.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { inTurn, log, perform, withoutEffects } from "../updates/effects.ts";
import { listOwnResources } from "./peer-lost.ts";

/**
 * Handles the guard's report on a split brain. Newly ceded addresses are stopped. Addresses that
 * stayed here are announced again, because clients may have followed the peer.
 */
export function acceptOwners(
  state: AgentState,
  report: HeartbeatReport & { readonly kind: "ownersChanged" },
  now: Instant,
): AgentStep {
  const ids = listAddressesAt(state, report.ceded);
  const fresh = listUnreleasedIds(state, "local").filter((id) => ids.includes(id));
  const ceded = [...new Set([...state.ceded.map(({ resource }) => resource), ...ids])].map(
    (resource) => ({ resource, isHeard: ids.includes(resource) }),
  );
  const stayed = listAddressesAt(
    state,
    report.stayed.map((ip) => ({ ip })),
  );
  const again = { kind: "announceAgain", resources: stayed } as const;
  const leftToPeer = ids.length === 0 ? [] : state.leftToPeer;
  return inTurn({ ...state, ceded, leftToPeer }, [
    (next) => (stayed.length === 0 ? withoutEffects(next) : perform(next, again)),
    (next) => (fresh.length === 0 ? withoutEffects(next) : cede(next, fresh, now)),
  ]);
}

/**
 * Forgets the ceded addresses that the peer no longer holds, so that they can be taken over like
 * any other. No plan would start an unmanaged address, so that is started here. Otherwise the end
 * of a split brain could leave it on neither host.
 */
export function takeBackCeded(state: AgentState, now: Instant): AgentStep {
  const free = state.ceded.filter(({ isHeard }) => !isHeard).map(({ resource }) => resource);
  if (free.length === 0 || state.isDropping || !isMeetingOver(state)) return withoutEffects(state);
  const unmanaged = countVotes(state, now).isQuorate ? listUnmanaged(state, now) : new Set();
  const there = hasPeer(state) ? listUnreleasedIds(state, "peer") : [];
  const active = [...listUnreleasedIds(state, "local"), ...there];
  const starts = free
    .filter((id) => unmanaged.has(id) && !active.includes(id))
    .flatMap((id) => planOperationOn(viewOf(state, now), id, "start") ?? []);
  return inTurn(
    { ...state, ceded: state.ceded.filter(({ isHeard }) => isHeard) },
    starts.map(
      (order) => (next: AgentState) => beginOperation(next, order, { kind: "former" }, now),
    ),
  );
}

/**
 * Lists the resources here that must not run on both nodes, without the unmanaged ones. Those are
 * never given up, because neither node would start them again.
 */
export function listManagedExclusive(state: AgentState, now: Instant): readonly ResourceId[] {
  const unmanaged = listUnmanaged(state, now);
  return listActiveExclusive(state).filter((id) => !unmanaged.has(id));
}

function listAddressesAt(
  { ownership }: AgentState,
  places: readonly { readonly ip: string; readonly nic?: string }[],
): readonly ResourceId[] {
  return ownership.local
    .filter(
      ({ ip: own, nic: ownNic }) =>
        own !== null &&
        places.some(({ ip, nic = ownNic }) => isSameAddress(own, ip) && (ownNic ?? nic) === nic),
    )
    .map(({ resource }) => resource);
}

/**
 * Stops the ceded addresses. A node that is alone and loses its last address stops its other
 * exclusive resources too. In all other cases the next plan stops what depends on the addresses.
 */
function cede(state: AgentState, resources: readonly ResourceId[], now: Instant): AgentStep {
  if (hasPeer(state)) return giveUpResources(state, resources, now);
  const hasMore = listUnreleased(state, "local").some(
    ({ ip, resource }) => ip !== null && !resources.includes(resource),
  );
  const given = [...new Set([...resources, ...(hasMore ? [] : listManagedExclusive(state, now))])];
  const without = (ids: readonly ResourceId[]) => ids.filter((id) => !given.includes(id));
  const { started, promoted } = listOwnResources(state);
  const ownAtLoss = { started: without(started), promoted: without(promoted) };
  const arbitration = noteElsewhere(state.arbitration, listProbeTargets(state, now), now);
  const fields = { peer: state.identity.peer.name, resources: given.join(" ") };
  const leftToPeer = [...new Set([...state.leftToPeer, ...given])];
  return inTurn({ ...state, ownAtLoss, arbitration, leftToPeer }, [
    (next) => perform(next, log("warning", "resourcesCeded", fields)),
    (next) => giveUpResources(next, given, now),
  ]);
}
