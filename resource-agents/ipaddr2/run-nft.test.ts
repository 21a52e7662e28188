import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type { ResourceAgentContext } from "../contract.ts";
import { runNft } from "./run-nft.ts";

/** An nft that is a mock: it refuses all of an input that has the word "bad". */
function mockNft(inputs: string[]): Pick<ResourceAgentContext, "run" | "timeoutMs"> {
  return {
    timeoutMs: 20_000,
    run: async (_program, _args, { input = "" } = {}) => {
      inputs.push(input);
      const isBad = input.includes("bad");
      return { kind: "exited", status: isBad ? 1 : 0, stdout: "", stderr: isBad ? "no\n^^" : "" };
    },
  };
}

suite("IPaddr2: changes of the packet filter", () => {
  test("those that come together are one command, and a later one is another", async () => {
    const inputs: string[] = [];
    const nft = mockNft(inputs);
    const problems = await Promise.all([runNft(nft, ["a", "b"]), runNft(nft, ["c"])]);
    assert.deepEqual([...problems, await runNft(nft, ["d"])], [null, null, null]);
    assert.deepEqual(inputs, ["a\nb\nc\n", "d\n"]);
  });

  test("a failure without a message is told by its status, not as a timeout", async () => {
    const run = async () => ({ kind: "exited", status: 3, stdout: "", stderr: "" }) as const;
    assert.equal(await runNft({ run, timeoutMs: 20_000 }, ["a"]), "nft ended with status 3");
  });

  test("one that hangs leaves the operation most of its time, and is not run again", async () => {
    const limits: (number | undefined)[] = [];
    const run: ResourceAgentContext["run"] = async (_program, _args, options) => {
      limits.push(options?.timeoutMs);
      return { kind: "timedOut", stdout: "", stderr: "" };
    };
    const nft = { run, timeoutMs: 20_000 };
    await Promise.all([runNft(nft, ["a"]), runNft(nft, ["b"])]);
    assert.deepEqual(limits, [2500]);
  });

  test("one that is refused fails no other", async () => {
    const inputs: string[] = [];
    const nft = mockNft(inputs);
    const problems = await Promise.all([runNft(nft, ["bad"]), runNft(nft, ["good"])]);
    assert.deepEqual(problems, ["no", null]);
    assert.equal(inputs.at(-1), "good\n");
  });
});
