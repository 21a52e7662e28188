/** What scripts/setup.sh brings to a machine that has nothing but Debian and Node.js. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { Overlay } from "./overlay.ts";

const CHECKOUT = join(import.meta.dirname, "../../..");
const SETUP = join(CHECKOUT, "scripts/setup.sh");
const PACKAGES_MAX = 60;
/** A machine on which nothing is installed yet. */
const EMPTY = ["-o", "Dir::State::status=/dev/null", "-o", "Dir::State::extended_states=/dev/null"];
/** What the smallest Debian consists of. */
const BARE = ["apt", "?essential", "?priority(required)"];
/** A machine without httpd and logd, with a HAProxy that its owner enabled, and a new clone. */
const NEW_MACHINE = `set -e
  DEBIAN_FRONTEND=noninteractive apt-get -q -y purge apache2 apache2-bin cluster-glue
  systemctl enable haproxy
  mkdir /clone
  tar -c -C /files --exclude ./node_modules --exclude ./dist --exclude ./packages --exclude .git . |
    tar -x -C /clone`;
const BOOT_LINKS = "find /etc/systemd /etc/rc?.d -type l ! -name 'K[0-9]*' | sort";
/** A user id that no account has. Node.js may lie in root's home. */
const AS_USER = `chmod o+x /root && mkdir -p /home/user && chown -R 54321:54321 /clone /home/user &&
  cd /clone && setpriv --reuid 54321 --regid 54321 --clear-groups env -i HOME=/home/user \\
  PATH=/usr/bin:/bin:${dirname(process.execPath)}`;
const DRILL = "npm --silent run drill -- --scenario address-removed";

/** Debian's packages in the table of setup.sh whose purposes include this one. */
function packagesFor(purpose: string): readonly string[] {
  const lines = readFileSync(SETUP, "utf8").matchAll(/^([a-z]+(?:,[a-z]+)*) +\S+ +(\S+) +\S+$/gm);
  return [...lines].flatMap(([, purposes = "", debian = "-"]) =>
    debian !== "-" && purposes.split(",").includes(purpose) ? [debian] : [],
  );
}

/** The names of all that apt would install on an empty machine for these. */
function broughtBy(packages: readonly string[]): ReadonlySet<string> {
  const argv = ["-s", ...EMPTY, "--no-install-recommends", "install", ...packages];
  const said = execFileSync("apt-get", argv, { encoding: "utf8" });
  return new Set([...said.matchAll(/^Inst (\S+)/gm)].map(([, name = ""]) => name));
}

suite("scripts/setup.sh", () => {
  // Enterprise Linux has nothing to count with.
  if (!existsSync("/usr/bin/apt-get")) return;
  test(`a bare Debian gets at most ${PACKAGES_MAX} packages for the drill`, () => {
    const wanted = packagesFor("drill");
    assert.ok(wanted.includes("apache2-bin") && wanted.includes("iproute2"), wanted.join(" "));
    const bare = broughtBy(BARE);
    const added = [...broughtBy([...BARE, ...wanted])].filter((name) => !bare.has(name));
    assert.ok(added.length > wanted.length / 2, "apt knows no packages");
    assert.ok(added.length <= PACKAGES_MAX, `${added.length} packages: ${added.join(" ")}`);
  }).timeout(0);

  // One after the other, on one copy of this machine.
  suite("the README's commands in a new clone", function () {
    this.timeout(0);
    let machine: Overlay;
    let linksBefore = "";

    suiteSetup(() => {
      machine = new Overlay("stopped");
      machine.must(NEW_MACHINE, CHECKOUT);
      linksBefore = machine.must(BOOT_LINKS);
      assert.match(linksBefore, /wants\/haproxy\.service/);
    });
    suiteTeardown(() => machine?.close());

    test("an ordinary user is told the command that installs what the drill lacks", () => {
      const { status, stderr } = machine.run(`${AS_USER} ${DRILL}`);
      assert.equal(status, 3, stderr);
      assert.match(stderr, /sudo apt-get install --no-install-recommends apache2-bin\n$/);
    });

    test("the drill as root installs it, and shows the recommended form", () => {
      assert.match(machine.must(`cd /clone && ${DRILL}`), /Clone Set: webserver-clone/);
    });

    test("the setup of the tests after it leaves enabled what was, and nothing else", () => {
      machine.must("cd /clone && bash scripts/setup.sh test");
      machine.must("ls /lib/systemd/system/apache2.service /lib/systemd/system/logd.service");
      assert.equal(machine.must(BOOT_LINKS), linksBefore);
    });

    test("units that the machine has enabled do not reach the hosts of tests", () => {
      const mocha =
        "node_modules/.bin/mocha --fail-zero test/host/conformance/apache-readiness.test.ts";
      machine.must(
        `systemctl enable apache2 && cd /clone && ${mocha} --grep 'file of deep checks'`,
      );
    });

    test("an ordinary user runs the drill, whatever the machine has enabled or configured", () => {
      machine.must("mkdir /etc/lb-cluster && echo 'name: other' >/etc/lb-cluster/cluster.yaml");
      const said = machine.must(`${AS_USER} ${DRILL}`);
      assert.match(said, /^All is well/m);
      assert.doesNotMatch(said, /apache2\.service/);
    });
  });
});
