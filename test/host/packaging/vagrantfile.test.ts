import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import {
  cpSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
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

  /** Runs Ruby with the helpers of the Vagrantfile, as they are in a folder. */
  const ruby = (root: string, program: string) => {
    const helpers = ["checkout", "virtualbox"].map((name) => `-r${root}/packaging/vagrant/${name}`);
    const argv = ["-rvagrant", ...helpers, "-e", `include LbCluster; ${program}`];
    return execFileSync("ruby", argv, { encoding: "utf8" });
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
    const earlier = `lb-cluster-${RELEASE}-1.el9.noarch.rpm`;
    for (const name of [...wanted, ...others, earlier, "lb-cluster_0.1.0-1_all.deb"]) {
      writeFileSync(join(folder, "packages", name), "");
    }
    utimesSync(join(folder, "packages", earlier), 1, 1);
    const list = () => ruby(folder, "puts %w[rpm deb].flat_map { |it| Checkout.packages(it) }");
    const paths = wanted.map((name) => `${folder}/packages/${name}\n`);
    assert.equal(list(), paths.join(""));
    rmSync(join(folder, "packages", `lb-cluster_${RELEASE}-1_all.deb`));
    assert.equal(list(), paths[0], "Node.js alone is no package, so the client has to build one");
  });

  test("sends the sources of a Windows checkout with LF, modes and uncommitted changes", () => {
    const script = `git init -q origin && cd origin && mkdir packaging
      cp -r ../packaging/vagrant packaging/ && echo ignored >.gitignore && echo one >text
      ln -s text link && git add . && git -c user.name=a -c user.email=a@localhost commit -qm a
      git clone -q -c core.autocrlf=true -c core.symlinks=false -c core.filemode=false . '../a b'
      cd '../a b' && chmod -x packaging/vagrant/client.sh && printf 'two\\r\\n' >>text
      touch ignored new`;
    const sh = (line: string) =>
      execFileSync("sh", ["-ec", line], { cwd: folder, encoding: "utf8" });
    const repository = "find 'a b/.git' -type f -exec cksum {} + | sort";
    sh(script);
    const before = sh(repository);
    mkdirSync(join(folder, "sent"));
    const unpack = `system("tar", "-xf", file, "-C", "${folder}/sent")`;
    ruby(join(folder, "a b"), `Checkout.with_sources { |file| ${unpack} }`);
    const look = "cd sent; ls; cat text; readlink link; test -x packaging/vagrant/client.sh";
    assert.equal(sh(look), "link\nnew\npackaging\ntext\none\ntwo\ntext\n");
    assert.equal(sh(repository), before);
  });

  test("takes an internal network of VirtualBox unless a host-only one is allowed", () => {
    const texts = ["* 10.0.0.0/8 ::/0\n# * 0.0.0.0/0\n", "* nonsense\n", "* ::/0 192.168.0.0/16\n"];
    for (const [index, text] of texts.entries()) writeFileSync(join(folder, `${index}.conf`), text);
    const choose = `VirtualBox.internal_network("192.168.33.18", "${folder}/#{it}.conf")`;
    const chosen = ruby(folder, `%w[missing 0 1 2].each { |it| puts ${choose} }`);
    assert.match(chosen, /^(lb-cluster-\w+\n){3}false\n$/);
  });

  test("would not pass with a setting that Vagrant does not know", () => {
    const text = readFileSync(join(repositoryRoot(), "Vagrantfile"), "utf8");
    const file = text.replace("  config.vm.box =", "  config.vm.bogus = 1\n$&");
    writeFileSync(join(folder, "Vagrantfile"), file);
    const { status, stdout, stderr } = validate(folder, "almalinux/9");
    assert.notEqual(status, 0);
    assert.match(`${stdout}${stderr}`, /bogus/);
  }).timeout(300_000);
});
