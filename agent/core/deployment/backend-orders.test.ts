import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { type BackendOrder, followBackends, mergeOrders, noteBackends } from "./backend-orders.ts";

const order = (
  mode: BackendOrder["mode"],
  count = 1,
  node = "a",
  name = "app/x",
): BackendOrder => ({
  ...{ resource: "lb", name, mode, count, node },
});

suite("the maintenance of backends", () => {
  // The order, the mode at the last look, the worker with its mode now, and the order then.
  for (const [known, seen, worker, found, end] of [
    [null, "ready", "same", "maint", "maint"],
    ["maint", "maint", "same", "ready", "ready"],
    ["maint", "maint", "same", "drain", "drain"],
    ["maint", "ready", "same", "ready", "maint due"],
    ["ready", "maint", "same", "maint", "ready due"],
    ["maint", "maint", "new", "ready", "maint due"],
    ["ready", "ready", "new", "maint", "maint"],
    ["ready", "ready", "loading", "maint", "ready due"],
    [null, "ready", "loading", "maint", "maint"],
    ["maint", "maint", "new", null, "maint"],
  ] as const) {
    test(`ordered ${known}, seen ${seen}, ${found} in a ${worker} worker: ${end}`, () => {
      const { orders, due } = followBackends(known === null ? [] : [order(known, 7, "z")], {
        ...{ resource: "lb", node: "a", seen: { worker: "same", modes: { "app/x": seen } } },
        found: { worker, loadsModes: worker === "loading", modes: found ? { "app/x": found } : {} },
      });
      assert.equal([orders[0]?.mode, ...due.map(() => "due")].join(" "), end);
    });
  }

  // The order, the copies at the last look and now, and the order then.
  for (const [rule, known, seen, found, end] of [
    [
      "a change of one copy is due for the other",
      null,
      ["ready", "ready"],
      ["maint", "ready"],
      "maint due",
    ],
    [
      "a copy that is read for the first time ends no order",
      "maint",
      ["maint"],
      ["maint", "ready"],
      "maint due",
    ],
    ["a copy that cannot be read ends none", "maint", ["maint", "maint"], ["maint"], "maint"],
  ] as const) {
    test(rule, () => {
      const copies = (modes: readonly BackendOrder["mode"][]) => ({
        worker: "same",
        modes: Object.fromEntries(modes.map((mode, at) => [`app/x ${at}`, mode])),
      });
      const { orders, due } = followBackends(known === null ? [] : [order(known)], {
        ...{ resource: "lb", node: "a", seen: copies(seen) },
        found: { ...copies(found), loadsModes: false },
      });
      assert.deepEqual(
        orders.map(({ name }) => name),
        ["app/x"],
      );
      assert.equal([orders[0]?.mode, ...due.map(() => "due")].join(" "), end);
    });
  }

  test("a mode that the loaded files may have set is no order", () => {
    const found = {
      worker: "new",
      loadsModes: false,
      mayBeConfigured: true,
      modes: { "app/x": "maint" },
    } as const;
    assert.deepEqual(
      followBackends([], { resource: "lb", node: "a", seen: undefined, found }).orders,
      [],
    );
  });

  test("hosts that were apart end with the same orders", () => {
    const [a, b] = [[order("maint", 2), order("drain", 3, "a", "app/y")], [order("ready", 2, "b")]];
    assert.deepEqual(mergeOrders(a, b), mergeOrders(b, a));
    assert.deepEqual(
      mergeOrders(a, b).map(({ mode }) => mode),
      ["ready", "drain"],
    );
  });

  test("no number of ended orders pushes out one that holds", () => {
    const ended = Array.from({ length: 5000 }, (_, at) => order("ready", at + 2, "a", `app/${at}`));
    const merged = mergeOrders([order("maint")], ended);
    assert.deepEqual([merged.length, merged.at(-1)], [4000, order("maint")]);
  });
});

suite("orders for backends that come and go", () => {
  const out = (name: string): BackendOrder => ({
    resource: "web",
    name,
    mode: "maint",
    count: 1,
    node: "ip1",
  });

  for (const [hasAll, mode] of [
    [true, "ready"],
    [false, "maint"],
  ] as const) {
    test(`one that appears in a worker is ${mode} if hasAll is ${hasAll}`, () => {
      const { orders } = followBackends([out("app/a")], {
        ...{ resource: "web", node: "ip1", seen: { worker: "1", modes: {} } },
        found: { worker: "1", modes: { "app/a": "ready" }, loadsModes: false, hasAll },
      });
      assert.deepEqual(
        orders.map((one) => one.mode),
        [mode],
      );
    });
  }

  test("the status's command ends all of the maintenance that it names", () => {
    const [note] = noteBackends([out("app/a"), out("api/a")], "");
    assert.match(note?.text ?? "", /To end it: lbctl backend enable app.a api.a$/);
  });
});
