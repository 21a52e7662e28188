/** Deployments of what only nginx or only HAProxy has. They run on the pairs of deploy.test.ts. */
import assert from "node:assert/strict";
import { test } from "mocha";
import { byRole, DEPLOY, MEMBER, newPem, type Site } from "./deploy-site.ts";
import { must, refused, statusOf } from "./pair.ts";

/** Types a line on the host that serves (0) or on the other one, while no request may fail. */
type Change = (role: 0 | 1, line: string, input?: string) => Promise<string>;

/** The connections that the database has had, and the requests for `/logout`. */
async function countTraces({ lab }: Site): Promise<string> {
  return (await lab.client.run("curl", ["-s", `http://${MEMBER}:8084/`])).stdout;
}

export function testNginx(siteOf: () => Site, change: Change): void {
  test("an uneven path, an action and a rate limit stop nothing, and leave no trace", async () => {
    const site = siteOf();
    const pass = `proxy_pass http://${MEMBER}:8084;`;
    const limit = "limit_req_zone $binary_remote_addr zone=few:1m rate=2r/m;";
    await must(site.first, "lbctl property set service-watch=off");
    await change(
      0,
      `sed -i '/^http/a ${limit}' ${site.main}; cat >${site.tenantFile("odd")}; ${DEPLOY}`,
      `location /uneven/ { ${pass} } location /logout { ${pass} }
       location /login { limit_req zone=few; ${pass} }`,
    );
    // Three deployments meet the failure of every fifth request on either side.
    const said: string[] = [];
    for (const role of [0, 1, 0] as const) {
      said.push(await change(role, `echo '# a comment' >>${site.main}; ${DEPLOY}`));
    }
    const last = said.map((one) => one.trimEnd().split("\n").at(-1)).join("\n");
    for (const part of ["/uneven/ (its answers vary)", "/logout (looks", "/login (rate limit)"]) {
      assert.ok(last.includes(part), last);
    }
    assert.equal(await countTraces(site), "0");
    await change(0, `rm ${site.tenantFile("odd")}; ${DEPLOY}`);
  });

  test("the standby tests files before it gets them, and nothing is replaced", async () => {
    const site = siteOf();
    const [active, standby] = await byRole(site);
    await must(active, "mkdir /var/log/own");
    const line = `echo 'access_log /var/log/own/log;' >${site.tenantFile("log")}; ${DEPLOY}`;
    const stamp = `stat -c %z ${site.folder}/tenants`;
    const before = await must(standby, stamp);
    await refused(active, line, {
      status: 1,
      says: [`test on ${standby.name} fails`, "Nothing was"],
    });
    assert.equal(await must(standby, stamp), before);
    await must(active, `rm ${site.tenantFile("log")}`);
  });
}

export function testHaproxy(siteOf: () => Site, change: Change): void {
  test("a database behind a TCP listener gets no connection", async () => {
    const site = siteOf();
    await must(site.first, "lbctl property set service-watch=off");
    const text = `listen db\n  mode tcp\n  bind :3306\n  server db ${MEMBER}:3306\n`;
    const said = await change(0, `cat >${site.tenantFile("db")}; ${DEPLOY}`, text);
    assert.ok(said.includes(`${MEMBER}:3306 (TCP backend)`), said);
    await change(0, `echo '# a comment' >>${site.main}; ${DEPLOY}`);
    assert.equal(await countTraces(site), "0");
  });

  test("a listener on a host's own address is not copied", async () => {
    const site = siteOf();
    const own = site.tenantFile("own");
    for (const [at, host] of site.lab.hosts.entries()) {
      await must(host, `cat >${own}`, `frontend own\n  bind 192.168.33.${18 + at}:61313\n`);
    }
    await refused(site.first, DEPLOY, {
      status: 1,
      says: ["bind 192.168.33.18:61313", "deploy_exclude"],
    });
    await must(site.first, `lbctl resource update webserver deploy_exclude=${own} --wait`);
    await must(site.first, DEPLOY);
    assert.match(site.second.readFile(own) ?? "", /33\.19/);
    for (const host of site.lab.hosts) await must(host, `rm ${own}`);
  });

  test("a certificate outside of the deployed folders is rolled, and never replaced", async () => {
    const site = siteOf();
    const [pem, { first, second }] = ["/var/acme/m.pem", site];
    const copy = async (from = first, to = second) =>
      must(to, `cat >${pem}`, await must(from, `cat ${pem}`));
    for (const host of site.lab.hosts) await must(host, "mkdir /var/acme");
    await must(first, newPem(pem));
    await copy();
    await change(
      0,
      `cat >${site.tenantFile("tls")}; ${DEPLOY}`,
      `frontend tls\n  bind :8443 ssl crt ${pem}\n`,
    );
    await must(first, `lbctl resource check >/dev/null; ${newPem(pem)}`);
    await refused(first, DEPLOY, { status: 1, says: [`deploy_include=${pem}`] });
    const { findings } = await statusOf(second);
    const fix = `on ip1: scp -p ${pem} ip2:${pem}; then on ip1: lbctl resource deploy webserver`;
    assert.ok(
      findings.some((one) => one.fix === fix),
      JSON.stringify(findings),
    );
    await copy();
    assert.equal((await change(0, DEPLOY)).match(/: reloaded/g)?.length, 2);
    assert.match(await must(first, DEPLOY), /^Nothing to deploy/);
  });
}
