import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { copyFileSync, mkdirSync, mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { RELEASE } from "../../../agent/core/model/index.ts";
import { BUILD_MAX_MS, digestsIn, sharedPackages } from "./built-packages.ts";
import { Overlay } from "./overlay.ts";

const COMMAND_MAX_MS = 300_000;
const RESTARTED = ["daemon-reload", "is-active lb-agent.service", "try-restart lb-agent.service"];

suite("lb-cluster-node", function () {
  // The package is made with micromamba, which not every machine has; `.ci/run` says so there.
  if (spawnSync("micromamba", ["--version"]).status !== 0) return;
  this.timeout(COMMAND_MAX_MS);
  let folder = "";
  let first = "";
  let second = "";
  let host: Overlay;

  suiteSetup(function () {
    this.timeout(2 * BUILD_MAX_MS);
    folder = mkdtempSync(join(tmpdir(), "lb-node-package-"));
    [first, second] = [join(folder, "first"), join(folder, "second")];
    for (const output of [first, second]) {
      mkdirSync(output);
      run(["bash", "scripts/package-node.sh", output, "rpm", "deb"], BUILD_MAX_MS);
    }
    const { deb } = sharedPackages();
    copyFileSync(deb, join(first, basename(deb)));
    host = new Overlay();
    // A host without a Node.js of its own.
    host.must("rm -f /usr/bin/node /usr/local/bin/node");
  });

  suiteTeardown(() => {
    host?.close();
    rmSync(folder, { recursive: true, force: true });
  });

  test("the same version gives the same bytes", () => {
    const again = Object.entries(digestsIn(second));
    assert.equal(again.length, 2);
    const before = digestsIn(first);
    for (const [name, digest] of again) assert.equal(before[name], digest, name);
  });

  test("the RPM holds the program and its licence, for x86-64", () => {
    const name = readdirSync(second).find((each) => each.endsWith(".x86_64.rpm")) ?? "";
    const files = run(["rpm", "-qpl", join(second, name)], COMMAND_MAX_MS)
      .trim()
      .split("\n");
    const library = "/usr/libexec/lb-cluster-node/lib/";
    assert.ok(files.includes(`${library}libcrypto.so.3`));
    const others = files.filter((each) => !each.startsWith(library));
    assert.deepEqual(others, [
      "/usr/libexec/lb-cluster-node",
      "/usr/libexec/lb-cluster-node/lib",
      "/usr/libexec/lb-cluster-node/node",
      "/usr/share/licenses/lb-cluster-node",
      "/usr/share/licenses/lb-cluster-node/LICENSE",
    ]);
  });

  test("a host without Node.js runs the programs with it, a running agent too", () => {
    const install = "dpkg --no-triggers --force-depends -i";
    host.must(`${install} /files/lb-cluster_*.deb 2>&1`, first);
    assert.notEqual(host.run("lbctl --version").status, 0);
    host.systemctlCalls();
    host.must(`${install} /files/lb-cluster-node_*.deb 2>&1`, first);
    assert.equal(host.must("lbctl --version"), `${RELEASE}\n`);
    assert.equal(host.must("lb-agent --version"), `lb-agent ${RELEASE}\n`);
    assert.deepEqual(host.systemctlCalls(), RESTARTED);
    assert.notEqual(host.run("command -v node").status, 0);
  });

  test("its removal gives a running agent back to the host's Node.js", () => {
    // Without any Node.js the old agent would be left running.
    host.must("cp -a /usr/libexec/lb-cluster-node /usr/lib/n && ln -s ../lib/n/node /usr/bin/node");
    host.must("dpkg --force-depends -P lb-cluster-node 2>&1");
    assert.deepEqual(host.systemctlCalls(), RESTARTED);
    assert.notEqual(host.run("test -e /usr/libexec/lb-cluster-node").status, 0);
  });
});

function run(argv: readonly string[], timeout: number): string {
  const [program = "", ...words] = argv;
  const { status, stdout, stderr } = spawnSync(program, words, { encoding: "utf8", timeout });
  if (status === 0) return stdout;
  throw new Error(`${argv.join(" ")}: status ${status}: ${stdout}${stderr}`);
}
