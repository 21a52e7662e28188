import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { type Effect, findBroken, type Seen } from "./rules.ts";

/** Requests every 100 ms from 0 to 30 s that fail between these instants. */
function probes(failing: readonly [number, number] = [0, 0]): Seen["probes"] {
  return Array.from({ length: 300 }, (_, index) => {
    const at = index * 100;
    return { startAt: at, endAt: at + 1, ok: at < failing[0] || at >= failing[1], host: "ip1" };
  });
}

function effect(more: Partial<Effect>): Effect {
  const during = { fromAt: 5_000, toAt: 10_000 };
  return {
    fault: "any",
    host: "ip1",
    ...during,
    leavesHostWell: false,
    hidesOwners: false,
    ...more,
  };
}

const SEEN: Seen = {
  fromAt: 0,
  toAt: 30_000,
  owners: [{ at: 0, owners: ["ip1"] }],
  probes: probes(),
  effects: [],
  hosts: ["ip1", "ip2"],
  protection: "nothing",
  hasHandover: false,
};
const TWICE = [
  { at: 0, owners: ["ip1"] },
  { at: 6_000, owners: ["ip1", "ip2"] },
  { at: 6_300, owners: ["ip2"] },
];

suite("rules of the random faults", () => {
  test("one owner and answers break no rule", () => {
    assert.deepEqual(findBroken(SEEN), []);
  });

  test("two owners are told, with when and for how long", () => {
    assert.deepEqual(findBroken({ ...SEEN, owners: TWICE }), ["two owners for 300 ms at +6.0 s"]);
  });

  test("two owners are no fault in a full cut, or in a handover that is short enough", () => {
    const cut = effect({ hidesOwners: true });
    assert.deepEqual(findBroken({ ...SEEN, owners: TWICE, effects: [cut] }), []);
    for (const protection of ["fencing", "witness"] as const) {
      const seen = { ...SEEN, protection, owners: TWICE, effects: [cut] };
      assert.equal(findBroken(seen).length, 1, `${protection} prevents it`);
    }
    assert.deepEqual(findBroken({ ...SEEN, owners: TWICE, hasHandover: true }), []);
    const long = [TWICE[1] ?? SEEN.owners[0]].flatMap((record) => record ?? []);
    assert.equal(findBroken({ ...SEEN, owners: long, hasHandover: true }).length, 1);
  });

  test("a cut excuses its own time, and 3 s more while another fault lasts", () => {
    const lasting = (untilAt: number, effects: readonly Effect[]) => {
      const owners = [...TWICE.slice(0, 2), { at: untilAt, owners: ["ip2"] }];
      return findBroken({ ...SEEN, owners, effects }).length;
    };
    const [cut, other] = [effect({ hidesOwners: true }), effect({ toAt: 30_000 })];
    assert.deepEqual([lasting(10_400, [cut]), lasting(11_000, [cut])], [0, 1]);
    assert.deepEqual([lasting(12_900, [cut, other]), lasting(13_100, [cut, other])], [0, 1]);
  });

  test("a cut that is over excuses nothing", () => {
    const past = effect({ hidesOwners: true, fromAt: 1_000, toAt: 5_000 });
    assert.equal(findBroken({ ...SEEN, owners: TWICE, effects: [past] }).length, 1);
  });

  test("a long outage is a fault while a host was well, and none when both were hit", () => {
    const seen = { ...SEEN, probes: probes([5_000, 14_000]) };
    const first = effect({});
    assert.match(
      findBroken({ ...seen, effects: [first] }).join(),
      /no service for 9\d\d\d ms .*ip2/,
    );
    assert.deepEqual(findBroken({ ...seen, effects: [first, effect({ host: "ip2" })] }), []);
  });
});
