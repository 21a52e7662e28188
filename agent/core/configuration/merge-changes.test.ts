import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { exampleCreate } from "../../../test/support/configuration/example-create.ts";
import { type Change, type Cib, emptyCib, type UnsharedChange } from "../model/index.ts";
import { mergeSplit } from "./after-split.ts";
import { editCib } from "./change/apply-changes.ts";
import { stampOf } from "./parse-cib.ts";

const NODES = ["ip1", "ip2"];

const set = (values: Record<string, string>): Change => ({ kind: "setProperties", values });
const remove = (id: string): Change => ({ kind: "deleteResource", id });
const update = (id: string): Change => ({
  kind: "updateResource",
  id,
  parameters: { state: "/run/a" },
  meta: {},
  operations: [],
});

/** A change of one side, at a time in milliseconds. */
type Made = readonly [atWallMs: number, ...changes: readonly Change[]];

const cibAfter = (cib: Cib, changes: readonly Change[]): Cib => editCib(cib, changes, NODES).cib;

/** What comes out when both sides of a split began with a resource `a` and made these changes. */
function merge(lost: readonly Made[], kept: readonly Made[], isKeptCut = false) {
  const inForce = cibAfter(emptyCib(NODES), [
    exampleCreate("a"),
    ...kept.flatMap(([, ...changes]) => changes),
  ]);
  const own = lost.map(([atWallMs, ...changes]): UnsharedChange => {
    const said = { command: "", by: "", at: "" };
    return { ...said, stamp: stampOf(inForce), changes, atWallMs };
  });
  const theirs = kept.map(([atWallMs, ...changes]) => ({ changes, atWallMs }));
  const missing = mergeSplit(inForce, { lost: own, kept: theirs, isKeptCut }, NODES);
  const clear = missing.filter(({ isClear }) => isClear);
  const again = clear.flatMap(({ change }) => change.changes);
  const merged = cibAfter(inForce, again);
  return { merged, again, clear: clear.length, unclear: missing.length - clear.length };
}

suite("changes of both sides of a split", () => {
  const rows: readonly [string, readonly Made[], readonly Made[], Record<string, string>][] = [
    ["of different things are all in force", [[1, set({ x: "1" })]], [], { x: "1" }],
    [
      "of one thing: the later one counts",
      [[3, set({ x: "1" })]],
      [[2, set({ x: "2" })]],
      { x: "1" },
    ],
    ["also that of the winner", [[1, set({ x: "1" })]], [[2, set({ x: "2" })]], { x: "2" }],
    [
      "an early one, though the loser took a later one of the winner back",
      [
        [1, set({ x: "1" })],
        [3, set({ y: "" })],
      ],
      [[2, set({ y: "2" })]],
      { x: "1" },
    ],
    [
      "each in its place",
      [
        [1, set({ x: "1", y: "1" })],
        [3, set({ z: "1" })],
      ],
      [
        [2, set({ x: "2", z: "2" })],
        [4, set({ y: "" })],
      ],
      { x: "2", z: "1" },
    ],
  ];
  for (const [name, lost, kept, expected] of rows) {
    test(name, () => {
      assert.deepEqual(merge(lost, kept).merged.properties, expected);
    });
  }

  test("a setting that the winner replaced since is named, and not made again", () => {
    const { clear, unclear } = merge([[1, set({ x: "1" })]], [[2, set({ x: "2" })]]);
    assert.deepEqual([clear, unclear], [0, 1]);
  });

  test("a setting that is in force, or that its own side replaced, is not named", () => {
    const own: readonly Made[] = [
      [1, set({ x: "1" })],
      [3, set({ x: "3" })],
    ];
    assert.equal(merge(own, [[2, set({ x: "2", y: "2" })]]).unclear, 0);
    assert.equal(merge([[1, set({ x: "2" })]], [[2, set({ x: "2" })]]).unclear, 0);
  });

  test("a resource that both sides created is named, unless it is the same", () => {
    const twin = (state: string): Change => ({ ...exampleCreate("twin"), parameters: { state } });
    for (const atWallMs of [1, 3]) {
      const { clear, unclear } = merge([[atWallMs, twin("/run/1")]], [[2, twin("/run/2")]]);
      assert.deepEqual([clear, unclear], [0, 1]);
    }
    assert.equal(merge([[1, twin("/run/1")]], [[2, twin("/run/1")]]).unclear, 0);
  });

  test("a resource that the other side has changed since is not deleted without a person", () => {
    const { merged, clear, unclear } = merge([[1, remove("a")]], [[2, update("a")]]);
    assert.deepEqual([merged.resources.length, clear, unclear], [1, 0, 1]);
    assert.equal(merge([[3, remove("a")]], [[2, update("a")]]).merged.resources.length, 0);
  });

  test("a change that waits for a confirmation there goes on waiting", () => {
    const wait: Change = { kind: "awaitConfirmation", withinMs: 60_000, until: "" };
    const waiting: Made = [2, wait, set({ x: "2" })];
    assert.deepEqual(merge([[1, set({ y: "1" })]], [waiting]).again, [set({ y: "1" })]);
    assert.equal(merge([[1, set({ x: "1" })]], [waiting]).unclear, 1);
  });

  test("nothing is decided on changes that are forgotten, or too long to be known", () => {
    const later: Made = [2, set({ y: "2" })];
    assert.equal(merge([[1, set({ x: "1" })]], [later], true).unclear, 1);
    assert.equal(merge([[3, set({ x: "1" })]], [later], true).clear, 1);
  });
});
