/** The effects of a step as marks: a few words for people, and a digest of the whole effect. */
import { canonicalJson, digestText } from "../../base/index.ts";
import type { AgentEffect } from "../core/model/index.ts";

/** Long enough to detect a difference, because collisions can only be accidental. */
const DIGEST_CHARACTERS = 8;

/** The bytes of a packet as they may be written, without secrets. */
export type ShowBytes = (bytes: Uint8Array) => Uint8Array;

/** One effect without its secrets: `run web start 1a2b3c4d`. */
export function markEffect(effect: AgentEffect, showBytes: ShowBytes): string {
  return `${nameEffect(effect)} ${digestText(textOf(effect, showBytes)).slice(-DIGEST_CHARACTERS)}`;
}

/** The mark without its digest, for people. */
export function wordsOf(mark: string): string {
  return mark.slice(0, -DIGEST_CHARACTERS - 1);
}

function textOf(effect: AgentEffect, showBytes: ShowBytes): string {
  if (effect.kind !== "sendPacket") return canonicalJson(effect);
  const { bytes, ...header } = effect.packet;
  return `${canonicalJson(header)}${String.fromCharCode(...showBytes(bytes))}`;
}

function nameEffect(effect: AgentEffect): string {
  switch (effect.kind) {
    case "runOperation":
      return `run ${effect.order.resource} ${effect.order.operation}`;
    case "cancelOperation":
      return `cancel ${effect.resource} ${effect.operation}`;
    case "fence":
      return `fence ${effect.order.target} by ${effect.order.device}`;
    case "log":
      return `log ${effect.event}`;
    case "reply":
      return `reply ${effect.reply.kind}`;
    case "sendPacket":
      return effect.packet.sequence === 0 ? "acknowledge" : `send packet ${effect.packet.sequence}`;
    default:
      return effect.kind;
  }
}
