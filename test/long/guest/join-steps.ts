/**
 * `init` and `join` on two guests that enforce SELinux. Each server has a port, a log and a
 * writable folder outside the defaults, which only ip1 is prepared for.
 */
import assert from "node:assert/strict";
import { VIRTUAL_IP } from "../../lab/guide-commands.ts";
import type { Guest } from "./guest.ts";
import { type Step, type, until } from "./guest-pair.ts";
import { findDenials } from "./selinux-steps.ts";

/** `peer` is ip1, which has the site first. */
export interface TwoGuests {
  readonly peer: Guest;
  readonly guest: Guest;
}

const PORTS = { httpd: 18090, nginx: 18091, haproxy: 18092 };
const LOGS = ["/opt/wiki/logs/access.log", "/opt/shop/logs/access.log"];
const LOOSE_LOG = "/var/log/shop.log";
const READY = /^Serving on ip2 .*ip1 is ready\.$/m;

const FILES = {
  "/etc/apache2/sites-enabled/wiki.conf": `Listen ${PORTS.httpd}
DavLockDB /opt/wiki/locks/db
<VirtualHost *:${PORTS.httpd}>
  DocumentRoot /opt/wiki/pages
  CustomLog ${LOGS[0]} combined
  <Directory /opt/wiki/pages>
    Require all granted
  </Directory>
  <Directory /opt/wiki/pages/uploads>
    Dav On
  </Directory>
</VirtualHost>
`,
  "/etc/nginx/sites-available/default": `server {
  listen ${PORTS.nginx};
  root /opt/shop/pages;
  access_log ${LOGS[1]};
  access_log ${LOOSE_LOG};
  client_body_temp_path /opt/shop/bodies;
  location /uploads/ { dav_methods PUT; }
}
`,
  "/etc/haproxy/haproxy.cfg": `global
  log /dev/log local0
  stats socket /opt/edge/admin.sock level admin
  user haproxy
defaults
  mode http
  log global
  option httplog
  timeout connect 30s
  timeout client 60s
  timeout server 60s
listen edge
  bind :${PORTS.haproxy}
  server shop 127.0.0.1:${PORTS.nginx}
`,
};

const SETTINGS = `port -a -t http_port_t -p tcp ${PORTS.httpd}-${PORTS.nginx}
port -a -t http_cache_port_t -p tcp ${PORTS.haproxy}
boolean -m -1 haproxy_connect_all_tcp_ports
boolean -m -1 httpd_builtin_scripting
fcontext -a -t httpd_sys_content_t '/opt/(wiki|shop)(/.*)?'
fcontext -a -t httpd_log_t '/opt/(wiki|shop)/logs(/.*)?'
fcontext -a -t httpd_sys_rw_content_t '/opt/(wiki|shop)/(locks|bodies|pages/uploads)(/.*)?'
fcontext -a -t haproxy_runtime_t '/opt/edge(/.*)?'
`;

export const JOIN_STEPS: readonly Step<TwoGuests>[] = [
  ["ip1 serves pages and takes uploads without a cluster", makeSite],
  ["init adopts httpd", init],
  ["nginx and HAProxy are added", addServers],
  ["join makes ip2 ready", join],
  ["after a move, ip2 serves pages and takes uploads", moveToSecond],
  ["the labels on ip2 survive a relabel", relabel],
  ["nothing of all that was denied on ip1", ({ peer }) => findDenials({ guest: peer })],
  ["nor on ip2", findDenials],
  ["a folder's label on the standby", cure("chcon -t usr_t /opt/shop/bodies", /shop\/bodies/)],
  ["a log's label on the standby", cure(`chcon -t var_log_t ${LOOSE_LOG}`, /log\/shop/)],
  ["a boolean on the standby", cure("setsebool httpd_builtin_scripting off", /builtin_scripting/)],
  ["a port's label on the standby", cure(`semanage port -d -p tcp ${PORTS.haproxy}`, /18092/)],
];

