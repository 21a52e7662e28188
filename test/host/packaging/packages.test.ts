import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { basename } from "node:path";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { RELEASE } from "../../../agent/core/model/index.ts";
import { TOOLS } from "../../../ctl/pacemaker-tools/index.ts";
import { BUILD_MAX_MS, type BuiltPackages, sharedPackages } from "./built-packages.ts";
import { Overlay } from "./overlay.ts";

/** All that a host needs besides; the rest is for people who want more. */
const REQUIRED_BY_RPM = [
  "(/usr/bin/node or nodejs24 or nodejs26 or lb-cluster-node)",
  "(nodejs >= 1:20.19 or nodejs20 >= 1:20.19 or nodejs22 or nodejs24 or nodejs26 or " +
    "lb-cluster-node)",
  "/bin/bash",
  "/bin/sh",
  "findutils",
  "iproute",
  "iputils",
  "nftables",
  "procps-ng",
  "systemd",
  "tar",
  "util-linux",
];
const REQUIRED_BY_DEB = [
  "iproute2",
  "iputils-arping",
  "iputils-ping",
  "nftables",
  "nodejs (>= 20.19) | lb-cluster-node",
  "procps",
  "systemd",
];
/**
 * Stands in for those requirements, whose RPMs are not on this host, and has the folders that are
 * there before on Enterprise Linux.
 */
const STAND_IN = `Name: stand-in
Version: 1
Release: 1
Summary: What lb-cluster requires
License: MIT
BuildArch: noarch
Provides: nodejs = 1:22, findutils, iproute, iputils, nftables, procps-ng, systemd, tar, util-linux
Provides: /bin/bash, /bin/sh, /usr/bin/node
%description
%install
mkdir -p %{buildroot}/etc/sysconfig %{buildroot}/usr/share/licenses
%files
%dir /etc/sysconfig
%dir /usr/share/licenses
`;
const REPLACED = ["daemon-reload", "is-active lb-agent.service", "try-restart lb-agent.service"];
const CONFIGURATION = ["/etc/lb-cluster", "/etc/lb-cluster/cluster.yaml"];

/** The record of an `init` of release 0.3.0, and what a removal then asks of systemd. */
const ENABLING = ["systemctl", "enable", "httpd.service"];
const ADOPTED = {
  entries: [{ key: "unit httpd.service", undo: [ENABLING], reload: [], files: [], after: "" }],
  running: { webserver: "httpd.service" },
  unfinished: [],
};
const LEFT = [
  "is-active lb-agent.service",
  "enable httpd.service",
  "start httpd.service",
  "cat lb-agent.service",
  "disable lb-agent.service",
  "--no-reload disable --now lb-agent.service lb-watchdog.service",
  "daemon-reload",
];

/** Places of the last copies of a site's files, below the state folder. */
const LAST_COPIES = ["before-1.backup/a", "removed-files/srv/a", "revisions/kept/web-1/a"];

/** Fills the state folder, removes the package, and returns the files that are left there. */
function leftBy(removal: string, host: Overlay): readonly string[] {
  const files = [...LAST_COPIES, "cib.json", "revisions/objects/a", "site/web/a"];
  host.must(`cd /var/lib/lb-cluster
    for file in ${files.join(" ")}; do mkdir -p $(dirname $file) && echo x >$file; done`);
  host.must(`rm -f /etc/lb-cluster/cluster.yaml; ${removal} 2>&1`);
  return host.must("find /var/lib/lb-cluster -type f -printf '%P\\n'").trim().split("\n").sort();
}

