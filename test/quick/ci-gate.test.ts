/** Which parts continuous integration runs: scripts/queue/gate.mjs. */
import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";

const EVERY_TIME = [
  ...["quick", "guide"],
  // Ownership.
  ...["host/sim/scenarios", "host/sim/seeds", "host/sim/others", "sim-cuts"],
  ...["one-owner", "witness", "fencing", "quorum", "maintenance", "addresses"].map(labPair),
  // The guards of files and keys.
  "host/others",
  ...["access", "certificates", "deploy-content", "deploy-edits"].map(labPair),
  // A planned move keeps open connections, as the README promises.
  labPair("draining"),
];
const PRINT_GATE = `import { GATE } from "./scripts/queue/gate.mjs"; console.log(GATE.join("\\n"))`;

function labPair(name: string): string {
  return `lab/pair/${name}`;
}

suite("the gate of continuous integration", () => {
  let folder = "";
  let gate: readonly string[] = [];
  let all: readonly string[] = [];

  function node(...words: readonly string[]) {
    const env = { ...process.env, LB_EVIDENCE: folder, LB_SHARED: join(folder, "missing") };
    const ended = spawnSync(process.execPath, words, { encoding: "utf8", env });
    assert.equal(ended.stderr, "");
    return { status: ended.status, lines: ended.stdout.trimEnd().split("\n") };
  }
  const ci = (...words: readonly string[]) => node("scripts/queue/ci.mjs", ...words);
  const outsideOfGate = (names: readonly string[]) => names.filter((name) => !gate.includes(name));

  suiteSetup(() => {
    folder = mkdtempSync(join(tmpdir(), "lb-gate-"));
    gate = ci("--list").lines;
    all = ci("--list", "--all").lines;
  });
  suiteTeardown(() => rmSync(folder, { recursive: true }));

  test("every name in it is a part", () => {
    assert.deepEqual(outsideOfGate(node("--input-type=module", "--eval", PRINT_GATE).lines), []);
  });

  test("it has ownership, the guards, the guide, the upgrade and all stored states", () => {
    const stored = all.filter((name) => name.startsWith(labPair("released-")));
    assert.deepEqual(outsideOfGate([...EVERY_TIME, "upgrade", "commands", ...stored]), []);
  });

  test("every simulation waits for the faster Node.js", () => {
    const program = `import { ciParts } from "./scripts/queue/ci-parts.mjs";
      for (const { name, after } of ciParts("")) if (after?.includes("node")) console.log(name)`;
    const waiting = node("--input-type=module", "--eval", program).lines;
    const simulations = all.filter((name) => /^(sim|host\/(sim|planted|days))/.test(name));
    assert.deepEqual(waiting, simulations);
  });

  test("--all has every file of the lab", () => {
    const files = readdirSync("test/lab", { recursive: true, encoding: "utf8" })
      .filter((file) => file.endsWith(".test.ts"))
      .map((file) => `lab/${file.replace(".test.ts", "")}`);
    assert.deepEqual(all.filter((name) => name.startsWith("lab/")).toSorted(), files.toSorted());
  });

  test("a part that is asked for by name and cannot run fails", () => {
    const { status, lines } = ci("corpus");
    assert.deepEqual([status, lines.at(-1)], [1, "0 passed, 1 failed"]);
    assert.match(lines.join("\n"), /corpus: FAILED, it needs \S+scheduler-corpus/);
  });
});
