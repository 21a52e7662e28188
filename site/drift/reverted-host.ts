/**
 * Notices a peer that has gone back in time, as after a snapshot. Its files then look like edits to
 * this host, whose common state is too new. The peer's own record is the one that both still share.
 *
 * Each host adds a mark to a list whenever its manifest changes, and remembers the last mark of the
 * peer that it has compared with. A peer that no longer has this mark has lost part of its past.
 */
import { join } from "node:path";
import { openMarks, openPeerMark } from "../../migrations/index.ts";
import { readStoredList } from "../inventory/adopted-roots.ts";
import { readStored, siteFolder, writeStored } from "./site-store.ts";

const MARKS_MAX = 16;
const [OWN_FILE, PEER_FILE] = ["marks", "peer-mark"];

/** How far a host has got. */
export interface HostHistory {
  /** Rising numbers. */
  readonly marks: readonly number[];
  /** Its revision in force; 0: none. */
  readonly inForce: number;
}

/** `seen`: the peer's last mark that this host has compared with, and this host's revision. */
export function isReverted(
  { marks, inForce }: HostHistory,
  seen: { readonly mark: number; readonly inForce: number },
): boolean {
  // A mark that is older than all may have been dropped from the list.
  const hasLostMark = !marks.includes(seen.mark) && marks.some((one) => one < seen.mark);
  return hasLostMark || (inForce !== 0 && inForce < seen.inForce);
}

export function readMarks(stateFolder: string, resource: string): readonly number[] {
  return readStored(join(siteFolder(stateFolder, resource), OWN_FILE), openMarks)?.marks ?? [];
}

/** Gives the marks, with a new one if the manifest has changed. */
export function markManifest(folder: string, digest: string): readonly number[] {
  const stored = readStored(join(folder, OWN_FILE), openMarks);
  if (stored?.digest === digest) return stored.marks;
  // The clock keeps a reverted host from making the marks again that it has lost.
  const next = Math.max(Date.now(), (stored?.marks.at(-1) ?? 0) + 1);
  const marks = [...(stored?.marks ?? []), next].slice(-MARKS_MAX);
  writeStored(join(folder, OWN_FILE), { digest, marks });
  return marks;
}

/** 0: none is known. */
export function readPeerMark(stateFolder: string, resource: string): number {
  return readStored(join(siteFolder(stateFolder, resource), PEER_FILE), openPeerMark) ?? 0;
}

export function writePeerMark(folder: string, mark: number): void {
  const path = join(folder, PEER_FILE);
  if (readStored(path, openPeerMark) !== mark) writeStored(path, mark);
}

export function readInForce(stateFolder: string, resource: string): number {
  return readStoredList(stateFolder, resource)?.inForce ?? 0;
}
