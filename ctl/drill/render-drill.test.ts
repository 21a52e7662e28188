import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { ended, exampleEvents } from "../../test/support/agent/example-events.ts";
import { runWithAgent } from "../../test/support/ctl/run-with-agent.ts";

const BEGUN = "drillBegun drill=d scenario=server-killed node=p1 promisedMs=1200";
const END = "drillEnded drill=d scenario=server-killed";

/** What `drill history --all` prints for events of p1 that are a second apart. */
async function historyOf(...lines: readonly string[]): Promise<string> {
  const fromMs = Date.now() - 60_000;
  const events = exampleEvents(...lines.map((line, at) => `${fromMs + 1000 * at} p1 ${line}`));
  const { out } = await runWithAgent("drill history --all", {
    listEvents: async (node) => ({ events: node === "p1" ? events : [], hasMore: false }),
  });
  return out;
}

suite("the history of drills", () => {
  test("one that was ended early says so, in place of its promise", async () => {
    const problem = 'problem="it was ended by the operator"';
    assert.match(await historyOf(BEGUN, `${END} outageMs=0`), / none, promised 1\.2 s$/);
    assert.match(
      await historyOf(BEGUN, `${END} outageMs=0 ${problem}`),
      / {2}ended early: it was ended by the operator$/,
    );
  });

  test("one that has measured nothing does not hide the outage that it has caused", async () => {
    const outage = [
      ended("monitor/30000", "webserver", 'outcome="exited 7" lastGoodMsAgo=5'),
      ended("start", "webserver"),
    ];
    const before = [ended("start", "webserver"), BEGUN, ...outage];
    assert.doesNotMatch(await historyOf(...before, `${END} outageMs=900`), /asked/);
    assert.match(
      await historyOf(...before, `${END} problem=gone`),
      /asked +webserver .* s\n.*gone$/,
    );
  });
});
