import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { OCF_STATUS } from "../../../base/index.ts";
import { failed, SUCCEEDED } from "../../../resource-agents/contract.ts";
import { findBuiltInResourceAgent } from "../../../resource-agents/index.ts";
import {
  type ApiReply,
  type ApiRequest,
  type Change,
  type Cib,
  emptyCib,
  type MonitorTrial,
  type OperationRequest,
  renderProblem,
  type SchedulerInput,
} from "../../core/model/index.ts";
import type { ResourceAgentCatalogue } from "./agent-catalogue.ts";
import { checkWithResourceAgents } from "./check-with-agents.ts";

const AGENT = { standard: "ocf", provider: "heartbeat", type: "apache" };

const CIB: Cib = {
  ...emptyCib(["ip1", "ip2"]),
  resources: [
    { kind: "primitive", id: "web", agent: AGENT, parameters: {}, meta: {}, operations: [] },
  ],
};

/** Says of a check level what httpd's agent says; everything else is fine. */
const CATALOGUE: ResourceAgentCatalogue = {
  list: async () => [],
  find: async (name) => findBuiltInResourceAgent(name) ?? "none",
  findObstacles: async () => [],
  validate: async (_agent, { parameters, checkLevel = 0 }) =>
    checkLevel >= 10 && parameters["testurl"] === undefined
      ? failed(OCF_STATUS.notConfigured, "testurl missing")
      : SUCCEEDED,
};

const ORDER: OperationRequest = {
  resource: "web",
  agent: AGENT,
  operation: "monitor",
  intervalMs: 60_000,
  timeoutMs: 20_000,
  parameters: {},
  digest: "",
  expectedStatus: 0,
  checkLevel: 10,
  onFail: "restart",
};

const monitor = (options: Readonly<Record<string, string>>): Change => ({
  kind: "addOperation",
  id: "web",
  operation: { name: "monitor", options: { interval: "60s", ...options } },
});

/** The configuration with what is asked for. */
function planned(changes: readonly Change[]): Cib {
  const operations = changes.flatMap((change) =>
    change.kind === "addOperation"
      ? [{ ...change.operation, id: "op", intervalMs: 60_000, timeoutMs: null }]
      : [],
  );
  const defaults = changes.flatMap((change) =>
    change.kind === "setOperationDefaults" ? [change.values] : [],
  );
  return {
    ...CIB,
    operationDefaults: Object.assign({}, ...defaults),
    resources: CIB.resources.map((one) => ({ ...one, operations })),
  };
}

/** The problems of a change, where `tried` answers for the node, by check level. */
async function problemsOf(
  change: Change,
  trials: readonly MonitorTrial[] = [],
  tried: (order: OperationRequest) => ApiReply | Promise<ApiReply> = () => ({
    kind: "done",
    notes: [],
  }),
) {
  const asked: string[] = [];
  const handle = async (request: ApiRequest): Promise<ApiReply> => {
    if (request.kind === "getCib") return { kind: "cib", cib: CIB };
    if (request.kind === "tryMonitor") {
      const { checkLevel, timeoutMs } = request.order;
      asked.push(`${request.node} ${checkLevel} ${timeoutMs}`);
      return tried(request.order);
    }
    assert.ok(request.kind === "apply" && request.isDryRun, "nothing is changed by the check");
    const input: SchedulerInput = {
      cib: planned(request.changes),
      nodes: [],
      histories: [],
      isQuorate: true,
      now: 0,
    };
    const forecast = { anyway: [], absence: null, trials };
    const reply = { cibVersion: "", notes: [], savedOn: [], decisions: [], input, forecast };
    return { kind: "applied", ...reply };
  };
  const problems = await checkWithResourceAgents([change], {
    agents: CATALOGUE,
    handle,
    answerMaxMs: 0,
  });
  return { problems: problems.map(renderProblem), asked };
}

