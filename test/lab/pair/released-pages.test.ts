/** The state that release 0.6.0 wrote for a site with PHP, certbot and differing pages. */
import assert from "node:assert/strict";
import type { ChildProcess } from "node:child_process";
import { readFileSync } from "node:fs";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { KEPT } from "../../quick/released/stored-state.ts";
import { VIRTUAL_IP } from "../index.ts";
import { must, openPair, type Pair, stopBoth, untilStatus, untilTrue } from "./pair.ts";
import { installStoredSite, startOnFirst, startPhp } from "./stored-site.ts";

const NEWS = "/srv/blog/news.html";
const INDEX = "/srv/blog/index.html";
const NGINX_CONF = "/etc/nginx/nginx.conf";
const BLOG_PEM = "/etc/ssl/blog/cert.pem";
const PERMISSIONS = "chmod 640 /etc/nginx/htpasswd; chgrp www-data /etc/nginx/htpasswd";

const stored = (path: string) => readFileSync(`${KEPT}/0.6.0/state/ip1${path}`, "utf8");

suite("pair: what release 0.6.0 stored", function () {
  this.timeout(300_000);
  let pair: Pair;
  const children: ChildProcess[] = [];

  suiteSetup(async () => {
    pair = await openPair();
    children.push(await installStoredSite(pair, "0.6.0"));
    await must(pair.first, "setfacl -m u:backup:r /etc/nginx/htpasswd");
    for (const host of pair.lab.hosts) await must(host, PERMISSIONS);
    children.push(...(await startPhp(pair)));
    await startOnFirst(pair);
  });
  suiteTeardown(async () => {
    for (const child of children) child.kill();
    await pair?.lab.close();
  });

  test("the same resources with the same properties", async () => {
    const ask = ["-s", "-H", "Host: beta.test", `http://${VIRTUAL_IP}/`];
    assert.equal((await pair.lab.client.run("curl", ask)).stdout, stored("/srv/code/beta"));
    const properties = await must(pair.first, "lbctl property");
    assert.match(properties, /witness-fast-takeover\W+true/);
    assert.match(properties, /drift-ignore\W+page:http:\/\/beta.test:80\//);
  });

  test("the standby pauses certbot for the webroot, and keeps its other certificates", async () => {
    const isPaused = (name: string) =>
      /^autorenew = False/m.test(
        pair.second.readFile(`/etc/letsencrypt/renewal/${name}.conf`) ?? "",
      );
    await untilTrue("ip2 is paused for shop.test", async () => isPaused("shop.test"));
    assert.equal(isPaused("app.test"), false);
    await untilStatus(pair.first, "old.test has its notice", ({ warnings }) =>
      warnings.some((warning) => warning.includes("old.test")),
    );
    await must(pair.second, "test -e /etc/letsencrypt/live/old.test/cert.pem");
  });

  test("the revisions are listed, and the draft can be restored", async () => {
    const listed = await must(pair.first, "lbctl resource revisions webserver");
    assert.equal(listed.match(/^ *\d+ {2}/gm)?.length, 11);
    await must(pair.first, "lbctl resource draft webserver --restore");
    assert.notEqual(pair.first.readFile(NGINX_CONF), stored(NGINX_CONF));
    await must(pair.first, `cat >${NGINX_CONF}`, stored(NGINX_CONF));
  });

  test("ip1 is behind for one page; after its deployment only app.test differs", async () => {
    await untilStatus(pair.first, "ip1 is behind for one page", ({ drift }) =>
      (drift.remedies ?? []).some(({ node, text }) => node === "ip1" && text.includes(NEWS)),
    );
    await must(pair.second, "lbctl resource deploy webserver --yes");
    assert.equal(pair.first.readFile(NEWS), pair.second.readFile(NEWS));
    await untilStatus(pair.first, "app.test differs, and nothing else", ({ drift }) => {
      return drift.differences.map(({ name }) => name).join() === "https://app.test:443/";
    });
  });

  test("a rollback brings back the pages, and keeps the chosen certificate", async () => {
    await must(pair.first, "lbctl resource rollback webserver 8 --with-content --yes");
    for (const host of pair.lab.hosts) {
      assert.equal(host.readFile(INDEX)?.trim(), "blog");
      assert.equal(host.readFile(BLOG_PEM), stored(BLOG_PEM));
    }
  });

  test("its backup puts the files in place on an empty host", async () => {
    await stopBoth(pair);
    const empty =
      "rm -rf /srv/* /etc/nginx/* /etc/lb-cluster/* /var/lib/lb-cluster/* /etc/ssl/blog";
    await must(pair.second, `${empty}; lbctl config restore ${KEPT}/0.6.0/backup.json --yes`);
    for (const path of [NGINX_CONF, INDEX, BLOG_PEM, "/etc/lb-cluster/witness-ca.pem"]) {
      assert.equal(pair.second.readFile(path), stored(path), path);
    }
  });
});
