/**
 * Notices records that neither node has written. A copy of a host has the keys of the original, and
 * differs from it only in `life` (docs/decisions/0076).
 */
import { type Instant, isSameContent } from "../../../base/index.ts";
import type { WitnessRecord, WitnessRecords } from "../model/index.ts";
import type { Witness, WitnessFacts } from "./witness.ts";

/** A foreign write counts for this long, in milliseconds. A copy writes every few seconds. */
const REMEMBERED_MS = 60_000;
/** One is no proof: a write of an earlier agent may arrive after the nodes have met. */
const WRITES_NEEDED = 2;

/** The latest times at which an answer showed a foreign write, this answer included. */
export function noteForeignWrites(
  { records: known, open, separation, foreignWritesAt = [] }: Witness,
  records: WitnessRecords,
  now: Instant,
): readonly Instant[] {
  const lives = separation === null ? open?.lives : undefined;
  const isForeign = (side: keyof WitnessRecords): boolean => {
    const record = records[side];
    if (lives === undefined || known === null || record === null) return false;
    return !lives.includes(record.life) && !isSameContent(record, known[side]);
  };
  const recent = foreignWritesAt.filter((at) => now - at < REMEMBERED_MS);
  return isForeign("own") || isForeign("peer") ? [...recent, now].slice(-WRITES_NEEDED) : recent;
}

/** True when a third agent has been writing the records of this pair. */
export function hasForeignWriter({ foreignWritesAt = [] }: Witness): boolean {
  return foreignWritesAt.length >= WRITES_NEEDED;
}

/**
 * True when the peer has not written this record, although it has the peer's name. A victory
 * replaces both records, so the peer has written its own since, and as a member of this ring.
 */
export function isRefuted(
  record: WitnessRecord,
  { records }: Witness,
  { peerLife, ringSeq }: WitnessFacts,
): boolean {
  const peer = records?.peer ?? null;
  if (peer === null || record.life === peerLife) return false;
  return peer.life === peerLife && peer.ring === ringSeq;
}
