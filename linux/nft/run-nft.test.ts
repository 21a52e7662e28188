import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type { CommandResult, RunOptions } from "../command-result.ts";
import { loadBestVariant, loadTable, nftOf, type Ruleset, withFallbacks } from "./run-nft.ts";

/** A mock of nft. By default it refuses a command that has the word "bad". */
function mockNft(result?: CommandResult) {
  const calls: { rules: string[]; options: RunOptions | undefined }[] = [];
  const run = async (_program: string, args: readonly string[], options?: RunOptions) => {
    const rules = args.map((line) => line.trim()).filter((line) => /^\w+$/.test(line));
    calls.push({ rules, options });
    const status = rules.includes("bad") ? 1 : 0;
    return result ?? ({ kind: "exited", status, stdout: "", stderr: "no\n^^" } as const);
  };
  const nft = nftOf({ run, timeoutMs: 20_000 });
  const load = (lines: string[], more: Partial<Ruleset> = {}) =>
    loadTable(nft, { table: "inet t", lines, ...more });
  return { nft, calls, load, rules: () => calls.map(({ rules }) => rules) };
}

suite("changes of the packet filter", () => {
  test("those that come together are one command, and a later one is another", async () => {
    const { load, rules } = mockNft();
    const problems = await Promise.all([load(["a", "b"]), load(["c"])]);
    assert.deepEqual([...problems, await load(["d"])], [null, null, null]);
    assert.deepEqual(rules(), [["a", "b", "c"], ["d"]]);
  });

  test("a failure without a message is told by its status, not as a timeout", async () => {
    const { load } = mockNft({ kind: "exited", status: 3, stdout: "", stderr: "" });
    assert.equal(await load(["a"]), "nft ended with status 3");
  });

  test("one that hangs leaves the operation most of its time, and is not run again", async () => {
    const { load, calls } = mockNft({ kind: "timedOut", stdout: "", stderr: "" });
    await Promise.all([
      load(["a"], { fallbacks: [{ lacks: ["typeof"], lines: ["c"] }] }),
      load(["b"]),
    ]);
    assert.deepEqual(
      calls.map(({ options }) => options),
      [{ timeoutMs: 2500 }],
    );
  });

  test("one that is refused fails no other", async () => {
    const { load, rules } = mockNft();
    assert.deepEqual(await Promise.all([load(["bad"]), load(["good"])]), ["nft: no", null]);
    assert.deepEqual(rules().at(-1), ["good"]);
  });

  const features = ["set-delete", "netdev-dup"] as const;
  for (const absent of [[], [features[0]], [features[1]], features]) {
    test(`a host without [${absent}] loses no other feature`, async () => {
      const variants = withFallbacks(features, (lacks) => [
        absent.every((one) => lacks.includes(one)) ? "good" : "bad",
      ]);
      const loaded = await loadBestVariant(mockNft().nft, { table: "inet t", ...variants });
      assert.deepEqual(loaded, { problem: null, lacks: absent });
    });
  }
});
