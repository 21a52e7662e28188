import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { addProxied, type ProxiedHistory } from "./failing-clients.ts";
import type { ProxiedRequests } from "./traffic.ts";

/** So many seconds with these requests in each. */
type Phase = readonly [seconds: number, Partial<ProxiedRequests>];

function play(phases: readonly Phase[]): ProxiedHistory["warning"] {
  let [history, now]: [ProxiedHistory | undefined, number] = [undefined, 0];
  for (const [seconds, requests] of phases) {
    const proxied = { good: 0, errors: 0, cancelled: 0, ...requests };
    const parts = [{ name: "/", good: 0, bad: 0, proxied }];
    for (let second = 0; second < seconds; second++) {
      now += 1000;
      history = addProxied(
        history,
        { resource: "web", isBlind: false, good: 0, bad: 0, parts },
        now,
      );
    }
  }
  return history?.warning ?? null;
}

suite("clients as evidence", () => {
  const served: Phase = [20, { good: 5 }];
  const closedView: readonly Phase[] = [
    [30, {}],
    [2, { cancelled: 6 }],
  ];
  const rows: readonly (readonly [string, boolean, ...Phase[]])[] = [
    ["only errors for half a minute", true, served, [30, { errors: 5 }]],
    ["errors beside a monitor's successes", true, served, [40, { errors: 20, good: 1 }]],
    ["errors beside a tenth of successes", false, served, [90, { errors: 10, good: 1 }]],
    ["errors beside thirty times as many redirects", false, [90, { errors: 1, redirected: 30 }]],
    ["errors beside as many redirects", true, served, [70, { errors: 5, redirected: 5 }]],
    ["one burst of errors on an idle site", false, [2, { errors: 30 }], [20, {}]],
    ["users give up where requests used to finish", true, served, [10, {}], [50, { cancelled: 5 }]],
    ["hundreds have waited, well within a minute", true, served, [10, {}], [35, { cancelled: 5 }]],
    ["they give up during a lull of 45 s", false, served, [45, { cancelled: 1 }]],
    ["two views with slow panels are closed", false, served, ...closedView, ...closedView],
    ["they go on doing so for ten minutes", true, served, [600, { cancelled: 5 }]],
    ["they give up for half a minute", false, served, [30, { cancelled: 5 }]],
    ["they always cancel many", false, [60, { good: 3, cancelled: 2 }], [90, { cancelled: 2 }]],
    ["no request has ever finished", false, [90, { cancelled: 5 }]],
    ["clients are served again", false, served, [90, { errors: 5 }], [8, { good: 5 }]],
  ];
  for (const [name, warns, ...phases] of rows) {
    test(`${name}: ${warns ? "a" : "no"} warning`, () =>
      assert.equal(play(phases) !== null, warns));
  }

  test("the warning has the counts", () => {
    const { failed, good, seconds } = play([[100, { errors: 2, redirected: 1 }]]) ?? {};
    assert.deepEqual([failed, good, seconds], [120, 60, 60]);
  });
});
