import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type { EndpointResult } from "./check-members.ts";
import type { Endpoint } from "./connection.ts";
import { type Checked, MemberHealth } from "./member-health.ts";

const DAY_MS = 86_400_000;
const A = { host: "https://a", address: "192.0.2.1" };
const B = { host: "https://b", address: "192.0.2.2" };
const C = { host: "https://c", address: "192.0.2.3" };
const ALL = [A, B, C];

function resultOf(endpoint: Endpoint, change: Partial<EndpointResult> = {}): EndpointResult {
  return { endpoint, problem: "", isLasting: false, certificates: [], ...change };
}

function checkedAt(second: number, change: Partial<Checked> = {}): Checked {
  const times = { startedAt: second * 1000, endedAt: second * 1000, queryFailedAt: -1e9 };
  const results = ALL.map((one) => resultOf(one));
  return { results, stores: [], space: null, unresolved: [], ...times, ...change };
}

/** The first of the checks, one every 5 s for a minute, after which there is a warning. */
function findFirstWarning(change: (second: number) => Partial<Checked>): number | null {
  const health = new MemberHealth();
  for (let second = 0; second <= 60; second += 5) {
    health.note(checkedAt(second, change(second)));
    if (health.listFaults(ALL, 0).length > 0) return second;
  }
  return null;
}

suite("a failed check of the witness", () => {
  const down = (one: Endpoint) => resultOf(one, { problem: "refused" });
  const expired = resultOf(A, { problem: "certificate has expired", isLasting: true });
  const unresolved = [{ host: A.host, problem: "no name server answers", sinceAt: -15_000 }];
  const rows: readonly (readonly [string, (second: number) => Partial<Checked>, number | null])[] =
    [
      ["a member stays down", () => ({ results: [down(A), resultOf(B)] }), 25],
      ["a certificate has expired", () => ({ results: [expired] }), 5],
      ["a name does not resolve", () => ({ unresolved }), 10],
      [
        "each member is down for 20 s in turn",
        (second) => ({
          results: ALL.map((one, at) =>
            Math.floor(second / 21) === at ? down(one) : resultOf(one),
          ),
        }),
        null,
      ],
      [
        "one of two addresses of a name is down",
        () => ({ results: [down(A), resultOf({ ...A, address: "2001:db8::1" })] }),
        null,
      ],
      [
        "the queries fail too",
        (second) => ({ results: [expired], queryFailedAt: second * 1000 - 1000 }),
        null,
      ],
    ];
  for (const [what, change, expected] of rows) {
    test(`${what}: ${expected === null ? "no warning" : `a warning after ${expected} s`}`, () => {
      assert.equal(findFirstWarning(change), expected);
    });
  }

  test("its warning ends with the first check that passes", () => {
    const health = new MemberHealth();
    for (const second of [0, 5]) health.note(checkedAt(second, { results: [expired] }));
    assert.deepEqual(health.select(ALL), ALL);
    health.note(checkedAt(10));
    assert.deepEqual(health.listFaults(ALL, 0), []);
  });
});

test("a certificate is reported once, from two weeks before its end, even if unseen", () => {
  const certificates = [{ name: "CA", validFromMs: 0, validToMs: 365 * DAY_MS }];
  const health = new MemberHealth();
  health.note(checkedAt(0, { results: ALL.map((one) => resultOf(one, { certificates })) }));
  health.note(checkedAt(20, { results: ALL.map((one) => resultOf(one, { problem: "refused" })) }));
  assert.deepEqual(
    [350, 352].map((day) => health.listFaults(ALL, day * DAY_MS)),
    [[], [{ kind: "certificate", subject: "CA", detail: "1971-01-01 at 00:00 UTC" }]],
  );
});

suite("of separate stores", () => {
  for (const [what, checks, expected] of [
    ["the first is used", [[[A], [B], [C]]], [A]],
    ["the largest is used", [[[A], [B, C]]], [B, C]],
    ["none gains by the failure of members", [[[A], [B, C]], [[A], [C]], [[A]]], [B, C]],
    ["a member that has joined is used again", [[[A], [B, C]], [[A, B, C]]], ALL],
  ] as const) {
    test(what, () => {
      const health = new MemberHealth();
      for (const stores of checks) health.note(checkedAt(0, { stores }));
      assert.deepEqual(health.select(ALL), expected);
    });
  }
});
