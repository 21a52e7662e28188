import assert from "node:assert/strict";
import type { Command } from "commander";
import { suite, test } from "mocha";
import { emptyCib } from "../../agent/core/model/index.ts";
import { EXAMPLE_STATUS } from "../../test/support/ctl/example-status.ts";
import { ownPaths } from "../../test/support/ctl/own-paths.ts";
import type { AgentClient } from "../agent-client/connect.ts";
import { describedProgram } from "../describe/described-program.ts";
import { runProgram } from "../program.ts";
import { refuseElsewhere } from "./known-elsewhere.ts";

const LOCATIONS = [
  { kind: "location", id: "cli-ban-web-on-p1", resource: "web", node: "p1", score: -1_000_000 },
  { kind: "location", id: "home", resource: "address", node: "p2", score: 50 },
] as const;

async function run(line: string): Promise<readonly [number, string, string]> {
  const unused = () => assert.fail("not asked for here");
  const agent: AgentClient = {
    getRelease: unused,
    getStatus: async () => EXAMPLE_STATUS,
    getCib: async () => ({ ...emptyCib(["p1", "p2"]), constraints: LOCATIONS }),
    apply: unused,
    runCommand: unused,
    readFiles: unused,
    query: unused,
    drill: unused,
    stepAside: unused,
    testAlerts: unused,
    listEvents: unused,
    watchStatus: unused,
    inspectNow: async () => {},
    fence: async () => [],
    close: () => {},
  };
  const [out, err]: [string[], string[]] = [[], []];
  const status = await runProgram(line.split(" "), {
    paths: ownPaths(),
    terminal: {
      out: (text) => void out.push(text),
      data: (text) => void out.push(text),
      err: (text) => void err.push(text),
    },
    withAgent: (use) => use(agent),
  });
  return [status, out.join("\n"), err.join("\n")];
}

suite("words of pcs", () => {
  const rows = [
    ["cluster edit", "use 'lbctl cib export', an editor and 'lbctl cib import FILE'"],
    ["readiness", "use 'lbctl resource check'"],
    ["resource relations web", "use 'lbctl explain ID' and 'lbctl constraint ref ID'"],
    ["stonith sbd enable", "there is no fencing by a shared disk"],
    ["node fence ip1", "use 'lbctl stonith fence NODE'"],
    ["switchover --candidate ip2", "use 'lbctl resource move ID'"],
    ["cluster failover", "use 'lbctl resource move ID'"],
    ["uninstall", "'lbctl cluster destroy' on each host"],
    ["reload", "use 'lbctl resource deploy ID'"],
  ] as const;
  for (const [line, says] of rows) {
    test(`${line}: says what there is instead`, async () => {
      const [status, , err] = await run(line);
      assert.equal(status, 2);
      assert.match(err, /^Error: there is no 'lbctl .*' here: /);
      assert.ok(err.includes(says), err);
    });
  }

  test("with any options", async () => {
    const [status, , err] = await run("host auth ip1 ip2 -u hacluster -p secret");
    assert.equal(status, 2);
    assert.match(err, /there is no 'lbctl host' here: use 'lbctl cluster token' and/);
  });

  test("no command of lbctl is said to be missing", () => {
    const check = (command: Command, path: readonly string[]): void => {
      refuseElsewhere(path);
      for (const each of command.commands) {
        for (const name of [each.name(), ...each.aliases()]) check(each, [...path, name]);
      }
    };
    check(describedProgram(), []);
  });

  test("the help of resource begins with the daily commands, and all have a heading", async () => {
    const [, help] = await run("resource help --all");
    assert.match(help, /^Daily work:\n {2}status .*\n {2}deploy /m);
    assert.doesNotMatch(help, /^Commands:/m);
  });

  test("properties and their defaults are described without an agent", async () => {
    const [status, out] = await run("property describe no-quorum-policy");
    assert.equal(status, 0);
    assert.match(out, /^no-quorum-policy\n {2}Description: .+\n {2}Default: stop$/);
    assert.match((await run("property defaults"))[1], /no-quorum-policy/);
    assert.match((await run("property describe batch-limit"))[1], /has no effect here/);
    assert.match((await run("property describe nosuch"))[2], /no cluster property 'nosuch'/);
  });

  test("locations of some resources, or on some nodes", async () => {
    const [, resources] = await run("constraint location config resources address");
    assert.match(resources, /Resource: address/);
    assert.doesNotMatch(resources, /Resource: web/);
    const [, nodes] = await run("constraint location config nodes p1");
    assert.match(nodes, /Resource: web/);
    assert.doesNotMatch(nodes, /Resource: address/);
  });

  test("two nodes have two expected votes", async () => {
    const [, out] = await run("quorum status");
    assert.match(out, /Expected votes: {3}2\n/);
  });
});
