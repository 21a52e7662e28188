/** Both hosts are lost, and restored as docs/recipes/restore.md says. */
import assert from "node:assert/strict";
import { VIRTUAL_IP } from "../../../lab/guide-commands.ts";
import { mustRun } from "../../../lab/run-command.ts";
import { BALANCERS, type Balancer } from "./balancers.ts";
import { type InitCase, prepare } from "./init-cases.ts";
import { type Hosts, makePair, must, reset, untilReady } from "./two-hosts.ts";

const BACKUP = "/root/webcluster.backup";
const ROOT = "/srv/app/current";
const PAGES = ["shop.example/", "www.example/", "www.example/downloads/manual.txt"];

/** The site as a deployment user publishes it. */
const RELEASE = `mkdir -p /srv/app/releases /srv/app/shared/downloads; cd /srv/app
  mv /srv/www releases/1; ln -s releases/1 current; ln -s ../../shared/downloads releases/1/
  echo manual >shared/downloads/manual.txt; chown -hR daemon: .
  grep -rl /srv/www /etc/apache2 /etc/httpd /etc/nginx /etc/haproxy 2>/dev/null |
    xargs sed -i 's,/srv/www,${ROOT},'`;
const SERVE_DOWNLOAD = `sed -i '/acl www/a http-request return status 200 content-type text/plain \
file ${ROOT}/downloads/manual.txt if { path_beg /downloads/ }' /etc/haproxy/haproxy.cfg`;
const PUBLISH = `cd /srv/app; cp -a releases/1 releases/2; echo second >releases/2/index.html
  ln -sfn releases/2 current; chown -h daemon: current; lbctl resource deploy webserver --yes`;
const RENEW = `cd /etc/ssl/shop; cat $(ls both.pem site.key 2>/dev/null) | openssl pkey >/run/key
  openssl req -x509 -key /run/key -days 91 -subj /CN=shop.example -out /run/new \
    -addext subjectAltName=DNS:shop.example,DNS:www.example
  if [ -e both.pem ]; then cat /run/key /run/new >both.pem; else cat /run/new >site.pem; fi
  lbctl certificate deploy`;

export const RESTORE_CASES: readonly InitCase[] = BALANCERS.map((name) => ({
  name: `restore-${name}`,
  promise: "after the loss of both hosts, each serves the same pages and certificate again",
  run: (hosts: Hosts) => restore(hosts, name),
}));

async function restore(hosts: Hosts, balancer: Balancer): Promise<string> {
  const { ip1, both } = hosts;
  const unit = await prepare(hosts, balancer);
  await ip1.must(["sh", "-ec", RELEASE]);
  if (balancer === "haproxy") await ip1.must(["sh", "-ec", SERVE_DOWNLOAD]);
  await ip1.must(["systemctl", "restart", unit]);
  await makePair(hosts);
  for (const line of [PUBLISH, RENEW]) await must(hosts, ip1, `set -e; ${line}`);
  const before = await requestPages();
  const bodies = before.map((answer) => answer.split("\n", 1)[0]);
  assert.deepEqual(bodies, ["backend", "second", "manual"]);
  const { said } = await must(hosts, ip1, `lbctl config backup ${BACKUP}`);
  assert.doesNotMatch(said, /leaves out/);
  const input = await ip1.must(["sh", "-c", `cat ${BACKUP} && rm ${BACKUP}`]);
  await reset(hosts);
  for (const machine of both) {
    await machine.must(["sh", "-c", `cat >${BACKUP}`], { input: `${input}\n` });
    await must(hosts, machine, `lbctl config restore ${BACKUP} --start`);
    await machine.must(["rm", BACKUP]);
  }
  for (const { name } of both) {
    await untilReady(hosts);
    await must(hosts, ip1, `lbctl node standby ${name} --wait`);
    assert.deepEqual(await requestPages(), before, `without ${name}`);
    await must(hosts, ip1, `lbctl node unstandby ${name} --wait`);
  }
  return `${PAGES.length} pages and the certificate are the same from both hosts`;
}

/** The body, the status and the certificate of each page. */
function requestPages(): Promise<readonly string[]> {
  const curl = ["curl", "-sk", "--noproxy", "*", "--connect-to", `::${VIRTUAL_IP}:`];
  const told = ["--write-out", "%{http_code} %{certs}"];
  return Promise.all(PAGES.map((page) => mustRun([...curl, ...told, `https://${page}`])));
}
