import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type { WitnessRecord } from "../core/model/index.ts";
import { encodeEtcdQuery, parseEtcdAnswer, witnessKeys } from "./etcd-messages.ts";

const KEYS = witnessKeys("web-1f", { own: "ip1", peer: "ip2" });
const RECORD: WitnessRecord = { by: "ip1", life: "a1", count: 3, ring: 7, right: "lease" };
const base64 = (text: string) => Buffer.from(text).toString("base64");
const entry = (key: string, value: string) => ({
  response_range: { kvs: [{ key: base64(key), value: base64(value) }] },
});

suite("what is said to etcd", () => {
  test("a write names what it replaces, and the answer has both records in any case", () => {
    const query = { expected: { own: null, peer: RECORD }, write: { own: RECORD } };
    const body: unknown = JSON.parse(encodeEtcdQuery(query, KEYS));
    const [own, peer] = [base64("/lb-cluster/web-1f/ip1"), base64("/lb-cluster/web-1f/ip2")];
    const value = base64('{"by":"ip1","life":"a1","count":3,"ring":7,"right":"lease"}');
    const read = [{ request_range: { key: own } }, { request_range: { key: peer } }];
    assert.deepEqual(body, {
      compare: [
        { key: own, result: "EQUAL", target: "CREATE", create_revision: "0" },
        { key: peer, result: "EQUAL", target: "VALUE", value },
      ],
      success: [{ request_put: { key: own, value } }, ...read],
      failure: read,
    });
  });

  test("an answer without `succeeded` is one of a write that was not carried out", () => {
    const text = JSON.stringify({ responses: [entry(KEYS.own, JSON.stringify(RECORD)), {}] });
    const records = { own: RECORD, peer: null };
    assert.deepEqual(parseEtcdAnswer(text, KEYS), {
      kind: "answered",
      wasWritten: false,
      records,
    });
  });

  for (const [what, text] of [
    ["no JSON", "<html>"],
    ["no answer of etcd", '{"error":"x"}'],
    [
      "a record of something else",
      JSON.stringify({ succeeded: true, responses: [entry(KEYS.own, '{"by":1}')] }),
    ],
  ] as const) {
    test(`${what} is a failure, and never an empty store`, () => {
      assert.equal(parseEtcdAnswer(text, KEYS).kind, "failed");
    });
  }
});
