import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { type Host, VIRTUAL_IP } from "../index.ts";
import { askSerial, makeDue, type Pebble, startPebble } from "../pebble.ts";
import { repositoryRoot } from "../repository-root.ts";
import { MEMBER } from "./deploy-site.ts";
import {
  holds,
  must,
  openPair,
  type Pair,
  refused,
  run,
  untilQuiet,
  untilStatus,
  untilTrue,
} from "./pair.ts";

const [SHOP, MAIL, BOUGHT, OTHER] = ["shop.test", "mail.test", "bought.test", "other.test"];
const FOLDERS: Readonly<Record<string, string>> = {
  [SHOP]: `/etc/letsencrypt/live/${SHOP}`,
  [BOUGHT]: "/etc/ssl/bought",
  [OTHER]: `/var/lib/dehydrated/certs/${OTHER}`,
};
const MAIN = "/etc/nginx/nginx.conf";
const NGINX = `pid /run/nginx.pid;
events {}
http {
  access_log off;
  server { listen 80; location /.well-known/ { root /var/www/acme; } }
  include /etc/nginx/*.site;
}
`;
const DEPLOY = "lbctl certificate deploy";
const RENEW = `certbot renew --no-random-sleep-on-renew --cert-name ${SHOP}`;
const NEW_KEY = "-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes";

const buy = (name = BOUGHT, key = "privkey.pem"): string =>
  `mkdir -p ${FOLDERS[BOUGHT]}; cd ${FOLDERS[BOUGHT]}; openssl req -x509 ${NEW_KEY} -days 365 \\
    -subj /CN=${name} -keyout ${key} -out fullchain.pem 2>/dev/null`;
const addSite = (name: string): string => `echo 'server { listen 443 ssl; server_name ${name};
  ssl_certificate ${FOLDERS[name]}/fullchain.pem; ssl_certificate_key ${FOLDERS[name]}/privkey.pem;
  return 200; }' >/etc/nginx/${name}.site`;

