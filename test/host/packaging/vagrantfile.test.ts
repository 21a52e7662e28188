import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { RELEASE } from "../../../agent/core/model/index.ts";
import { repositoryRoot } from "../../lab/repository-root.ts";

suite("the Vagrantfile", () => {
  const folder = mkdtempSync(join(tmpdir(), "lb-vagrantfile-"));
  suiteSetup(() => {
    for (const path of ["Vagrantfile", "package.json", "packaging/vagrant"]) {
      cpSync(join(repositoryRoot(), path), join(folder, path), { recursive: true });
    }
  });
  suiteTeardown(() => rmSync(folder, { recursive: true, force: true }));

  /** Vagrant leaves nothing in the home of this user, nor here. No provider is needed. */
  const validate = (cwd: string, box: string) => {
    const home = {
      VAGRANT_HOME: join(folder, "home"),
      VAGRANT_DOTFILE_PATH: join(folder, "hosts"),
    };
    const env = { ...process.env, ...home, LB_BOX: box };
    const options = { cwd, env, encoding: "utf8" } as const;
    return spawnSync("vagrant", ["validate", "--ignore-provider"], options);
  };

  test("is valid, with whatever box", () => {
    const { status, stdout, stderr } = validate(repositoryRoot(), "almalinux/8");
    assert.equal(status, 0, `${stdout}${stderr}`);
  }).timeout(300_000);

  test("takes this release's own package and its Node.js, and no other", () => {
    const wanted = [
      `lb-cluster-${RELEASE}-1.noarch.rpm`,
      `lb-cluster_${RELEASE}-1_all.deb`,
      "lb-cluster-node_26.1.0-1_amd64.deb",
    ];
    const others = ["cockpit", "pacemaker-tools"].flatMap((name) => [
      `lb-cluster-${name}-${RELEASE}-1.noarch.rpm`,
      `lb-cluster-${name}_${RELEASE}-1_all.deb`,
    ]);
    mkdirSync(join(folder, "packages"));
    for (const name of [...wanted, ...others, "lb-cluster_0.1.0-1_all.deb"]) {
      writeFileSync(join(folder, "packages", name), "");
    }
    // A mock of Vagrant: only the constants of the file are of interest.
    const program = "module Vagrant; def self.configure(_) end; end; load ARGV[0]; puts PACKAGES";
    const argv = ["-e", program, join(folder, "Vagrantfile")];
    const { stdout, stderr } = spawnSync("ruby", argv, { encoding: "utf8" });
    assert.equal(stdout, wanted.map((name) => `packages/${name}\n`).join(""), stderr);
  });

  test("would not pass with a setting that Vagrant does not know", () => {
    const text = readFileSync(join(repositoryRoot(), "Vagrantfile"), "utf8");
    const file = text.replace("config.vm.box = BOX", "config.vm.box = BOX\n  config.vm.bogus = 1");
    writeFileSync(join(folder, "Vagrantfile"), file);
    const { status, stdout, stderr } = validate(folder, "almalinux/9");
    assert.notEqual(status, 0);
    assert.match(`${stdout}${stderr}`, /bogus/);
  }).timeout(300_000);
});
