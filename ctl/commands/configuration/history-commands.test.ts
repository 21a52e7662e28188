import assert from "node:assert/strict";
import { existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setup, suite, teardown, test } from "mocha";
import { nextVersion } from "../../../agent/core/configuration/index.ts";
import {
  type Change,
  type Cib,
  emptyCib,
  WRITTEN_DEFAULTS,
} from "../../../agent/core/model/index.ts";
import { sealCib } from "../../../agent/wire/index.ts";
import { mockOwnAddress, OWN_ADDRESS } from "../../../test/support/ctl/own-address.ts";
import { ownPaths } from "../../../test/support/ctl/own-paths.ts";
import { runWithAgent } from "../../../test/support/ctl/run-with-agent.ts";
import { runProgram } from "../../program.ts";
import { openTerminal } from "../../terminal/terminal.ts";

const CLUSTER_FILE = `name: web
nodes:
  - { id: 1, name: p1, addresses: [192.0.2.1] }
  - { id: 2, name: p2, addresses: [192.0.2.2] }
`;

function changed(cib: Cib, name: string): Cib {
  const next = { ...cib, properties: { ...WRITTEN_DEFAULTS, ...cib.properties, [name]: "1" } };
  return nextVersion(next, cib, { atWallMs: 0, by: "root via lbctl on p1" });
}

