import assert from "node:assert/strict";
import { setImmediate as nextTurn } from "node:timers/promises";
import { test } from "mocha";
import { ownPaths } from "../../../test/support/ctl/own-paths.ts";
import { NOBODY } from "../../../test/support/ctl/run-with-agent.ts";
import type { Session } from "../../session.ts";
import { Call } from "../call.ts";
import { askAgents } from "./doctor-commands.ts";

test("the doctor examines and inspects both hosts at the same time", async () => {
  const steps: string[] = [];
  const slowly = async (step: string): Promise<[]> => {
    steps.push(step);
    await nextTurn();
    steps.push("answer");
    return [];
  };
  const agent = {
    ...NOBODY,
    readFiles: () => slowly("peer"),
    inspectNow: async () => void (await slowly("inspect")),
  };
  const terminal = { out() {}, data() {}, err() {} };
  const session: Session = { paths: ownPaths({}), terminal, withAgent: (use) => use(agent) };
  const [, report, compared] = await askAgents(new Call(session, {}), () => slowly("here"));
  assert.deepEqual(steps.slice(0, 4).sort(), ["here", "inspect", "inspect", "peer"]);
  assert.deepEqual([report, compared], ["no answer", { findings: [], untried: [] }]);
  // A fix may change the pages, so they are compared after it.
  const fixing = await askAgents(new Call(session, { fix: true }), async () => {});
  assert.equal(fixing[2], undefined);
});
