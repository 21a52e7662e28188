import assert from "node:assert/strict";
import { suite, test } from "mocha";
import {
  applyDraft,
  decideUndo,
  type FileEntry,
  findStepBack,
  findWithdrawal,
  type Revision,
} from "./revision.ts";
import { listSteps } from "./step-deployment.ts";

suite("an undo", () => {
  const steps = listSteps({ node: "a", peer: "b" }, "b");
  const HOST = { node: "a", hasEdit: true, isCloned: true, pidBefore: 7, pid: 7 };
  const STANDBY = { isCloned: false, pidBefore: 0, pid: 0 };
  // The last step that has begun, the stop, the host, and what goes back there.
  for (const [last, code, host, work] of [
    ["prepare b", "diskFull", { pid: 8 }, "nothing"],
    ["put a", "cancelled", {}, "nothing"],
    ["leave a", "peerLost", {}, "nothing"],
    ["load a", "cancelled", {}, "server"],
    ["compare b", "pageBroken", { pid: 8 }, "server"],
    ["compare a", "pageBroken", STANDBY, "nothing"],
    ["put b", "peerLost", STANDBY, "files"],
    ["put a", "cancelled", { hasEdit: false }, "files"],
    ["leave b", "cancelled", { node: "b", hasEdit: false }, "nothing"],
    ["put b", "testFailed", { node: "b", hasEdit: false }, "files"],
    ["put b", "testFailed", { node: "b" }, "nothing"],
    ["load b", "loadFailed", { node: "b" }, "server"],
  ] as const) {
    test(`after ${last}, for ${code}, on ${JSON.stringify(host)}: ${work}`, () => {
      const reached = steps.slice(
        0,
        1 + steps.findIndex((one) => `${one.work} ${one.node}` === last),
      );
      const stop = { code, node: "b", subject: "" };
      const deployment = { id: "", leader: "a", plan: "", ahead: [], reached, stop };
      assert.equal(decideUndo(deployment, { ...HOST, ...host }), work);
    });
  }
});

suite("a draft", () => {
  const filesOf = (text: string): readonly FileEntry[] =>
    text.split(" ").map((word) => {
      const [path = "", content = ""] = word.split("=");
      return { path, kind: content ? "file" : "folder", content, mode: 0, owner: "", label: "" };
    });

  test("brings back its own changes, and leaves later ones", () => {
    const base = filesOf("/e /e/a=1 /e/b=1 /e/c=1 /e/d");
    const files = filesOf("/e /e/a=2 /e/c=1 /e/d /e/d/new=1");
    const present = filesOf("/e /e/a=1 /e/b=1 /e/c=3 /e/later=1");
    const wanted = filesOf("/e /e/a=2 /e/c=3 /e/d /e/d/new=1 /e/later=1");
    assert.deepEqual(applyDraft(present, { base, files }), wanted);
  });
});

suite("a rollback without a number", () => {
  /** Revisions from 1 on, each in force after the one before, with the one that it restores. */
  const listOf = (restored: readonly number[]): readonly Revision[] =>
    restored.map((restores, at) => ({
      ...{ number: at + 1, replaces: at, restores, state: "deployed", id: "", files: "" },
      ...{ node: "", by: "", atWallMs: 0, changes: [], changeCount: 0 },
    }));
  for (const [restored, target, withdrawnBy] of [
    [[0, 0, 0], 2, 0],
    [[0, 0, 0, 2], 1, 0],
    [[0, 0, 0, 2, 1], 0, 0],
    [[0, 0, 0, 2, 0], 4, 0],
    [[0, 0, 0, 2, 0, 4], 1, 0],
    [[0, 0, 0, 1], 3, 4],
  ] as const) {
    test(`after [${restored}] it brings ${target}, withdrawn by ${withdrawnBy}`, () => {
      const all = listOf(restored);
      assert.deepEqual(
        [findStepBack(all, all.length), findWithdrawal(all, target)],
        [target, withdrawnBy],
      );
    });
  }
});
