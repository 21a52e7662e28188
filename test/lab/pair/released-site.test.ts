/** The state that release 0.5.0 wrote for a site with content and certificates, on real hosts. */
import assert from "node:assert/strict";
import type { ChildProcess } from "node:child_process";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { VIRTUAL_IP } from "../index.ts";
import { holds, must, openPair, type Pair, untilStatus, untilTrue } from "./pair.ts";
import { installStoredSite, startOnFirst } from "./stored-site.ts";

const UNMANAGED_IP = "192.168.33.21";
const NEWS = "/srv/blog/news.html";
const NGINX_CONF = "/etc/nginx/nginx.conf";
const BLOG_PEM = "/etc/ssl/blog/cert.pem";
const RENEWAL = "/etc/letsencrypt/renewal/shop.test.conf";

suite("pair: what release 0.5.0 stored", function () {
  this.timeout(300_000);
  let pair: Pair;
  let backend: ChildProcess | undefined;
  let newsOfSecond: string | undefined;
  let blogPem: string | undefined;

  suiteSetup(async () => {
    pair = await openPair();
    backend = await installStoredSite(pair, "0.5.0");
    newsOfSecond = pair.second.readFile(NEWS);
    blogPem = pair.first.readFile(BLOG_PEM);
    await must(pair.first, `ip address add ${UNMANAGED_IP}/32 dev eth0`);
    await startOnFirst(pair);
  });
  suiteTeardown(async () => {
    backend?.kill();
    await pair?.lab.close();
  });

  test("the same resources run, and only the timeout that init wrote is gone", async () => {
    const ask = ["-s", "-H", "Host: shop.test", `http://${VIRTUAL_IP}/t1/`];
    assert.equal((await pair.lab.client.run("curl", ask)).stdout, "t1");
    const holders = await Promise.all(pair.lab.hosts.map((host) => holds(host, UNMANAGED_IP)));
    assert.deepEqual(holders, [true, false]);
    const properties = await must(pair.first, "lbctl property");
    assert.match(properties, /protect-edits\W+true/);
    assert.doesNotMatch(properties, /witness-promise-timeout/);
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
