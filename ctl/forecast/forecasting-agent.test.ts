import assert from "node:assert/strict";
import { mock } from "node:test";
import { suite, test } from "mocha";
import { applyChanges } from "../../agent/core/configuration/index.ts";
import { findingOf, type SchedulerInput } from "../../agent/core/model/index.ts";
import { scheduleTransition } from "../../agent/core/scheduler/index.ts";
import { changingAgent } from "../../test/support/ctl/changing-agent.ts";
import { exampleObstacle } from "../../test/support/ctl/example-obstacle.ts";
import { EXAMPLE_STATUS } from "../../test/support/ctl/example-status.ts";
import { runWithAgent } from "../../test/support/ctl/run-with-agent.ts";
import { exampleInput, nodeStatus } from "../../test/support/what-if/example.ts";
import type { AgentClient } from "../agent-client/connect.ts";
import { failed, refusedBy } from "../ctl-error.ts";
import { openTerminal } from "../terminal/terminal.ts";
import { announceCommand } from "./forecasting-agent.ts";
import { judgeCommand, renderAskedFor } from "./judge-impact.ts";

const NODES = ["ip1", "ip2"];
const [EXAMPLE_NODE] = EXAMPLE_STATUS.nodes;
assert.ok(EXAMPLE_NODE !== undefined);
const PROBLEM = { code: "", path: "web", found: "is one", expected: "expected no clone" };

interface Person {
  readonly answers?: readonly boolean[];
  readonly breaks?: boolean;
}

/** An agent with the configuration of the example, and a person who answers; none: a script. */
function agentWith(input: SchedulerInput, { answers = [], breaks = false }: Person = {}) {
  const nodes = EXAMPLE_STATUS.nodes.map((node, index) => ({ ...node, name: `ip${index + 1}` }));
  const made: string[] = [];
  const asked: string[] = [];
  const agent: Partial<AgentClient> = {
    getStatus: async () => ({ ...EXAMPLE_STATUS, localNode: "ip1", nodes }),
    getCib: async () => input.cib,
    apply: async (changes, { isDryRun = false } = {}) => {
      if (isDryRun && breaks) throw new TypeError("no such thing");
      const context = { stamp: { by: "", atWallMs: 1 }, nodes: NODES };
      const result = applyChanges(input.cib, changes, context);
      if (result.kind === "refused") throw refusedBy(result.problems);
      if (!isDryRun) made.push(...changes.map(({ kind }) => kind));
      const changed = { ...input, cib: result.cib };
      return {
        cibVersion: "",
        notes: [],
        savedOn: [],
        decisions: isDryRun ? scheduleTransition(changed).decisions : [],
        input: changed,
      };
    },
    runCommand: async ({ kind }) => {
      made.push(kind);
      return [];
    },
  };
  const ask = async (question: string): Promise<boolean> => {
    asked.push(question);
    return answers[asked.length - 1] ?? assert.fail("asked once too often");
  };
  return { agent, made, asked, ...(answers.length === 0 ? {} : { ask }) };
}

