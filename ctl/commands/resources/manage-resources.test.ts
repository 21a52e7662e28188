import assert from "node:assert/strict";
import { test } from "mocha";
import { listResources } from "../../../agent/core/configuration/index.ts";
import { listPrimitives } from "../../../agent/core/model/index.ts";
import { changingAgent } from "../../../test/support/ctl/changing-agent.ts";
import { runWithAgent } from "../../../test/support/ctl/run-with-agent.ts";

const MAKE = [
  "resource create a ocf:pacemaker:Dummy --group g",
  "resource create b ocf:pacemaker:Dummy --group g",
  "resource clone g",
  "tag create t a",
];

for (const [unmanaged, managed] of [
  ["g", "a"],
  ["g-clone", "a"],
  ["a", "g-clone"],
  ["a", "g"],
  ["g", "t"],
] as const) {
  test(`managing ${managed} manages ${unmanaged} too, without which it would not be`, async () => {
    const { agent, cib } = changingAgent();
    for (const line of [...MAKE, `resource unmanage ${unmanaged}`, `resource manage ${managed}`]) {
      const { exitCode, err } = await runWithAgent(line, agent);
      assert.deepEqual([exitCode, err], [0, ""], line);
    }
    assert.equal(listPrimitives(cib()).length, 2);
    assert.doesNotMatch(JSON.stringify(cib().resources), /is-managed/);
  });

  test(`managing ${managed} ends the maintenance of ${unmanaged}`, async () => {
    const { agent, cib } = changingAgent();
    const lines = [`resource meta ${unmanaged} maintenance=true`, `resource manage ${managed}`];
    for (const line of [...MAKE, ...lines]) {
      const { exitCode, err } = await runWithAgent(line, agent);
      assert.deepEqual([exitCode, err], [0, ""], line);
    }
    assert.doesNotMatch(JSON.stringify(cib().resources), /maintenance/);
  });
}

for (const [name, off, on] of [
  ["is-managed", "false", "true"],
  ["maintenance", "true", "false"],
] as const) {
  test(`a member is managed with its group, whatever the default of ${name} is`, async () => {
    const { agent, cib } = changingAgent();
    for (const line of [...MAKE, `resource defaults ${name}=${off}`, "resource manage a"]) {
      const { exitCode, err } = await runWithAgent(line, agent);
      assert.equal(exitCode, 0, err);
    }
    const managed = listResources(cib()).filter(({ meta }) => meta[name] === on);
    assert.deepEqual(managed.map(({ id }) => id).sort(), ["a", "g", "g-clone"]);
  });
}

for (const [disabled, enabled, left] of [
  ["a", "a", []],
  ["g", "g-clone", []],
  ["g-clone", "g", []],
  ["g-clone g", "g", []],
  ["g", "a", []],
  ["g-clone", "a", []],
  ["g", "t", []],
  ["a b g", "a", ["b"]],
  ["a", "g", ["a"]],
  ["a g", "g-clone", ["a"]],
  ["c", "c-clone", []],
  ["c-clone", "c", []],
] as const) {
  test(`${disabled} disabled, ${enabled} enabled: left is [${left}]`, async () => {
    const { agent, cib } = changingAgent();
    const before = [...MAKE, "resource create c ocf:pacemaker:Dummy clone"];
    for (const line of [...before, `resource disable ${disabled}`, `resource enable ${enabled}`]) {
      const { exitCode, err } = await runWithAgent(line, agent);
      assert.deepEqual([exitCode, err], [0, ""], line);
    }
    const stopped = listResources(cib()).filter(({ meta }) => meta["target-role"] !== undefined);
    assert.deepEqual(
      stopped.map(({ id }) => id),
      left,
    );
  });
}

test("managing a resource that is not there is refused", async () => {
  const { exitCode, err } = await runWithAgent("resource manage nosuch", changingAgent().agent);
  assert.equal(exitCode, 2);
  assert.match(err, /nosuch/);
});

for (const [verb, name, off, on] of [
  ["manage", "is-managed", "false", "true"],
  ["enable", "target-role", "Stopped", "Started"],
] as const) {
  test(`${verb} counts before a default that says otherwise`, async () => {
    const { agent, cib } = changingAgent();
    const metaOf = (id: string) => listPrimitives(cib()).find((one) => one.id === id)?.meta;
    for (const line of [...MAKE, `resource ${verb} a`]) await runWithAgent(line, agent);
    assert.deepEqual(metaOf("a"), {});
    for (const line of [`resource defaults ${name}=${off}`, `resource ${verb} a`]) {
      const { exitCode, err } = await runWithAgent(line, agent);
      assert.equal(exitCode, 0, err);
    }
    assert.deepEqual([metaOf("a"), metaOf("b")], [{ [name]: on }, {}]);
  });
}

test("--monitor switches the monitors of unmanaged resources off, and on again", async () => {
  const { agent, cib } = changingAgent();
  const run = async (line: string): Promise<void> => {
    const { exitCode, err } = await runWithAgent(line, agent);
    assert.deepEqual([exitCode, err], [0, ""], line);
  };
  for (const line of MAKE) await run(line);
  await run("resource op add a monitor interval=40s timeout=7s OCF_CHECK_LEVEL=10");
  const before = listPrimitives(cib());
  const enabled = () =>
    listPrimitives(cib()).map(({ operations }) =>
      operations
        .filter(({ name }) => name === "monitor")
        .map(({ options }) => options["enabled"] ?? "true"),
    );

  await run("resource unmanage g --monitor");
  assert.deepEqual(enabled(), [["false", "false"], ["false"]]);
  await run("resource manage g --monitor");
  assert.deepEqual(listPrimitives(cib()), before);
});
