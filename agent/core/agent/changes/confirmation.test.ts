import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { EXAMPLE_START } from "../../../../test/support/agent/example-start.ts";
import { exampleCreate } from "../../../../test/support/configuration/example-create.ts";
import { type Change, renderFinding } from "../../model/index.ts";
import { explainUnconfirmed } from "../queries/unconfirmed.ts";
import { type AgentState, initialAgent } from "../state/agent-state.ts";
import type { Commit } from "../state/changes-part.ts";
import { applyCommit, waitAgain, withNotes } from "./commit.ts";

const AWAIT: Change = { kind: "awaitConfirmation", withinMs: 60_000, until: "10:41" };
const prioritize = (id: string): Change => ({
  kind: "setResourceMeta",
  ids: [id],
  values: { priority: "1" },
});

const start = initialAgent(EXAMPLE_START, 0, 0);

function commitOf(changes: readonly Change[], command = "lbctl"): Commit {
  const asker = { from: "here", requestId: 1 } as const;
  return { asker, changes, by: "root", atWallMs: 1, asked: { command, at: "" } };
}

/** The state with the changes in force, and the notes for the person. */
function make(state: AgentState, ...changes: readonly Change[]) {
  const result = applyCommit(state, commitOf(changes, `lbctl ${changes.at(-1)?.kind}`), 0);
  assert.ok(result.kind === "changed", JSON.stringify(result));
  const { cib, cibNotes, notes } = result;
  return { state: { ...withNotes(state, cibNotes, 0), cib }, notes };
}

/** Ids of the resources that are left once the unconfirmed changes are taken back. */
function leftIn({ cibNotes }: AgentState): readonly string[] | undefined {
  return cibNotes.unconfirmed?.without.resources.map(({ id }) => id);
}

suite("changes that wait for a confirmation", () => {
  test("only they are taken back: what was changed beside them stays", () => {
    const waiting = make(start, AWAIT, exampleCreate("a")).state;
    assert.equal(waiting.takeBackAt, 60_000);
    const beside = make(waiting, exampleCreate("b")).state;
    assert.deepEqual(leftIn(beside), ["b"]);
    assert.equal(beside.takeBackAt, 60_000);
    const [finding] = explainUnconfirmed(beside).map(renderFinding);
    assert.equal(
      finding,
      '"lbctl createResource": taken back at 10:41 unless confirmed. ' +
        "To undo it, wait; to keep it: lbctl config confirm",
    );
  });

  test("a change that needs them is made, and whoever asked is told that it goes with them", () => {
    const waiting = make(start, AWAIT, exampleCreate("a")).state;
    const { state, notes } = make(waiting, prioritize("a"));
    assert.deepEqual(leftIn(state), []);
    assert.match(notes.join("\n"), /^Warning: this depends on a change that is not confirmed/);
  });

  test("one that is made again after a split tells the new end of its time", () => {
    const again = make(start, waitAgain(AWAIT), exampleCreate("a")).state;
    const [finding] = explainUnconfirmed(again).map(renderFinding);
    assert.match(finding ?? "", /taken back at the latest 60 s after the nodes met again unless/);
  });

  test("several wait together, for the time that was given last", () => {
    const first = make(start, AWAIT, exampleCreate("a")).state;
    const both = make(first, { ...AWAIT, withinMs: 90_000 }, exampleCreate("b")).state;
    assert.deepEqual(leftIn(both), []);
    assert.equal(both.takeBackAt, 90_000);
    assert.equal(make(both, { kind: "confirmChanges" }).state.cibNotes.unconfirmed, null);
  });

  test("nothing waits once somebody has taken them back, or has replaced everything", () => {
    const waiting = make(start, AWAIT, exampleCreate("a")).state;
    const deleted = make(waiting, { kind: "deleteResource", id: "a" });
    assert.equal(deleted.state.cibNotes.unconfirmed, null);
    const { cib } = make(start, exampleCreate("c")).state;
    const replaced = make(waiting, { kind: "replaceConfiguration", cib });
    assert.equal(replaced.state.cibNotes.unconfirmed, null);
    assert.equal(replaced.state.takeBackAt, null);
  });

  test("a change without effect begins no wait", () => {
    const values = { "batch-limit": "" };
    assert.equal(make(start, AWAIT, { kind: "setProperties", values }).state.takeBackAt, null);
  });

  test("after a restart the rest of the time is left, and never more than was asked for", () => {
    const { cibNotes, cib } = make(start, AWAIT, exampleCreate("a")).state;
    for (const [wallMs, takeBackAt] of [
      [20_000, 40_000],
      [500_000, 0],
      [-500_000, 60_000],
    ] as const) {
      const again = initialAgent({ ...EXAMPLE_START, cib, cibNotes }, 0, wallMs);
      assert.equal(again.takeBackAt, takeBackAt);
    }
  });
});
