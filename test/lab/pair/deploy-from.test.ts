// A site that is kept in Git. CI has the tenants with httpd and nginx; LB_DEPLOY=haproxy chooses.
import assert from "node:assert/strict";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { type Host, VIRTUAL_IP } from "../index.ts";
import {
  byRole,
  DEPLOY,
  filesOf,
  newPem,
  openSite,
  revisionsOf,
  type Site,
  statusAt,
} from "./deploy-site.ts";
import { must, refused, run } from "./pair.ts";
import { startEachTestSettled } from "./starting-state.ts";

const WANTED = process.env["LB_DEPLOY"]?.split(",") ?? ["apache", "nginx"];
const SERVERS = (["apache", "nginx", "haproxy"] as const).filter((name) => WANTED.includes(name));
/** The checkout belongs to an ordinary user, and is named as a shell completes it. */
const CHECKOUT = "/var/tmp/my site";
const FROM = `cd /var/tmp; lbctl resource deploy --from './my site/' --prune`;
const ROLLBACK = "lbctl resource rollback --yes";
const HOSTS = ["192.168.33.18", "192.168.33.19"];

interface DryRun {
  readonly hasChange: boolean;
  readonly changes: readonly { readonly how: string; readonly path: string }[];
}

for (const server of SERVERS) {
  suite(`pair: ${server} is deployed from a checkout`, function () {
    this.timeout(600_000);
    let site: Site;
    let active: Host;

    const commit = (line: string, input?: string) => {
      const git = "git -c safe.directory=* -c user.name=t -c user.email=t@example.com";
      const end = `${git} add -A && ${git} commit -qm change && chown -R 1234:1234 .`;
      return must(active, `set -f; cd '${CHECKOUT}' && { ${line}; } && ${end}`, input);
    };
    const write = (path: string, text: string) =>
      commit(`mkdir -p "$(dirname '.${path}')" && cat >'.${path}'`, text);
    const tenant = (name: string) => site.tenant.replaceAll("TENANT", name);
    const onBoth = (line: string) => Promise.all(site.lab.hosts.map((host) => must(host, line)));
    const statuses = (path: string) => Promise.all(HOSTS.map((ip) => statusAt(site, ip, path)));
    /** Any write to the live folder changes a time in this list. */
    const stamps = () => onBoth(`find ${site.folder} -printf '%p %C@\\n' | sort`);

    const dryRun = async (): Promise<readonly string[]> => {
      const [before, revisions] = [await stamps(), await revisionsOf(active)];
      const plan: DryRun = JSON.parse(await must(active, `${FROM} --plan --output-format json`));
      assert.deepEqual([await stamps(), await revisionsOf(active)], [before, revisions]);
      assert.equal(plan.hasChange, plan.changes.length > 0);
      return plan.changes.map(({ how, path }) => `${how} ${path}`);
    };
    const withClients = async (work: () => Promise<unknown>): Promise<void> => {
      assert.deepEqual(await site.failedDuring(work), []);
      const [one, other] = await filesOf(site);
      assert.equal(one, other);
    };
    /** The dry run announces these changes, the deployment makes them, and then none is left. */
    const deploy = async (...expected: readonly string[]): Promise<string> => {
      let said = "";
      await withClients(async () => {
        assert.deepEqual(await dryRun(), expected);
        said = await must(active, `${FROM} --yes`);
      });
      const made = (await revisionsOf(active)).revisions.at(-1)?.changes ?? [];
      assert.deepEqual(
        made.map(({ how, path }) => `${how} ${path}`),
        expected,
      );
      assert.deepEqual(await dryRun(), []);
      return said;
    };

    suiteSetup(async () => {
      site = await openSite(server);
      [active] = await byRole(site);
      await onBoth("mkdir -p /var/www/html; echo old >/var/www/html/old.html");
      // Each host has its own start page, which is a true difference where no server has that root.
      if (server === "haproxy") await onBoth("rm /var/www/html/index.html");
      await must(active, `lbctl resource update webserver deploy_include=/var/www/html; ${DEPLOY}`);
      await must(active, `mkdir '${CHECKOUT}'; git init -q '${CHECKOUT}'`);
      await commit(`echo shop >README.md; cp --parents ${site.main} ${site.tenantFile("t1")} .`);
    });
    suiteTeardown(() => site?.close());
    startEachTestSettled(() => site);

    test("a checkout of the present files changes nothing", async () => {
      const before = await stamps();
      assert.deepEqual(await dryRun(), []);
      assert.match(await must(active, `${FROM} --yes`), /^Nothing to deploy/);
      assert.deepEqual(await stamps(), before);
    });

    test("two tenants are added, one with the line ends of Windows", async () => {
      const [t2, t3] = [site.tenantFile("t2"), site.tenantFile("t3")];
      await write(t2, tenant("t2"));
      await write(t3, tenant("t3").replaceAll("\n", "\r\n"));
      await deploy(`added ${t2}`, `added ${t3}`);
      for (const command of ["resource revisions", "timeline"])
        assert.match(await must(active, `lbctl ${command}`), /commit [0-9a-f]{10} "change"$/m);
      assert.deepEqual(await statuses("/t2/"), ["200", "200"]);
      assert.deepEqual(await onBoth(`stat -c '%U:%G %a' ${t2}`), Array(2).fill("root:root 644\n"));
    });

    test("a tenant is changed", async () => {
      await write(site.tenantFile("t2"), tenant("t2").replace(":8082", ":8083"));
      assert.match(await deploy(`changed ${site.tenantFile("t2")}`), /^ +\+.*:8083/m);
    });

    test("a broken tenant fails the dry run too, and reaches no live folder", async () => {
      const good = active.readFile(site.tenantFile("t2")) ?? "";
      const before = await stamps();
      for (const [text, says] of [
        [`${good}nonsense here;\n`, "The test on"],
        [good.replace(":8083", ":8099"), ":8099"],
      ] as const) {
        await write(site.tenantFile("t2"), text);
        await withClients(async () => {
          for (const how of ["--plan", "--yes"])
            await refused(active, `${FROM} ${how}`, { status: 1, says: [says, "Nothing was"] });
        });
      }
      assert.deepEqual(await stamps(), before);
      await write(site.tenantFile("t2"), good);
      assert.doesNotMatch(await must(active, "lbctl status"), /refused|taken back/);
    });

    test("a tenant whose pages break is stopped on the standby, with all its files", async () => {
      const before = await filesOf(site);
      await write("/var/www/html/t2/new.html", "new");
      await commit(
        `sed -i '${site.slips.scheme[1].replace("8082", "8083")}' .${site.tenantFile("t2")}`,
      );
      await withClients(() =>
        refused(active, `${FROM} --yes`, { status: 1, says: ["/t2/", "was taken back"] }),
      );
      assert.deepEqual(await filesOf(site), before);
      assert.deepEqual(await onBoth("ls /var/www/html | grep -c t2 || true"), ["0\n", "0\n"]);
      await commit(`rm -r var; cp ${site.tenantFile("t2")} .${site.tenantFile("t2")}`);
      assert.doesNotMatch(await must(active, "lbctl status"), /refused|taken back/);
    });

    test("a tenant is removed by --prune alone, and a rollback brings it back", async () => {
      const [t2, own] = [site.tenantFile("t2"), `${site.folder}/tenants/notes.txt`];
      await must(active, `echo mine >${own}; ${DEPLOY}`);
      await commit(`rm .${t2}`);
      const said = await must(active, `${FROM.replace("--prune", "")} --yes`);
      assert.match(said, /^Nothing to deploy.*\n.*without --prune: .*t2/);
      // HAProxy's main file names the path too.
      const changes = [...(server === "haproxy" ? [`changed ${site.main}`] : []), `removed ${t2}`];
      if (server === "haproxy") await commit(`sed -i 's, /t2/,,' .${site.main}`);
      await deploy(...changes);
      assert.deepEqual(await statuses("/t2/"), ["404", "404"]);
      assert.deepEqual(await onBoth(`cat ${own}`), ["mine\n", "mine\n"]);
      await withClients(() => must(active, ROLLBACK));
      assert.deepEqual(await statuses("/t2/"), ["200", "200"]);
      await deploy(...changes);
    });

    if (server !== "apache") return;

    test("a key gets no readers, and a link and an odd name arrive as they are", async () => {
      const [pem, file] = ["/etc/ssl/shop/shop.pem", `${site.folder}/shop ü $(x).inc`];
      const link = site.tenantFile("shop");
      const host = `<VirtualHost *:443>\nServerName shop.example.com\nSSLEngine on\n`;
      await write(file, `${host}SSLCertificateFile ${pem}\n</VirtualHost>\n`);
      await commit(`mkdir -p etc/ssl/shop; ${newPem(`.${pem}`, "shop.example.com")}`);
      await commit(`chmod 644 .${pem}; ln -s '../shop ü $(x).inc' .${link}`);
      await must(active, `${FROM} --yes --force`);
      const seen = await onBoth(`stat -c '%U %a' ${pem}; readlink ${link}; cat ${link} | wc -l`);
      assert.deepEqual(seen, Array(2).fill("root 600\n../shop ü $(x).inc\n5\n"));
      assert.deepEqual(await dryRun(), []);
      await must(active, `${ROLLBACK} --force`);
      assert.deepEqual(await onBoth(`ls ${pem} ${link} 2>/dev/null || true`), ["", ""]);
      await commit(`rm -r etc/ssl .${link} '.${file}'`);
    });

    test("a plain rollback undoes pages that were handed in", async () => {
      const pages = "cd /var/www/html; cat old.html new.html 2>/dev/null || true";
      await write("/var/www/html/old.html", "changed\n");
      await write("/var/www/html/new.html", "new\n");
      await deploy("added /var/www/html/new.html", "changed /var/www/html/old.html");
      assert.deepEqual(await onBoth(pages), Array(2).fill("changed\nnew\n"));
      await must(active, ROLLBACK);
      assert.deepEqual(await onBoth(pages), ["old\n", "old\n"]);
      await must(active, "lbctl drift --now");
      await commit("rm -r var");
    });

    test("an edit by hand is not lost without --overwrite, on either host", async () => {
      const t3 = site.tenantFile("t3");
      for (const host of site.lab.hosts) {
        await must(host, `echo '# by hand' >>${t3}`);
        await refused(active, `${FROM} --plan`, { status: 1, says: [`edit on ${host.name}`, t3] });
        const said = await must(active, `${FROM} --overwrite --yes`);
        assert.ok(said.includes(`changed ${t3} (on ${host.name})`), said);
        assert.doesNotMatch(host.readFile(t3) ?? "", /by hand/);
      }
    });

    test("a host that cannot mount an overlay refuses", async () => {
      const before = await filesOf(site);
      await write(site.tenantFile("t4"), tenant("t4"));
      await onBoth(`mkdir ${site.folder}/mounted`);
      for (const host of site.lab.hosts) {
        await must(host, `mount -t tmpfs -o mode=755 none ${site.folder}/mounted`);
        await refused(active, `${FROM} --yes`, {
          status: 1,
          says: [`${host.name} cannot test`, "modprobe overlay"],
        });
        await must(host, `umount ${site.folder}/mounted`);
      }
      await onBoth(`rmdir ${site.folder}/mounted`);
      assert.deepEqual(await filesOf(site), before);
      await commit(`rm .${site.tenantFile("t4")}`);
    });

    test("a rollback closes the port that a deployment has added", async () => {
      await write(site.tenantFile("port"), "Listen 8090\n");
      await deploy(`added ${site.tenantFile("port")}`);
      await withClients(() => must(active, ROLLBACK));
      assert.equal(await statusAt(site, `${VIRTUAL_IP}:8090`, "/"), "000");
      assert.equal((await run(active, "lbctl drift --now")).status, 0);
    });
  });
}
