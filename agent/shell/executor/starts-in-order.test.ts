import assert from "node:assert/strict";
import { mock } from "node:test";
import { setImmediate as nextTurn } from "node:timers/promises";
import { suite, test } from "mocha";
import { OCF_STATUS } from "../../../base/index.ts";
import type { AddressTable } from "../../../linux/kernel-addresses.ts";
import {
  failed,
  type ResourceAgent,
  type ResourceAgentContext,
  type ResourceAgentResult,
  SUCCEEDED,
} from "../../../resource-agents/contract.ts";
import type { OperationRequest, ResourceId } from "../../core/model/index.ts";
import type { OperationReport } from "../../ports/index.ts";
import { Executor } from "./executor.ts";

const IDS = ["a", "b", "c", "d"];

/** What goes wrong, by resource: its look, its address, or the end of what was added in vain. */
interface Troubles {
  readonly look?: ResourceId;
  readonly hold?: ResourceId;
  readonly stop?: ResourceId;
  /** Its lease comes some turns of the event loop after the others. */
  readonly late?: ResourceId;
}

/** Hands starts over, each behind the one before it; what was done, and what was reported. */
async function startAll(troubles: Troubles, startsByHold: boolean) {
  const done: string[] = [];
  const reports: OperationReport[] = [];
  let doneBeforeReports: readonly string[] = [];
  const asked: (() => void)[] = [];
  const addresses: AddressTable = {
    list: async () => [],
    nics: async () => [],
    // The kernel answers when all have asked that will.
    hold: async ({ ip }) => {
      done.push(`hold ${ip}`);
      const isLast = done.filter((line) => line.startsWith("hold")).length === IDS.length;
      if (startsByHold && !isLast && troubles.look === undefined) {
        await new Promise<void>((resolve) => asked.push(resolve));
      }
      for (const answer of asked.splice(0)) answer();
      for (let turn = 0; troubles.late === ip && turn < 3; turn++) await nextTurn();
      return troubles.hold === ip ? "refused" : null;
    },
    release: async ({ ip }) => {
      done.push(`release ${ip}`);
      return troubles.stop === ip ? "still there" : null;
    },
    whoHas: async () => null,
    announce: ({ ip }) => done.push(`announce ${ip}`),
  };
  const agent = addressAgent(troubles, startsByHold);
  const isOver = new Promise<void>((resolve) => {
    const executor = new Executor({
      findResourceAgent: () => agent,
      addresses,
      runCommand: async () => ({ kind: "notSpawned", reason: "nothing is run here" }),
      report: (report) => {
        if (reports.length === 0) doneBeforeReports = [...done];
        reports.push(report);
        if (reports.length === IDS.length) resolve();
      },
      watch: () => {},
      log: () => {},
      runFolder: "/nonexistent",
    });
    for (const [index, id] of IDS.entries()) {
      executor.run(index, orderOf(id, index === 0 ? [] : IDS.slice(index - 1, index)));
    }
  });
  await isOver;
  const told = reports.map(({ orderId, outcome, wasHeldBack }) => {
    const how = outcome.kind === "exited" ? String(outcome.status) : outcome.kind;
    return `${IDS[orderId]} ${wasHeldBack === true ? "left undone" : how}`;
  });
  return { done, doneBeforeReports, told: told.sort() };
}

function orderOf(resource: ResourceId, behind: readonly ResourceId[]): OperationRequest {
  return {
    resource,
    agent: { standard: "ocf", provider: "test", type: "Address" },
    operation: "start",
    intervalMs: 0,
    timeoutMs: 5000,
    parameters: {},
    digest: "",
    expectedStatus: 0,
    checkLevel: 0,
    onFail: "restart",
    ...(behind.length === 0 ? {} : { behind }),
  };
}

function addressAgent(troubles: Troubles, startsByHold: boolean): ResourceAgent {
  const requestOf = ({ resource }: ResourceAgentContext) => {
    return { ip: resource, prefixLength: 32, nic: "eth0", broadcast: null, label: null };
  };
  const end = (problem: string | null): ResourceAgentResult =>
    problem === null ? SUCCEEDED : failed(OCF_STATUS.error, problem);
  return {
    metadata: {
      standard: "ocf",
      provider: "test",
      type: "Address",
      version: "1",
      shortDescription: "",
      longDescription: "",
      parameters: [],
      actions: [],
    },
    start: async (context) => {
      if (troubles.look === context.resource) return end("in use");
      const problem = await context.addresses.hold(requestOf(context), { lease: true });
      if (problem === null) {
        context.addresses.announce(requestOf(context), { count: 1, intervalMs: 1 });
      }
      return end(problem);
    },
    ...(startsByHold ? { startsByHold } : {}),
    stop: async (context) => end(await context.addresses.release(requestOf(context))),
    monitor: async () => SUCCEEDED,
    validate: async () => SUCCEEDED,
  };
}

const HOLDS = IDS.map((id) => `hold ${id}`);
const ANNOUNCEMENTS = IDS.map((id) => `announce ${id}`);

suite("starts that are handed over together", () => {
  test("addresses are held in order without a wait for each, then announced in order", async () => {
    const { done, told } = await startAll({}, true);
    assert.deepEqual(done, [...HOLDS, ...ANNOUNCEMENTS]);
    assert.deepEqual(told, ["a 0", "b 0", "c 0", "d 0"]);
  });

  test("all are announced before the first report, also if the last lease is late", async () => {
    // The wait has a limit, which a busy machine must not reach.
    mock.timers.enable({ apis: ["setTimeout"] });
    const { doneBeforeReports } = await startAll({ late: "d" }, true).finally(() =>
      mock.timers.reset(),
    );
    assert.deepEqual(doneBeforeReports, [...HOLDS, ...ANNOUNCEMENTS]);
  });

  test("behind one that fails before it holds anything nothing is held", async () => {
    const { done, told } = await startAll({ look: "b" }, true);
    assert.deepEqual(done.slice(0, 2), ["hold a", "announce a"]);
    assert.deepEqual(
      done.filter((line) => /^(hold|announce) [bcd]/.test(line)),
      [],
    );
    assert.deepEqual(told, ["a 0", "b 1", "c left undone", "d left undone"]);
  });

  test("what was held behind one that is refused is let go, and never announced", async () => {
    const { done, told } = await startAll({ hold: "b" }, true);
    assert.deepEqual(done.slice(0, 4), HOLDS);
    assert.deepEqual(done.slice(4).sort(), ["announce a", "release c", "release d"]);
    assert.deepEqual(told, ["a 0", "b 1", "c left undone", "d left undone"]);
  });

  test("one that cannot be let go has failed", async () => {
    const { told } = await startAll({ hold: "b", stop: "c" }, true);
    assert.deepEqual(told, ["a 0", "b 1", "c 1", "d left undone"]);
  });

  test("agents that cannot keep the order begin one after the other", async () => {
    const { done, told } = await startAll({ hold: "c" }, false);
    assert.deepEqual(done, ["hold a", "announce a", "hold b", "announce b", "hold c"]);
    assert.deepEqual(told, ["a 0", "b 0", "c 1", "d left undone"]);
  });
});
