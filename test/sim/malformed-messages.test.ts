// A malformed message of the peer is dropped and reported, and never ends the agent.

import assert from "node:assert/strict";
import { suite, suiteSetup, test } from "mocha";
import { type AgentState, describeStatus, stepAgent } from "../../agent/core/agent/index.ts";
import type { AgentEffect } from "../../agent/core/model/index.ts";
import { packBatch, parseMessages } from "../../agent/core/replication/index.ts";
import { isObject } from "../../base/index.ts";
import { ask, FIRST_CHANGES, PAIR } from "./faults/workload.ts";
import { Simulation, TWO_NODE } from "./simulation.ts";

const DROPPED = { kind: "attributes", attributes: null };
const STANDBY = { kind: "attributes", attributes: { standby: "on" } };

/** A settled pair, and one message of each kind that its nodes have sent in a single packet. */
function settlePair() {
  const usual = { seed: 1, tokenTimeoutMs: 1000, isSupervised: true, onLine: null };
  const sim = new Simulation({ ...usual, quorum: TWO_NODE, witness: "etcd" });
  const texts = new Map<string, string>();
  for (const { side } of sim.hosts) sim.startNode(side);
  sim.runUntil(2000, () => sim.hosts.every(({ agent }) => agent !== null));
  for (const { agent } of sim.hosts) {
    assert.ok(agent !== null);
    const receive = agent.receive.bind(agent);
    agent.receive = (packet) => {
      const text = Buffer.from(packet.bytes).toString();
      if (packet.fragmentCount === 1 && text !== "") texts.set(JSON.parse(text).kind, text);
      receive(packet);
    };
  }
  sim.runMs(3000);
  const changes = [...FIRST_CHANGES, ...PAIR.changes];
  for (const { side } of sim.hosts) {
    ask(sim, side, { kind: "apply", changes, isDryRun: false, by: "admin", atWallMs: 0 });
  }
  sim.runMs(40_000);
  const [host] = sim.hosts;
  const state = host.agent?.state() ?? assert.fail("no agent");
  const { sentHello } = state.meeting;
  const messages: unknown[] = [sentHello, ...[...texts.values()].map((text) => JSON.parse(text))];
  return { state, now: host.clockMs(), messages };
}

/** Each way to replace one member or entry, however deep, by this value. */
function listReplaced(value: unknown, by: unknown): readonly unknown[] {
  if (!isObject(value)) return [];
  return Object.entries(value).flatMap(([name, member]) =>
    [by, ...listReplaced(member, by)].map((changed) =>
      Object.assign(Array.isArray(value) ? [...value] : { ...value }, { [name]: changed }),
    ),
  );
}

suite("a message of the peer", () => {
  let pair: ReturnType<typeof settlePair>;
  suiteSetup(() => {
    pair = settlePair();
  });

  /** The step for the next text of the peer, in as many packets as it needs. */
  function receive(message: unknown, before: AgentState = pair.state) {
    const bytes = Buffer.from(typeof message === "string" ? message : JSON.stringify(message));
    const { ends, received } = before.channel ?? assert.fail("no channel");
    const fragmentCount = Math.ceil(bytes.length / 1000);
    const effects: AgentEffect[] = [];
    let state = before;
    for (let fragmentIndex = 0; fragmentIndex < fragmentCount; fragmentIndex++) {
      const packet = {
        ...{ ring: ends.ring, ack: 0, ackMask: 0, fragmentIndex, fragmentCount },
        fromIncarnation: ends.peerIncarnation,
        toIncarnation: ends.ownIncarnation,
        sequence: received + 1 + fragmentIndex,
        bytes: bytes.subarray(1000 * fragmentIndex, 1000 * (fragmentIndex + 1)),
      };
      const step = stepAgent(state, { kind: "packetReceived", packet }, pair.now);
      effects.push(...step.effects);
      state = step.state;
    }
    const reports = effects.flatMap((one) =>
      one.kind === "log" && one.event === "messageMalformed" ? [one.fields["problem"]] : [],
    );
    return { state, effects, reports };
  }

  test("that is malformed is logged once and shown in the status, and the next one counts", () => {
    const first = receive(DROPPED);
    assert.deepEqual(first.reports, ['message "attributes" without a valid member "attributes"']);
    assert.equal(first.state.peerHistory, pair.state.peerHistory);
    const { findings } = describeStatus(first.state, pair.now);
    assert.ok(findings.some(({ code }) => code === "malformed-message"));
    const again = receive(DROPPED, first.state);
    assert.deepEqual(again.reports, []);
    assert.deepEqual(receive(STANDBY, again.state).state.peerHistory.attributes, { standby: "on" });
  });

  for (const text of ["{", "null", "[]", '{"kind":7}', '{"kind":"batch","rows":[["x"]]}']) {
    test(`is dropped if its text is ${text}`, () => {
      assert.equal(receive(text).reports.length, 1);
    });
  }

  test("in a batch is dropped alone", () => {
    const { state, reports } = receive({ kind: "batch", rows: packBatch([DROPPED, STANDBY]) });
    assert.deepEqual([reports.length, state.peerHistory.attributes], [1, { standby: "on" }]);
  });

  test("with a request that this release does not know is answered with a failure", () => {
    const { effects } = receive({ kind: "forward", requestId: 7, request: { kind: "later" } });
    const sent = effects.map((one) =>
      one.kind === "sendPacket" ? Buffer.from(one.packet.bytes).toString() : "",
    );
    assert.match(sent.join(), /"forwardReply","requestId":7,"reply":\{"kind":"failed"/);
  });

  test("of a newer release may have further members, or a kind that is ignored", () => {
    const seen = pair.messages.map((message) => Object(message).kind);
    for (const kind of ["hello", "action", "history"]) assert.ok(seen.includes(kind), kind);
    const withMore = (value: unknown) =>
      JSON.stringify(value, (_name, member) =>
        isObject(member) && "kind" in member ? { ...member, later: [{}] } : member,
      );
    for (const message of pair.messages) {
      const kinds = parseMessages(withMore(message)).map(({ kind }) => kind);
      assert.deepEqual(kinds, [Object(message).kind]);
    }
    assert.deepEqual(parseMessages('{"kind":"constructor"}'), []);
  });

  test("never ends the agent, whichever member is missing or has another type", () => {
    const damaged = pair.messages.flatMap((message) =>
      [undefined, null, [[]], true].flatMap((by) => listReplaced(message, by)),
    );
    const dropped = damaged.filter((message) => receive(message).reports.length > 0);
    assert.ok(dropped.length > damaged.length / 2, `${dropped.length} of ${damaged.length}`);
  });
});