suite("pair: certificates, with certbot, dehydrated and pebble", function () {
  this.timeout(600_000);
  this.bail(true); // Each test builds on the certificates of those before it.
  let pair: Pair;
  let pebble: Pebble;
  let first: Host;
  let second: Host;

  const serialOn = (host: Host, name: string) =>
    must(host, `openssl x509 -noout -serial -in ${FOLDERS[name]}/fullchain.pem`);
  const servedBy = async (host: Host, name: string): Promise<string> => {
    const line = askSerial(host === first ? "192.168.33.18" : "192.168.33.19", name);
    return (await pair.lab.client.run("sh", ["-c", line])).stdout;
  };
  async function untilServed(name: string, serial: string, hosts = [first, second]) {
    for (const host of hosts) {
      await untilTrue(
        `${host.name} serves ${serial}`,
        async () => (await servedBy(host, name)) === serial,
      );
      assert.equal(await serialOn(host, name), serial);
    }
  }
  async function renewOn(host: Host): Promise<string> {
    const settings = () => host.readFile(`/etc/letsencrypt/renewal/${SHOP}.conf`) ?? "";
    await untilTrue(`${host.name} may renew`, () => !settings().includes("autorenew"));
    const before = await serialOn(host, SHOP);
    assert.doesNotMatch(await must(host, `${RENEW} 2>&1`), /Error|fixing/);
    const serial = await serialOn(host, SHOP);
    assert.notEqual(serial, before);
    return serial;
  }

  suiteSetup(async () => {
    pair = await openPair();
    ({ first, second } = pair);
    pebble = startPebble(MEMBER, [SHOP, MAIL, OTHER], (program, words) =>
      pair.lab.client.spawn(program, words),
    );
    for (const host of [first, second])
      await must(host, "cat >>/etc/letsencrypt/cli.ini", pebble.certbotSettings);
    await must(first, `cat >${MAIN}; mkdir -p /var/www/acme; ${buy()}; ${addSite(BOUGHT)}`, NGINX);
    const init = `lbctl init ${VIRTUAL_IP} --peer 192.168.33.19 --server nginx --profile vm --yes`;
    const secret = /^lbc2:\S+$/m.exec(await must(first, init))?.[0];
    await must(second, "lbctl join -", `${secret}\n`);
    await untilTrue("pebble listens", pebble.isListening);
  });
  suiteTeardown(async () => {
    await pebble?.stop();
    await pair?.lab.close();
  });

  test("a bought certificate needs its key and its name, and travels without an edit", async () => {
    const old = await serialOn(first, BOUGHT);
    await refused(first, `${buy(BOUGHT, "/tmp/key")}; ${DEPLOY}`, {
      status: 2,
      says: ["does not belong"],
    });
    await refused(first, `${buy("wrong.test")}; ${DEPLOY}`, {
      status: 2,
      says: [`not for ${BOUGHT}`],
    });
    assert.match(
      (await run(first, "lbctl drift --now")).stdout,
      /wrong\.test, valid from .* until/,
    );
    assert.deepEqual([await servedBy(first, BOUGHT), await serialOn(second, BOUGHT)], [old, old]);
    await must(first, `echo '# unfinished' >>${MAIN}; ${buy()}; ${DEPLOY}`);
    await untilServed(BOUGHT, await serialOn(first, BOUGHT));
    assert.equal(second.readFile(MAIN), NGINX);
    await must(first, `sed -i /unfinished/d ${MAIN}; lbctl certificate rollback ${BOUGHT}`);
    await untilServed(BOUGHT, old);
    // Neither the refused ones nor the copy to the other host has a line.
    const lines = (await must(first, "lbctl timeline")).split("\n");
    const line = `root deployed a certificate: ${BOUGHT}, valid from`;
    assert.equal(lines.filter((one) => one.includes(line)).length, 2, lines.join("\n"));
    assert.match(await must(first, "lbctl status"), new RegExp(`Later change: .*, ${line}`));
  });

  test("the other host is not reloaded over its own edit, and catches up after it", async () => {
    const old = await serialOn(first, BOUGHT);
    await must(second, `echo '# unfinished' >>${MAIN}`);
    const { status, stderr } = await run(first, `${buy()}; ${DEPLOY}`);
    assert.deepEqual(
      [status, stderr.includes(MAIN), await servedBy(second, BOUGHT)],
      [1, true, old],
    );
    await must(second, `sed -i /unfinished/d ${MAIN}`);
    await untilServed(BOUGHT, await serialOn(first, BOUGHT));
  });

  test("the page's hook for dehydrated brings its renewal to both hosts", async () => {
    const page = readFileSync(join(repositoryRoot(), "docs/recipes/certbot.md"), "utf8");
    const hook = /^ +(.*exit_hook.*)$/m.exec(page)?.[1] ?? assert.fail("no hook on the page");
    const challenges = "/var/www/acme/.well-known/acme-challenge";
    const config = `CA=${pebble.url}\nCURL_OPTS=-k\nKEYSIZE=2048\nWELLKNOWN=${challenges}\n`;
    const order = `dehydrated --cron --accept-terms --force -d ${OTHER}`;
    await must(
      first,
      `mkdir -p ${challenges} /var/lib/dehydrated; cat >>/etc/dehydrated/config`,
      config,
    );
    await must(first, `${order} && ${addSite(OTHER)}`);
    // The deployment includes the new certificate by itself.
    await must(first, "lbctl resource deploy webserver --yes");
    const old = await serialOn(second, OTHER);
    await must(first, "cat >/etc/hook; chmod +x /etc/hook", `#!/bin/sh\n${hook}\n`);
    await must(first, `${order} --hook /etc/hook && rm -r /var/www/acme/.well-known`);
    assert.notEqual(await serialOn(second, OTHER), old);
    await untilServed(OTHER, await serialOn(first, OTHER));
  });

  test("init adopts a certbot that came later, for the server's certificates only", async () => {
    for (const name of [SHOP, MAIL])
      await must(first, `certbot certonly -n --webroot -w /var/www/acme -d ${name}`);
    await must(first, `${makeDue(SHOP)}; ${addSite(SHOP)}; lbctl resource deploy webserver --yes`);
    assert.match(
      await must(first, "lbctl init --yes"),
      /adopt certbot.*\n +shop\.test, valid from/,
    );
    assert.equal(await must(second, "ls /etc/letsencrypt/renewal"), `${SHOP}.conf\n`);
    const orders = pebble.countOrders();
    await must(second, RENEW);
    await untilServed(SHOP, await renewOn(first));
    assert.equal(pebble.countOrders(), orders + 1);
  });

  test("after both hosts have renewed alone, both have the later certificate", async () => {
    await must(second, "lbctl cluster stop");
    await renewOn(first);
    await untilServed(SHOP, await renewOn(first), [first]);
    await must(first, `${buy()}; ${DEPLOY} && lbctl cluster stop --force`);
    assert.doesNotMatch(first.readFile(`/etc/letsencrypt/renewal/${MAIL}.conf`) ?? "", /autorenew/);
    await must(second, "lbctl cluster start && lbctl quorum unblock --force");
    await untilTrue("ip2 has the address", () => holds(second));
    const [latest, bought] = [await renewOn(second), await serialOn(first, BOUGHT)];
    await must(first, "lbctl cluster start");
    await untilServed(SHOP, latest);
    await untilServed(BOUGHT, bought);
    const state = `cd /etc/letsencrypt; sha256sum live/${SHOP}/* archive/${SHOP}/*`;
    assert.equal(await must(first, state), await must(second, state));
  });

  test("going back stands against certbot and deployments, until the next renewal", async () => {
    await untilQuiet(pair);
    const active = (await holds(first)) ? first : second;
    const [standby, old] = [pair.lab.peerOf(active), await serialOn(active, SHOP)];
    const edit = `echo '# edit' >>${MAIN}; lbctl resource deploy webserver --yes`;
    await renewOn(active);
    await must(active, edit);
    await must(standby, `lbctl certificate rollback ${SHOP} && ${RENEW} && ${edit}`);
    await must(active, "lbctl resource rollback webserver --yes");
    await untilServed(SHOP, old);
    await untilServed(SHOP, await renewOn(active));
  });

  test("a lost account is a finding, and its fix brings the account back", async () => {
    await run(second, "rm -r /etc/letsencrypt/accounts; lbctl resource check");
    const isBroken = ({ code }: { readonly code: string }) => code === "renewal-broken";
    const { findings } = await untilStatus(first, "the finding", (now) =>
      now.findings.some(isBroken),
    );
    assert.equal(findings.find(isBroken)?.fix, `on ip2: ${DEPLOY}`);
    await must(second, DEPLOY);
    await untilStatus(
      first,
      "no warning of certificates",
      (now) =>
        now.drift.differenceCount === 0 &&
        !now.findings.some((one) => isBroken(one) || one.code === "certificate-pending"),
    );
  });
});
