import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { EXAMPLE_START } from "../../../../test/support/agent/example-start.ts";
import { exampleCreate } from "../../../../test/support/configuration/example-create.ts";
import { applyChanges } from "../../configuration/index.ts";
import type { Change, Cib, UnsharedChange } from "../../model/index.ts";
import { renderFinding } from "../../model/index.ts";
import { notePeerSynced } from "../ring/meet.ts";
import { type AgentState, initialAgent } from "../state/agent-state.ts";
import { explainSetAside } from "../status/describe-configuration.ts";
import { giveWay, settleLosses, UNSHARED_MAX, withUnshared } from "./unshared-changes.ts";

const BY = "root via lbctl on ip1";
const AT = "2026-11-20 10:41";
const UNSTANDBY = "lbctl node unstandby ip1";

const standby = (value: string): Change => ({
  kind: "setNodeAttributes",
  node: "ip1",
  values: { standby: value },
});

/** What a change makes of a configuration. */
function changed(cib: Cib, change: Change, by = BY): Cib {
  const context = { stamp: { by, atWallMs: 1 }, nodes: ["ip1", "ip2"] };
  const result = applyChanges(cib, [change], context);
  assert.ok(result.kind === "changed", JSON.stringify(result));
  return result.cib;
}

/** The same on a node that is alone. */
function changeAlone(state: AgentState, change: Change, command = UNSTANDBY): AgentState {
  const cib = changed(state.cib, change);
  const asker = { from: "here", requestId: 1 } as const;
  const commit = { asker, changes: [change], by: BY, atWallMs: 1, asked: { command, at: AT } };
  return { ...state, cib, unshared: withUnshared(state, commit, cib) };
}

/** This node's configuration has given way to the other one. */
function adopt(state: AgentState, winner: Cib): AgentState {
  const { setAside } = giveWay(state, winner);
  return settleLosses({ ...state, cib: winner, setAside, unshared: [] }, 0).state;
}

const told = (state: AgentState) => explainSetAside(state).map(renderFinding);
const start = initialAgent(EXAMPLE_START, 0, 0);
const inStandby: AgentState = { ...start, cib: changed(start.cib, standby("on")) };
const other: Change = { kind: "setProperties", values: { "maintenance-mode": "false" } };

