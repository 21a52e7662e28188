/** Which installed releases the packages replace, with the real dpkg and rpm. */
import assert from "node:assert/strict";
import { basename } from "node:path";
import { setup, suite, suiteSetup, teardown, test } from "mocha";
import { RELEASE } from "../../../agent/core/model/index.ts";
import { BUILD_MAX_MS, type BuiltPackages, sharedPackages } from "./built-packages.ts";
import { Overlay } from "./overlay.ts";

const REFUSAL =
  /^lb-cluster: 0\.8\.0 is running here.* to 0\.9\.0 first, or .*cluster stop" on both hosts/m;
/** The only file of the stand-in for an installed release. An upgrade removes it. */
const OLD_FILE = "/usr/lib/lb-cluster/old-program";
/** Stands in for systemd, with the state of the unit in a file. */
const SYSTEMCTL = `#!/bin/sh
echo "$*" >>/var/systemctl-calls
if [ "$1" = is-active ]; then cat /var/unit-state; fi`;

interface Format {
  readonly name: string;
  /** Installs a stand-in that has this version. */
  readonly installOld: (version: string) => string;
  /** The start of a command, and the three packages that it is given. */
  readonly upgrade: string;
  readonly files: (built: BuiltPackages) => readonly string[];
  readonly listInstalled: string;
}

const FORMATS: readonly Format[] = [
  {
    name: "rpm",
    installOld: (version) => `rpm --initdb && cat >/tmp/old.spec <<'END'
Name: lb-cluster
Version: ${version}
Release: 0
Summary: An installed release
License: MIT
BuildArch: noarch
%description
%install
install -D /dev/null %{buildroot}${OLD_FILE}
%files
${OLD_FILE}
END
      rpmbuild -bb --define '_rpmdir /tmp/old' /tmp/old.spec && rpm -i /tmp/old/noarch/*.rpm`,
    upgrade: "rpm -U --nodeps --oldpackage",
    files: ({ rpm, toolsRpm, cockpitRpm }) => [rpm, toolsRpm, cockpitRpm],
    listInstalled: "rpm -qa --qf '%{NAME} %{VERSION}\\n' 'lb-cluster*'",
  },
  {
    name: "dpkg",
    installOld: (version) => `install -D /dev/null /tmp/old${OLD_FILE} && mkdir /tmp/old/DEBIAN
      cat >/tmp/old/DEBIAN/control <<'END'
Package: lb-cluster
Version: ${version}-0
Architecture: all
Maintainer: nobody <nobody@localhost>
Description: an installed release
END
      dpkg-deb -b /tmp/old /tmp/old.deb && dpkg -i /tmp/old.deb`,
    // The machine may have Pacemaker's tools.
    upgrade: "dpkg --no-triggers --force-conflicts,overwrite -i",
    files: ({ deb, toolsDeb, cockpitDeb }) => [deb, toolsDeb, cockpitDeb],
    listInstalled: `dpkg-query -W -f '\${db:Status-Status} \${Package} \${Version}\\n' \\
      'lb-cluster*' | sed -n '/^not-installed/d; s/^installed //; s/-[01]$//p'`,
  },
];

for (const { name, installOld, upgrade, files, listInstalled } of FORMATS) {
  suite(`an upgrade by ${name}`, function () {
    this.timeout(600_000);
    let built: BuiltPackages;
    let host: Overlay;

    suiteSetup(function () {
      this.timeout(2 * BUILD_MAX_MS);
      built = sharedPackages();
    });
    setup(() => {
      host = new Overlay();
      host.must(`cat >/usr/bin/systemctl <<'END'\n${SYSTEMCTL}\nEND`);
    });
    teardown(() => host.close());

    /** `before` runs in the same namespaces as the upgrade, so its processes and /run are there. */
    function upgradeWhile(unitState: string, before = "") {
      const paths = files(built).map((path) => `/files/${basename(path)}`);
      const line = `echo ${unitState} >/var/unit-state\n${before}\n${upgrade} ${paths.join(" ")}`;
      return host.run(line, built.folder);
    }

    function expectRefused({ status, stderr }: ReturnType<Overlay["run"]>): void {
      assert.notEqual(status, 0);
      assert.match(stderr, REFUSAL);
      assert.equal(host.must(listInstalled), "lb-cluster 0.8.0\n");
      assert.equal(host.must("find /usr/lib/lb-cluster -type f"), `${OLD_FILE}\n`);
      const calls = host.systemctlCalls().filter((call) => call !== "daemon-reload");
      assert.deepEqual([...new Set(calls)], ["is-active lb-agent.service"]);
    }

    function expectUpgraded({ status, stderr }: ReturnType<Overlay["run"]>): void {
      assert.equal(status, 0, stderr);
      assert.equal(host.must(`test ! -e ${OLD_FILE} && lbctl --version`), `${RELEASE}\n`);
    }

    test("leaves a running node of 0.8.0 as it is, and replaces it once it is stopped", () => {
      host.must(`{ ${installOld("0.8.0")}; } 2>&1`);
      expectRefused(upgradeWhile("active"));
      expectRefused(upgradeWhile("activating"));
      // The process of a pid file that was left behind may be any other by now.
      const stale = `mkdir /run/lb-cluster
        sleep 600 >/dev/null 2>&1 & echo $! >/run/lb-cluster/agent.pid`;
      expectUpgraded(upgradeWhile("inactive", stale));
    });

    test("leaves a node of 0.8.0 whose agent has failed while its heartbeat runs", () => {
      host.must(`{ ${installOld("0.8.0")}; } 2>&1`);
      const start = `mkdir /run/lb-cluster; ln -s /bin/sleep /run/lb-heartbeat
        /run/lb-heartbeat 600 >/dev/null 2>&1 & echo $! >/run/lb-cluster/heartbeat.pid`;
      expectRefused(upgradeWhile("failed", start));
    });

    // As text, 0.10.0 would come before 0.9.0.
    for (const version of ["0.9.0", "0.10.0"]) {
      test(`replaces a running node of ${version}`, () => {
        host.must(`{ ${installOld(version)}; } 2>&1`);
        expectUpgraded(upgradeWhile("active"));
      });
    }
  });
}