suite("taking back changes of the configuration", () => {
  mockOwnAddress();
  let folder: string;
  const first = changed(emptyCib(["p1", "p2"]), "a");
  const second = changed(first, "b");
  const lost = changed(first, "lost");
  const third = changed(second, "c");

  const write = (name: string, cib: Cib, command: string): void =>
    writeFileSync(join(folder, name), sealCib(cib, { command, unconfirmed: null }));
  const run = (line: string, asked: Change[] = []) => {
    const apply = async (changes: readonly Change[], how = {}) => {
      if (!("isDryRun" in how)) asked.push(...changes);
      return { cibVersion: "", notes: [], savedOn: [], decisions: [], input: null };
    };
    return runWithAgent(line, { apply }, { LB_CLUSTER_LIB: folder, LB_CLUSTER_ETC: folder });
  };

  setup(() => {
    folder = mkdtempSync(join(tmpdir(), "lb-undo-"));
    writeFileSync(join(folder, "cluster.yaml"), CLUSTER_FILE);
    writeFileSync(join(folder, "authkey"), `${"ab".repeat(32)}\n`);
    write("cib.json", third, "lbctl c");
    write("cib-1.json", lost, "lbctl lost");
    write("cib-2.json", second, "lbctl b");
    writeFileSync(join(folder, "cib-3.json"), "half a file");
    write("cib-4.json", first, "lbctl a\u001b[2J");
  });
  teardown(() => rmSync(folder, { recursive: true }));

  test("the history has what led to the configuration in force, newest first", async () => {
    const { out } = await run("config history");
    const lines = out.trimEnd().split("\n");
    assert.deepEqual(
      lines.map((line) => line.replace(/ {2}.* {2}|at the beginning {2}/, " ")),
      ["3 root: lbctl c", "2 root: lbctl b", "1 root: lbctl a\\u001b[2J"],
    );
  });

  test("a long command gets a line of its own on a screen, but not in a pipe", async () => {
    const command = `lbctl resource create web ${"name=value ".repeat(9)}end`;
    write("cib.json", third, command);
    let shown = "";
    const outlet = { isTTY: true, columns: 80, write: (text: string) => (shown += text) };
    const session = {
      paths: ownPaths({ LB_CLUSTER_LIB: folder }),
      terminal: openTerminal(outlet, outlet),
      withAgent: () => assert.fail("no agent is needed"),
    };
    assert.equal(await runProgram(["config", "history"], session), 0);
    assert.match(shown, new RegExp(`^3 .* root:\\n {4}${command}\\n`));
    assert.ok((await run("config history")).out.includes(`root: ${command}\n`));
  });

  test("a difference is told in the words of lbctl config", async () => {
    assert.match((await run("config diff")).out, /^\+ c: 1$/m);
    assert.match((await run("config diff 1 2")).out, /^\+ b: 1$/m);
    assert.match((await run("config checkpoint diff 1 live")).out, /^\+ b: 1\n\+ c: 1$/m);
  });

  test("a configuration is restored whole, and only for a while if that is asked for", async () => {
    const asked: Change[] = [];
    assert.equal((await run("config restore 1 --confirm-within 5m", asked)).exitCode, 0);
    assert.deepEqual(
      asked.map((change) => ("withinMs" in change ? change.withinMs : change)),
      [300_000, { kind: "replaceConfiguration", cib: first }],
    );
  });

  test("the timeout of promises that an earlier release wrote is not restored", async () => {
    const properties = { ...first.properties, "witness-promise-timeout": "20s" };
    write("cib-4.json", { ...first, properties }, "lbctl first");
    const asked: Change[] = [];
    assert.match((await run("config restore 1", asked)).err, /witness-promise-timeout is 0/);
    assert.deepEqual(asked, [{ kind: "replaceConfiguration", cib: first }]);
  });

  test("a backup can be read by its owner alone, and replaces nothing unasked", async () => {
    const file = join(folder, "backup");
    assert.equal((await run(`config backup ${file}`)).exitCode, 0);
    assert.equal(statSync(file).mode & 0o777, 0o600);
    assert.match((await run(`config backup ${file}`)).err, /backup: already exists; --force/);
    assert.equal((await run(`config backup ${file} --force`)).exitCode, 0);
    const { err } = await run(`config backup ${join(folder, "no", "b")}`);
    assert.match(err, /b: not written: there is no such folder/);
  });

  test("a backup is restored over a damaged configuration, which is kept", async () => {
    const nodes = CLUSTER_FILE.replace(/192\.0\.2\.1\b/, OWN_ADDRESS);
    writeFileSync(join(folder, "cluster.yaml"), nodes.replace("[192.0.2.2]", "[198.51.100.77]"));
    write("cib.json", emptyCib(["p1", "p2"]), "lbctl saved");
    const file = join(folder, "backup");
    assert.equal((await run(`config backup ${file}`)).exitCode, 0);
    writeFileSync(join(folder, "cib.json"), "damaged");
    const paths = { LB_CLUSTER_LIB: folder, LB_CLUSTER_ETC: folder, LB_CLUSTER_RUN: folder };
    const { exitCode, err } = await runWithAgent(`config restore ${file}`, {}, paths);
    assert.equal(exitCode, 0, err);
    assert.match((await run("config history")).out, /lbctl config restore/);
    assert.equal(readFileSync(join(folder, "cib-1.json"), "utf8"), "damaged");
    assert.equal((await runWithAgent(`config restore ${file}.tar.bz2`, {}, paths)).exitCode, 0);
  });

  test("a backup does not bring the old timeout of promises back", async () => {
    const nodes = CLUSTER_FILE.replace(/192\.0\.2\.1\b/, OWN_ADDRESS);
    writeFileSync(join(folder, "cluster.yaml"), nodes.replace("[192.0.2.2]", "[198.51.100.77]"));
    const properties = { "witness-promise-timeout": "20s" };
    write("cib.json", { ...emptyCib(["p1", "p2"]), properties }, "lbctl saved");
    const file = join(folder, "backup");
    await run(`config backup ${file}`);
    const paths = { LB_CLUSTER_LIB: folder, LB_CLUSTER_ETC: folder, LB_CLUSTER_RUN: folder };
    const { err } = await runWithAgent(`config restore ${file}`, {}, paths);
    assert.match(err, /witness-promise-timeout is 0/);
    assert.doesNotMatch(readFileSync(join(folder, "cib.json"), "utf8"), /witness-promise-timeout/);
  });

  test("a backup named - goes to standard output, as without a name", async () => {
    const { out, err } = await run("config backup -");
    assert.equal(err, "");
    assert.match(out, /^\{\n "kind": "lb-cluster-backup"/);
    assert.equal(existsSync("-"), false);
  });

  test("restore without a word reads a pipe, and does not wait for somebody to type", async () => {
    const { exitCode, err } = await runWithAgent("config restore", {}, {}, async () => true);
    assert.equal(exitCode, 2);
    assert.match(err, /^Error: usage: lbctl config restore NUMBER\|FILE/);
  });

  for (const [line, expected] of [
    [
      "config restore 9",
      /configuration '9': not kept on this host; expected a number from .* 1 to 3/,
    ],
    ["config restore live", /live: is already the configuration in force/],
    ["config restore nowhere", /nowhere does not exist/],
    ["config restore nowhere --plan", /nowhere: a backup is restored on a stopped host/],
    ["config checkpoint restore live", /usage: lbctl config checkpoint/],
    ["config checkpoint undo 3", /usage: lbctl config checkpoint/],
    ["node standby p1 --confirm-within 5", /--confirm-within '5': expected a time from 10s to 24h/],
    ["node standby p1 --confirm-within soon", /--confirm-within 'soon': expected a time/],
    ["resource cleanup web --confirm-within 5m", /this command does not change the configuration/],
  ] as const) {
    test(`refused in one line: ${line}`, async () => {
      const { exitCode, err } = await run(line);
      assert.equal(exitCode, 2, err);
      assert.match(err, expected);
      assert.equal(err.trimEnd().split("\n").length, 1, err);
    });
  }
});