async function makeSite({ peer }: TwoGuests): Promise<string> {
  for (const [path, text] of Object.entries(FILES)) await type(peer, `cat >${path}`, text);
  await type(peer, "semanage import", SETTINGS);
  await type(
    peer,
    `cd /opt; mkdir -p edge wiki/logs wiki/pages shop/logs shop/pages
    install -d -o www-data wiki/locks wiki/pages/uploads shop/bodies shop/pages/uploads
    echo welcome | tee wiki/pages/index.html >shop/pages/index.html
    restorecon -R /opt; a2enmod dav_fs; systemctl enable --now apache2 nginx haproxy`,
  );
  return useSite(peer.address, "alone");
}

async function init({ peer, guest }: TwoGuests): Promise<string> {
  await type(
    peer,
    `lbctl init ${VIRTUAL_IP} --peer ${guest.address} --server httpd --profile vm --yes`,
  );
  return "ip1 has the virtual IP";
}

/** `init --server` would need both hosts, and `join` is to bring all three servers. */
async function addServers({ peer }: TwoGuests): Promise<string> {
  await type(
    peer,
    `lbctl resource create shop ocf:heartbeat:nginx deploy_include=/opt/shop/pages clone
    lbctl resource create edge ocf:lb:haproxy clone`,
  );
  return useSite(VIRTUAL_IP, "adopted");
}

async function join({ peer, guest }: TwoGuests): Promise<string> {
  const secret = /^lbc\w+:\S+$/m.exec(await type(peer, "lbctl init --yes"))?.[0];
  const said = await type(guest, "lbctl join - --yes", `${secret}\n`);
  assert.match(said, /ip2 is ready/);
  assert.doesNotMatch(said, /Differences between the hosts/);
  return "without a difference";
}

async function moveToSecond({ peer, guest }: TwoGuests): Promise<string> {
  assert.equal(await type(guest, "getenforce"), "Enforcing");
  await type(peer, "lbctl node standby ip1 --wait=300; lbctl node unstandby ip1 --wait=300");
  const seen = await useSite(VIRTUAL_IP, "moved");
  for (const log of [...LOGS, LOOSE_LOG]) await type(guest, `grep -q 'PUT /uploads/moved' ${log}`);
  await type(guest, "journalctl --unit=haproxy --grep='PUT /uploads/moved'");
  return seen;
}

async function relabel({ guest }: TwoGuests): Promise<string> {
  await type(guest, "restorecon -R -F /opt /etc/apache2 /etc/nginx /etc/haproxy");
  assert.doesNotMatch(await readStatus(guest), /WARNINGS/);
  return useSite(VIRTUAL_IP, "relabelled");
}

/** Makes a change on ip1 alone, and types what the status advises until it advises nothing. */
function cure(change: string, subject: RegExp): Step<TwoGuests>[1] {
  return async ({ peer, guest }) => {
    await type(peer, change);
    const typed: string[] = [];
    await until(`${subject} is reported and cured`, async () => {
      const status = await readStatus(guest);
      const [, host, advice] = /on (ip\d): ((?:semanage|setsebool|chcon) .*)/.exec(status) ?? [];
      if (advice === undefined) return typed.length > 0 && READY.test(status);
      assert.match(advice, subject);
      assert.ok(typed.push(`${host}# ${advice}`) <= 2, typed.join("\n"));
      await (host === peer.name ? peer : guest).must(["sh", "-c", advice]);
      return false;
    });
    return typed.join("; ");
  };
}

function readStatus(host: Guest): Promise<string> {
  return type(host, "lbctl resource check >/dev/null || true; lbctl status");
}

/** The body is larger than nginx keeps in memory. */
async function useSite(address: string, name: string): Promise<string> {
  const body = "x".repeat(100_000);
  const headers = { connection: "close" };
  for (const [server, port] of Object.entries(PORTS)) {
    const site = `http://${address}:${port}`;
    const file = `${site}/uploads/${name}-${server}`;
    assert.equal(await (await fetch(site, { headers })).text(), "welcome\n", site);
    assert.equal((await fetch(file, { method: "PUT", headers, body })).status, 201, file);
    assert.equal(await (await fetch(file, { headers })).text(), body, file);
  }
  return `a page and an upload through ${Object.keys(PORTS).join(", ")}`;
}
