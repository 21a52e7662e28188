/** The released form of a key rotation in the API: the field `key_step`, and a reply's notes. */
import type { KeyOffer, KeyStep } from "./key-rotation.ts";

const NO_KEY = "-";

/** The value of `key_step`. */
export function encodeKeyStep(step: KeyStep): string {
  if (step.kind === "offer") return step.kind;
  return `${step.kind} ${step.kind === "add" ? step.publicHex : step.fingerprint}`;
}

/** Null for a value that is no step. */
export function parseKeyStep(text: string): KeyStep | null {
  if (text === "offer") return { kind: text };
  const [, kind, value = ""] = /^(\w+) ([0-9a-f]+)$/i.exec(text) ?? [];
  if (kind === "add") return { kind, publicHex: value };
  return kind === "use" || kind === "drop" ? { kind, fingerprint: value } : null;
}

/** The notes of the reply to an offer. */
export function encodeKeyOffer({ active, other, publicHex }: KeyOffer): readonly string[] {
  return [active, other ?? NO_KEY, publicHex];
}

/** Null for a reply that is no offer. */
export function parseKeyOffer([active, other, publicHex]: readonly string[]): KeyOffer | null {
  if (active === undefined || other === undefined || publicHex === undefined) return null;
  return { active, other: other === NO_KEY ? null : other, publicHex };
}
