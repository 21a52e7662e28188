import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";

const PROGRAMS = ["lbctl", "lb-agent", "lb-ocf"] as const;

suite("programs of a checkout", () => {
  let folder = "";

  suiteSetup(() => {
    folder = mkdtempSync(join(tmpdir(), "lb-checkout-"));
    cpSync("bin", join(folder, "bin"), { recursive: true });
    for (const name of PROGRAMS) symlinkSync(`bin/${name}`, join(folder, `${name}-link`));
  });
  suiteTeardown(() => rmSync(folder, { recursive: true, force: true }));

  for (const name of PROGRAMS) {
    test(`${name} says what builds it, and then runs, by a link too`, () => {
      const run = (path: string) => spawnSync(join(folder, path), ["word"], { encoding: "utf8" });
      const unbuilt = run(`bin/${name}`);
      assert.equal(unbuilt.status, 1);
      assert.match(unbuilt.stderr, /not built yet; "npm install" in \S+ builds it\n$/);
      mkdirSync(join(folder, "dist"), { recursive: true });
      const program = `process.stdout.write("${name} " + process.argv[2])`;
      writeFileSync(join(folder, "dist", `${name}.cjs`), program);
      const said = [`bin/${name}`, `${name}-link`].map((path) => run(path).stdout);
      assert.deepEqual(said, [`${name} word`, `${name} word`]);
    });
  }

  test("what npm installs has the programs and all that they read", () => {
    const args = ["pack", "--dry-run", "--json", "--ignore-scripts"];
    const [packed] = JSON.parse(execFileSync("npm", args, { encoding: "utf8", stdio: "pipe" }));
    const paths: readonly string[] = packed.files.map(({ path }: { path: string }) => path);
    for (const name of PROGRAMS) {
      assert.ok(paths.includes(`bin/${name}`) && paths.includes(`dist/${name}.cjs`), name);
    }
    assert.ok(paths.some((path) => path.startsWith("dist/lbctl-start-")));
    assert.ok(paths.includes("proto/lbcluster/v1/agent.proto"));
  });
});
