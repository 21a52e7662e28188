import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { EXAMPLE_ORDER } from "../../../test/support/agent/example-order.ts";
import type { OperationRequest } from "../../core/model/index.ts";
import { planTurns } from "./inspector.ts";

function orderOf(resource: string, type: string): OperationRequest {
  return { ...EXAMPLE_ORDER, resource, agent: { standard: "ocf", provider: "heartbeat", type } };
}

const ADDRESSES = Array.from({ length: 70 }, (_, index) => orderOf(`ip${index}`, "IPaddr2"));
const ORDERS = [...ADDRESSES, orderOf("web", "apache"), orderOf("proxy", "haproxy")];

suite("turns of a look at the resources", () => {
  test("servers come first, each alone; then addresses, 32 at once", () => {
    const { turns, resting } = planTurns(ORDERS, { pass: 0, mayRest: () => false });
    assert.deepEqual(
      turns.map((turn) => `${turn[0]?.resource} ${turn.length}`),
      ["web 1", "proxy 1", "ip0 32", "ip32 32", "ip64 6"],
    );
    assert.deepEqual(resting, []);
  });

  test("addresses that may rest are each looked at once in a round of looks", () => {
    const looks = [3, 4, 5].map((pass) => planTurns(ORDERS, { pass, mayRest: () => true }));
    assert.deepEqual(
      looks.flatMap(({ turns }) => turns.slice(2).flat()),
      ADDRESSES,
    );
    for (const { turns, resting } of looks) {
      assert.equal(turns.flat().length + resting.length, ORDERS.length);
    }
  });

  test("one that may not rest is looked at out of its turn", () => {
    const mayRest = ({ resource }: OperationRequest): boolean => resource !== "ip3";
    const { turns } = planTurns(ORDERS, { pass: 2, mayRest });
    assert.equal(turns[2]?.[0]?.resource, "ip3");
  });
});
