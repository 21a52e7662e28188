/**
 * Leads both nodes through a key rotation. After each step, each accepts the key that the other
 * sends with. An interrupted rotation needs no record: the next one gives both nodes the same
 * active key, and then replaces whatever else they accept.
 */

import type { KeyOffer, KeyStep } from "../../../agent/wire/index.ts";
import { failed } from "../../ctl-error.ts";

export interface RotationPorts {
  /** Null: its reply is no offer. */
  readonly offer: (node: string) => Promise<KeyOffer | null>;
  /** Resolves when the node uses the keys that follow from the step. */
  readonly change: (node: string, step: KeyStep) => Promise<unknown>;
  readonly say: (line: string) => void;
}

export async function rotateKey(
  [first = "", second = ""]: readonly string[],
  ports: RotationPorts,
): Promise<void> {
  const { change, say } = ports;
  const look = async (node: string) => {
    const offer = await ports.offer(node);
    if (offer !== null) return offer;
    throw failed(`${node} has not offered a key; use "authkey add", "use" and "drop"`);
  };
  const lookAtBoth = async () => [await look(first), await look(second)] as const;
  const found = await lookAtBoth();
  if (found[0].active !== found[1].active) {
    await change(second, { kind: "use", fingerprint: found[0].active });
  }
  const offers = await lookAtBoth();
  await change(first, { kind: "add", publicHex: offers[1].publicHex });
  await change(second, { kind: "add", publicHex: offers[0].publicHex });
  const [{ other: next }, there] = await lookAtBoth();
  if (next === null || next !== there.other)
    throw failed("another rotation is under way; repeat the command after it");
  say(`Both hosts accept the new key ${next}`);
  for (const node of [first, second]) await change(node, { kind: "use", fingerprint: next });
  say("Both hosts send with it");
  for (const node of [first, second]) await change(node, { kind: "drop", fingerprint: next });
  say("Both hosts accept no other key. Earlier backups have the old one: make new backups");
}
