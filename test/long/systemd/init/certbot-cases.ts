/** A server whose certbot renews by its timer becomes a pair. The authority is pebble. */
import assert from "node:assert/strict";
import { VIRTUAL_IP } from "../../../lab/guide-commands.ts";
import { askSerial, makeDue, type Pebble, startPebble } from "../../../lab/pebble.ts";
import { runCommand, startCommand } from "../../../lab/run-command.ts";
import type { Machine } from "../machine.ts";
import { LIMIT_MS, until } from "../pair.ts";
import {
  acceptAnyCertificate,
  BALANCERS,
  type Balancer,
  SITES,
  startClient,
  write,
} from "./balancers.ts";
import { type InitCase, prepare } from "./init-cases.ts";
import {
  FIRST,
  type Hosts,
  INIT,
  must,
  READY,
  reset,
  SECOND,
  secretOf,
  type,
  untilReady,
} from "./two-hosts.ts";

const NAME = "shop.example";
const LIVE = `/etc/letsencrypt/live/${NAME}`;
const SETTINGS = `/etc/letsencrypt/renewal/${NAME}.conf`;
const ORDER = `-n -d ${Object.keys(SITES).join(",")}`;
const BUILD_PEM = "/usr/local/sbin/build-pem";
const FORGET = `rm -rf /etc/letsencrypt/* ${BUILD_PEM}`;
/** For each server: its file, and how its operator has set certbot up. */
const SET_UP: Readonly<Record<Balancer, readonly [file: string, lines: string]>> = {
  httpd: [
    "/etc/apache2/sites-available/sites.conf",
    `certbot certonly ${ORDER} --webroot -w /var/www/html --deploy-hook 'systemctl reload apache2'
    sed -i 's,/etc.*site.pem,${LIVE}/fullchain.pem,; s,/etc.*site.key,${LIVE}/privkey.pem,' $file
    systemctl reload apache2`,
  ],
  nginx: ["/etc/nginx/conf.d/sites.conf", `certbot --nginx ${ORDER}`],
  haproxy: [
    "/etc/haproxy/haproxy.cfg",
    `printf 'listen acme\\n  bind :80\\n  server certbot 127.0.0.1:8888\\n' >>$file
    echo '#!/bin/sh
      cat ${LIVE}/fullchain.pem ${LIVE}/privkey.pem >/etc/ssl/shop/both.pem
      systemctl reload haproxy' >${BUILD_PEM}
    chmod +x ${BUILD_PEM}; systemctl reload haproxy
    certbot certonly ${ORDER} --standalone --http-01-port 8888 --deploy-hook ${BUILD_PEM}`,
  ],
};

interface Run extends Hosts {
  readonly balancer: Balancer;
  readonly pebble: Pebble;
  /** For each renewal: the failed requests, of how many. */
  readonly figures: string[];
}

export const CERTBOT_CASES: readonly InitCase[] = [
  {
    name: "certbot",
    promise: "after init and join alone, the second host renews for both",
    run: (hosts) => withCertbot(hosts, "haproxy", renewOnSecond),
  },
  ...BALANCERS.map((name) => ({
    name: `certbot-${name}`,
    promise: "each renewal takes one order and reaches both hosts; the old one never returns",
    run: (hosts: Hosts) => withCertbot(hosts, name, renewThroughLife),
  })),
];

async function withCertbot(hosts: Hosts, balancer: Balancer, work: (run: Run) => Promise<void>) {
  const { ip1, ip2, both } = hosts;
  const pebble = startPebble("192.168.33.1", Object.keys(SITES), (program, words) =>
    startCommand([program, ...words], { stdio: "ignore" }),
  );
  const run: Run = { ...hosts, balancer, pebble, figures: [] };
  try {
    await Promise.all([
      prepare(hosts, balancer),
      ...both.map((one) => renewInstallation(run, one)),
    ]);
    acceptAnyCertificate();
    await until("pebble listens", LIMIT_MS, pebble.isListening);
    const [file, lines] = SET_UP[balancer];
    await must(
      hosts,
      ip1,
      `set -e; file=${file}; ip address replace ${VIRTUAL_IP}/24 dev eth0
      ${lines}\n${makeDue(NAME)}`,
    );
    const init = await must(hosts, ip1, INIT);
    const hidden = "mv /usr/bin/certbot /root; lbctl join - --plan; mv /root/certbot /usr/bin";
    assert.match((await type(hosts, ip2, hidden, secretOf(init))).said, /lacks certbot, so only/);
    const join = await must(hosts, ip2, "lbctl join -", secretOf(init));
    for (const { said } of [init, join]) assert.match(said, /adopt certbot.*shop\.example/s);
    assert.ok(join.said.includes(READY), "the verdict");
    await work(run);
    for (const machine of both) {
      await must(hosts, machine, "lbctl cluster destroy --yes");
      await must(hosts, machine, "! grep -r -e lbctl -e autorenew /etc/letsencrypt");
    }
    assert.match(ip2.read(SETTINGS), /authenticator/, "the last host keeps the renewal");
    return `failed requests in each renewal: ${run.figures.join(", ")}`;
  } finally {
    const line = `${FORGET}; ip address del ${VIRTUAL_IP}/24 dev eth0`;
    for (const one of both) if (one.initPid !== null) await one.run(["sh", "-c", line]);
    await pebble.stop();
  }
}