suite("a monitor before it is taken", () => {
  test("what its check level needs is named, whether the resource runs or not", async () => {
    const trials = [{ node: "ip1", order: ORDER }];
    const { problems, asked } = await problemsOf(monitor({ OCF_CHECK_LEVEL: "10" }), trials);
    assert.equal(problems.length, 1);
    assert.match(problems[0] ?? "", /^resource "web": .*OCF_CHECK_LEVEL=10.*testurl missing/);
    assert.deepEqual(asked, [], "what cannot work is not tried");
    const defaults: Change = {
      kind: "setOperationDefaults",
      values: { OCF_CHECK_LEVEL: "10" },
    };
    assert.equal((await problemsOf(defaults)).problems.length, 0, "it has no monitor");
  });

  test("it is run once where the resource runs, and refused with what it said", async () => {
    const trials = [{ node: "ip2", order: { ...ORDER, checkLevel: 0, timeoutMs: 1 } }];
    const late = { kind: "done", notes: ["no result within 1 ms"] } as const;
    const { problems, asked } = await problemsOf(monitor({}), trials, ({ timeoutMs }) =>
      timeoutMs === 1 ? late : { kind: "done", notes: [] },
    );
    assert.match(problems[0] ?? "", /interval=60s.*fails on ip2: no result within 1 ms/);
    assert.deepEqual(asked, ["ip2 0 1", "ip2 0 20000"]);
    assert.deepEqual((await problemsOf(monitor({}), trials)).problems, []);
  });

  test("a node that cannot try it holds nothing back", async () => {
    const trials = [{ node: "ip2", order: ORDER }];
    const unknown = (): ApiReply => ({
      kind: "failed",
      text: "request tryMonitor: not for the DC",
    });
    assert.deepEqual((await problemsOf(monitor({}), trials, unknown)).problems, []);
  });

  test("an answer that does not come holds nothing back for longer than its monitor", async () => {
    const trials = [{ node: "ip2", order: { ...ORDER, timeoutMs: 1 } }];
    const never = (): Promise<ApiReply> => new Promise(() => {});
    assert.deepEqual((await problemsOf(monitor({}), trials, never)).problems, []);
  });

  test("a deep check is refused only where the plain one passes", async () => {
    const failsFrom =
      (least: number) =>
      ({ checkLevel }: OperationRequest): ApiReply => {
        return { kind: "done", notes: checkLevel >= least ? ["answered 404"] : [] };
      };
    for (const isRestarted of [true, false]) {
      const trials = [{ node: "ip1", order: ORDER, isRestarted }];
      const deep = await problemsOf(monitor({}), trials, failsFrom(10));
      assert.match(deep.problems[0] ?? "", /answered 404/);
      assert.equal(deep.problems[0]?.includes("before the restart"), isRestarted);
      const plain = await problemsOf(monitor({}), trials, failsFrom(0));
      assert.deepEqual(plain.problems, [], "the resource itself does not work");
    }
  });

  test("a load balancer is not asked for a page that it does not have", async () => {
    const order = { ...ORDER, checkLevel: 0, parameters: { statusurl: "http://127.0.0.1/no" } };
    const trials = [{ node: "ip1", order }];
    const answers = ({ parameters }: OperationRequest): ApiReply => {
      return { kind: "done", notes: "statusurl" in parameters ? ["answered 404"] : [] };
    };
    const { problems } = await problemsOf(monitor({}), trials, answers);
    assert.match(problems[0] ?? "", /fails on ip1: answered 404.*--force/);
    const isBroken = (): ApiReply => ({ kind: "done", notes: ["no answer"] });
    assert.deepEqual((await problemsOf(monitor({}), trials, isBroken)).problems, []);
    const other = { ...order, agent: { ...AGENT, type: "Dummy" } };
    const unasked = [{ node: "ip1", order: other, isRestarted: true }];
    assert.deepEqual((await problemsOf(monitor({}), unasked, answers)).asked, []);
  });

  test("other changes do not wait for it", async () => {
    const values = { standby: "on" };
    const { problems } = await problemsOf({ kind: "setNodeAttributes", node: "ip9", values });
    assert.deepEqual(problems, []);
  });
});
