import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { type Change, emptyCib, listPrimitives, renderProblem } from "../../model/index.ts";
import { applyChanges } from "../index.ts";

const CONTEXT = { stamp: { by: "root", atWallMs: 1 }, nodes: ["ip1", "ip2"] };

suite("what may differ between the nodes", () => {
  const set = (text: string): Change => {
    return { kind: "setProperties", values: { "drift-ignore": text } };
  };

  test("an entry that can fit nothing is refused in one line", () => {
    const result = applyChanges(emptyCib(CONTEXT.nodes), [set("/etc/ok files:/x")], CONTEXT);
    assert.ok(result.kind === "refused");
    assert.deepEqual(result.problems.map(renderProblem), [
      'property "drift-ignore": "files:/x": no kind "files": kinds are file, link, certificate, ' +
        "key, modules, version, sysctl, unit, hosts, runtime, folder, page, application, data",
    ]);
  });

  test("one that stands there already holds no other change back", () => {
    const properties = { "drift-ignore": "files:/x" };
    const change: Change = { kind: "setProperties", values: { "batch-limit": "3" } };
    const result = applyChanges({ ...emptyCib(CONTEXT.nodes), properties }, [change], CONTEXT);
    assert.equal(result.kind, "changed");
  });
});

test("roles of other releases are stored under the names of this one", () => {
  const monitor = { name: "monitor", options: { interval: "10s", role: "Master" } };
  const change: Change = {
    kind: "createResource",
    id: "db",
    agent: { standard: "ocf", provider: "pacemaker", type: "Stateful" },
    parameters: {},
    meta: { "target-role": "slave" },
    operations: [monitor],
    defaultOperations: [],
    group: null,
    before: null,
    after: null,
  };
  const result = applyChanges(emptyCib(CONTEXT.nodes), [change], CONTEXT);
  assert.ok(result.kind === "changed");
  const [database] = listPrimitives(result.cib);
  assert.equal(database?.meta["target-role"], "Unpromoted");
  assert.equal(database?.operations[0]?.options["role"], "Promoted");
});

test("a drain-timeout above the limit is stored, with a warning", () => {
  const warningsOf = (value: string) => {
    const change: Change = { kind: "setProperties", values: { "drain-timeout": value } };
    const result = applyChanges(emptyCib(CONTEXT.nodes), [change], CONTEXT);
    if (result.kind !== "changed") return result.kind;
    return result.notes.filter((note) => note.includes("1h")).length;
  };
  assert.deepEqual(["60min", "61min", "", "soon"].map(warningsOf), [0, 1, 0, "refused"]);
});
