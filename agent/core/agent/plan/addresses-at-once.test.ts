import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { dummy, smallInput } from "../../../../test/quick/scheduler/small-input.ts";
import type { Action, NameValues, Primitive } from "../../model/index.ts";
import { scheduleTransition } from "../../scheduler/index.ts";
import {
  abortWalk,
  beginWalk,
  isWalkOver,
  markBegun,
  markEnded,
  readyActions,
  type Walk,
} from "../../transition/index.ts";
import { addressesAtOnce } from "./addresses-at-once.ts";

const MIGRATES = { "allow-migrate": "true" };

function address(id: string, meta: NameValues = {}): Primitive {
  return { ...dummy(id, meta), agent: { standard: "ocf", provider: "heartbeat", type: "IPaddr2" } };
}

/** The walk by which a group leaves alpha, which is in standby. */
function leaving(members: readonly Primitive[]): Walk {
  const each = (lines: readonly string[]) =>
    Object.fromEntries(members.map(({ id }) => [id, lines]));
  const plan = scheduleTransition(
    smallInput({
      nodeAttributes: { alpha: { standby: "on" } },
      resources: [{ kind: "group", id: "service", meta: {}, members }],
      history: { alpha: each(["start 0"]), beta: each(["probe 7"]) },
    }),
  );
  return beginWalk(1, { ...plan, actions: addressesAtOnce(plan.actions) });
}

function wordsOf({ task }: Action): readonly string[] {
  return task.kind === "operation" ? [`${task.order.operation} ${task.order.resource}`] : [];
}

/** The operations that begin together, round by round, if each takes one round. */
function roundsOf(first: Walk, change = (walk: Walk): Walk => walk, fails = ""): string[][] {
  const rounds: string[][] = [];
  for (let walk = first; !isWalkOver(walk); ) {
    const ready = readyActions(walk);
    assert.ok(ready.length > 0, "the walk is stuck");
    const points = ready.filter(({ task }) => task.kind !== "operation");
    const next = points.length > 0 ? points : ready;
    walk = markBegun(walk, next, 0);
    for (const action of next) walk = markEnded(walk, action.id, wordsOf(action)[0] !== fails);
    if (points.length > 0) continue;
    rounds.push(next.flatMap(wordsOf).sort());
    walk = change(walk);
  }
  return rounds;
}

suite("addresses that leave a node", () => {
  test("stop at once: after the server that follows them, and before any start", () => {
    assert.deepEqual(roundsOf(leaving([address("a"), address("b"), dummy("web")])), [
      ["stop web"],
      ["stop a", "stop b"],
      ["start a"],
      ["start b"],
      ["start web"],
    ]);
  });

  test("keep their order around another resource", () => {
    const members = [dummy("disk"), address("a"), address("b"), dummy("web"), address("c")];
    assert.deepEqual(roundsOf(leaving(members)).slice(0, 4), [
      ["stop c"],
      ["stop web"],
      ["stop a", "stop b"],
      ["stop disk"],
    ]);
  });

  test("are handed over at once", () => {
    assert.deepEqual(roundsOf(leaving([address("a", MIGRATES), address("b", MIGRATES)])), [
      ["migrate_to a", "migrate_to b"],
      ["migrate_from a", "migrate_from b"],
      ["stop a", "stop b"],
    ]);
  });

  const many = Array.from({ length: 30 }, (_, index) => address(`ip${index}`, MIGRATES));
  const more = Array.from({ length: 257 }, (_, index) => address(`ip${index}`, MIGRATES));

  test("up to 256 are handed over together", () => {
    assert.deepEqual(
      roundsOf(leaving(more)).map((round) => round.length),
      [256, 256, 256, 1, 1, 1],
    );
  });

  test("many are handed over beside another resource that migrates after them", () => {
    const operations = roundsOf(leaving([...many, dummy("guest", MIGRATES)])).flat();
    assert.equal(operations.length, 3 * 31);
  });

  test("a plan that is called off ends the handovers that have begun, and begins none", () => {
    assert.deepEqual(
      roundsOf(leaving(more), abortWalk).map((round) => `${round[0]} ${round.length}`),
      ["migrate_to ip0 256", "migrate_from ip0 256", "stop ip0 256"],
    );
  });

  test("a handover that has failed is left to the next plan", () => {
    const walk = leaving([address("a", MIGRATES), address("b", MIGRATES)]);
    assert.deepEqual(roundsOf(walk, undefined, "migrate_to a").slice(1), [
      ["migrate_from b"],
      ["stop b"],
    ]);
  });
});
