// What becomes of a person's edit when a deployment stops. LB_DEPLOY stops each step in every way.
import assert from "node:assert/strict";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { type Host, killQuietly, VIRTUAL_IP } from "../index.ts";
import { byRole, DEPLOY, MEMBER, openSite, type Site, statusAt } from "./deploy-site.ts";
import { must, refused, run, statusOf, untilTrue } from "./pair.ts";
import { startEachTestSettled } from "./starting-state.ts";

const IS_LONG = process.env["LB_DEPLOY"] !== undefined;
const RESTORE = "lbctl resource draft webserver --restore";
const VERIFY = "dpkg --verify";
/** The lines that a deployment prints between its plan and its end. */
const STEPS = 7;
/** Before a server has the edit, after one has, and after both have. `decideUndo` has the rest. */
const STEPS_OF_CI = [1, 4, 6];

/** Builds and installs a package with these files, in the host's own database of dpkg. */
function install(host: Host, name: string, paths: readonly string[]): Promise<string> {
  return must(
    host,
    `set -e; mkdir -p /var/lib/dpkg/updates /var/lib/dpkg/info; touch /var/lib/dpkg/status
    mkdir -p /tmp/${name}/DEBIAN; cd /tmp/${name}; cat >DEBIAN/control
    for path in ${paths.join(" ")}; do install -D /dev/null .$path; done
    dpkg-deb --build . ../${name}.deb; dpkg --log=/dev/null --install ../${name}.deb`,
    `Package: ${name}\nVersion: 1\nArchitecture: all\nMaintainer: a\nDescription: a\n`,
  );
}

