/** The agent's small records in the state folder and in the run folder. */
import {
  type ClusterEvent,
  COUNT,
  choice,
  FLAG,
  INTEGER,
  list,
  mapOf,
  NUMBER,
  nullable,
  type OwnershipRecord,
  object,
  optional,
  type PeerExemptions,
  type Shape,
  type StoredPromises,
  TEXT,
  VALUES,
} from "../agent/core/model/index.ts";
import { asObject } from "../base/index.ts";
import { type Opened, openChecked, TEXTS, upgraded, WORD } from "./opened.ts";

const RINGS = object({ seq: INTEGER, leftRing: optional(INTEGER) });

/** The content of `ring-seq.json`. */
export function openRingNumber(file: string, stored: unknown) {
  return openChecked(file, stored, RINGS);
}

const PROMISES = object({ isGiven: FLAG, isHeld: FLAG });

/** The content of `witness-promises.json`. */
export function openPromises(file: string, stored: unknown): Opened<StoredPromises> {
  return openChecked(file, stored, PROMISES);
}

const ADDRESSES = mapOf(TEXTS);

/** `witness-addresses.json`: the addresses of each name. */
export function openWitnessAddresses(file: string, stored: unknown) {
  return openChecked(file, stored, ADDRESSES);
}

const ANY: Shape = { form: "json" };

/** The content of `left-on-peer.json`: ids, and since 0.6.0 perhaps a last entry about fencing. */
export function openLeftOnPeer(file: string, stored: unknown): Opened<PeerExemptions> {
  return upgraded(openChecked(file, stored, list(ANY)), (entries) => {
    const { fencing } = asObject(entries.at(-1));
    return {
      ids: entries.filter((one) => typeof one === "string"),
      fencing: fencing === "backed" || fencing === "alone" ? fencing : "off",
    };
  });
}

/** `unmanaged.json`: the resources that both hosts know to be unmanaged. */
export function openUnmanaged(file: string, stored: unknown) {
  return openChecked(file, stored, nullable(TEXTS));
}

const EVENT = object({
  ...{ id: TEXT, node: TEXT, code: WORD, atWallMs: NUMBER, atMonotonicMs: NUMBER },
  fields: VALUES,
});

/** One line of the journal. */
export function openEvent(file: string, stored: unknown): Opened<ClusterEvent> {
  return upgraded(openChecked(file, stored, EVENT), withCheck);
}

/** Up to 0.10.0 only its words tell that a warning is about files that a server has not read. */
function withCheck(event: ClusterEvent): ClusterEvent {
  const { code, fields } = event;
  if (code !== "readinessWarned" || "resource" in fields) return event;
  const [, resource] = /^(\S+): has not read /.exec(fields["problem"] ?? "") ?? [];
  if (resource === undefined) return event;
  return { ...event, fields: { ...fields, resource, check: "files-unread" } };
}

/** Changes only if the last release would misread `ownership.json`. */
export const OWNERSHIP_FORMAT = 1;

const PLACE = object({ name: TEXT, address: TEXT, ip: TEXT, nic: TEXT });
const OWNERSHIP = object({
  format: COUNT,
  addresses: list(object({ place: PLACE, state: choice(["held", "unknown"]) })),
  unmanaged: TEXTS,
  serverPorts: list(COUNT),
  keeping: choice(["never", "whileHeard", "whileApart", "always"]),
  right: optional(
    object({ reason: WORD, limit: nullable(object({ renewsUntil: NUMBER, removesAt: NUMBER })) }),
  ),
  restoring: optional(object({ restorable: TEXTS, cloned: TEXTS, missing: list(ANY) })),
});

/** `ownership.json`. It has no `right` up to 0.5.0, and no `restoring` up to 0.4.0. */
export function openOwnership(
  file: string,
  stored: unknown,
): Opened<OwnershipRecord & { readonly serverPorts: readonly number[] }> {
  return upgraded(openChecked(file, stored, OWNERSHIP, OWNERSHIP_FORMAT), (old) => {
    // Those releases allowed any address on the loopback interface to be on both hosts.
    const cloned = old.addresses.flatMap(({ place }) => (place.nic === "lo" ? place.address : []));
    const restoring = { restorable: [], cloned, missing: [] };
    const flags = { isPeerFenced: false, isBound: false, wasRestored: false };
    return { right: toRight(old.keeping), restoring: { ...restoring, ...flags }, ...Object(old) };
  });
}

/** `keeping` says when a right ends, but not why it was given. No agent inherits these reasons. */
function toRight(keeping: OwnershipRecord["keeping"]): OwnershipRecord["right"] {
  if (keeping === "whileApart") return { reason: "peerOff", limit: null };
  if (keeping === "always") return { reason: "noWitness", limit: null };
  return { reason: "none", limit: { renewsUntil: 0, removesAt: 0 } };
}
