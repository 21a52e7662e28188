import assert from "node:assert/strict";
import {
  dummy,
  type SmallInput,
  smallInput,
} from "../../../../test/quick/scheduler/small-input.ts";
import type { Primitive } from "../../model/index.ts";
import { assignResources } from "../assign/assign-resources.ts";
import type { Action, Operations } from "../operations.ts";
import { completeFacts, readPresent } from "../read/read-input.ts";
import { planOperations } from "./plan-operations.ts";

const DEVICE: Primitive = {
  ...dummy("device"),
  agent: { standard: "stonith", provider: null, type: "fence_dummy" },
};

function plan(small: SmallInput, dc: string | null = null): Operations {
  const properties = { "stonith-enabled": "true", ...small.properties };
  const input = smallInput({ resources: [dummy("web"), DEVICE], ...small, properties });
  const facts = completeFacts(readPresent(dc === null ? input : { ...input, dc }));
  return planOperations(facts, assignResources(facts));
}

function find({ actions }: Operations, task: string, node: string): Action | undefined {
  return actions.find((action) => action.task === task && action.node?.name === node);
}

function waitsFor(then: Action | undefined, first: Action | undefined): boolean {
  return then?.before.some((edge) => edge.first === first) === true;
}

suite("fencing", () => {
  const unclean: SmallInput = {
    nodes: { alpha: "unclean", beta: "online" },
    history: { alpha: { web: ["start 0"] } },
  };

  test("the stop is brought about by the fencing, and the start waits for it", () => {
    const operations = plan(unclean);
    const fencing = find(operations, "stonith", "alpha");
    const stop = find(operations, "stop", "alpha");
    const start = operations.actions.find((x) => x.task === "start" && x.resource?.id === "web");
    assert.deepEqual([fencing?.isOptional, fencing?.fencing?.method], [false, "reboot"]);
    assert.deepEqual([stop?.isPoint, stop?.isRunnable], [true, true]);
    assert.deepEqual([waitsFor(stop, fencing), waitsFor(start, fencing)], [true, true]);
  });

  test("without a device, without quorum and without anything to manage no node is fenced", () => {
    const plans = [
      plan({ ...unclean, resources: [dummy("web")] }),
      plan({ ...unclean, isQuorate: false }),
      plan({ ...unclean, properties: { "maintenance-mode": "true" } }),
    ];
    for (const operations of plans) {
      assert.notEqual(find(operations, "stonith", "alpha")?.isOptional, false);
    }
  });

  test("the DC is fenced last", () => {
    const nodes = { alpha: "unclean", beta: "unclean", gamma: "online" } as const;
    const operations = plan({ nodes }, "alpha");
    const [alpha, beta] = [
      find(operations, "stonith", "alpha"),
      find(operations, "stonith", "beta"),
    ];
    assert.deepEqual([waitsFor(alpha, beta), waitsFor(beta, alpha)], [true, false]);
  });

  test("nodes are fenced one after the other where that is asked for", () => {
    const nodes = { alpha: "unclean", beta: "unclean", gamma: "online" } as const;
    const operations = plan({ nodes, properties: { "concurrent-fencing": "false" } });
    assert.ok(waitsFor(find(operations, "stonith", "beta"), find(operations, "stonith", "alpha")));
  });
});

suite("nodes that leave", () => {
  const nodes = { alpha: { presence: "online", isLeaving: true }, beta: "online" } as const;

  test("a node leaves after what runs there has been stopped", () => {
    const operations = plan({ nodes, history: { alpha: { web: ["start 0"] } } });
    const shutdown = find(operations, "do_shutdown", "alpha");
    const waiting = operations.orderings.filter(([, next]) => next === shutdown);
    assert.deepEqual(
      waiting.map(([first]) => first),
      [find(operations, "stop", "alpha")],
    );
  });

  test("what is in maintenance does not keep the node", () => {
    const resources = [dummy("web", { maintenance: "true" }), DEVICE];
    const operations = plan({ nodes, resources, history: { alpha: { web: ["start 0"] } } });
    const shutdown = find(operations, "do_shutdown", "alpha");
    assert.ok(shutdown);
    assert.equal(operations.orderings.filter(([, next]) => next === shutdown).length, 0);
  });
});
