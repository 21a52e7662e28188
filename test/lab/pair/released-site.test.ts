/** The state that release 0.5.0 wrote for a site with content and certificates, on real hosts. */
import assert from "node:assert/strict";
import type { ChildProcess } from "node:child_process";
import { join } from "node:path";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { repositoryRoot, VIRTUAL_IP } from "../index.ts";
import {
  holds,
  must,
  openPair,
  type Pair,
  placeOf,
  resourceIn,
  startBoth,
  untilStatus,
  untilTrue,
} from "./pair.ts";

const KEPT = join(repositoryRoot(), "test/quick/released/kept/0.5.0");
const UNMANAGED_IP = "192.168.33.21";
const NEWS = "/srv/blog/news.html";
const NGINX_CONF = "/etc/nginx/nginx.conf";
const BLOG_PEM = "/etc/ssl/blog/cert.pem";
const RENEWAL = "/etc/letsencrypt/renewal/shop.test.conf";
/** The client also plays the backend that the stored files name. */
const BACKEND = 'http.createServer((_, answer) => answer.end("app")).listen(8080)';
/** Git keeps neither owners nor modes. */
const PERMISSIONS = `mkdir -p /var/log/nginx; chmod -R u=rwX,go=rX /srv /etc/nginx /etc/letsencrypt
  chmod 400 /etc/lb-cluster/authkey /etc/letsencrypt/accounts/*/*/*/private_key.json
  chmod 600 /etc/lb-cluster/init.json /etc/ssl/blog/key.pem /etc/letsencrypt/archive/*/privkey*
  chmod 750 /var/lib/lb-cluster; chmod go= /var/lib/lb-cluster/* /etc/ssl/blog
  cd /etc/letsencrypt; chmod go= live archive accounts accounts/* accounts/*/* accounts/*/*/*
  chown -R www-data /srv/blog/uploads`;

suite("pair: what release 0.5.0 stored", function () {
  this.timeout(300_000);
  let pair: Pair;
  let backend: ChildProcess | undefined;
  let newsOfSecond: string | undefined;
  let blogPem: string | undefined;

  suiteSetup(async () => {
    pair = await openPair();
    backend = pair.lab.client.spawn(process.execPath, ["-e", BACKEND]);
    await must(pair.first, "until curl -s http://192.168.33.1:8080/; do sleep 0.1; done");
    for (const host of pair.lab.hosts) {
      // Other pairs share this machine's /srv.
      const empty = "mount -t tmpfs -o mode=755 none /srv; rm -rf /etc/nginx /etc/letsencrypt";
      const state = `${KEPT}/state/${host.name}`;
      const copy = `for to in etc srv var/lib; do cp -rP ${state}/$to/* /$to/; done`;
      await must(host, `set -e; ${empty}; ${copy}; ${PERMISSIONS}`);
    }
    newsOfSecond = pair.second.readFile(NEWS);
    blogPem = pair.first.readFile(BLOG_PEM);
    await must(pair.first, `ip address add ${UNMANAGED_IP}/32 dev eth0`);
    // Its witness is not there, which a whole pair can do without.
    await startBoth(pair);
    await untilStatus(pair.first, "the address runs", (status) => {
      return placeOf(resourceIn(status, "virtual_ip")) !== "" && status.pending.length === 0;
    });
    if (await holds(pair.first)) return;
    // The address goes to the host whose server is up first, and the tests need both on one host.
    await must(pair.first, "lbctl resource move virtual_ip ip1 --wait=90");
    await must(pair.first, "lbctl resource clear virtual_ip --wait=90");
  });
  suiteTeardown(async () => {
    backend?.kill();
    await pair?.lab.close();
  });

  test("the same resources run, with the same properties", async () => {
    const ask = ["-s", "-H", "Host: shop.test", `http://${VIRTUAL_IP}/t1/`];
    assert.equal((await pair.lab.client.run("curl", ask)).stdout, "t1");
    const holders = await Promise.all(pair.lab.hosts.map((host) => holds(host, UNMANAGED_IP)));
    assert.deepEqual(holders, [true, false]);
    const properties = await must(pair.first, "lbctl property");
    assert.match(properties, /protect-edits\W+true/);
    assert.match(properties, /witness-promise-timeout\W+20s/);
  });

  test("the common state still tells which host is behind", async () => {
    await untilStatus(pair.first, "ip1 is behind for one page", ({ drift }) =>
      (drift.remedies ?? []).some(({ node, text }) => node === "ip1" && text.includes(NEWS)),
    );
  });

  test("certbot stays paused on the standby alone", async () => {
    const isPaused = (text = "") => /^autorenew = False/m.test(text);
    for (const host of pair.lab.hosts) {
      const isRight = async () => isPaused(host.readFile(RENEWAL)) !== (await holds(host));
      await untilTrue(`${host.name} is paused unless it has the address`, isRight);
    }
  });

  test("the revisions are listed, and the draft can be restored", async () => {
    const listed = await must(pair.first, "lbctl resource revisions webserver");
    assert.equal(listed.match(/^ *\d+ {2}/gm)?.length, 11);
    const inForce = pair.first.readFile(NGINX_CONF) ?? "";
    await must(pair.first, "lbctl resource draft webserver --restore");
    assert.notEqual(pair.first.readFile(NGINX_CONF), inForce);
    await must(pair.first, `cat >${NGINX_CONF}`, inForce);
  });

  test("a rollback works, and keeps the other host's page and the chosen certificate", async () => {
    const inForce = pair.second.readFile(NGINX_CONF);
    await must(pair.first, "lbctl resource rollback webserver 6 --yes");
    assert.notEqual(pair.second.readFile(NGINX_CONF), inForce);
    assert.equal(pair.second.readFile(NGINX_CONF), pair.first.readFile(NGINX_CONF));
    assert.equal(pair.second.readFile(NEWS), newsOfSecond);
    for (const host of pair.lab.hosts) assert.equal(host.readFile(BLOG_PEM), blogPem);
  });
});
