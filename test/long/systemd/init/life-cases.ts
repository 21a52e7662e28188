/** The whole life of a pair on hosts that were in production, and differences on its standby. */
import assert from "node:assert/strict";
import { VIRTUAL_IP } from "../../../lab/guide-commands.ts";
import { CA_FILE, DEVICE, type Etcd } from "../../../lab/pair/etcd.ts";
import type { Machine } from "../machine.ts";
import { LIMIT_MS, until } from "../pair.ts";
import { askSite, BALANCERS, type Balancer, startClient, write } from "./balancers.ts";
import { assertServes, type InitCase, prepare, untilHealthy, withEtcd } from "./init-cases.ts";
import {
  destroy,
  FIRST,
  type Hosts,
  INIT,
  mainPid,
  makePair,
  must,
  reboot,
  reset,
  secretOf,
  type,
  untilReady,
} from "./two-hosts.ts";

const UPLOAD = "/srv/www/uploads/new";
const LOG = "/var/log/shop/access.log";

export const LIFE_CASES: readonly InitCase[] = [
  ...BALANCERS.map((name) => ({
    name: `life-${name}`,
    promise: "from adoption to removal, clients get the right content and certificate",
    run: (hosts: Hosts) => withEtcd((etcd) => live(hosts, name, etcd)),
  })),
  {
    name: "own-address",
    promise: "the printed steps make the only address the virtual IP",
    run: adoptOwnAddress,
  },
  { name: "differences", promise: "the doctor finds each on the standby", run: plantDifferences },
];

async function live(hosts: Hosts, balancer: Balancer, etcd: Etcd): Promise<string> {
  const { ip1, ip2, both, isEl } = hosts;
  const unit = await prepare(hosts, balancer);
  const [file, line] = {
    httpd: [
      isEl ? "/etc/httpd/conf.d/log.conf" : "/etc/apache2/conf-enabled/log.conf",
      `CustomLog ${LOG} "%h %>s"`,
    ],
    nginx: ["/etc/nginx/conf.d/log.conf", `access_log ${LOG};`],
    haproxy: ["/etc/haproxy/haproxy.cfg", "global\n  stats socket /var/log/shop/socket"],
  }[balancer];
  await write(ip1, file ?? "", `${line}\n`);
  await must(
    hosts,
    ip1,
    `install -d -o nobody /var/log/shop /srv/www/uploads; systemctl restart ${unit}`,
  );
  await must(hosts, ip1, `ip address add ${VIRTUAL_IP}/24 dev eth0`);
  const makeEmpty = async (machine: Machine): Promise<void> => {
    await reset({ both: [machine] });
    await machine.must(["systemctl", "enable", "--now", unit]);
  };
  let requests = 0;
  const serving = async (what: string, work: () => Promise<unknown>): Promise<void> => {
    const endClient = startClient(VIRTUAL_IP);
    await work();
    await untilReady(hosts);
    const seen = await endClient();
    assert.deepEqual(seen.failed, [], what);
    requests += seen.requests;
  };
  const run = (machine: Machine, line: string) => serving(line, () => must(hosts, machine, line));
  await serving("adoption", () => makePair(hosts));
  await run(ip1, "lbctl node standby ip1 --wait && lbctl node unstandby ip1 --wait");
  await write(ip2, UPLOAD, "of a client");
  // Otherwise the first line of the status says that ip1 lacks the uploads.
  await must(hosts, ip1, "lbctl property set drift-ignore=data:/srv/www/uploads");
  await run(ip1, `echo '# edit' >>${file} && lbctl resource deploy webserver --yes`);
  assert.equal(ip2.read(UPLOAD), "of a client");
  for (const machine of both) await serving("reboot", () => reboot(machine));
  // The clients have noticed nothing, so the hosts must not report an interruption.
  for (const one of both)
    assert.doesNotMatch(await one.must(["lbctl", "status"]), /Last interruption/);
  await run(ip2, "lbctl cluster authkey rotate");
  await write(ip1, CA_FILE, etcd.readAuthority());
  await run(ip1, `lbctl quorum device add ${DEVICE} --all`);
  await serving("replacement", async () => {
    await makeEmpty(ip1);
    await must(hosts, ip1, "lbctl join -", secretOf(await must(hosts, ip2, "lbctl init --yes")));
  });
  const backup = await ip2.must(["lbctl", "config", "backup"]);
  for (const machine of both) await makeEmpty(machine);
  // Some scripts start the agent themselves.
  await must(hosts, ip1, "lbctl config restore - && lbctl cluster start", `${backup}\n`);
  // An empty host starts with and without the option.
  const start = balancer === "httpd" ? "--start" : "";
  await must(hosts, ip2, `lbctl config restore - ${start}`, `${backup}\n`);
  await untilReady(hosts);
  for (const machine of both) await serving("reboot after the restore", () => reboot(machine));
  await run(ip2, "lbctl quorum device remove --all");
  return `none of ${requests + (await remove(hosts, unit))} requests failed`;
}

