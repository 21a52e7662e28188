import { TWO_OWNERS_MAX_MS } from "../../../agent/core/model/index.ts";
import type { OwnerRecord, ProbeRecord } from "../../lab/watch/index.ts";
import { findOutages } from "../../lab/watch/index.ts";
import type { Protection } from "../protection.ts";

/** When a fault was in effect, and on which host. Instants are monotonic ms. */
export interface Effect {
  readonly fault: string;
  readonly host: string;
  readonly fromAt: number;
  readonly toAt: number;
  readonly leavesHostWell: boolean;
  readonly hidesOwners: boolean;
  readonly suspendsFailover?: boolean;
}

/** What was seen from outside during a sequence. */
export interface Seen {
  readonly fromAt: number;
  readonly toAt: number;
  readonly owners: readonly OwnerRecord[];
  readonly probes: readonly ProbeRecord[];
  readonly effects: readonly Effect[];
  readonly hosts: readonly string[];
  readonly protection: Protection;
  /** Both hold the address on purpose for a while: the server runs on both. */
  readonly hasHandover: boolean;
}

/** Shorter ones are between two samples. */
const TWO_OWNERS_LEAST_MS = 15;
/** An address moves with its connections within this time where the server runs on both hosts. */
const HANDOVER_MOST_MS = 2_600;
/** The loser hears its peer again, and lets go. */
const HEAL_MS = 500;
/**
 * So long may clients wait while a host could serve that nothing has happened to. A witness waits
 * until the lease of the other node has surely ended; a fenced one has to be off.
 */
const OUTAGE_MOST_MS = { nothing: 5_000, fencing: 8_000, witness: 8_000 } as const;
/** A host counts as well so long after its last fault. */
const RECOVERY_MS = 8_000;

/** The rules that were broken, one line each. */
export function findBroken(seen: Seen): readonly string[] {
  return [...findTwoOwners(seen), ...findNeedlessOutages(seen)];
}

/** The times with two owners that nothing excuses, one line each. */
export function findTwoOwners(seen: Seen): string[] {
  const { owners, effects, fromAt, toAt, protection, hasHandover } = seen;
  return owners.flatMap((record, index) => {
    const startAt = Math.max(record.at, fromAt);
    const endAt = Math.min(owners[index + 1]?.at ?? toAt, toAt);
    const ms = Math.round(endAt - startAt);
    if (record.owners.length < 2 || ms < TWO_OWNERS_LEAST_MS) return [];
    const excused = protection === "nothing" ? listExcused(effects) : [];
    const leftMs = msOutside([startAt, endAt], excused);
    if (leftMs < TWO_OWNERS_LEAST_MS || (hasHandover && leftMs <= HANDOVER_MOST_MS)) return [];
    return [`two owners for ${ms} ms at +${since(startAt, fromAt)}`];
  });
}

type Span = readonly [number, number];

/** The times of full cuts, and what the hosts need after each: more while another fault lasts. */
function listExcused(effects: readonly Effect[]): readonly Span[] {
  return effects
    .filter(({ hidesOwners }) => hidesOwners)
    .map(({ fromAt, toAt }) => {
      const isTroubled = effects.some((each) => each.fromAt <= toAt && each.toAt > toAt);
      return [fromAt, toAt + (isTroubled ? TWO_OWNERS_MAX_MS : HEAL_MS)];
    });
}

function msOutside([fromAt, toAt]: Span, spans: readonly Span[]): number {
  let [at, outsideMs] = [fromAt, 0];
  for (const [begin, end] of spans.toSorted(([a], [b]) => a - b)) {
    outsideMs += Math.max(0, Math.min(begin, toAt) - at);
    at = Math.max(at, end);
  }
  return outsideMs + Math.max(0, toAt - at);
}

function findNeedlessOutages(seen: Seen): string[] {
  const { probes, effects, hosts, fromAt, toAt, protection } = seen;
  return findOutages(probes, fromAt).flatMap(({ lastGoodAt, recoveredAt = toAt }) => {
    const ms = Math.round(recoveredAt - lastGoodAt);
    const well = hosts.filter(
      (host) =>
        !effects.some(
          (each) =>
            (each.host === host || each.suspendsFailover === true) &&
            !each.leavesHostWell &&
            each.fromAt <= recoveredAt &&
            each.toAt + RECOVERY_MS >= lastGoodAt,
        ),
    );
    if (ms <= OUTAGE_MOST_MS[protection] || well.length === 0) return [];
    return [`no service for ${ms} ms at +${since(lastGoodAt, fromAt)}, though ${well[0]} was well`];
  });
}

function since(at: number, fromAt: number): string {
  return `${((at - fromAt) / 1000).toFixed(1)} s`;
}
