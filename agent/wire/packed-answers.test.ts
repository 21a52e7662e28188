import assert from "node:assert/strict";
import { test } from "mocha";
import { ANSWER_MAX_BYTES, packResult, unpackAnswer } from "./packed-answers.ts";

function pack(json: string): string {
  const reply = packResult({ kind: "found", json });
  assert.equal(reply.kind, "answered");
  return reply.packedJson;
}

test("the list of a thousand backends arrives whole, in a tenth of its size", () => {
  const backends = Array.from({ length: 1000 }, (_, at) => {
    const address = `10.0.${at % 7}.${at % 251}:8080`;
    return { name: `büro/${address}`, address, mode: "ready", control: "orders", weight: 1 };
  });
  const json = JSON.stringify(backends);
  assert.ok(pack(json).length < json.length / 10);
  assert.deepEqual(unpackAnswer(pack(json)), { kind: "found", json });
});

test("an answer that is damaged, or unpacks to more than the limit, is a failure", () => {
  const bad = [pack("[1, 2, 3]").slice(0, 5), pack(" ".repeat(ANSWER_MAX_BYTES + 1))];
  assert.deepEqual(
    bad.map((one) => unpackAnswer(one).kind),
    ["failed", "failed"],
  );
});
