import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { suite, test } from "mocha";
import { applyChanges } from "../agent/core/configuration/index.ts";
import { type Cib, emptyCib } from "../agent/core/model/index.ts";
import { EXAMPLE_STATUS } from "../test/support/ctl/example-status.ts";
import { runWithAgent } from "../test/support/ctl/run-with-agent.ts";
import { refused } from "./ctl-error.ts";

const PASSWORD = "hunter2-and-more";
const NOBODY = 65534;

function cibWith(password: string): Cib {
  const cib = emptyCib(EXAMPLE_STATUS.nodes.map(({ name }) => name));
  const agent = { standard: "ocf", provider: "heartbeat", type: "Dummy" };
  const operation = { id: "db-monitor", name: "monitor", intervalMs: 9000, timeoutMs: null };
  const set = { id: "db-set", score: 1, rule: null, values: { passwd: password } };
  return {
    ...cib,
    resources: [
      {
        kind: "primitive",
        id: "db",
        agent,
        parameters: { state: "/run/db", passwd: password },
        parameterSets: [set],
        meta: {},
        operations: [{ ...operation, options: {}, parameters: { test_passwd: password } }],
      },
    ],
  };
}

const INPUT = { cib: cibWith(PASSWORD), nodes: [], histories: [], now: 0 };
const DRY_RUN = {
  ...{ cibVersion: "", notes: [], savedOn: [], decisions: [] },
  input: { ...INPUT, isQuorate: true, hadQuorum: true, dc: "p1" },
};
const AGENT = { getCib: async () => INPUT.cib, apply: async () => DRY_RUN };

/**
 * Runs what is given as a member of the group would, in name only: the modules that are still to be
 * loaded may lie where root alone can read.
 */
async function asNobody<Result>(run: () => Promise<Result>): Promise<Result> {
  const { geteuid } = process;
  process.geteuid = () => NOBODY;
  try {
    return await run();
  } finally {
    if (geteuid !== undefined) process.geteuid = geteuid;
  }
}

suite("passwords in the configuration", () => {
  const showing = ["config", "resource config", "resource show db", "resource config db"];
  const lines = showing.flatMap((line) => [line, `${line} --output-format json`]);
  for (const line of [...lines, "simulate --output-format json", "simulate", "verify"]) {
    test(`lbctl ${line} hides them`, async () => {
      const { out, err } = await runWithAgent(line, AGENT);
      assert.notEqual(out, "", err);
      assert.ok(!`${out}${err}`.includes("hunter2"), `${out}${err}`);
    });
  }
  for (const line of lines) {
    test(`lbctl ${line} --show-secrets shows them to root alone`, async () => {
      const { out, err } = await runWithAgent(`${line} --show-secrets`, AGENT);
      assert.equal(out.split(PASSWORD).length, 4, out);
      assert.equal(err, "");
      const other = await asNobody(() => runWithAgent(`${line} --show-secrets`, AGENT));
      assert.deepEqual([other.exitCode, other.out], [3, ""]);
      assert.match(other.err, /^Error: --show-secrets: .* only to root$/);
    });
  }

  test("JSON that has lost a value says so beside it", async () => {
    const { out, err } = await runWithAgent("resource config --output-format json", AGENT);
    assert.equal(JSON.parse(out)[0].parameters.passwd, "(hidden)");
    assert.match(err, /^Warning: secret values are \(hidden\); "lbctl config --show-secrets"/);
  });

  test("the command that is named beside JSON shows the value", async () => {
    const cib = cibWith("");
    const nodes = cib.nodes.map((node) => ({ ...node, attributes: { db_password: PASSWORD } }));
    const agent = { getCib: async () => ({ ...cib, nodes }) };
    const { out, err } = await runWithAgent("node attribute --output-format json", agent);
    assert.ok(!out.includes(PASSWORD), out);
    const [, command = assert.fail(err)] = /"lbctl ([^"]+)" shows them/.exec(err) ?? [];
    assert.ok((await runWithAgent(command, agent)).out.includes(PASSWORD));
  });

  test("a node attribute that is a password is shown to root alone", async () => {
    const [node = assert.fail("no node"), ...others] = EXAMPLE_STATUS.nodes;
    const attributes = { db_password: "abc", site: "north" };
    const nodes = [{ ...node, attributes }, ...others];
    const agent = { getStatus: async () => ({ ...EXAMPLE_STATUS, nodes }) };
    const ask = (name: string) => runWithAgent(`node attribute ${node.name} ${name}`, agent);
    assert.deepEqual((await ask("db_password")).out, "abc");
    assert.deepEqual((await asNobody(() => ask("site"))).out, "north");
    const { exitCode, out, err } = await asNobody(() => ask("db_password"));
    assert.deepEqual([exitCode, out], [3, ""]);
    assert.match(err, /^Error: attribute 'db_password': shown only to root$/);
  });

  test("the help of an export does not say that root gets it without passwords", async () => {
    const { out } = await runWithAgent("cib export --help", {});
    assert.doesNotMatch(out, /normally hidden/);
    assert.match(out, /--show-secrets +accepted/);
  });

  for (const format of ["xml", "pcs", "json"]) {
    test(`an export as ${format} is whole for root, and says what it lost for others`, async () => {
      const line = `cib export --format ${format}`;
      const whole = await runWithAgent(line, AGENT);
      assert.deepEqual([whole.out.split(PASSWORD).length, whole.err], [4, ""]);
      const { out, err } = await asNobody(() => runWithAgent(line, AGENT));
      assert.ok(!out.includes("hunter2") && out.includes("(hidden)"), out);
      assert.match(err, /^Warning: passwords are \(hidden\).*cannot be imported/);
    });
  }

  test("the placeholder is never taken for a password", async () => {
    const cib = cibWith("(hidden)");
    const nodes = cib.nodes.map(({ name }) => name);
    const changes = [{ kind: "replaceConfiguration", cib }] as const;
    const result = applyChanges(emptyCib(nodes), changes, {
      nodes,
      stamp: { by: "", atWallMs: 0 },
    });
    assert.ok(result.kind === "refused");
    assert.deepEqual(new Set(result.problems.map(({ code }) => code)), new Set(["hidden-value"]));
  });

  test("nor by an export from a file", async () => {
    const folder = mkdtempSync(join(tmpdir(), "lbt-secrets-"));
    const file = join(folder, "cib.json");
    writeFileSync(file, JSON.stringify(cibWith("(hidden)")));
    const { exitCode, err } = await runWithAgent(["cib", "export", "--from", file], {});
    rmSync(folder, { recursive: true });
    assert.equal(exitCode, 2);
    assert.match(err, /parameter "passwd": \(hidden\): only marks a hidden/);
  });

  test("an error does not repeat the password of the command line", async () => {
    const apply = (): never => {
      throw refused(`parameter "passwd" is "${PASSWORD}": must be a whole number`);
    };
    const words = ["resource", "update", "db", `passwd=${PASSWORD}`];
    const { err } = await runWithAgent(words, { ...AGENT, apply });
    assert.match(err, /"passwd" is "\(hidden\)"/);
  });
});
