/** Deployments of what only nginx or only HAProxy has. They run on the pairs of deploy.test.ts. */
import assert from "node:assert/strict";
import { createInterface } from "node:readline";
import { test } from "mocha";
import { type Host, killQuietly, VIRTUAL_IP } from "../index.ts";
import { byRole, DEPLOY, MEMBER, newPem, type Site } from "./deploy-site.ts";
import { must, pidsOf, refused, startBoth, statusOf, untilStatus, untilTrue } from "./pair.ts";

const HOST_IPS = ["192.168.33.18", "192.168.33.19"];
/** Sends a line to a socket. */
const TELL = 'net.connect(process.argv[1]).end(process.argv[2] + "\\n").pipe(process.stdout)';

/** Types a line on the host that serves (0) or on the other one, while no request may fail. */
type Change = (role: 0 | 1, line: string, input?: string) => Promise<string>;

/** The connections that the database has had, and the requests for `/logout`. */
async function countTraces({ lab }: Site): Promise<string> {
  return (await lab.client.run("curl", ["-s", `http://${MEMBER}:8084/`])).stdout;
}

/** The members that answer four requests at an address. */
async function listPorts({ lab }: Site, ip: string): Promise<string> {
  const { stdout } = await lab.client.run("curl", ["-sm2", "-w", " ", `http://${ip}/t1/[1-4]`]);
  return [...new Set(stdout.trim().split(" "))].sort().join(" ");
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
      // A deployment that sends five requests would meet the failure at the same step each time.
      await site.lab.client.run("curl", ["-s", `http://${MEMBER}:8084/uneven/`]);
    }
    const last = said.map((one) => one.trimEnd().split("\n").at(-1)).join("\n");
    for (const part of ["/uneven/ (its answers vary)", "/logout (looks", "/login (rate limit)"]) {
      assert.ok(last.includes(part), last);
    }
    assert.equal(await countTraces(site), "0");
    await change(0, `rm ${site.tenantFile("odd")}; ${DEPLOY}`);
  });

  test("probes do not make the active host eject backends that refuse a path", async () => {
    const site = siteOf();
    const t1 = site.tenantFile("t1");
    const good = site.first.readFile(t1);
    const pool = `upstream picky { server ${MEMBER}:8085; server ${MEMBER}:8086; }`;
    const text = ["/", "/t1/"].map((path) => `location ${path} { proxy_pass http://picky; }\n`);
    await change(
      0,
      `sed -i '/^http/a ${pool}' ${site.main}; cat >${t1}; ${DEPLOY} --force`,
      text.join(""),
    );
    const said = await change(0, `echo '# a comment' >>${t1}; ${DEPLOY} && (lbctl doctor || :)`);
    assert.match(said, /:80\/ \(a failed probe could eject backends\)/);
    assert.doesNotMatch(said, /compared.*\/t1\//);
    assert.match(said, /Not compared, because a failed request could eject/);
    await change(0, `sed -i /picky/d ${site.main}; cat >${t1}; ${DEPLOY}`, good);
  });

  test("a drain waits for a connection to a port that DNAT publishes", async () => {
    const site = siteOf();
    const [active] = await byRole(site);
    const own = HOST_IPS[site.lab.hosts.indexOf(active)];
    const rule = `ip daddr ${VIRTUAL_IP} tcp dport 88 dnat to ${own}:80`;
    const table = `table ip published {
      chain in { type nat hook prerouting priority -100; ${rule}; }
    }`;
    await must(active, "nft -f -", table);
    const half = `exec 3<>/dev/tcp/${VIRTUAL_IP}/88
      printf 'GET /t1/ HTTP/1.0\\r\\n' >&3; echo open`;
    const client = site.lab.client.spawn("bash", [
      "-c",
      `${half}; read; printf '\\r\\n' >&3; cat <&3`,
    ]);
    assert.ok(client.stdout);
    const heard = createInterface({ input: client.stdout })[Symbol.asyncIterator]();
    await heard.next();
    const drain = active.spawn("lbctl", [
      "node",
      "standby",
      active.name,
      "--drain",
      "30s",
      "--wait",
    ]);
    assert.ok(drain.stdout);
    let said = "";
    for await (const line of createInterface({ input: drain.stdout })) {
      if (line.includes("1 connection left")) client.stdin?.write("\n");
      said += line;
    }
    client.stdin?.end();
    assert.match(said, /1 connection left/);
    assert.match((await heard.next()).value, /^HTTP\S+ 200/);
    await must(active, `nft delete table ip published; lbctl node unstandby ${active.name} --wait`);
  });

  test("a backend that only UDP uses is not tried with TCP", async () => {
    const { main } = siteOf();
    const load = "load_module /usr/lib/nginx/modules/ngx_stream_module.so;";
    const text = `stream { upstream dns { server ${MEMBER}:5353; }
      server { listen 53 udp; proxy_pass dns; } }`;
    const said = await change(0, `sed -i '1i ${load}' ${main}; cat >>${main}; ${DEPLOY}`, text);
    assert.ok(said.endsWith(`${MEMBER}:5353 (UDP backend).\n`), said);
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

/** Gives a command to the runtime API of a host's HAProxy, as an operator would. */
export function tellHaproxy(host: Host, command: string): Promise<string> {
  return must(host, `node -e '${TELL}' /run/lb-cluster/haproxy-*.sock '@1 ${command}'`);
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
    const slip = `echo '  server typo ${MEMBER}:3307 check' >>${site.tenantFile("db")}; ${DEPLOY}`;
    const [active] = await byRole(site);
    await refused(active, slip, { status: 1, says: [":3307", "health check"] });
    await must(active, `sed -i /typo/d ${site.tenantFile("db")}`);
  });

  test("a backend stays in maintenance over a move, a deployment and two crashes", async () => {
    const site = siteOf();
    const [active, standby] = await byRole(site);
    const untilServedBy = (ip: string, ports: string) =>
      untilTrue(`${ip} uses ${ports}`, async () => (await listPorts(site, ip)) === ports);
    await tellHaproxy(active, "set server t1/a state maint");
    await must(active, `lbctl node standby ${active.name} --wait`);
    assert.equal(await listPorts(site, VIRTUAL_IP), "8082");
    await must(active, `lbctl node unstandby ${active.name} --wait`);
    await change(0, `echo '# a comment' >>${site.main}; ${DEPLOY}`);
    assert.equal(await listPorts(site, VIRTUAL_IP), "8082");
    await untilStatus(standby, "it is named", ({ findings }) =>
      findings.some(({ code, text }) => code === "backend-maintenance" && text.includes("t1/a")),
    );
    await Promise.all(site.lab.hosts.map((host) => host.crash()));
    await Promise.all(site.lab.hosts.map((host) => host.boot()));
    await startBoth(site);
    for (const ip of HOST_IPS) await untilServedBy(ip, "8082");
    const killed = pidsOf(active, "haproxy");
    for (const pid of killed) killQuietly(pid);
    await untilTrue("it runs again", () =>
      pidsOf(active, "haproxy").some((pid) => !killed.includes(pid)),
    );
    for (const ip of HOST_IPS) await untilServedBy(ip, "8082");
    await tellHaproxy(standby, "enable server t1/a");
    for (const ip of HOST_IPS) await untilServedBy(ip, "8081 8082");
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
    assert.equal((await change(0, DEPLOY)).match(/: has loaded the certificate/g)?.length, 2);
    assert.match(await must(first, DEPLOY), /^Nothing to deploy/);
  });
}
