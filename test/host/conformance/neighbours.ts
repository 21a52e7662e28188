import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { SOON_MS, type TestHost } from "./host.ts";

/** Waits until the peer has learnt the MAC. It sends nothing: only an announcement can tell it. */
export async function untilPeerKnows(
  host: TestHost,
  { ip, mac }: { readonly ip: string; readonly mac: string },
): Promise<void> {
  const endsAt = performance.now() + SOON_MS;
  for (;;) {
    const known = host.peerCommand("ip", "neigh", "show", ip);
    if (known.includes(mac)) return;
    assert.ok(performance.now() < endsAt, `the peer knows "${known.trim()}", expected ${mac}`);
    await sleep(20);
  }
}