suite("packages", function () {
  this.timeout(600_000);
  let built: BuiltPackages;

  suiteSetup(function () {
    this.timeout(2 * BUILD_MAX_MS);
    built = sharedPackages();
  });

  test("the same sources give the same bytes", () => {
    const [first, second] = built.digests;
    assert.deepEqual(Object.keys(first ?? {}).length, 6);
    assert.deepEqual(first, second);
  });

  test("rpmlint and lintian find nothing", () => {
    const rpmlint = [
      "-c",
      "packaging/rpm/rpmlint.toml",
      built.rpm,
      built.toolsRpm,
      built.cockpitRpm,
      "packaging/rpm/lb-cluster.spec",
    ];
    const ofRpm = spawnSync("rpmlint", rpmlint, { encoding: "utf8" });
    assert.match(ofRpm.stdout, / 0 errors, 0 warnings/);
    const options = ["--tag-display-limit", "0", "--fail-on", "warning,error"];
    const ofDeb = spawnSync("lintian", [...options, built.deb, built.toolsDeb, built.cockpitDeb], {
      encoding: "utf8",
    });
    assert.deepEqual([ofDeb.stdout, ofDeb.status], ["", 0]);
  });

  suite("the RPM", () => {
    let host: Overlay;

    suiteSetup(() => {
      host = new Overlay();
      host.must(`groupdel haclient 2>/dev/null; rpm --initdb && cat >/tmp/stand-in.spec <<'END' &&
${STAND_IN}
END
        rpmbuild -bb --define '_rpmdir /tmp' /tmp/stand-in.spec &&
        rpm -i /tmp/noarch/stand-in-1-1.noarch.rpm &&
        rm -r /tmp/noarch /tmp/stand-in.spec ~/rpmbuild`);
    });

    suiteTeardown(() => host?.close());

    const install = (how: string): string =>
      host.must(`rpm ${how} /files/${built.rpm.split("/").at(-1)} 2>&1`, built.folder);

    test("requires what is stated, and nothing else", () => {
      const query = ["-qp", "--requires", built.rpm];
      const lines = spawnSync("rpm", query, { encoding: "utf8" }).stdout.split("\n");
      const own = lines.filter((line) => line !== "" && !/^(rpmlib|config)\(/.test(line));
      assert.deepEqual([...new Set(own)].toSorted(), REQUIRED_BY_RPM);
    });

    test("installs and runs, and every file and folder is owned", () => {
      install("-i");
      assert.deepEqual(host.systemctlCalls(), ["--no-reload preset lb-agent.service", ...REPLACED]);
      assert.equal(host.must("rpm -V lb-cluster && lbctl --version"), `${RELEASE}\n`);
      assert.equal(host.must("lb-agent --version"), `lb-agent ${RELEASE}\n`);
      assert.match(host.must("getent group haclient"), /^haclient:/);
      const owners = host.run(`rpm -qf --qf '%{NAME}\\n' ${host.added().join(" ")} | sort -u`);
      assert.equal(owners.stdout, "lb-cluster\nstand-in\n");
    });

    test("an upgrade replaces the agent and stops nothing", () => {
      host.must("echo 'name: x' >/etc/lb-cluster/cluster.yaml; echo '#' >>/etc/sysconfig/lb-agent");
      install("-U --replacepkgs");
      assert.deepEqual(host.systemctlCalls(), REPLACED);
      assert.equal(host.must("tail -n 1 /etc/sysconfig/lb-agent"), "#\n");
    });

    test("a removal leaves the cluster first, and configuration alone", () => {
      host.must(`echo '${JSON.stringify(ADOPTED)}' >/etc/lb-cluster/init.json`);
      host.must("rpm -e lb-cluster 2>&1 && rm /etc/lb-cluster/init.json");
      assert.deepEqual(host.systemctlCalls(), LEFT);
      const left = host.added().filter((path) => !/^\/etc\/sysconfig|licenses$/.test(path));
      assert.deepEqual(left, CONFIGURATION);
      assert.match(
        host.must("ls /etc/sysconfig/lb-agent*"),
        /^\/etc\/sysconfig\/lb-agent.rpmsave$/m,
      );
    });

    test("a removal keeps the last copies of replaced files", () => {
      install("-i");
      const left = leftBy("rpm -e lb-cluster", host);
      assert.ok(
        LAST_COPIES.every((file) => left.includes(file)),
        left.join(" "),
      );
    });
  });

  suite("the Debian package", () => {
    let host: Overlay;

    suiteSetup(() => {
      host = new Overlay();
      host.must("groupdel haclient 2>/dev/null; true");
    });

    suiteTeardown(() => host?.close());

    const install = (): string =>
      host.must(`dpkg --no-triggers -i /files/${built.deb.split("/").at(-1)} 2>&1`, built.folder);

    test("requires what is stated, and nothing else", () => {
      const query = ["-f", built.deb, "Depends"];
      const { stdout } = spawnSync("dpkg-deb", query, { encoding: "utf8" });
      assert.deepEqual(stdout.trim().split(", "), REQUIRED_BY_DEB);
    });

    test("installs and runs, and every file and folder is owned", () => {
      install();
      assert.deepEqual(host.systemctlCalls(), ["daemon-reload"]);
      assert.equal(host.must("dpkg -V lb-cluster && lbctl --version"), `${RELEASE}\n`);
      assert.match(host.must("getent group haclient"), /^haclient:/);
      const owned = host.run(`dpkg -S ${host.added().join(" ")}`);
      assert.deepEqual([owned.stderr, owned.status], ["", 0]);
    });

    test("its programs need nothing of a host but Node.js and a shell", () => {
      const said =
        host.must(`mkdir /bare && dpkg -L lb-cluster | tar -C / -cf - --no-recursion -T - \\
          2>/dev/null | tar -C /bare -xf -
        for library in /bin/sh $({ ldd /usr/bin/node; ldd /bin/sh; } | grep -o '/[^ ]*'); do
          mkdir -p "/bare$(dirname "$library")" && cp -L "$library" "/bare$library"
        done
        touch /bare/usr/bin/node && mount --bind /usr/bin/node /bare/usr/bin/node
        chroot /bare /usr/bin/lbctl --version
        chroot /bare /usr/bin/lbctl resource describe ocf:heartbeat:apache | head -n 1
        chroot /bare /usr/bin/lb-agent --version
        umount /bare/usr/bin/node && rm -r /bare`);
      const [version, agent, daemon] = said.split("\n");
      assert.deepEqual([version, daemon], [RELEASE, `lb-agent ${RELEASE}`]);
      assert.match(agent ?? "", /^ocf:heartbeat:apache - /);
    });

    test("the built-in agents are OCF executables, below the provider lb", () => {
      const agents = host.must("ls /usr/lib/ocf/resource.d/lb").trim().split("\n");
      const said = host.must(`for agent in ${agents.join(" ")}; do
          /usr/lib/ocf/resource.d/lb/$agent meta-data | grep "<resource-agent name=\\"$agent\\""
        done`);
      assert.equal(said.trim().split("\n").length, agents.length);
      const listed = host.must("lbctl resource agents ocf:lb").trim().split("\n");
      assert.deepEqual(listed.toSorted(), agents.toSorted());
    });

    test("an upgrade replaces the agent and stops nothing", () => {
      host.must("echo 'name: x' >/etc/lb-cluster/cluster.yaml; echo '#' >>/etc/default/lb-agent");
      install();
      assert.deepEqual(host.systemctlCalls(), ["daemon-reload", ...REPLACED]);
      assert.equal(host.must("tail -n 1 /etc/default/lb-agent"), "#\n");
    });

    test("a removal leaves the cluster first, and configuration alone", () => {
      host.must(`echo '${JSON.stringify(ADOPTED)}' >/etc/lb-cluster/init.json`);
      host.must("dpkg -r lb-cluster 2>&1 && rm /etc/lb-cluster/init.json");
      assert.deepEqual(host.systemctlCalls(), LEFT);
      assert.deepEqual(host.added(), ["/etc/default/lb-agent", ...CONFIGURATION]);
      host.must("dpkg -P lb-cluster 2>&1");
      assert.deepEqual(host.added(), []);
    });

    test("a purge keeps the last copies of replaced files, and nothing else", () => {
      install();
      assert.deepEqual(leftBy("dpkg -P lb-cluster", host), LAST_COPIES);
    });
  });

  test("lb-cluster-cockpit has the page, and Cockpit finds it", () => {
    const query = ["-qlp", built.cockpitRpm];
    const files = spawnSync("rpm", query, { encoding: "utf8" }).stdout.trim().split("\n");
    const host = new Overlay();
    try {
      const names = [built.deb, built.cockpitDeb].map((path) => `/files/${basename(path)}`);
      host.must(`dpkg --no-triggers -i ${names.join(" ")} 2>&1`, built.folder);
      const known = host.must("cockpit-bridge --packages");
      assert.match(known, /^lb-cluster +Failover pair +\/usr\/share\/cockpit\/lb-cluster$/m);
      const listed = host.must("find /usr/share/cockpit/lb-cluster");
      assert.deepEqual(listed.trim().split("\n").toSorted(), files.toSorted());
    } finally {
      host.close();
    }
  });

  test("lb-cluster-pacemaker-tools answers by the names of Pacemaker's tools", () => {
    const others = "corosync pacemaker pacemaker-cli-utils pcs";
    const query = ["-f", built.toolsDeb, "Conflicts"];
    const { stdout } = spawnSync("dpkg-deb", query, { encoding: "utf8" });
    assert.equal(stdout.trim().replaceAll(",", ""), others);
    const host = new Overlay("stopped");
    try {
      // The init script of pcsd fails to stop a daemon that does not run.
      host.must("printf '#!/bin/sh\\nexit 101\\n' | install /dev/stdin /usr/sbin/policy-rc.d");
      host.must(`for name in ${others}; do
          if dpkg -s $name >/dev/null 2>&1; then dpkg --force-depends -r $name 2>&1; fi
        done`);
      const files = [built.deb, built.toolsDeb].map((path) => `/files/${basename(path)}`);
      host.must(`dpkg --no-triggers -i ${files.join(" ")} 2>&1`, built.folder);
      const names = ["pcs", ...TOOLS.map(({ name }) => name)].toSorted();
      const listed = host.must("dpkg -L lb-cluster-pacemaker-tools | sed -n 's|^/usr/sbin/||p'");
      assert.deepEqual(listed.trim().split("\n").toSorted(), names);
      assert.match(host.must("crm_mon --version"), /^Pacemaker /);
      for (const name of ["cman", "corosync", "pacemaker"]) {
        host.must(`systemctl --root=/ enable ${name} 2>&1`);
        host.must("rm /etc/systemd/system/multi-user.target.wants/lb-agent.service");
        assert.match(host.must(`/etc/init.d/${name} status 2>&1 || true`), /not in a cluster/);
      }
      assert.match(host.must("pcs --version"), /^0\.11\.\d+\n$/);
    } finally {
      host.close();
    }
  });
});
