import assert from "node:assert/strict";
import { once } from "node:events";
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { execa } from "execa";
import { repositoryRoot } from "../../lab/repository-root.ts";

const CATALOG = "https://vagrant.almalinux.org";

/** A mock of VirtualBox that has no machines. `vagrant up` ends where it would import the box. */
const VBOXMANAGE = `#!/bin/sh
case $1 in
  --version) echo 7.0.26r168464 ;;
  import) echo "the mock was asked to import $*" >&2; exit 1 ;;
esac
`;

/** Like the real plug-in for libvirt, this one is always usable. It has no actions. */
const LIBVIRT = `class Libvirt < Vagrant.plugin("2", :provider); end
Class.new(Vagrant.plugin("2")) { name "libvirt"; provider(:libvirt) { Libvirt } }
`;

suite("vagrant up, with a mock catalog and a mock of VirtualBox", () => {
  const folder = mkdtempSync(join(tmpdir(), "lb-vagrant-boxes-"));
  const box = join(folder, "empty.box");
  let origin = "";
  let asked: string[] = [];
  const catalog = createServer(({ url = "" }, response) => {
    asked.push(url);
    if (url === "/empty.box") return void response.end(readFileSync(box));
    if (!url.startsWith("/almalinux/")) return void response.writeHead(404).end();
    const providers = [{ name: "virtualbox", url: `${origin}/empty.box` }];
    response.setHeader("Content-Type", "application/json");
    response.end(JSON.stringify({ name: url.slice(1), versions: [{ version: "1", providers }] }));
  });

  suiteSetup(async () => {
    await once(catalog.listen(0, "127.0.0.1"), "listening");
    const address = catalog.address();
    assert.ok(typeof address === "object" && address !== null);
    origin = `http://127.0.0.1:${address.port}`;
    for (const path of ["package.json", "packaging/vagrant"]) {
      cpSync(join(repositoryRoot(), path), join(folder, path), { recursive: true });
    }
    const text = readFileSync(join(repositoryRoot(), "Vagrantfile"), "utf8");
    // Without this line, the test would ask Vagrant's own registry.
    assert.ok(text.includes(`config.vm.box_server_url = "${CATALOG}"`));
    writeFileSync(join(folder, "Vagrantfile"), LIBVIRT + text.replace(CATALOG, origin));
    mkdirSync(join(folder, "bin"));
    writeFileSync(join(folder, "bin/VBoxManage"), VBOXMANAGE, { mode: 0o755 });
    writeFileSync(join(folder, "metadata.json"), '{"provider": "virtualbox"}');
    writeFileSync(join(folder, "box.ovf"), "");
    await execa("tar", ["-cf", box, "-C", folder, "metadata.json", "box.ovf"]);
  });
  setup(() => {
    asked = [];
  });
  suiteTeardown(() => {
    catalog.close();
    rmSync(folder, { recursive: true, force: true });
  });

  async function vagrant(words: readonly string[], more = {}): Promise<string> {
    const env = {
      PATH: `${folder}/bin:${process.env["PATH"]}`,
      HOME: folder,
      VAGRANT_CHECKPOINT_DISABLE: "1",
      VAGRANT_NO_PLUGINS: "1",
      ...more,
    };
    const options = { cwd: folder, env, extendEnv: false, reject: false, all: true } as const;
    return (await execa("vagrant", words, options)).all;
  }

  test("downloads AlmaLinux 9 from the catalog, and gives it to VirtualBox", async () => {
    const said = await vagrant(["up", "ip1"]);
    assert.match(said, /the mock was asked to import .*almalinux-VAGRANTSLASH-9/);
    assert.deepEqual([...new Set(asked)], ["/almalinux/9", "/empty.box"]);
  });

  test("takes a box that was added by hand, and asks no catalog", async () => {
    await vagrant(["box", "add", "--name", "other/linux", box]);
    const said = await vagrant(["up", "ip1"], { LB_BOX: "other/linux" });
    assert.match(said, /the mock was asked to import .*other-VAGRANTSLASH-linux/);
    assert.deepEqual(asked, []);
  });
});
