import assert from "node:assert/strict";
import { existsSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setup, suite, teardown, test } from "mocha";
import { stampOf } from "../../../agent/core/configuration/index.ts";
import { type Change, findingOf, type UnsharedChange } from "../../../agent/core/model/index.ts";
import { sealCopy } from "../../../agent/wire/index.ts";
import { changingAgent } from "../../../test/support/ctl/changing-agent.ts";
import { EXAMPLE_STATUS } from "../../../test/support/ctl/example-status.ts";
import { runWithAgent } from "../../../test/support/ctl/run-with-agent.ts";
import { exampleInput } from "../../../test/support/what-if/example.ts";

const FILE = "cib.set-aside-0.12.0-ip1.json";

suite("lbctl config conflicts", () => {
  let folder = "";
  setup(() => {
    folder = mkdtempSync(join(tmpdir(), "lb-conflicts-"));
  });
  teardown(() => rmSync(folder, { recursive: true, force: true }));

  const run = (line: string, world: ReturnType<typeof changingAgent>, answer?: boolean) =>
    runWithAgent(
      `config conflicts${line}`,
      world.agent,
      { LB_CLUSTER_LIB: folder },
      answer === undefined ? undefined : async () => answer,
    );

  /** An agent in whose folder a copy lies that had these changes more. */
  function worldWith(...changes: readonly (readonly Change[])[]) {
    const world = changingAgent();
    const lost = changes.map((made, index): UnsharedChange => {
      const command = `lbctl change ${index + 1}`;
      const by = "root via lbctl on ip1";
      return { stamp: stampOf(world.cib()), changes: made, command, by, at: "2026-11-20 10:41" };
    });
    writeFileSync(join(folder, FILE), sealCopy(world.cib(), lost));
    return world;
  }

  const timeout: Change = { kind: "setProperties", values: { "cluster-delay": "90s" } };
  const unknown: Change = { kind: "deleteResource", id: "nosuch" };

  test("names the changes that are not in force, and who made them", async () => {
    const world = worldWith([timeout], [unknown]);
    const { out } = await run("", world);
    assert.match(out, new RegExp(`^${FILE}: not in force:\\n {2}lbctl change 1 \\(root via`));
    assert.doesNotMatch(out, /lbctl change 2/);
    const json = JSON.parse((await run(" --output-format json", world)).out);
    assert.deepEqual(json[0].missing[0].command, "lbctl change 1");
  });

  test("apply makes them again and removes the copy", async () => {
    const world = worldWith([timeout]);
    const { exitCode, out } = await run(" apply", world);
    assert.deepEqual([exitCode, existsSync(join(folder, FILE))], [0, false], out);
    assert.equal(world.cib().properties["cluster-delay"], "90s");
    assert.equal((await run("", world)).out, "No conflicts on this host");
  });

  test("apply --confirm-within keeps the copy, because the change may be reverted", async () => {
    const world = worldWith([timeout]);
    const apply: typeof world.agent.apply = (changes, how) =>
      world.agent.apply(
        changes.filter(({ kind }) => kind !== "awaitConfirmation"),
        how,
      );
    const agent = { ...world.agent, apply };
    const { exitCode, out } = await run(" apply --confirm-within 5m", { ...world, agent });
    assert.deepEqual([exitCode, existsSync(join(folder, FILE))], [0, true], out);
    assert.match(out, /kept until the changes are confirmed; run "lbctl config conflicts apply"/);
    assert.equal(world.cib().properties["cluster-delay"], "90s");
  });

  test("apply removes the copy only once no change waits for a confirmation", async () => {
    const world = worldWith([timeout]);
    await world.agent.apply([timeout]);
    const findings = [findingOf("unconfirmed-change", { text: "", fix: "" })];
    const getStatus = async () => ({ ...EXAMPLE_STATUS, findings });
    await run(" apply", { ...world, agent: { ...world.agent, getStatus } });
    assert.equal(existsSync(join(folder, FILE)), true);
    await run(" apply", world);
    assert.equal(existsSync(join(folder, FILE)), false);
  });

  for (const missing of [[[timeout]], []]) {
    test(`apply --plan keeps a copy with ${missing.length} missing changes`, async () => {
      const world = worldWith(...missing);
      const apply: typeof world.agent.apply = async (changes, how) => ({
        ...(await world.agent.apply(changes, how)),
        input: exampleInput(),
      });
      const { exitCode, err } = await run(" apply --plan", {
        ...world,
        agent: { ...world.agent, apply },
      });
      assert.deepEqual([exitCode, existsSync(join(folder, FILE))], [0, true], err);
      assert.equal(world.cib().properties["cluster-delay"], undefined);
    });
  }

  test("what cannot be made again is named, and its copy kept", async () => {
    const world = worldWith([timeout], []);
    const { exitCode, err } = await run(` apply ${FILE}`, world);
    assert.deepEqual([exitCode, existsSync(join(folder, FILE))], [1, true]);
    assert.match(err, /lbctl change 2 .*type it again/);
    assert.equal(world.cib().properties["cluster-delay"], "90s");
  });

  test("discard asks a person before changes are lost", async () => {
    const world = worldWith([timeout]);
    const no = await run(" discard", world, false);
    assert.deepEqual([no.exitCode, existsSync(join(folder, FILE))], [1, true]);
    assert.match(no.err, /Permanently lost:\n {2}lbctl change 1/);
    const yes = await run(" discard", world, true);
    assert.deepEqual([yes.exitCode, yes.out], [0, `Removed ${FILE}`]);
    assert.equal(existsSync(join(folder, FILE)), false);
  });

  test("a copy that is not there is refused with those that are", async () => {
    const { exitCode, err } = await run(" discard other.json", worldWith([timeout]));
    assert.equal(exitCode, 2);
    assert.match(err, new RegExp(`"other.json" is not set aside on this host.*${FILE}`));
  });

  test("show compares a copy with the configuration in force", async () => {
    const world = worldWith([timeout]);
    await world.agent.apply([timeout]);
    const { out } = await run(" show", world);
    assert.match(out, /^--- in force/m);
    assert.match(out, /^-.*cluster-delay/m);
  });
});
