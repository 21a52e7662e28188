import assert from "node:assert/strict";
import { setImmediate as nextTurn } from "node:timers/promises";
import { suite, test } from "mocha";
import { PeerCalls } from "./peer-calls.ts";

const OWN = { hostId: "a", digest: "b", isProvisional: false, marks: [1] };
const CALL = { kind: "version", resource: "web", own: OWN, occasion: "routine" } as const;

function openCalls() {
  const [sent, dropped, served]: [{ id: number }[], string[], unknown[]] = [[], [], []];
  const calls = new PeerCalls(
    { send: (text) => sent.push(JSON.parse(text)) > 0, onDropped: (one) => dropped.push(one) },
    async (call) => served.push(call),
  );
  const take = (line: object): void => calls.take(JSON.stringify(line));
  return { calls, take, sent, dropped, served };
}

suite("the peer's calls about sites", () => {
  test("a text that is no line is dropped and reported", () => {
    const { calls, sent, dropped } = openCalls();
    for (const text of ["{", "null", "[]", '{"id":1}', '{"call":{}}']) calls.take(text);
    assert.deepEqual([dropped.length, sent], [5, []]);
  });

  test("a malformed call is refused and reported; an unknown one is only refused", () => {
    const { take, sent, dropped, served } = openCalls();
    take({ id: 1, call: { ...CALL, own: null } });
    take({ id: 2, call: { kind: "newer", resource: "web" } });
    const problem = 'call "version" without a valid member "own"';
    assert.deepEqual(sent, [
      { id: 1, problem },
      { id: 2, problem: "a call that this release does not know" },
    ]);
    assert.deepEqual([dropped, served], [[problem], []]);
  });

  for (const reply of [{ json: "{" }, { json: '{"hostId":"a"}' }, { json: 7 }]) {
    test(`the answer ${JSON.stringify(reply)} fails its call, and is reported`, async () => {
      const { calls, take, sent, dropped } = openCalls();
      const asked = calls.call(CALL);
      take({ id: sent[0]?.id, ...reply });
      await assert.rejects(asked, /the other host: /);
      assert.equal(dropped.length, 1);
    });
  }

  test("further members of calls and answers are kept", async () => {
    const { calls, take, sent, dropped, served } = openCalls();
    const asked = calls.call(CALL);
    take({ id: sent[0]?.id, json: JSON.stringify({ ...OWN, newer: 1 }), newer: 1 });
    take({ id: 1, call: { ...CALL, newer: 1 } });
    await nextTurn();
    assert.deepEqual(await asked, { ...OWN, newer: 1 });
    assert.deepEqual([served, dropped], [[{ ...CALL, newer: 1 }], []]);
  });
});
