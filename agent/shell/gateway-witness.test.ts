import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type { WitnessAnswer } from "../core/model/index.ts";
import { openGatewayWitness } from "./witnesses.ts";

const OWN = { by: "ip1", life: "a1", count: 3, ring: 7, right: "lease" } as const;

/** Asks once, while `ping` says this and ends. */
function ask(said: string, limitMs: number): Promise<WitnessAnswer> {
  return new Promise((resolve) => {
    const store = openGatewayWitness({
      hosts: ["192.0.2.1"],
      peer: "ip2",
      onAnswered: (_askId, answer) => resolve(answer),
      ping: () => ["echo", said],
    });
    const query = { expected: { own: null }, write: { own: OWN } };
    store.ask({ kind: "askWitness", askId: 1, query, limitMs });
  });
}

suite("a gateway as a witness", () => {
  test("a reply says yes, and that the peer may hold something", async () => {
    const answer = await ask("64 bytes from 192.0.2.1: icmp_seq=1 ttl=64 time=0.1 ms", 60_000);
    const peer = { by: "ip2", life: "", count: 0, ring: 0, right: "lease" };
    const records = { own: OWN, peer };
    assert.deepEqual(answer, { kind: "answered", wasWritten: true, records });
  });

  test("without a reply the query ends at its limit", async () => {
    const problem = "192.0.2.1: no answer to a ping within 20 ms";
    assert.deepEqual(await ask("no answer yet for icmp_seq=1", 20), { kind: "failed", problem });
  });
});