suite("pair: a deployment keeps a person's work", function () {
  this.timeout(900_000);
  let site: Site;
  let mine = "";
  const codesOn = async (host: Host) => (await statusOf(host)).findings.map(({ code }) => code);
  const untilOver = () =>
    untilTrue("nothing is open", () =>
      site.lab.hosts.every(
        (host) => host.readFile("/var/lib/lb-cluster/revisions/open.json") === undefined,
      ),
    );

  suiteSetup(async () => {
    site = await openSite("apache");
    // These tests leave an edit on one host, and go on from the other.
    await must(site.first, "lbctl resource meta webserver protect-edits=false --wait");
    mine = site.tenantFile("mine");
    const modules = ["auth_basic", "authn_core", "authn_file", "authz_user"].map(
      (name) => `LoadModule ${name}_module modules/mod_${name}.so\n`,
    );
    await must(site.first, `cat >>${site.main}; ${DEPLOY}`, modules.join(""));
  });

  suiteTeardown(() => site?.close());
  startEachTestSettled(() => site);

  const ways = [
    [0, "SIGINT"],
    [1, "SIGHUP"],
    [1, "SIGINT"],
    [0, "SIGHUP"],
  ] as const;
  for (let step = 1; step <= STEPS; step++) {
    const isOfCi = (at: number) => STEPS_OF_CI.includes(step) && at === step % ways.length;
    for (const [role, signal] of ways.filter((_, at) => IS_LONG || isOfCi(at))) {
      const where = role === 0 ? "active host" : "standby";
      test(`${signal} on the ${where} after step ${step} loses no edit`, async () => {
        const hosts = await byRole(site);
        const [host, text] = [hosts[role], `# ${step} ${role} ${signal}\n`];
        await install(host, `p${step}${role}${signal.toLowerCase()}`, [
          `${site.folder}/${step}${role}${signal}.load`,
        ]);
        await must(host, `cat >${mine}`, text);
        const child = host.spawn("sh", ["-c", `echo $$; exec ${DEPLOY} 2>&1`]);
        const ended = once(child, "close");
        const lines: string[] = [];
        const failed = await site.failedDuring(async () => {
          assert.ok(child.stdout);
          for await (const line of createInterface({ input: child.stdout })) {
            lines.push(line);
            if (!/^ip\d: /.test(line) || lines.filter((one) => /^ip\d: /.test(one)).length !== step)
              continue;
            const own = host.processes().find(({ insidePid }) => insidePid === Number(lines[0]));
            if (own !== undefined) killQuietly(own.pid, signal);
          }
          await ended;
          await untilOver();
        });
        assert.deepEqual(failed, []);
        const isTakenBack = host.readFile(mine) !== text;
        if (signal === "SIGINT") {
          assert.match(
            lines.at(-1) ?? "",
            isTakenBack ? new RegExp(RESTORE) : /still in place|in force/,
          );
        }
        if (isTakenBack) {
          assert.ok((await run(host, `${DEPLOY} --plan`)).stdout.includes(RESTORE));
          await untilTrue("the status has it", async () =>
            (await codesOn(hosts[0])).includes("edit-taken-back"),
          );
          await must(host, RESTORE);
        }
        assert.equal(host.readFile(mine), text);
        for (const each of hosts) assert.equal((await run(each, VERIFY)).stdout, "");
      });
    }
  }

  for (const role of [0, 1] as const) {
    test(`a page that fails ${role === 0 ? "leaves a finding" : "makes a draft"}`, async () => {
      const host = (await byRole(site))[role];
      const [t1, good] = [site.tenantFile("t1"), host.readFile(site.tenantFile("t1"))];
      const slip = `sed -i '${site.slips.scheme[1]}' ${t1}; ${DEPLOY}`;
      await refused(host, slip, {
        status: 1,
        says: ["/t1/ gave 200", role === 0 ? "still in place" : RESTORE],
      });
      const code = role === 0 ? "edit-refused" : "edit-taken-back";
      await untilTrue(code, async () => (await codesOn(host)).includes(code));
      if (role === 1) await must(host, RESTORE);
      assert.match(host.readFile(t1) ?? "", /https:/);
      await must(host, `cat >${t1}; ${DEPLOY}`, good);
      await untilTrue("it is over", async () => !(await codesOn(host)).includes(code));
    });
  }

  test("going back does not load an edit that was refused before", async () => {
    const [active, standby] = await byRole(site);
    const t1 = site.tenantFile("t1");
    const good = active.readFile(t1);
    await refused(standby, `sed -i '$s,//t1,//tl,' ${t1}; ${DEPLOY}`, {
      status: 1,
      says: ["//tl"],
    });
    const slip = `sed -i '${site.slips.scheme[1]}' ${t1}; ${DEPLOY}`;
    await refused(active, slip, { status: 1, says: ["/t1/ gave 200"] });
    assert.equal(standby.readFile(t1), good);
    await must(standby, RESTORE);
    assert.match(standby.readFile(t1) ?? "", /tl\/$/m);
    for (const host of [active, standby]) await must(host, `cat >${t1}`, good);
  });

  test("an unknown name and a package of one host leave all files alone", async () => {
    const [active, standby] = await byRole(site);
    const says = (...parts: string[]) => ({ status: 1, says: [...parts, "Nothing was changed"] });
    await must(active, `echo '${MEMBER} t2rws1' >>/etc/hosts`);
    await must(active, `echo 'ProxyPass /n/ http://t2rws1:8081/' >${mine}`);
    await refused(active, DEPLOY, says(`${standby.name} cannot resolve t2rws1`, "/etc/hosts"));
    await must(standby, `echo '${MEMBER} t2rws1' >>/etc/hosts`);
    await must(active, DEPLOY);
    await install(active, "mod-x", ["/var/modules/x.so"]);
    await must(active, `cp ${site.folder}/modules/mod_expires.so /var/modules/x.so`);
    const line = `echo 'LoadModule expires_module /var/modules/x.so' >${mine}; ${DEPLOY}`;
    await refused(active, line, says(`Install mod-x on ${standby.name} too`));
    await must(active, `: >${mine}; : >/var/modules/x.so`);
    await install(standby, "conf-x", [site.tenantFile("x")]);
    await refused(active, DEPLOY, says("the package conf-x owns it"));
    await must(standby, "dpkg --log=/dev/null --purge conf-x");
    await install(standby, "doc-x", [`${site.folder}/x.txt`]);
    assert.match(await must(active, DEPLOY), /Not removed on ip\d, because the package doc-x/);
    assert.equal((await run(standby, VERIFY)).stdout, "");
  });

  test("a password file and the target of a link come along, by the printed command", async () => {
    const [active] = await byRole(site);
    const login = "AuthType Basic\nAuthName s\nAuthUserFile /var/www/users\nRequire valid-user";
    const text = `<Location /staff>\n${login}\n</Location>\nProxyPass /staff balancer://t1/staff\n`;
    await must(active, `htpasswd -bc /var/www/users anna secret; cat >${mine}`, text);
    await must(
      active,
      `echo '# shop' >/var/www/shop.conf; ln -s /var/www/shop.conf ${site.tenantFile("shop")}`,
    );
    const line = await refused(active, DEPLOY, { status: 1, says: ['lacks "/var/www/shop.conf"'] });
    const said = await must(active, `${/lbctl .*$/.exec(line)} --wait && ${DEPLOY}`);
    assert.match(said, /^Cannot be compared: .*\/staff \(access is refused\)/m);
    assert.match(
      said,
      /in force on both hosts\. Not compared: .*\/staff \(access is refused\).*\n$/,
    );
    assert.equal(await statusAt(site, `anna:secret@${VIRTUAL_IP}`, "/staff"), "200");
  });

  test("a wrong balancer behind a login is stopped by what the files say", async () => {
    const [active] = await byRole(site);
    const slip = `sed -i s,//t1/,//tl/, ${mine}; ${DEPLOY}`;
    await refused(active, slip, { status: 1, says: ["balancer://tl"] });
    await must(active, `sed -i s,//tl/,//t1/, ${mine}`);
  });
});
