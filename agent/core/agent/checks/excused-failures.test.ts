import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { OCF_STATUS } from "../../../../base/index.ts";
import { EXAMPLE_START } from "../../../../test/support/agent/example-start.ts";
import { decideReport, NO_RUN } from "../../execution/index.ts";
import { emptyCib, type OnFail, type OperationReport } from "../../model/index.ts";
import { planOperation } from "../../scheduler/index.ts";
import { beginOperation } from "../operations/local-operations.ts";
import { initialAgent } from "../state/agent-state.ts";
import { excuseFailure } from "./excused-failures.ts";

const FAILED = { outcome: { kind: "exited", status: 1 }, reason: "", wasRepaired: false } as const;
const EXCUSES = [{ waitsForDisk: true }, { wasShort: true }] as const;

function judge(excuse: Partial<OperationReport>, isAutoRecovering: boolean, onFail: OnFail) {
  const agent = { standard: "ocf", provider: "heartbeat", type: "nginx" };
  const web = { kind: "primitive", id: "web", agent, parameters: {}, meta: {} } as const;
  const properties = { "auto-recovery": String(isAutoRecovering) };
  const cib = { ...emptyCib(["ip1", "ip2"]), properties, resources: [{ ...web, operations: [] }] };
  const probe = planOperation(cib, "web", "probe") ?? assert.fail();
  const order = { ...probe, intervalMs: 10_000, expectedStatus: 0, onFail };
  const first = initialAgent({ ...EXAMPLE_START, cib }, 0, 0);
  const { state } = beginOperation(first, order, { kind: "former" }, 0);
  const [orderId = 0] = state.orders.keys();
  const { outcome } = excuseFailure(state, { orderId, ranForMs: 1, ...FAILED, ...excuse }, 0);
  return outcome.kind === "exited" ? outcome.status : null;
}

suite("a failed monitor", () => {
  test("without an excuse is a failure", () => {
    assert.equal(judge({}, true, "restart"), OCF_STATUS.error);
  });

  for (const excuse of EXCUSES) {
    const [name] = Object.keys(excuse);
    test(`with ${name} is degraded only under auto-recovery and on-fail=restart`, () => {
      assert.equal(judge(excuse, true, "restart"), OCF_STATUS.degraded);
      assert.equal(judge(excuse, false, "restart"), OCF_STATUS.error);
      assert.equal(judge(excuse, true, "standby"), OCF_STATUS.error);
    });

    test(`with ${name} is reported once, and again when it fails without that excuse`, () => {
      const { last } = decideReport(NO_RUN, { ...FAILED, ...excuse }, 0);
      assert.equal(decideReport(last, { ...FAILED, ...excuse }, 1).news, null);
      assert.notEqual(decideReport(last, FAILED, 1).news, null);
    });
  }
});
