import assert from "node:assert/strict";
import {
  createMessageCodec,
  createTokenCodec,
  type PacketKind,
} from "../../../agent/wire/index.ts";
import { type Damage, DamagedPackets, type Target } from "./damaged-packets.ts";

const TARGET: Target = { authkeyHex: "ab".repeat(32), clusterName: "web" };
const RECEIVER = { incarnation: "00000000000000b2", nodeId: 2 };
/** A good packet comes after so many: none of them may have spoiled it for those that follow. */
const GOOD_EVERY = 100;

/** How many datagrams of each damage came, and how many of them were taken. */
export type Tally = Map<Damage, { sent: number; opened: number }>;

/**
 * Gives so many datagrams to the codec of one kind. Throws when one of them ends it, when a bad
 * seal is taken for a good one, or when a good packet is refused afterwards.
 */
export function openDamaged(
  kind: PacketKind,
  { seed, count }: { readonly seed: number; readonly count: number },
): Tally {
  const packets = new DamagedPackets(seed, kind, TARGET);
  const secret = { ...TARGET, otherAuthkeyHex: null };
  const codec =
    kind === "token" ? createTokenCodec(secret, RECEIVER) : createMessageCodec(secret, RECEIVER);
  const tally: Tally = new Map();
  assert.equal(codec.open(packets.good()).kind, "opened");
  for (let index = 1; index <= count; index++) {
    const { damage, bytes } = packets.next();
    const isOpened = codec.open(bytes).kind === "opened";
    const sums = tally.get(damage) ?? { sent: 0, opened: 0 };
    tally.set(damage, { sent: sums.sent + 1, opened: sums.opened + (isOpened ? 1 : 0) });
    assert.ok(
      !isOpened || damage === "strangeBody",
      `${damage} was opened: ${bytes.toString("hex")}`,
    );
    if (index % GOOD_EVERY === 0) assert.equal(codec.open(packets.good()).kind, "opened");
  }
  return tally;
}
