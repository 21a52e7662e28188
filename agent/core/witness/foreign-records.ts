/**
 * Detects records that neither node has written. A clone of a host has the name and credentials of
 * the original, so its records differ only in `life`: the random id, or incarnation, of the
 * writer's heartbeat process (docs/develop/ownership.md#a-copy-of-a-host-is-not-the-host).
 */
import { type Instant, isSameContent } from "../../../base/index.ts";
import type { WitnessRecord, WitnessRecords } from "../model/index.ts";
import type { Witness, WitnessFacts } from "./witness.ts";

/** A foreign write is remembered for this long. A running clone writes every few seconds. */
const REMEMBERED_MS = 60_000;
/** A single foreign write proves nothing, because it may be a late write of an earlier agent. */
const WRITES_NEEDED = 2;

/** Returns the times of the most recent foreign writes, including one that `records` shows. */
export function noteForeignWrites(
  { records: known, open, separation, foreignWritesAt = [] }: Witness,
  records: WitnessRecords,
  now: Instant,
): readonly Instant[] {
  // During a split the peer may have restarted, so an unknown incarnation is no evidence.
  const lives = separation === null ? open?.lives : undefined;
  const isForeign = (side: keyof WitnessRecords): boolean => {
    const record = records[side];
    if (lives === undefined || known === null || record === null) return false;
    return !lives.includes(record.life) && !isSameContent(record, known[side]);
  };
  const recent = foreignWritesAt.filter((at) => now - at < REMEMBERED_MS);
  return isForeign("own") || isForeign("peer") ? [...recent, now].slice(-WRITES_NEEDED) : recent;
}

/** True if a third agent has been writing the records of this pair. */
export function hasForeignWriter({ foreignWritesAt = [] }: Witness): boolean {
  return foreignWritesAt.length >= WRITES_NEEDED;
}

/**
 * True if `record` shows a victory in the peer's name that the real peer cannot have won. The
 * record is from another incarnation, and the peer has written its own record as a member of the
 * current ring. A real victory would have replaced both records.
 */
export function isForeignVictory(
  record: WitnessRecord,
  { records }: Witness,
  { peerLife, ringSeq }: WitnessFacts,
): boolean {
  const peer = records?.peer ?? null;
  if (peer === null || record.life === peerLife) return false;
  return peer.life === peerLife && peer.ring === ringSeq;
}
