import assert from "node:assert/strict";
import type { Action, Transition } from "../model/index.ts";
import {
  abortWalk,
  actionsBehind,
  beginWalk,
  isWalkOver,
  markBegun,
  markEnded,
  readyActions,
} from "./index.ts";

function action(id: number, after: readonly number[]): Action {
  return { id, node: "ip1", task: { kind: "clearFailcount", resource: `r${id}` }, after };
}

function walkOf(actions: readonly Action[]) {
  const nothing = { decisions: [], states: [], placements: {}, scores: {}, recheckAt: null };
  const transition: Transition = { actions, ...nothing };
  return beginWalk(7, transition);
}

suite("walk over a transition", () => {
  const chain = walkOf([action(1, []), action(2, [1]), action(3, [])]);

  test("what waits for nothing begins together", () => {
    assert.deepEqual(
      readyActions(chain).map((each) => each.id),
      [1, 3],
    );
  });

  test("an action begins when all that it waits for has ended well", () => {
    const begun = markBegun(chain, readyActions(chain), 0);
    assert.deepEqual(readyActions(begun), []);
    assert.deepEqual(
      readyActions(markEnded(begun, 1, true)).map((each) => each.id),
      [2],
    );
  });

  test("what waits for nothing else may be handed over behind what begins", () => {
    const walk = walkOf([
      action(1, []),
      action(2, [1]),
      action(3, []),
      action(4, [2]),
      action(5, [2, 3]),
      action(6, [4]),
      action(7, [6]),
    ]);
    const handedOver = (begin: readonly number[], without: readonly number[]) => {
      const beginning = walk.actions.filter(({ id }) => begin.includes(id));
      const found = actionsBehind(walk, beginning, ({ id }) => !without.includes(id));
      return found.map(({ action: { id }, behind }) => [id, ...behind.map((each) => each.id)]);
    };
    assert.deepEqual(handedOver([1], []), [
      [2, 1],
      [4, 2],
      [6, 4],
      [7, 6],
    ]);
    assert.deepEqual(handedOver([1, 3], [6]), [
      [2, 1],
      [4, 2],
      [5, 2, 3],
    ]);
    assert.deepEqual(handedOver([1, 3], [1]), []);
    assert.deepEqual(handedOver([], []), []);
    const done = markEnded(markBegun(walk, [action(3, [])], 0), 3, true);
    assert.equal(actionsBehind(done, [action(1, [])], () => true).length, 5);
  });

  test("after a failure nothing begins, and the walk is over when nothing is under way", () => {
    const failed = markEnded(markBegun(chain, readyActions(chain), 0), 1, false);
    assert.deepEqual(readyActions(failed), []);
    assert.equal(isWalkOver(failed), false, "action 3 is under way");
    assert.equal(isWalkOver(markEnded(failed, 3, true)), true);
  });

  test("an aborted walk waits for what is under way", () => {
    const aborted = abortWalk(markBegun(chain, readyActions(chain), 0));
    assert.equal(isWalkOver(aborted), false);
    const ended = markEnded(markEnded(aborted, 1, true), 3, true);
    assert.equal(isWalkOver(ended), true);
  });

  test("the end of an action that never began changes nothing", () => {
    assert.equal(markEnded(chain, 1, true), chain);
  });
});