/** Removes the package from the first host, and puts it back for the next case. */
async function remove(hosts: Hosts, unit: string): Promise<number> {
  const { ip1, isEl } = hosts;
  const pid = await mainPid(ip1, unit);
  const ends = [startClient(VIRTUAL_IP), startClient(FIRST)];
  await must(hosts, ip1, isEl ? "rpm -e lb-cluster" : "dpkg -r lb-cluster");
  const seen = await Promise.all(ends.map((end) => end()));
  assert.deepEqual(
    seen.flatMap(({ failed }) => failed),
    [],
  );
  assert.equal(await mainPid(ip1, unit), pid);
  await reboot(ip1);
  await assertServes(FIRST);
  const deb = 'dpkg -i "$(ls -v /packages/lb-cluster_*.deb | head -n 1)"';
  await must(hosts, ip1, isEl ? "dnf install -qy /packages/lb-cluster-[0-9]*.rpm" : deb);
  return seen.reduce((sum, { requests }) => sum + requests, 0);
}

/** With NetworkManager on `el`, and with systemd-networkd on Debian. */
async function adoptOwnAddress(hosts: Hosts): Promise<string> {
  const { ip1, ip2, isEl } = hosts;
  await prepare(hosts, "nginx");
  const file = "/etc/systemd/network/eth0.network";
  if (!isEl) await write(ip1, file, `[Match]\nName=eth0\n[Network]\nAddress=${VIRTUAL_IP}/24\n`);
  const assign = `nmcli connection modify eth0 ipv4.addresses ${VIRTUAL_IP}/24`;
  const networkd = "systemctl disable lab-network; systemctl enable systemd-networkd";
  await must(hosts, ip1, isEl ? assign : networkd);
  await reboot(ip1);
  await until(
    "ip1 serves",
    LIMIT_MS,
    async () => (await askSite(VIRTUAL_IP, "www.example", 1000)) === "",
  );
  const endClient = startClient(VIRTUAL_IP);
  const { said } = await type(hosts, ip1, INIT);
  const steps =
    said.match(/(?<=(?:now|for \w+): ).*/g)?.filter((line) => line.includes("NEW")) ?? [];
  assert.equal(steps.length, 2, said);
  for (const line of steps) await must(hosts, ip1, line.replace("NEW", FIRST));
  await makePair(hosts);
  for (const machine of [ip1, ip2]) {
    await reboot(machine);
    await untilReady(hosts);
    assert.ok(
      !(await machine.must(["ip", "address", "show", "up"])).includes(VIRTUAL_IP),
      "set at boot",
    );
  }
  const { failed, requests } = await endClient();
  assert.deepEqual(failed, []);
  await destroy(hosts);
  // ip1 has left last, and so has the address again until it reboots.
  await reboot(ip1);
  return `none of ${requests} requests failed`;
}

const SITES = "/etc/nginx/conf.d/sites.conf";
const MORE = `server { listen 81; access_log ${LOG}; return 200 $request_id; }
server { listen 82; root /srv/www;
  location /staff/ { auth_basic staff; auth_basic_user_file /etc/nginx/users; } }
`;
const RELOAD = "systemctl reload nginx";
const NEW_CERTIFICATE =
  "cd /etc/ssl/shop; openssl req -x509 -key site.key -subj /CN=other -out site.pem";
/** Each would break clients after a move or a reboot. With it, what the doctor has to say. */
const PLANTED: readonly (readonly [line: string, said: RegExp])[] = [
  ["echo other >/srv/www/index.html", /another body.*\/srv\/www\/index.html/],
  ["rm /srv/www/index.html", /403 on ip2/],
  ["chmod 700 /srv/www", /403 on ip2; likely cause: \/srv\/www/],
  ["rm -r /srv/www", /404 on ip2/],
  ["rm /srv/www/app.js", /app.js is missing/],
  ["echo old >/srv/www/app.js", /app.js differs/],
  ["chmod 600 /srv/www/app.js", /app.js has another owner or mode/],
  [": >/etc/nginx/users", /users differs/],
  [`${NEW_CERTIFICATE}; ${RELOAD}`, /another certificate.*site.pem/],
  [`sed -i s/:8080/:8079/ ${SITES}; ${RELOAD}`, /502 on ip2/],
  [`sed -i s/www.example/old.example/ ${SITES}; ${RELOAD}`, /www.example.*sites.conf/],
  [`echo nonsense >>${SITES}`, /ip2 cannot start.*sites.conf/],
  ["rm /etc/ssl/shop/site.key", /ip2 cannot start.*site.key/],
  ["rm -r /var/log/shop", /ip2 cannot start.*var\/log\/shop/],
  ["systemctl disable lb-agent", /not-at-boot/],
];

async function plantDifferences(hosts: Hosts): Promise<string> {
  const { ip1, ip2 } = hosts;
  await prepare(hosts, "nginx");
  const files = { [SITES]: MORE, [LOG]: "", "/srv/www/app.js": "new", "/etc/nginx/users": "a:b" };
  for (const [path, content] of Object.entries(files)) await write(ip1, path, content);
  await ip1.must(["systemctl", "restart", "nginx"]);
  await makePair(hosts);
  await untilHealthy(hosts);
  await must(hosts, ip2, "tar -C / -cf /root/good.tar etc/nginx etc/ssl/shop srv var/log/shop");
  const missed: string[] = [];
  for (const [line, expected] of PLANTED) {
    await must(hosts, ip2, line);
    const { status, said } = await type(hosts, ip1, "lbctl doctor");
    if (status === 0 || !expected.test(said)) missed.push(line);
    await ip2.must(["sh", "-ec", `tar -C / -xf /root/good.tar; ${RELOAD}`]);
  }
  assert.deepEqual(missed, []);
  await must(hosts, ip2, "lbctl cluster enable");
  await untilHealthy(hosts);
  return `${PLANTED.length} differences`;
}
