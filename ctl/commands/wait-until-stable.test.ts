import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { EXAMPLE_STATUS } from "../../test/support/ctl/example-status.ts";
import { NOBODY } from "../../test/support/ctl/run-with-agent.ts";
import type { AgentClient } from "../agent-client/connect.ts";
import { failed } from "../ctl-error.ts";
import { waitUntilStable } from "./wait-until-stable.ts";

const QUIET = { ...EXAMPLE_STATUS, pending: [], operations: [] };
const BUSY = { ...QUIET, pending: ["start of web on ip1"] };

suite("waiting until the cluster is stable", () => {
  for (const [name, isQuiet, calls] of [
    ["follows the agent's news until a quiet status is idle, and hangs up", true, 0],
    ["asks once to confirm if the agent does not say that it was quiet", undefined, 1],
  ] as const) {
    test(name, async () => {
      let asked = 0;
      let watching: AbortSignal | undefined;
      const agent: AgentClient = {
        ...NOBODY,
        getStatus: async () => {
          asked += 1;
          return QUIET;
        },
        watchStatus: (show, signal) => {
          watching = signal;
          show(BUSY, 0, isQuiet);
          return new Promise(() => setImmediate(() => show(QUIET, 0, isQuiet)));
        },
      };
      assert.equal(await waitUntilStable(agent, 60_000), QUIET);
      assert.deepEqual([asked, watching?.aborted], [calls, true]);
    });
  }

  test("polls an agent that accepts no more watchers, and is not misled by a lull", async () => {
    const answers = [BUSY, QUIET, BUSY, QUIET, QUIET];
    const agent: AgentClient = {
      ...NOBODY,
      getStatus: async () => answers.shift() ?? BUSY,
      watchStatus: () => Promise.reject(failed("too many")),
    };
    await waitUntilStable(agent, 60_000);
    assert.deepEqual(answers, []);
  });

  test("reports what is left at the limit, although no news comes", async () => {
    const watchStatus = () => new Promise<void>(() => {});
    const agent = { ...NOBODY, getStatus: async () => BUSY, watchStatus };
    await assert.rejects(waitUntilStable(agent, 20), /start of web on ip1/);
  });
});
