/** Which parts of continuous integration a run may leave out: scripts/queue/rota-table.mjs. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { suite, suiteSetup, test } from "mocha";

const PROGRAM = `
  import { readFileSync } from "node:fs";
  import { ciParts } from "./scripts/queue/ci-parts.mjs";
  import { applyRota, digestFile, digestSubjects, listTurns, RELEASED_FILE }
    from "./scripts/queue/rota.mjs";
  import { TURN_COUNT } from "./scripts/queue/rota-table.mjs";
  const parts = ciParts(""), digests = digestSubjects(".");
  const running = (released, turn) => applyRota(parts, listTurns(digests, released), turn)
    .filter((part) => part.leftOut === undefined).map((part) => part.name);
  const recorded = JSON.parse(readFileSync(RELEASED_FILE, "utf8")).digests;
  console.log(JSON.stringify({
    parts: parts.map((part) => part.name),
    rows: listTurns(digests, digests).map((row) => row.name),
    turns: Array.from({ length: TURN_COUNT }, (_, index) => running(digests, index + 1)),
    afterChange: running({ ...digests, cockpit: "other" }, 1),
    fileDigests: [
      "[a](docs/b.md), see docs/b.md; cp docs/b.md",
      "[a](../docs/c.md#d), see docs/c.md; cp docs/b.md",
      "[a](docs/b.md), see docs/b.md; cp docs/c.md",
    ].map(digestFile),
    missing: Object.keys(digests).filter((path) => digests[path] === null),
    unrecorded: Object.keys(digests).filter((path) => !(path in recorded)),
  }));`;

const EVERY_TIME = [
  "quick",
  // Ownership.
  ...["host/sim", "sim-pairs", "sim-cuts", "faults", "debian-13"],
  ...["one-owner", "other-owners", "witness", "gateway-witness"].map(labPair),
  ...["fencing", "self-fencing", "quorum", "maintenance", "addresses"].map(labPair),
  // The guards of files and keys.
  ...["host/others", "packets"],
  ...["access", "certificates", "deploy-content", "deploy-edits", "reports"].map(labPair),
  // What releases stored; the quick tests have the rest.
  ...["released-backup", "released-site"].map(labPair),
];

function labPair(name: string): string {
  return `lab/pair/${name}`;
}

interface Found {
  readonly parts: readonly string[];
  readonly rows: readonly string[];
  /** The parts that run in each turn while nothing has changed. */
  readonly turns: readonly (readonly string[])[];
  /** Those of the first turn after a change of the Cockpit page. */
  readonly afterChange: readonly string[];
  readonly fileDigests: readonly string[];
  readonly missing: readonly string[];
  readonly unrecorded: readonly string[];
}

suite("the rota of continuous integration", () => {
  let found: Found;
  suiteSetup(() => {
    const argv = ["--input-type=module", "--eval", PROGRAM];
    const { stdout, stderr } = spawnSync(process.execPath, argv, { encoding: "utf8" });
    assert.equal(stderr, "");
    found = JSON.parse(stdout);
  });
  const without = (all: readonly string[], some: readonly string[] = []) =>
    all.filter((name) => !some.includes(name));

  test("every row names a part, and paths that exist and are recorded for the last release", () => {
    const { rows, parts, missing, unrecorded } = found;
    assert.deepEqual([without(rows, parts), missing, unrecorded], [[], [], []]);
  });

  test("every part runs in some turn, and one that is in the rota in only one", () => {
    const countTurns = (name: string) => found.turns.filter((turn) => turn.includes(name)).length;
    const expected = (name: string) => (found.rows.includes(name) ? 1 : found.turns.length);
    assert.deepEqual(found.parts.map(countTurns), found.parts.map(expected));
  });

  test("ownership, the guards and the upgrade from the last release run in every turn", () => {
    const lastUpgrade = found.parts.findLast((name) => name.startsWith("upgrades/")) ?? "none";
    for (const turn of found.turns) {
      assert.deepEqual(without([...EVERY_TIME, lastUpgrade], turn), []);
    }
  });

  test("a file has changed with its commands, but not with its references to the manual", () => {
    const [first, relinked, other] = found.fileDigests;
    assert.deepEqual([relinked === first, other === first], [true, false]);
  });

  test("a part whose subject has changed runs out of turn", () => {
    assert.deepEqual(without(found.afterChange, found.turns[0]), ["lab/pair/cockpit"]);
  });
});
