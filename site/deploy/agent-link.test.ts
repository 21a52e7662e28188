import assert from "node:assert/strict";
import { mock } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { suite, test } from "mocha";
import type { FromDeployer } from "../../agent/core/deployment/index.ts";
import { AgentLink } from "./agent-link.ts";
import { DEPLOY_CALL_CHECKS } from "./call-shapes.ts";

const STEP = { work: "put", node: "ip1" };
const DEPLOYMENT = { id: "a", leader: "ip2", plan: "b", ahead: [STEP], reached: [], stop: null };
const STOP = { code: "busy", node: "ip2", subject: "" };
const LAYOUT = { included: [], content: [], tops: [], followed: [], switches: [], left: [] };
const SURVEY = { kind: "survey", resource: "web", names: [] };
const REMEMBER = { step: "remember", resources: ["web"], isCaller: false };
const PARCEL = { scope: { trees: [], shared: [], excluded: [] }, files: "a", gone: [] };

/** The link of ip1, with a mock in the place of the pipe to its agent. */
function openLink(value?: object) {
  const link = new AgentLink<object>({ node: "ip1", peer: "ip2" }, DEPLOY_CALL_CHECKS);
  const [sent, dropped, served]: [{ id: number; stop?: object }[], string[], object[]] = [
    [],
    [],
    [],
  ];
  link.tell = (said: FromDeployer) => {
    if (said.kind === "text") sent.push(JSON.parse(said.text.slice(1)));
    if (said.kind === "dropped") dropped.push(said.problem);
  };
  const on = mock.method(process, "on", () => process);
  const onCall = async (call: object) => ({ value: value ?? served.push(call), stop: null });
  link.listen({ onCall, onClient() {}, onPeer() {}, onEnd() {} });
  const hear = Object(on.mock.calls.find((one) => one.arguments[0] === "message")?.arguments[1]);
  on.mock.restore();
  hear(JSON.stringify({ kind: "peerMet" }));
  const takeText = (text: string): void => hear(JSON.stringify({ kind: "text", text }));
  const take = (line: object): void => takeText(`.${JSON.stringify(line)}`);
  const ask = (call: object, json: string) => {
    const asked = link.call(call);
    take({ id: sent.at(-1)?.id, json, stop: null });
    return asked;
  };
  return { link, takeText, take, ask, sent, dropped, served };
}

suite("the texts of the peer's lb-deploy", () => {
  test("one that is no call and no answer is reported", () => {
    const { takeText, dropped, sent } = openLink();
    const texts = ["", ".{", ".null", '.{"id":1}', '.{"id":1,"json":"null","stop":7}'];
    for (const text of texts) takeText(text);
    assert.deepEqual([dropped.length, sent], [texts.length, []]);
  });

  test("a long answer is compressed only for a caller that can unpack it", async () => {
    const value = Array.from({ length: 2000 }, () => "ok");
    const [caller, peer] = [openLink(), openLink(value)];
    const asked = caller.link.call({ kind: "members", members: [] });
    const [{ id, ...call } = { id: 0 }] = caller.sent;
    peer.take({ id, ...call });
    peer.take({ id, ...call, unpacks: undefined });
    await nextTurn();
    const [packed = {}, plain] = peer.sent;
    assert.deepEqual(plain, { id, json: JSON.stringify(value), stop: null });
    assert.ok(JSON.stringify(packed).length < 500);
    caller.take(packed);
    assert.deepEqual(await asked, value);
  });

  test("a compressed answer that is damaged fails the call, and is reported", async () => {
    const { link, take, sent, dropped } = openLink();
    const asked = link.call({ kind: "members", members: [] });
    take({ id: sent[0]?.id, json: "damaged", isPacked: true, stop: null });
    await assert.rejects(asked);
    assert.equal(dropped.length, 1);
  });

  test("the text that only starts the process is none of those", () => {
    const { takeText, dropped } = openLink();
    takeText('.{"id":0,"json":""}');
    assert.deepEqual(dropped, []);
  });

  const MALFORMED = {
    "a call without a kind": null,
    'call "order" without a valid member "deployment"': {
      ...{ kind: "order", deployment: { ...DEPLOYMENT, reached: null } },
    },
    'call "answer" without a valid member "answer"': { kind: "answer", answer: STEP },
    'call "survey" without a valid member "layout"': { ...SURVEY, layout: {} },
    'call "certificates remember" without a valid member "call"': {
      ...{ kind: "certificates", call: REMEMBER },
    },
  };
  for (const [subject, call] of Object.entries(MALFORMED)) {
    test(`${subject} is refused and reported`, () => {
      const { take, sent, dropped, served } = openLink();
      take({ id: 1, call });
      const stop = { code: "failed", node: "ip1", subject };
      assert.deepEqual([sent, dropped, served], [[{ id: 1, json: "null", stop }], [subject], []]);
    });
  }

  test("a call of a newer release is only refused", () => {
    const { take, sent, dropped, served } = openLink();
    take({ id: 1, call: { kind: "newer" } });
    take({ id: 2, call: { kind: "certificates", call: { step: "newer" } } });
    assert.deepEqual([sent.filter(({ stop }) => stop).length, dropped, served], [2, [], []]);
  });

  test("further members and words are kept, such as those of 0.9.0", () => {
    const { take, dropped, served } = openLink();
    const calls = [
      { kind: "order", deployment: { ...DEPLOYMENT, stop: { ...STOP, code: "peerOlder" } } },
      { kind: "pages", pages: [], times: 1 },
      { ...SURVEY, layout: { ...LAYOUT, mixed: ["/srv"] } },
      { kind: "certificates", call: { ...REMEMBER, parcel: PARCEL, newer: 1 } },
    ];
    for (const call of calls) take({ id: 1, call });
    assert.deepEqual([served, dropped], [calls, []]);
  });

  test("a malformed answer fails its call, and is reported", async () => {
    const { ask, dropped } = openLink();
    const subject = 'answer to "read" without a valid member "isCut"';
    const stop = { code: "failed", node: "ip2", subject };
    await assert.rejects(ask({ kind: "read" }, '{"parts":[]}'), { stop });
    await assert.rejects(ask({ kind: "common" }, "{"), /in a wrong form/);
    assert.deepEqual(dropped, [subject, 'answer to "common" in a wrong form']);
  });

  test("a step of an exchange is answered with its result or with a stop", async () => {
    const { ask } = openLink();
    const pack = { kind: "certificates", call: { step: "pack" } };
    for (const answer of [{ value: { ...PARCEL, newer: 1 } }, { stop: STOP }])
      assert.deepEqual(await ask(pack, JSON.stringify(answer)), answer);
    for (const answer of [{ value: null }, { value: PARCEL, stop: 7 }])
      await assert.rejects(ask(pack, JSON.stringify(answer)), /in a wrong form/);
  });
});
