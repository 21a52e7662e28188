import type { ProtocolVersions, RefusedPackets } from "../../model/index.ts";
import type { Identity } from "../state/identity.ts";

/**
 * A peer of another release sends several tokens a second. A single header may be forged or
 * damaged, so fewer packets than this prove nothing.
 */
const PACKETS_MIN = 3;

/**
 * Finds the protocol versions of the peer by the number and address of its packets; null: not
 * known.
 */
export function findPeerVersions(
  { peer }: Identity,
  refused: readonly RefusedPackets[],
): ProtocolVersions | null {
  const found = refused.find(
    ({ cause, from, count }) =>
      cause === "wrongVersion" && peer.addresses.includes(from) && count >= PACKETS_MIN,
  );
  return found?.versions ?? null;
}

/** Says which of the two nodes is the older one, and what to do; for the log and for status. */
export function describeVersions(
  { local, peer, release }: Identity,
  { theirs, ours }: { readonly theirs: ProtocolVersions; readonly ours: ProtocolVersions },
): string {
  const isOlderHere = theirs.oldest > ours.newest;
  const [older, newer] = isOlderHere ? [local.name, peer.name] : [peer.name, local.name];
  return (
    `${peer.name} speaks protocol ${renderVersions(theirs)}, this node (release ${release}) ` +
    `${renderVersions(ours)}: they cannot form a cluster; update lb-cluster on ${older} to the ` +
    `release of ${newer}`
  );
}

/** As people write them: one number, or both ends. */
export function renderVersions({ oldest, newest }: ProtocolVersions): string {
  return oldest === newest ? `${oldest}` : `${oldest} to ${newest}`;
}
