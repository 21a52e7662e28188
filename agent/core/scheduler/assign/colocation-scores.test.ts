import assert from "node:assert/strict";
import { buildConstraint } from "../../../../test/quick/scheduler/golden-constraints.ts";
import { dummy, smallInput } from "../../../../test/quick/scheduler/small-input.ts";
import type { ColocationSets, ResourceSet } from "../../model/index.ts";
import { scheduleTransition } from "../schedule-transition.ts";

/** Each of these keeps apart from every other, or tries to. */
function keepingApart(count: number) {
  const resources = Array.from({ length: count }, (_, index) => dummy(`r${index}`));
  const set: ResourceSet = {
    id: "all",
    resources: resources.map(({ id }) => id),
    isSequential: true,
    needsAll: true,
    action: null,
    role: null,
    score: null,
    ordering: null,
    strength: null,
  };
  const apart: ColocationSets = { kind: "colocationSets", id: "apart", score: -1000, sets: [set] };
  return smallInput({ resources, constraints: [apart] });
}

/** Scores of `a` on each node, among four resources with these constraints. */
function scoresOfA(constraints: readonly string[]) {
  const resources = ["a", "b", "c", "d"].map((id) => dummy(id));
  const input = smallInput({ resources, constraints: constraints.map(buildConstraint) });
  const { alpha, beta } = scheduleTransition(input).scores["a"] ?? {};
  return [alpha, beta];
}

const BANNED = -1_000_000;

suite("scores taken over along colocations", () => {
  const chain = ["b with a INFINITY", "c with b INFINITY"];
  const rows: readonly (readonly [string, readonly string[], readonly (number | undefined)[]])[] = [
    ["a mandatory dependent counts in full", [...chain, "b on alpha 5"], [5, 0]],
    ["so does what depends on it", [...chain, "c on alpha 5"], [5, 0]],
    [
      "each colocation on the way weakens a preference",
      ["b with a 500000", "c with b 400000", "c on alpha 100"],
      [20, 0],
    ],
    [
      "a dependent counts on each way that leads to it",
      [...chain, "d with b INFINITY", "d with a INFINITY", "d on alpha 5"],
      [10, 0],
    ],
    ["a ban of a mandatory dependent holds", [...chain, "c on alpha -INFINITY"], [BANNED, 0]],
    [
      "a dependent that could run nowhere beside it is ignored, with what depends on that",
      [...chain, "b on alpha -INFINITY", "b on beta -INFINITY", "c on alpha 5"],
      [0, 0],
    ],
    [
      "what keeps apart pushes away from the nodes that it prefers",
      ["b with a -500000", "b on alpha 100"],
      [-50, 0],
    ],
    ["and takes its last node for itself", ["b with a -5000", "b on alpha -INFINITY"], [5000, 0]],
  ];
  for (const [name, constraints, expected] of rows) {
    test(name, () => assert.deepEqual(scoresOfA(constraints), expected));
  }

  test("a dense net of colocations is planned in time, with a node for every resource", () => {
    const nodes = Object.values(scheduleTransition(keepingApart(20)).placements);
    assert.equal(nodes.filter((node) => node !== null).length, 20);
    assert.deepEqual([...new Set(nodes)].sort(), ["alpha", "beta"]);
  });
});
