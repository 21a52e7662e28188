/** Datagrams as strangers, broken links and other releases send them, all from one seed. */
import { randomBytes } from "node:crypto";
import type { MessagePacket, Token } from "../../../agent/core/model/index.ts";
import {
  BODY_BYTES_MAX,
  createMessageCodec,
  createSealer,
  createTokenCodec,
  encodeMessage,
  encodeToken,
  PACKET_BYTES_MAX,
  type PacketKind,
} from "../../../agent/wire/index.ts";
import { Dice } from "../../sim/dice.ts";

/** The key and the name of the cluster that the datagrams are aimed at. */
export interface Target {
  readonly authkeyHex: string;
  readonly clusterName: string;
}

/** What happened to a datagram on its way, or who made it. */
export const DAMAGES = [
  "noise",
  "cut",
  "flipped",
  "longer",
  "repeated",
  "forgedHeader",
  "otherKey",
  "otherCluster",
  "strangeBody",
] as const;

/** One of them. */
export type Damage = (typeof DAMAGES)[number];

/** One datagram; only a `strangeBody` has a good seal, and may have become a packet again. */
export interface DamagedPacket {
  readonly damage: Damage;
  readonly bytes: Buffer;
}

const SENDER = { incarnation: "00000000000000a1", nodeId: 1 };
const RING = { representative: 1, seq: 3 };
const TOKEN: Token = {
  from: 1,
  link: 0,
  incarnation: SENDER.incarnation,
  sequence: 9,
  echoes: [{ incarnation: "00000000000000b2", sequence: 7, agoMs: 33 }],
  ring: RING,
  memberIds: [1, 2],
  hasWithdrawn: false,
  claims: false,
  proposal: null,
  facts: {
    state: "member",
    configHash: "0123456789abcd",
    cibVersion: { adminEpoch: 1, epoch: 2, numUpdates: 3 },
    holds: ["192.0.2.1"],
    release: "0.9.0",
    stance: "idle",
  },
};
const MESSAGE: MessagePacket = {
  ring: RING,
  fromIncarnation: SENDER.incarnation,
  toIncarnation: "00000000000000b2",
  sequence: 4,
  ack: 2,
  ackMask: 1,
  fragmentIndex: 0,
  fragmentCount: 1,
  bytes: Buffer.from("one line of a message"),
};

/** Makes datagrams of one kind without end. */
export class DamagedPackets {
  readonly #dice: Dice;
  readonly #seal: () => Uint8Array;
  readonly #sealOtherKey: () => Uint8Array;
  readonly #sealOtherCluster: () => Uint8Array;
  readonly #sealBody: (body: Uint8Array) => Uint8Array;
  readonly #body: Uint8Array;
  #former: Buffer;

  constructor(seed: number, kind: PacketKind, target: Target) {
    this.#dice = new Dice(seed, `packets ${kind}`);
    this.#seal = sealerOf(kind, target);
    this.#sealOtherKey = sealerOf(kind, { ...target, authkeyHex: "cd".repeat(32) });
    this.#sealOtherCluster = sealerOf(kind, { ...target, clusterName: "another" });
    // A sealer of its own has an incarnation of its own: no nonce is ever used twice.
    const sealer = createSealer(
      { ...target, otherAuthkeyHex: null, packetKind: kind },
      { ...SENDER, incarnation: "00000000000000a3" },
    );
    this.#sealBody = (body) => sealer(0, body);
    this.#body = kind === "token" ? encodeToken(TOKEN) : encodeMessage(MESSAGE);
    this.#former = Buffer.from(this.#seal());
  }

  /** A packet as it should come. */
  good(): Buffer {
    this.#former = Buffer.from(this.#seal());
    return this.#former;
  }

  next(): DamagedPacket {
    const damage = this.#dice.pick(DAMAGES);
    return { damage, bytes: this.#damaged(damage) };
  }

  #damaged(damage: Damage): Buffer {
    const dice = this.#dice;
    switch (damage) {
      case "noise":
        return randomBytes(dice.below(PACKET_BYTES_MAX + 100));
      case "cut": {
        const whole = Buffer.from(this.#seal());
        return whole.subarray(0, dice.below(whole.length));
      }
      case "flipped":
        return this.#flip(Buffer.from(this.#seal()));
      case "longer":
        return Buffer.concat([this.#seal(), randomBytes(1 + dice.below(64))]);
      case "repeated":
        return this.#former;
      case "forgedHeader": {
        const forged = Buffer.from(this.#seal());
        for (let at = 2; at < 8; at++) forged[at] = dice.below(4);
        randomBytes(16).copy(forged, 16);
        return forged;
      }
      case "otherKey":
        return Buffer.from(this.#sealOtherKey());
      case "otherCluster":
        return Buffer.from(this.#sealOtherCluster());
      case "strangeBody": {
        const body = this.#flip(Buffer.from(this.#body));
        const more = dice.happens(200) ? randomBytes(dice.below(BODY_BYTES_MAX - body.length)) : [];
        return Buffer.from(this.#sealBody(Buffer.concat([body, Buffer.from(more)])));
      }
    }
  }

  /** One bit in each of some neighbouring bytes, so that no flip undoes another one. */
  #flip(bytes: Buffer): Buffer {
    const first = this.#dice.below(bytes.length);
    for (let left = this.#dice.between(1, 4); left > 0; left--) {
      const at = (first + left) % bytes.length;
      bytes[at] = (bytes[at] ?? 0) ^ (1 << this.#dice.below(8));
    }
    return bytes;
  }
}

function sealerOf(kind: PacketKind, target: Target): () => Uint8Array {
  const secret = { ...target, otherAuthkeyHex: null };
  if (kind === "message") {
    const codec = createMessageCodec(secret, SENDER);
    return () => codec.seal(0, MESSAGE);
  }
  const codec = createTokenCodec(secret, SENDER);
  return () => codec.seal(TOKEN);
}
