/** The ownership record of the guard: what it leaves to its successor, and how that goes on. */
import type { Instant } from "../../../base/index.ts";
import { isInheritedRight, type OwnershipRecord } from "../model/index.ts";
import { adoptRight, describeKeeping } from "./gate.ts";
import {
  type Guard,
  type GuardEffect,
  type GuardStep,
  type Holding,
  isKept,
  listMissing,
  withCustody,
} from "./guard.ts";
import { withdrawUndertaking } from "./restore-addresses.ts";
import { leaseOf, put, releasePlaces } from "./take-turns.ts";

/** What the next guard of this host has to know. */
export function recordOf(state: Guard): OwnershipRecord {
  const { holdings, ahead, custody, owning } = state;
  const addresses = holdings
    .filter(({ place }) => !isKept(state, place))
    .map(({ place, lease, turns }): OwnershipRecord["addresses"][number] => {
      const last = turns.at(-1);
      const request = last?.kind === "add" ? last.asked.request : lease?.request;
      const isWanted = last?.kind !== "remove" && ahead.every(({ name }) => name !== place.name);
      // The next agent would not know of the handover, and could get a lease beside the peer's.
      const isDoubted = owning.doubted?.includes(place.address) === true;
      return request !== undefined && isWanted && !isDoubted
        ? { place, state: "held", request }
        : { place, state: "unknown" };
    });
  const { isPeerOlder, restorable, cloned, isPeerFenced, wasRestored, decision } = custody;
  const missing = custody.phase.name === "attended" ? [] : listMissing(state);
  const isBound = custody.undertaking !== null;
  return {
    addresses,
    unmanaged: state.kept,
    keeping: describeKeeping(state),
    right: state.gate.granted,
    isPeerOlder,
    tookOver: owning.tookOver === true,
    ...(typeof owning.tookOver === "string" && { unheard: owning.tookOver }),
    restoring: { restorable, cloned, isPeerFenced, wasRestored, missing, isBound },
    decision,
  };
}

/** Goes on where the previous guard ended. An address is renewed only if the kernel shows it. */
export function adopt(state: Guard, record: OwnershipRecord, now: Instant): GuardStep {
  const { addresses, keeping, isPeerOlder, tookOver, unheard } = record;
  const held = addresses.flatMap((one): readonly Holding[] => {
    if (one.state !== "held") return [];
    // Like a lease without an end, it is looked up before its first renewal.
    const lease = { ...leaseOf(one.request, now), isEndless: true, renewAfter: now };
    return [{ place: one.place, lease, left: null, turns: [], taskId: null }];
  });
  const adopted = held.map(({ place }) => place);
  const owning = { ...state.owning, tookOver: adopted.length > 0 && (unheard ?? tookOver) };
  const next = withCustody(
    { ...adoptRestoring(adoptRight(state, record, now), record, now), owning },
    { mayKeep: keeping !== "never", isPeerOlder, adopted },
  );
  const unknown = addresses.filter((one) => one.state !== "held").map(({ place }) => place);
  const left = unknown.map((place): Holding => {
    return { place, lease: null, left: { prefixLength: null }, turns: [], taskId: null };
  });
  const removed = releasePlaces([...held, ...left].reduce(put, next), unknown, null);
  if (adopted.length === 0) return removed;
  const report = { kind: "adopted", places: adopted.map(({ name }) => name) } as const;
  const told: GuardEffect[] = [{ kind: "report", report }];
  const right = next.gate.granted.reason;
  if (isInheritedRight(right))
    told.push({ kind: "report", report: { kind: "rightInherited", right } });
  if (unheard !== undefined)
    told.push({ kind: "report", report: { kind: "unheardInherited", rank: unheard } });
  if (next.custody.wasRestored) told.push({ kind: "report", report: { kind: "rightsLost" } });
  return { ...removed, effects: [...told, ...removed.effects] };
}

/** Agents that crash in a loop replace the guard each time, and must not end a restoration. */
function adoptRestoring(state: Guard, record: OwnershipRecord, now: Instant): Guard {
  if (record.restoring === undefined) {
    // Release 0.4.0 took every address on `lo` for one that both hosts may have.
    const onLo = record.addresses.filter(({ place }) => place.nic === "lo");
    return withCustody(state, { cloned: onLo.map(({ place }) => place.address) });
  }
  const { restorable, cloned, isPeerFenced, wasRestored, missing, isBound } = record.restoring;
  const held = record.addresses.flatMap((one) =>
    one.state === "held" ? { place: one.place, request: one.request } : [],
  );
  const assigned = [...held, ...missing];
  const next = withCustody(state, { restorable, cloned, isPeerFenced, wasRestored, assigned });
  return isBound ? withdrawUndertaking(next, now) : next;
}