suite("what a command stops or moves", () => {
  const asked = [
    ["node standby ip1", "Moves address and server from ip1 to ip2; stops gateway on ip1"],
    ["node standby --all", "Stops address, server and gateway on ip1; stops gateway on ip2"],
    ["resource ban web ip1", "Moves address and server from ip1 to ip2"],
    ["resource disable web", "Stops address and server on ip1"],
    ["resource disable server", "Stops server on ip1"],
    ["resource update server meta target-role=Stopped", "Stops server on ip1"],
    ["property set stop-all-resources=true", "Stops "],
  ] as const;
  for (const [line, says] of asked) {
    test(`${line}: was asked for, so it is said and done`, async () => {
      const { agent, made, ask } = agentWith(exampleInput(), { answers: [false] });
      const { exitCode, err } = await runWithAgent(line, agent, {}, ask);
      assert.equal(exitCode, 0, err);
      assert.ok(err.startsWith(says), err);
      assert.equal(err.split("\n").length, 1, err);
      assert.equal(made.length, line.endsWith("--all") ? 2 : 1);
    });
  }

  const beside = [
    ["resource disable address", /Warning: this also stops server on ip1; it will not run/],
    ["resource update address ip=192.0.2.8", /Warning: this restarts address and server on ip1/],
    ["constraint location web avoids ip1", /Warning: this moves address and server from ip1 to/],
    ["resource restart address", /Warning: this also restarts server on ip1/],
  ] as const;
  for (const [line, says] of beside) {
    test(`${line}: does more than was asked for, so a person is asked`, async () => {
      const no = agentWith(exampleInput(), { answers: [false] });
      const refused = await runWithAgent(line, no.agent, {}, no.ask);
      assert.match(refused.err, says);
      assert.match(refused.err, /Error: not done: nothing was changed$/);
      assert.deepEqual([refused.exitCode, no.made, no.asked.length], [1, [], 1]);
      const yes = agentWith(exampleInput(), { answers: [true] });
      const { exitCode, err } = await runWithAgent(line, yes.agent, {}, yes.ask);
      assert.deepEqual([exitCode, yes.made.length, yes.asked.length], [0, 1, 1], err);
      const script = agentWith(exampleInput());
      assert.match((await runWithAgent(line, script.agent)).err, says);
      assert.equal(script.made.length, 1, "without a terminal it goes on");
      const agreed = agentWith(exampleInput(), { answers: [false] });
      await runWithAgent(`${line} --yes`, agreed.agent, {}, agreed.ask);
      assert.deepEqual([agreed.made.length, agreed.asked.length], [1, 0]);
    });
  }

  for (const answer of [false, true]) {
    test(`a move to a node that is not ready is named, and the person says ${answer}`, async () => {
      const problem = "port 80: taken by python3";
      const finding = exampleObstacle("server", problem);
      const node = { node: "ip2", state: "notReady", reason: "", checkedAtWallMs: 1 } as const;
      const readiness = [{ ...node, findings: [finding] }];
      const { agent, asked, ask } = agentWith(exampleInput(), { answers: [answer] });
      const made: (boolean | undefined)[] = [];
      const seen: Partial<AgentClient> = {
        ...agent,
        getStatus: async () => ({ ...EXAMPLE_STATUS, localNode: "ip1", readiness }),
        apply: async (changes, how = {}) => {
          if (how.isDryRun !== true) made.push(how.isAgreed);
          return agent.apply?.(changes, how) ?? assert.fail("no agent");
        },
      };
      const { exitCode, err } = await runWithAgent("node standby ip1", seen, {}, ask);
      assert.match(err, /^Warning: ip2 is not ready for server: port 80: taken by python3$/m);
      // The agent must not refuse what the person has just agreed to.
      assert.deepEqual([exitCode, made, asked.length], answer ? [0, [true], 1] : [1, [], 1]);
    });
  }

  for (const line of ["node standby ip1", "node standby ip1 --drain 1m", "resource ban web ip1"]) {
    test(`${line}: asks before clients leave their data, and warns a script`, async () => {
      const about = { node: "ip2", resource: "server", text: "ip2 has never got the data in /a" };
      const [resource = assert.fail()] = EXAMPLE_STATUS.resources;
      const status = {
        ...{ ...EXAMPLE_STATUS, localNode: "ip1", findings: [findingOf("data-missing", about)] },
        nodes: NODES.map((name) => ({ ...EXAMPLE_NODE, name })),
        resources: [{ ...resource, id: "address", address: "192.0.2.9", nodes: ["ip1"] }],
        readiness: [{ node: "ip2", state: "ready", reason: "", checkedAtWallMs: 1, findings: [] }],
      } as const;
      const results = [];
      for (const answers of [[false], []]) {
        const { agent, made, ask } = agentWith(exampleInput(), { answers });
        const seen: Partial<AgentClient> = {
          ...agent,
          inspectNow: async () => {},
          getStatus: async () => status,
          stepAside: async ({ node }) => {
            made.push(node);
            return { phase: "aside", reason: "", text: "", connections: 0 };
          },
        };
        const { err } = await runWithAgent(line, seen, {}, ask);
        assert.match(err, /^Warning: ip2 has never got the data in \/a\./m);
        results.push(made.length > 0);
      }
      assert.deepEqual(results, [false, true]);
    });
  }

  for (const line of ["node standby ip1", "resource move web ip2"]) {
    test(`${line}: any fault of the target is a question, or for a script a warning`, async () => {
      const findings = [exampleObstacle("witness", "does not answer")];
      const node = { node: "ip2", state: "notReady", reason: "", checkedAtWallMs: 1 } as const;
      const results = [];
      for (const answers of [[false], []]) {
        const { agent, made, ask } = agentWith(exampleInput(), { answers });
        const readiness = [{ ...node, findings }];
        const seen: Partial<AgentClient> = {
          ...agent,
          inspectNow: async () => {},
          getStatus: async () => ({ ...EXAMPLE_STATUS, localNode: "ip1", readiness }),
        };
        const { err } = await runWithAgent(line, seen, {}, ask);
        assert.match(err, /^Warning: ip2 is not ready for witness: does not answer$/m);
        results.push(made.length > 0);
      }
      assert.deepEqual(results, [false, true]);
    });
  }

  test("a restart after which a server would not start again needs an agreement", async () => {
    const problem = "httpd.conf:46: Invalid command 'ProxyPas'";
    const finding = exampleObstacle("server", problem);
    const node = { node: "ip1", state: "active", reason: "", checkedAtWallMs: 1 } as const;
    const restart = async (words: string, answers: readonly boolean[] = []) => {
      const { agent, made, ask } = agentWith(exampleInput(), { answers });
      const isAgreed = words === " --yes";
      const inspected: string[] = [];
      const looking: Partial<AgentClient> = {
        ...agent,
        inspectNow: async (name) => void inspected.push(name),
        getStatus: async () => {
          const isKnown = isAgreed || inspected.includes("ip1");
          const readiness = isKnown ? [{ ...node, findings: [finding] }] : [];
          return { ...EXAMPLE_STATUS, localNode: "ip1", readiness };
        },
      };
      const { err } = await runWithAgent(`resource restart server${words}`, looking, {}, ask);
      assert.ok(err.includes(`Warning: ip1 could not start server again: ${problem}`), err);
      assert.equal(inspected.length === 0, isAgreed, "with --yes nobody waits for a look");
      return made;
    };
    assert.deepEqual(await restart(""), []);
    assert.deepEqual(await restart("", [false]), []);
    assert.deepEqual(await restart("", [true]), ["restartResource"]);
    assert.deepEqual(await restart(" --yes"), ["restartResource"]);
  });

  test("a node that is too busy for a look keeps nobody from a command", async () => {
    const { agent } = agentWith(exampleInput());
    const busy = {
      ...changingAgent().agent,
      ...agent,
      inspectNow: () => new Promise<void>(() => {}),
      getStatus: async () => ({ ...EXAMPLE_STATUS, localNode: "ip1" }),
    };
    const told: string[] = [];
    const outlet = { write: (text: string) => told.push(text) };
    const terminal = openTerminal(outlet, outlet);
    const command = { kind: "stopNode", isWholeCluster: false } as const;
    await announceCommand(busy, command, { terminal, isAgreed: false });
    assert.match(told.join(""), /^Moves /m);
    assert.doesNotMatch(told.join(""), /could not tell in time/);
  });

  test("when the effects are not known in time, a person is asked", async () => {
    const { agent, asked, ask } = agentWith(exampleInput(), { answers: [false] });
    const silent = {
      ...changingAgent().agent,
      ...agent,
      apply: () => new Promise<never>(() => {}),
    };
    const outlet = { write: () => true };
    const terminal = { ...openTerminal(outlet, outlet), ...(ask && { ask }) };
    mock.timers.enable({ apis: ["setTimeout"] });
    try {
      const command = { kind: "stopNode", isWholeCluster: false } as const;
      const announced = announceCommand(silent, command, { terminal, isAgreed: false });
      await new Promise(setImmediate);
      mock.timers.runAll();
      await assert.rejects(announced, /nothing was changed/);
      assert.equal(asked.length, 1);
    } finally {
      mock.timers.reset();
    }
  });

  for (const id of ["gateway", "gateway-clone"]) {
    test(`deleting ${id} names both nodes, and a person is asked`, async () => {
      const { agent, made, asked, ask } = agentWith(exampleInput(), { answers: [false] });
      const { exitCode, err } = await runWithAgent(`resource delete ${id}`, agent, {}, ask);
      const says = "Stops gateway on ip1; stops gateway on ip2";
      assert.equal(err, `${says}\nError: not done: nothing was changed`);
      assert.deepEqual([exitCode, made, asked.length], [1, [], 1]);
    });
  }

  test("the only instance of a clone is said to move", async () => {
    const resources = `<clone id="c"><meta_attributes id="m">
      <nvpair id="n" name="clone-max" value="1"/></meta_attributes>
      <primitive id="gateway" class="ocf" provider="pacemaker" type="ping"/></clone>`;
    const status =
      nodeStatus("ip1", { gateway: ["start 0"] }) + nodeStatus("ip2", { gateway: ["monitor 7"] });
    const { agent } = agentWith(exampleInput({ resources, status }));
    const { err } = await runWithAgent("node standby ip1", agent);
    assert.match(err, /^Moves gateway from ip1 to ip2 \(unavailable for at least 0\.3 s\)$/);
  });

  test("a restart is called an outage only on the node that clients use", () => {
    const said = NODES.map((node) => {
      const command = { kind: "restartResource", resource: "gateway", node } as const;
      return renderAskedFor(judgeCommand(exampleInput(), command, node));
    });
    assert.deepEqual(said, [
      "Restarts gateway on ip1 (unavailable for at least 0.3 s)",
      "Restarts gateway on ip2",
    ]);
  });

  test("a second node in standby leaves nothing running, so a person is asked", async () => {
    const { agent, made, ask } = agentWith(exampleInput({ ip2: { standby: "on" } }), {
      answers: [false],
    });
    const { err } = await runWithAgent("node standby ip1", agent, {}, ask);
    assert.match(err, /Warning: this stops address, server and gateway on ip1; they will not/);
    assert.deepEqual(made, []);
  });

  test("a stop of the whole cluster moves nothing to a node that stops too", async () => {
    const { agent } = agentWith(exampleInput());
    const told: string[] = [];
    const outlet = { write: (text: string) => told.push(text) };
    const command = { kind: "stopNode", isWholeCluster: true } as const;
    const terminal = { ...openTerminal(outlet, outlet), ask: () => assert.fail("not asked") };
    await announceCommand({ ...changingAgent().agent, ...agent }, command, {
      terminal,
      isAgreed: false,
    });
    assert.deepEqual(told, ["Stops address, server and gateway on ip1; stops gateway on ip2\n"]);
  });

  test("a stop of one node goes by what the other one finds now", async () => {
    const { agent } = agentWith(exampleInput());
    const finding = exampleObstacle("server", "busy");
    const node = { node: "ip2", state: "notReady", reason: "", checkedAtWallMs: 1 } as const;
    const inspected: string[] = [];
    const looking: AgentClient = {
      ...changingAgent().agent,
      ...agent,
      inspectNow: async (name) => void inspected.push(name),
      getStatus: async () => {
        const readiness = inspected.includes("ip2") ? [{ ...node, findings: [finding] }] : [];
        return { ...EXAMPLE_STATUS, localNode: "ip1", readiness };
      },
    };
    const told: string[] = [];
    const outlet = { write: (text: string) => told.push(text) };
    const terminal = openTerminal(outlet, outlet);
    const command = { kind: "stopNode", isWholeCluster: false } as const;
    await announceCommand(looking, command, { terminal, isAgreed: false });
    assert.match(told.join(""), /^Warning: ip2 is not ready for server: busy$/m);
  });

  for (const [verb, name] of [
    ["unstandby", "standby"],
    ["unmaintenance", "maintenance"],
  ] as const) {
    test(`${verb} ends what was set until a restart, but no stop of the node`, async () => {
      const rows = [
        [{ [name]: "on" }, ["setNodeAttributes", "setTransientAttributes"]],
        [{ [name]: "on", shutdown: "1" }, ["setNodeAttributes"]],
        [{}, ["setNodeAttributes"]],
      ] as const;
      for (const [attributes, changes] of rows) {
        const input = exampleInput();
        const histories = input.histories.map((history) => ({ ...history, attributes }));
        const { agent, made } = agentWith({ ...input, histories });
        const { exitCode, err } = await runWithAgent(`node ${verb} ip2`, agent);
        assert.deepEqual([exitCode, made], [0, changes], err);
      }
    });
  }

  test("what changes nothing that runs is done without a word", async () => {
    for (const line of [
      "node standby ip1 --plan",
      "resource meta web resource-stickiness=5",
      "resource create other ocf:heartbeat:Dummy",
      "resource cleanup",
    ]) {
      const { agent, ask } = agentWith(exampleInput(), { answers: [false] });
      const { exitCode, err } = await runWithAgent(line, agent, {}, ask);
      assert.deepEqual([exitCode, err], [0, ""], line);
    }
  });

  for (const line of ["node standby ip1", "node standby ip1 --yes"]) {
    test(`${line}: nobody is asked, and it is said before it is done`, async () => {
      const { agent } = agentWith(exampleInput());
      const apply = agent.apply ?? assert.fail();
      const failing: typeof apply = (changes, how = {}) =>
        how.isDryRun === true ? apply(changes, how) : Promise.reject(failed("no answer"));
      const { err } = await runWithAgent(line, { ...agent, apply: failing });
      assert.match(err, /^Moves address and server from ip1 to ip2.*\nError: no answer$/);
    });
  }

  test("a move that the other node cannot take is refused, and not announced", async () => {
    const { agent } = agentWith(exampleInput());
    const apply = agent.apply ?? assert.fail();
    const unready: typeof apply = (changes, how = {}) =>
      (how.isDryRun === true ? how.withArrivals === true : how.isAgreed !== true)
        ? Promise.reject(failed("cannot start on ip2"))
        : apply(changes, how);
    for (const line of ["node standby ip1", "resource ban address ip1"]) {
      const { err } = await runWithAgent(line, { ...agent, apply: unready });
      assert.equal(err, "Error: cannot start on ip2");
    }
  });

  test("the other node is asked once for a move of a script", async () => {
    const { agent } = agentWith(exampleInput());
    const apply = agent.apply ?? assert.fail();
    const asks: boolean[] = [];
    const noting: typeof apply = (changes, how = {}) => {
      const isAsking = how.isDryRun === true ? how.withArrivals === true : how.isAgreed !== true;
      if (changes.length > 0) asks.push(isAsking);
      return apply(changes, how);
    };
    await runWithAgent("node standby ip1", { ...agent, apply: noting });
    assert.deepEqual(asks, [true, false]);
  });

  test("a forecast that breaks holds nothing back", async () => {
    const { agent, made, ask } = agentWith(exampleInput(), { breaks: true, answers: [false] });
    const { exitCode, err } = await runWithAgent("node standby ip1", agent, {}, ask);
    assert.equal(exitCode, 0);
    assert.match(err, /^Warning: the effects of this command are unknown: no such thing$/);
    assert.deepEqual(made, ["setNodeAttributes"]);
  });

  test("what is refused is refused without a question", async () => {
    const { agent, ask } = agentWith(exampleInput(), { answers: [false] });
    const { exitCode, err } = await runWithAgent("node standby ip9", agent, {}, ask);
    assert.equal(exitCode, 2);
    assert.match(err, /^Error: [^\n]*$/);
  });

  for (const line of ["clone web clone-max=0", "promotable web clone-max=0"]) {
    test(`resource ${line}: what only an agent refuses is refused without a forecast`, async () => {
      const { agent, ask } = agentWith(exampleInput(), { answers: [false] });
      const make = agent.apply ?? assert.fail();
      const apply: typeof make = async (changes, how = {}) => {
        if (how.isForced !== true) throw refusedBy([PROBLEM]);
        return make(changes, how);
      };
      const { exitCode, err } = await runWithAgent(
        `resource ${line}`,
        { ...agent, apply },
        {},
        ask,
      );
      assert.deepEqual([exitCode, err], [2, "Error: web: is one: expected no clone"]);
    });
  }
});