suite("changes that a split has cost", () => {
  test("each is named with who gave it and when, and how to give it again", () => {
    const state = adopt(changeAlone(inStandby, standby("")), changed(inStandby.cib, other));
    const [first, second] = told(state);
    const what = `Not in force: "${UNSTANDBY}" by ${BY} at ${AT} was set aside after a split`;
    assert.equal(first, `${what}; to fix: ${UNSTANDBY}`);
    assert.match(second ?? "", /^Configuration 0\.2\.0 was changed while the nodes were apart/);
  });

  test("it is named no more once it has been done again", () => {
    const state = adopt(changeAlone(inStandby, standby("")), changed(inStandby.cib, other));
    const again = settleLosses({ ...state, cib: changed(state.cib, standby("")) }, 0).state;
    assert.deepEqual(told(again), []);
    const later = settleLosses({ ...again, cib: changed(again.cib, standby("on")) }, 0).state;
    assert.deepEqual(told(later), [], "a later change takes nothing from it");
  });

  test("what the cluster took back, because nobody confirmed it, is not made again", () => {
    const change = { kind: "awaitConfirmation", withinMs: 60_000, until: "" } as const;
    const asker = { from: "gone", requestId: 0 } as const;
    const commit = { asker, changes: [change, standby("")], by: BY, atWallMs: 1 };
    const next = changed(inStandby.cib, standby(""));
    const unshared = withUnshared(inStandby, commit, next);
    assert.equal(unshared.length, 1);
    const without = inStandby.cib;
    const takesBack = { without, commands: [], withinMs: 0, untilWallMs: 0, until: "" };
    const undo = { asker, changes: [], by: "", atWallMs: 1, takesBack };
    assert.deepEqual(withUnshared({ cib: next, unshared }, undo, inStandby.cib), []);
  });

  test("a change that was confirmed on the same side is made again without a new wait", () => {
    const change = { kind: "awaitConfirmation", withinMs: 60_000, until: "" } as const;
    const asker = { from: "gone", requestId: 0 } as const;
    const commit = { asker, changes: [change, standby("")], by: BY, atWallMs: 1 };
    const cib = changed(inStandby.cib, standby(""));
    const waiting = { cib, unshared: withUnshared(inStandby, commit, cib) };
    const confirmation = { ...commit, changes: [{ kind: "confirmChanges" }] } as const;
    const unshared = withUnshared(waiting, confirmation, changed(cib, other));
    const meeting = { ...start.meeting, madeThere: [] };
    const { again } = giveWay({ ...inStandby, cib, unshared, meeting }, inStandby.cib);
    assert.deepEqual(
      again.map(({ changes }) => changes),
      [[standby("")]],
    );
  });

  test("a confirmation that the other side has not heard of is named", () => {
    const commit = { asker: { from: "gone", requestId: 0 }, by: BY, atWallMs: 1 } as const;
    const cib = changed(inStandby.cib, other);
    const unshared = withUnshared(
      inStandby,
      { ...commit, changes: [{ kind: "confirmChanges" }] },
      cib,
    );
    const state = adopt({ ...inStandby, cib, unshared }, changed(inStandby.cib, standby("")));
    assert.match(
      told(state).join(),
      /^Configuration 0\.2\.0 was changed while the nodes were apart/,
    );
  });

  test("what was taken back on the same side is not lost", () => {
    const back = changeAlone(changeAlone(inStandby, standby("")), standby("on"), "lbctl standby");
    assert.deepEqual(told(adopt(back, changed(inStandby.cib, other))), []);
    const again = changeAlone(back, standby(""), "lbctl again");
    const state = adopt(again, changed(inStandby.cib, other));
    assert.deepEqual(
      state.losses.here.map(({ command }) => command),
      [UNSTANDBY],
      "once is enough",
    );
    const done = settleLosses({ ...state, cib: changed(state.cib, standby("")) }, 0).state;
    assert.deepEqual(done.losses.here, []);
  });

  test("what was done on both sides is not lost", () => {
    const winner = changed(inStandby.cib, standby(""), "somebody else");
    assert.deepEqual(told(adopt(changeAlone(inStandby, standby("")), winner)), []);
  });

  test("what the other side had before it went on is not lost", () => {
    const alone = changeAlone(inStandby, standby(""));
    const winner = changed(changed(alone.cib, other), standby("on"));
    const later = changeAlone(
      alone,
      { kind: "setProperties", values: { "batch-limit": "3" } },
      "lbctl later",
    );
    const { effects } = giveWay(later, winner);
    const lines = effects.flatMap((effect) =>
      effect.kind === "log" ? [`${effect.event} ${effect.fields["command"] ?? ""}`.trim()] : [],
    );
    assert.deepEqual(lines, ["cibSetAside", "changeSetAside lbctl later"]);
  });

  test("the DC is asked to make a later change again, also one that changed nothing here", () => {
    const apart = (atWallMs: number) => ({ changes: [standby("on")], atWallMs });
    const unstandby = changeAlone(start, standby(""));
    const winner = changed(start.cib, standby("on"), "somebody else");
    const after = (atWallMs: number) => {
      const meeting = { ...unstandby.meeting, madeThere: [apart(atWallMs)] };
      return giveWay({ ...unstandby, meeting }, winner);
    };
    assert.deepEqual(
      after(0).again.map(({ command }) => command),
      [UNSTANDBY],
    );
    assert.deepEqual(after(2), { setAside: [], again: [], effects: [] });
    assert.deepEqual(giveWay(unstandby, winner).again, [], "without a time it is not made again");
  });

  test("a command without effect is not made again after a later one that the DC has", () => {
    const asker = { from: "here", requestId: 1 } as const;
    const repeat = (state: AgentState, change: Change): AgentState => {
      const commit = { asker, changes: [change], by: BY, atWallMs: 1 };
      return { ...state, unshared: withUnshared(state, commit, state.cib) };
    };
    const meeting = { ...start.meeting, madeThere: [] };
    const state = changeAlone(repeat({ ...start, meeting }, standby("")), standby("on"));
    assert.deepEqual(giveWay(state, state.cib).again, []);
    const winner = changed(state.cib, standby(""));
    assert.equal(giveWay(repeat(state, standby("on")), winner).again.length, 1);
  });

  test("what was created is missing until it is there, and so is what came after it", () => {
    const create = exampleCreate("a");
    const meta: Change = { kind: "setResourceMeta", ids: ["a"], values: { priority: "1" } };
    const created = changeAlone(inStandby, create, "lbctl create");
    const state = adopt(changeAlone(created, meta, "lbctl meta"), changed(inStandby.cib, other));
    assert.deepEqual(
      state.losses.here.map(({ command }) => command),
      ["lbctl create", "lbctl meta"],
    );
    const again = settleLosses({ ...state, cib: changed(state.cib, create) }, 0).state;
    assert.deepEqual(
      again.losses.here.map(({ command }) => command),
      ["lbctl meta"],
    );
  });

  test("a command that was cut or holds a secret is not offered to be typed again", () => {
    for (const command of ["lbctl resource create db password=(hidden)", "lbctl long…", ""]) {
      const alone = changeAlone(inStandby, standby(""), command);
      const [first] = explainSetAside(adopt(alone, changed(inStandby.cib, other)));
      assert.equal(first?.fix, "", command);
    }
  });

  test("those of the other node are to be given there", () => {
    const there = [{ command: UNSTANDBY, by: BY, at: AT }];
    const [first] = explainSetAside({ ...start, losses: { ...start.losses, there } });
    assert.equal(first?.fix, `on ip2: ${UNSTANDBY}`);
  });

  test("are remembered until the peer has them on its disk", () => {
    const alone = changeAlone(inStandby, standby(""));
    assert.deepEqual(notePeerSynced(alone, "no space left").state.unshared, alone.unshared);
    assert.deepEqual(notePeerSynced(alone, null).state.unshared, []);
  });

  test("of very many the newest are remembered", () => {
    let state = start;
    for (let turn = 0; turn <= UNSHARED_MAX; turn++) {
      state = changeAlone(state, standby(turn % 2 === 0 ? "on" : ""), `lbctl ${turn}`);
    }
    const { unshared } = state;
    const ends = [unshared[0], unshared.at(-1)].map((one: UnsharedChange | undefined) => {
      return one?.command;
    });
    assert.deepEqual(
      [unshared.length, ...ends],
      [UNSHARED_MAX, "lbctl 1", `lbctl ${UNSHARED_MAX}`],
    );
  });
});
