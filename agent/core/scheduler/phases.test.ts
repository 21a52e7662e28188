// The phases of the scheduler hand values on: none changes the value of an earlier one.

import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { importsOf, isTest, readSources } from "../../../test/quick/architecture/source.ts";
import { readInput } from "../../../test/quick/scheduler/corpus/read-input.ts";
import { randomSpec } from "../../../test/quick/scheduler/oracle/random/random-spec.ts";
import { renderCib } from "../../../test/quick/scheduler/oracle/render-cib.ts";
import { PRESENT_S } from "../../../test/quick/scheduler/oracle/spec.ts";
import { planOperations } from "./act/plan-operations.ts";
import { assignResources } from "./assign/assign-resources.ts";
import { describePlan } from "./explain/describe-plan.ts";
import { orderActions } from "./order/order-actions.ts";
import { completeFacts, readPresent } from "./read/read-input.ts";

const CASES = 300;
const ROOT = "agent/core/scheduler";

/** The folders whose code a folder may use. The values and questions at the top are open to all. */
const MAY_USE: Readonly<Record<string, readonly string[]>> = {
  values: [],
  calls: ["values"],
  read: ["values", "calls"],
  assign: [],
  act: ["values", "calls"],
  order: ["act"],
  explain: ["calls", "assign", "order"],
};

/** Makes every later change of a value, or of anything that it refers to, throw. */
function freeze(value: unknown): void {
  if (typeof value !== "object" || value === null || Object.isFrozen(value)) return;
  const isCollection = value instanceof Map || value instanceof Set;
  for (const method of isCollection ? ["set", "add", "delete", "clear"] : []) {
    Object.defineProperty(value, method, { value: () => assert.fail(`${method} of a value`) });
  }
  Object.freeze(value);
  for (const inner of isCollection ? value : Object.values(value)) freeze(inner);
}

suite("the phases of the scheduler", () => {
  test("facts and assignment stay as they are, so the later phases can be repeated", () => {
    for (let seed = 1; seed <= CASES; seed++) {
      const input = readInput(renderCib(randomSpec(seed, "B")), PRESENT_S * 1000);
      freeze(input);
      const facts = completeFacts(readPresent(input));
      freeze(facts);
      const assignment = assignResources(facts);
      freeze([[...facts.byId.values()].map(assignment.of), facts.nodes.map(assignment.roomOn)]);
      const answer = () => describePlan(orderActions(planOperations(facts, assignment)));
      assert.deepEqual(answer(), answer(), `seed ${seed}`);
    }
  });

  test("a phase uses no code of a later one, and only the first one reads the input", () => {
    const folderOf = (path: string) => new RegExp(`^${ROOT}/([^/]+)/`).exec(path)?.[1];
    const files = readSources(".", [ROOT]).filter((file) => !isTest(file));
    const uses = files.flatMap((file) =>
      importsOf(file).map(({ target }) => [folderOf(file.path), folderOf(target), file.path]),
    );
    const across = uses.filter(([from, to]) => from && to && from !== to);
    assert.ok(across.length > 0);
    assert.deepEqual(
      across.filter(([from = "", to = ""]) => !MAY_USE[from]?.includes(to)),
      [],
    );
  });
});
