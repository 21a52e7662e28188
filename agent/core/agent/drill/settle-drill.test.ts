import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { EXAMPLE_START } from "../../../../test/support/agent/example-start.ts";
import {
  DRILL_LEASE_MS,
  type DrillOrder,
  emptyHistory,
  type NodeHistory,
  parseDrillOrder,
} from "../../model/index.ts";
import { type AgentState, initialAgent } from "../state/agent-state.ts";
import type { StruckDrill, WatchedDrill } from "../state/drill-part.ts";
import { acceptDrillOrder, settleDrill } from "./settle-drill.ts";

const NOW = 5_000_000;
const COMMON = { id: "d", scenario: "switchover", endsAt: NOW + 1000, had: ["web"] } as const;
const AWAY: WatchedDrill = { ...COMMON, phase: "away", staysFor: "", result: {} };
const STRUCK: StruckDrill = { ...COMMON, phase: "struck" };

/** A history in which the last operation on `web` ended like this; null: there was none. */
function historyOf(node: string, last: readonly [string, number] | null): NodeHistory {
  if (last === null) return emptyHistory(node);
  const [operation, status] = last;
  const record = {
    operation,
    intervalMs: 0,
    callId: 1,
    outcome: { kind: "exited", status },
    expectedStatus: 0,
    digest: "",
    changedAt: NOW,
    changedAtWallMs: 0,
    ranForMs: 1,
    reason: "",
  } as const;
  const resources = [{ resource: "web", records: [record], repairs: 0 }];
  return { ...emptyHistory(node), resources };
}

/** A node in standby for a drill, with or without its peer. */
function inStandby(
  drill: AgentState["drill"],
  { hasPeer, there }: { hasPeer: boolean; there: readonly [string, number] | null },
): AgentState {
  const state = initialAgent(EXAMPLE_START, NOW, NOW);
  const ring = { ring: { representative: 1, seq: 1 }, hasPeer, reason: "joined" } as const;
  return {
    ...state,
    ring: { ...ring, peerIncarnation: null },
    localHistory: { ...historyOf("ip1", null), attributes: { standby: "on" } },
    peerHistory: historyOf("ip2", there),
    drill,
  };
}

suite("the end of a drill", () => {
  const rows = [
    // The other node is there, its last operation, the node leaves standby.
    ["goes on while the other node has begun nothing", true, ["monitor", 7], false],
    ["is over once the other node runs everything", true, ["start", 0], true],
    ["is over at once if the other node cannot start it", true, ["start", 1], true],
    ["is over at once if the other node is lost", false, ["monitor", 7], true],
  ] as const;
  for (const [title, hasPeer, there, isOver] of rows) {
    for (const drill of [AWAY, STRUCK]) {
      test(`a standby ${title}: ${drill.phase}`, () => {
        const { state } = settleDrill(inStandby(drill, { hasPeer, there }), NOW);
        assert.equal(state.localHistory.attributes["standby"], isOver ? undefined : "on");
        assert.equal(state.drill === null, isOver);
      });
    }
  }

  test("a standby ends in time, whatever the other node does", () => {
    const state = inStandby(STRUCK, { hasPeer: true, there: null });
    assert.equal(settleDrill(state, NOW + 999).state.drill, STRUCK);
    assert.deepEqual(settleDrill(state, NOW + 1000).state.localHistory.attributes, {});
  });

  test("nothing goes back by itself to a node that failed for real", () => {
    const open: WatchedDrill = { ...AWAY, phase: "open" };
    const lost = { ...inStandby(open, { hasPeer: false, there: null }), survey: "done" } as const;
    const noted = settleDrill(lost, NOW).state;
    // lbctl is gone too: its time is over, and what has moved is looked at.
    const running = { ...noted, localHistory: historyOf("ip1", ["start", 0]) };
    const returning = settleDrill(running, NOW + 1000).state;
    const { state, effects } = settleDrill(returning, NOW + 1001);
    assert.equal(state.drill, null);
    assert.deepEqual(state.localHistory.attributes, {});
    const [ended] = effects;
    assert.equal(ended?.kind === "log" && ended.fields["staysFor"], "ip2 was lost");
  });
});

suite("orders of a drill", () => {
  const give = (state: AgentState, order: DrillOrder): string => {
    const asker = { from: "here", requestId: 1 } as const;
    const [reply] = acceptDrillOrder(state, asker, order, NOW).effects.slice(-1);
    if (reply?.kind !== "reply") return assert.fail("no reply");
    const { reply: told } = reply;
    if (told.kind === "failed") return told.text;
    return told.kind === "done" ? told.notes.join() : told.kind;
  };
  const begin = { kind: "begin", id: "n", scenario: "switchover", by: "", promisedMs: 0 } as const;
  const strike = { kind: "strike", id: "n", scenario: "host-crash" } as const;
  const free = inStandby(null, { hasPeer: true, there: null });
  const serving = { ...free, localHistory: historyOf("ip1", ["start", 0]) };

  for (const [title, state, order, expected] of [
    ["the passive node begins", free, begin, "open"],
    ["the one that serves does not measure", serving, begin, "ip1 runs web: a drill is measured"],
    ["two at once are refused", { ...free, drill: AWAY }, begin, "a drill is already under way"],
    ["what is over cannot go on", free, { kind: "goOn", id: "d" }, "over"],
    ["a node alone has nothing to test", { ...free, ring: null }, begin, "ip2 is away"],
    ["the passive node is not struck", free, strike, "ip1 runs nothing"],
    ["nor is one whose peer has not been met", serving, strike, "ip2 is away"],
    [
      "an agent that nobody starts again is not killed",
      serving,
      { kind: "strike", id: "n", scenario: "agent-killed" },
      "nothing would start lb-agent on ip1 again",
    ],
  ] as const) {
    test(title, () => {
      const told = give(state, order);
      assert.ok(told.startsWith(expected), told);
    });
  }

  test("each word of lbctl gives a drill more time, until its end keeps the result", () => {
    const asker = { from: "here", requestId: 1 } as const;
    const open: AgentState = { ...free, drill: { ...AWAY, phase: "open" } };
    const going = acceptDrillOrder(open, asker, { kind: "goOn", id: "d" }, NOW + 500).state;
    assert.equal(going.drill?.endsAt, NOW + 500 + DRILL_LEASE_MS);
    const end = { kind: "end", id: "d", result: { outageMs: "0" } } as const;
    const ended = acceptDrillOrder(going, asker, end, NOW + 600).state;
    assert.deepEqual(ended.drill?.phase === "returning" && ended.drill.result, end.result);
    assert.equal(give(ended, { kind: "goOn", id: "d" }), "returning");
  });

  test("an order is read as it was given, and one of a newer release is none", () => {
    assert.deepEqual(parseDrillOrder(JSON.stringify(begin)), begin);
    for (const text of ["", "{", '{"kind":"melt"}']) assert.equal(parseDrillOrder(text), null);
  });
});
