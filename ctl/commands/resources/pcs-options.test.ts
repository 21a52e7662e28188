import assert from "node:assert/strict";
import { suite, test } from "mocha";
import {
  type Change,
  type Cib,
  type Constraint,
  emptyCib,
} from "../../../agent/core/model/index.ts";
import { dummy } from "../../../test/quick/scheduler/small-input.ts";
import { EXAMPLE_STATUS } from "../../../test/support/ctl/example-status.ts";
import { runWithAgent } from "../../../test/support/ctl/run-with-agent.ts";

const BAN = { kind: "location", resource: "web", score: -1_000_000 } as const;

/** A ban as `resource ban web lifetime=…` makes it. */
function banUntil(id: string, end: string): Constraint {
  const before = { operation: "lt", start: null, end, duration: null, spec: null } as const;
  const rule = { kind: "rule", id: `${id}-rule`, combine: "and" } as const;
  return {
    kind: "locationRules",
    id,
    target: { kind: "resource", resource: "web" },
    nodes: {
      kind: "rules",
      rules: [
        {
          rule: { ...rule, conditions: [{ kind: "date", ...before }] },
          score: BAN.score,
          role: null,
        },
      ],
    },
  };
}

const CIB: Cib = {
  ...emptyCib(["p1", "p2"]),
  resources: [dummy("web")],
  constraints: [
    banUntil("cli-ban-web-on-p1", "2020-01-01"),
    banUntil("cli-ban-web-on-p2", "2999-01-01"),
    { ...BAN, id: "cli-ban-web-on-p2-1", node: "p2", role: "Promoted" },
    { ...BAN, id: "mine", node: "p2", role: "Promoted" },
  ],
};

async function run(line: string) {
  const made: Change[] = [];
  const ended = await runWithAgent(line, {
    getCib: async () => CIB,
    apply: async (changes, how = {}) => {
      if (how.isDryRun !== true) made.push(...changes);
      return { cibVersion: "0.1.0", notes: [], savedOn: [], decisions: [], input: null };
    },
  });
  return { ...ended, made };
}

suite("options of pcs", () => {
  for (const [options, ids] of [
    ["--expired", ["cli-ban-web-on-p1"]],
    ["--promoted", ["cli-ban-web-on-p2-1"]],
    ["--master", ["cli-ban-web-on-p2-1"]],
  ] as const) {
    test(`resource clear ${options} leaves the other constraints`, async () => {
      const { made, err } = await run(`resource clear web ${options}`);
      assert.deepEqual([made, err], [[{ kind: "deleteConstraints", ids }], ""]);
    });
  }

  test("resource clear with an option refuses unknown ids, and may find nothing", async () => {
    assert.match((await run("resource clear wbe --expired")).err, /resource "wbe": does not exist/);
    assert.deepEqual((await run("resource clear web --expired --promoted")).made, []);
  });

  test("--name shows one value of each node", async () => {
    const values = { rack: "a", room: "1" };
    const cib = { ...CIB, nodes: [{ name: "p1", attributes: values, utilization: values }] };
    for (const [line, title] of [
      ["node attribute --name room", "Node Attributes"],
      ["node utilization p1 --name room", "Node Utilization"],
    ]) {
      const { out } = await runWithAgent(line ?? "", { getCib: async () => cib });
      assert.equal(out, `${title}:\n p1: room=1`);
    }
  });

  test("--hide-inactive shows what runs", async () => {
    const [running] = EXAMPLE_STATUS.resources;
    assert.ok(running !== undefined);
    const resources = [{ ...running, id: "stopped", nodes: [], places: [] }, running];
    const getStatus = async () => ({ ...EXAMPLE_STATUS, resources });
    for (const line of ["resource", "resource status", "status resources"]) {
      const { out } = await runWithAgent(`${line} --hide-inactive`, { getStatus });
      assert.match(out, new RegExp(`^ *\\* ${running.id}\\t[^\\n]*$`), line);
    }
    const { out } = await runWithAgent("status --hide-inactive", { getStatus });
    assert.match(out, new RegExp(`\nActive Resources:\n  \\* ${running.id}\\t[^\\n]*\n\n`));
  });

  for (const line of [
    "constraint --all --full",
    "constraint location --all",
    "constraint order config --all",
    "resource refresh web --strict",
    "resource move-with-constraint web p2 --master",
    "tag create t web --force",
    "resource group list",
  ]) {
    test(`${line} is taken`, async () => {
      const { exitCode, err } = await run(line);
      assert.deepEqual([exitCode, err], [0, ""]);
    });
  }

  test("stonith delete deletes fence devices, and nothing else", async () => {
    const { exitCode, err, made } = await run("stonith delete web");
    assert.equal(err, "Error: 'web' is not a fence device; use 'lbctl resource delete web'");
    assert.deepEqual([exitCode, made], [2, []]);
  });

  test("a list without anything is no empty line", async () => {
    assert.equal((await run("resource group list")).out, "");
  });
});
