import assert from "node:assert/strict";
import {
  dummy,
  type SmallInput,
  smallInput,
} from "../../../../test/quick/scheduler/small-input.ts";
import type { OperationRecord, ResourceAgentName, SchedulerInput } from "../../model/index.ts";
import { assignResources } from "../assign/assign-resources.ts";
import { beginOperations } from "../operations.ts";
import { completeFacts, readPresent } from "../read/read-input.ts";
import { answerHistories } from "./answer-histories.ts";

const WEB = dummy("web", {}, ["monitor 10s"]);

/** Required actions after comparing the histories with the configuration. */
function changes(input: SchedulerInput): readonly string[] {
  const facts = completeFacts(readPresent(input));
  const operations = beginOperations(facts, assignResources(facts));
  const outdated = answerHistories(operations);
  return operations.actions
    .filter((action) => !action.isOptional || outdated.has(action))
    .map(({ task, node, intervalMs, isOptional }) => {
      const words = [task, ...(intervalMs > 0 ? [`${intervalMs / 1000}s`] : [])];
      return [...words, node?.name ?? "anywhere", ...(isOptional ? ["again"] : [])].join(" ");
    })
    .sort();
}

function inputOf(small: SmallInput): SchedulerInput {
  const history = { alpha: { web: ["start 0", "monitor 10s 0"] } };
  return smallInput({ resources: [WEB], history, ...small });
}

/** The same with something added to every record of alpha, and to the history itself. */
function refine(
  input: SchedulerInput,
  change: { readonly record?: Partial<OperationRecord>; readonly agent?: ResourceAgentName },
): SchedulerInput {
  const histories = input.histories.map((history) => ({
    ...history,
    resources: history.resources.map((one) => ({
      ...one,
      records: one.records.map((record) => ({ ...record, ...change.record })),
      ...(change.agent === undefined ? {} : { lastCall: { agent: change.agent, parameters: {} } }),
    })),
  }));
  return { ...input, histories };
}

suite("changes of the configuration", () => {
  test("parameters that were not recorded count as changed", () => {
    assert.deepEqual(changes(inputOf({})), ["monitor 10s alpha again", "start anywhere"]);
  });

  test("an agent that can reload does so in place of a restart", () => {
    const record = { restart: { digest: "", parameters: [] } };
    assert.deepEqual(changes(refine(inputOf({}), { record })), [
      "monitor 10s alpha again",
      "reload-agent alpha",
    ]);
  });

  test("an operation that is no longer configured ends, unless that is switched off", () => {
    const resources = [dummy("web")];
    assert.ok(changes(inputOf({ resources })).includes("cancel 10s alpha"));
    const properties = { "stop-orphan-actions": "false" };
    assert.ok(!changes(inputOf({ resources, properties })).includes("cancel 10s alpha"));
  });

  test("in maintenance all recurring operations end", () => {
    const properties = { "maintenance-mode": "true" };
    assert.ok(changes(inputOf({ properties })).includes("cancel 10s alpha"));
  });

  test("another agent means a stop, and that the node forgets the resource", () => {
    const agent = { standard: "ocf", provider: "heartbeat", type: "Other" };
    const found = changes(refine(inputOf({}), { agent }));
    assert.ok(found.includes("stop alpha") && found.includes("delete alpha"));
  });

  test("failures of what was configured otherwise are forgotten", () => {
    const found = changes(inputOf({ failcounts: { alpha: ["web monitor 10s 1"] } }));
    assert.ok(found.includes("clear_failcount alpha"));
  });

  test("before the last start nothing counts", () => {
    const history = { alpha: { web: ["monitor 10s 0", "stop 0"] } };
    assert.deepEqual(changes(inputOf({ history })), []);
  });
});
