import assert from "node:assert/strict";
import {
  dummy,
  type SmallInput,
  smallInput,
} from "../../../../../test/quick/scheduler/small-input.ts";
import { readPresent } from "../read-input.ts";

/** What the histories of two nodes make of a resource that can migrate. */
function describe(
  alpha: readonly string[],
  beta: readonly string[],
  more: SmallInput = {},
): string {
  const history = { alpha: { vm: alpha }, beta: { vm: beta } };
  const resources = [dummy("vm", { "allow-migrate": "true" })];
  const facts = readPresent(smallInput({ resources, history, ...more }));
  const vm = facts.byId.get("vm");
  assert.ok(vm);
  const { migration } = vm;
  const words = [
    ...vm.runningOn.map(({ name }) => name).sort(),
    migration === null ? "" : `from ${migration.source.name} to ${migration.target.name}`,
    vm.isFailed ? "failed" : "",
    ...vm.leftBehindOn.map(({ name }) => `left behind on ${name}`),
  ];
  return words.filter((word) => word !== "").join(" ");
}

suite("migrations", () => {
  const away = ["start 0 @900s", "migrate_to 0 @100s to beta"];
  const rows: readonly (readonly [string, readonly string[], readonly string[], string])[] = [
    ["only the first half is done", away, ["probe 7 @950s"], "alpha beta from alpha to beta"],
    ["nothing is known of the target", away, [], "alpha"],
    ["the stop is missing", away, ["migrate_from 0 @90s from alpha"], "beta left behind on alpha"],
    ["all of it is done", [...away, "stop 0 @80s"], ["migrate_from 0 @90s from alpha"], "beta"],
    [
      "the second half failed",
      away,
      ["probe 7 @950s", "migrate_from 1 @90s from alpha"],
      "alpha beta failed",
    ],
    ["a later probe found nothing at the target", away, ["probe 7 @50s"], "alpha failed"],
    [
      "the first half failed",
      ["start 0 @900s", "migrate_to 1 @100s to beta"],
      ["probe 7 @950s"],
      "alpha beta failed",
    ],
    [
      "the first half failed, and a later probe found nothing at the target",
      ["start 0 @900s", "migrate_to 1 @100s to beta"],
      ["probe 7 @50s"],
      "alpha failed left behind on alpha",
    ],
    [
      "the second half failed, and both ends were stopped since",
      [...away, "stop 0 @70s"],
      ["probe 7 @950s", "migrate_from 1 @90s from alpha", "stop 0 @80s"],
      "",
    ],
    [
      "it came back by another migration",
      [
        "start 0 @900s",
        "migrate_to 0 @500s to beta",
        "stop 0 @480s",
        "migrate_from 0 @90s from beta",
      ],
      ["migrate_from 0 @490s from alpha", "migrate_to 0 @100s to alpha", "stop 0 @80s"],
      "alpha",
    ],
    [
      "it leaves again, and the target has records of an earlier migration",
      away,
      ["migrate_from 0 @800s from alpha", "stop 0 @700s"],
      "alpha beta from alpha to beta",
    ],
    ["both ends went on since", [...away, "stop 0 @80s"], ["probe 7 @950s", "stop 0 @70s"], ""],
  ];
  for (const [name, alpha, beta, expected] of rows) {
    test(`${name}: ${expected === "" ? "nowhere" : expected}`, () => {
      assert.equal(describe(alpha, beta), expected);
    });
  }

  test("sent to a node that has gone: it begins again at the source", () => {
    const nodes = { alpha: "online", beta: "offline" } as const;
    assert.equal(describe(away, [], { nodes }), "alpha failed");
  });

  test("sent to a node that may not be taken over from: it counts as active there too", () => {
    const nodes = { alpha: "online", beta: "held" } as const;
    const beta = ["probe 7 @950s"];
    assert.equal(describe(away, beta, { nodes }), "alpha beta from alpha to beta");
  });

  test("under way from a node that has to be fenced: both ends must be stopped", () => {
    const facts = readPresent(
      smallInput({
        nodes: { alpha: "unclean", beta: "online" },
        properties: { "stonith-enabled": "true" },
        resources: [dummy("vm", { "allow-migrate": "true" })],
        history: { alpha: { vm: ["start 0", "migrate_to pending to beta"] } },
      }),
    );
    assert.deepEqual(
      facts.byId.get("vm")?.demands.map(({ task, node }) => `${task} on ${node.name}`),
      ["stop on beta"],
    );
  });
});
