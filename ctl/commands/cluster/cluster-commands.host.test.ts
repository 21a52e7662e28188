import assert from "node:assert/strict";
import { setup, suite, teardown, test } from "mocha";
import { ClusterFolder } from "../../../test/support/ctl/cluster-folder.ts";
import { runWithAgent } from "../../../test/support/ctl/run-with-agent.ts";
import { hasUnit } from "../../host/agent-process.ts";

suite("cluster destroy", () => {
  let folder: ClusterFolder;

  setup(() => {
    assert.equal(process.getuid?.(), 0, "needs root");
    assert.ok(!hasUnit(), "lb-agent.service is installed here: its cluster would be stopped");
    folder = new ClusterFolder({});
  });
  teardown(() => folder?.close());

  /** Runs it with a person who gives this answer; null: without a terminal. */
  async function destroy(options: string, answer: boolean | null) {
    const asked: string[] = [];
    const ask = async (question: string): Promise<boolean> => {
      asked.push(question);
      return answer === true;
    };
    const environment = {
      LB_CLUSTER_ETC: folder.pathOf("."),
      LB_CLUSTER_RUN: folder.pathOf("run"),
      LB_CLUSTER_LIB: folder.pathOf("lib"),
      LB_CLUSTER_LOG: folder.pathOf("log"),
    };
    const line = `cluster destroy${options}`;
    const printed = await runWithAgent(line, {}, environment, answer === null ? undefined : ask);
    return { ...printed, asked };
  }

  const isThere = (): boolean => {
    try {
      return folder.read("authkey") !== "";
    } catch {
      return false;
    }
  };

  test("a person is asked, and may say no", async () => {
    const { exitCode, err, asked } = await destroy("", false);
    assert.deepEqual(asked, [
      "This permanently removes the cluster from this host. Continue? [y/N] ",
    ]);
    assert.deepEqual([exitCode, err], [1, "Error: not done: nothing was removed"]);
    assert.ok(isThere());
  });

  test("after a yes it is removed", async () => {
    const { exitCode, asked } = await destroy("", true);
    assert.deepEqual([exitCode, asked.length, isThere()], [0, 1, false]);
  });

  for (const [options, answer] of [
    [" --yes", false],
    [" --force", false],
    ["", null],
  ] as const) {
    test(`${options || "a command without a terminal"} asks nothing`, async () => {
      const { exitCode, asked } = await destroy(options, answer);
      assert.deepEqual([exitCode, asked, isThere()], [0, [], false]);
    });
  }
});