/** certbot as after its installation. Its timer must not fire in the middle of a count. */
async function renewInstallation({ pebble }: Run, machine: Machine): Promise<void> {
  const dropIn = "/etc/systemd/system/certbot.timer.d/lab.conf";
  await write(machine, dropIn, "[Timer]\nOnCalendar=\nOnActiveSec=1d\n");
  await machine.must(["sh", "-ec", `${FORGET}; systemctl enable --now certbot.timer`]);
  await write(machine, "/etc/letsencrypt/cli.ini", pebble.certbotSettings);
}

async function renewOnSecond(run: Run): Promise<void> {
  await moveTo(run, run.ip2);
  await renew(run, run.ip2);
}

async function renewThroughLife(run: Run): Promise<void> {
  const { ip1, ip2, both, balancer } = run;
  await renew(run, ip1);
  await moveTo(run, ip2);
  const serial = await renew(run, ip2);
  const edit = `echo '# edit' >>${SET_UP[balancer][0]}; lbctl resource deploy webserver --yes`;
  const first = /^\s*(\d+).*in force/m.exec(
    await ip1.must(["lbctl", "resource", "revisions", "webserver"]),
  )?.[1];
  for (const [machine, line] of [
    [ip1, edit],
    [ip2, edit],
    [ip1, `lbctl resource rollback webserver ${first} --yes`],
  ] as const) {
    await must(run, machine, line);
    for (const address of [FIRST, SECOND]) assert.equal(await servedAt(address), serial, line);
  }
  await untilReady(run);
  const pid = ip2.initPid ?? 0;
  ip2.crash();
  await ip2.untilGone(pid);
  await until("ip1 takes over", LIMIT_MS, async () => (await servedAt(VIRTUAL_IP)) !== "");
  assert.equal(await servedAt(VIRTUAL_IP), serial);
  const missed = await renew(run, ip1);
  await ip2.boot();
  await untilServed([SECOND], missed);
  await untilReady(run);
  await reset({ both: [ip1] });
  await renewInstallation(run, ip1);
  await must(run, ip1, "lbctl join -", secretOf(await must(run, ip2, "lbctl init --yes")));
  await moveTo(run, ip1);
  await renew(run, ip1);
  await untilReady(run);
  for (const machine of both) await must(run, machine, "lbctl drift --now");
  for (const verb of ["stop", "disable"]) {
    const { said } = await type(
      run,
      ip2,
      `systemctl ${verb} certbot.timer; lbctl resource check; lbctl status`,
    );
    assert.match(said, /ip2 cannot renew certificates/);
  }
}

async function moveTo(run: Run, { name }: Machine): Promise<void> {
  await must(
    run,
    run.ip1,
    `lbctl resource move virtual_ip ${name} --wait && lbctl resource clear virtual_ip`,
  );
}

/** Starts the timer's service on each host that is up, and returns the new serial number. */
async function renew(run: Run, active: Machine): Promise<string> {
  const up = run.both.filter(({ initPid }) => initPid !== null);
  await until("only the active host may renew", LIMIT_MS, () =>
    up.every((one) => one.read(SETTINGS).includes("autorenew") === (one !== active)),
  );
  const [orders, old] = [run.pebble.countOrders(), await servedAt(VIRTUAL_IP)];
  const endClient = startClient(VIRTUAL_IP);
  await Promise.all(up.map((one) => must(run, one, "systemctl start certbot.service")));
  const serial = await active.must([
    "openssl",
    "x509",
    "-noout",
    "-serial",
    "-in",
    `${LIVE}/cert.pem`,
  ]);
  assert.notEqual(serial, old);
  await untilServed([VIRTUAL_IP, ...up.map((one) => (one === run.ip1 ? FIRST : SECOND))], serial);
  const { failed, requests } = await endClient();
  assert.equal(run.pebble.countOrders(), orders + 1);
  assert.deepEqual(failed, []);
  run.figures.push(`${failed.length} of ${requests}`);
  return serial;
}

async function untilServed(addresses: readonly string[], serial: string): Promise<void> {
  for (const address of addresses)
    await until(
      `${address} serves ${serial}`,
      LIMIT_MS,
      async () => (await servedAt(address)) === serial,
    );
}

async function servedAt(address: string): Promise<string> {
  return (await runCommand(["sh", "-c", askSerial(address, NAME)])).stdout.trim();
}
