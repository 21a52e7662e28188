import assert from "node:assert/strict";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { VIRTUAL_IP } from "../index.ts";
import { CA_FILE, DEVICE, Etcd } from "./etcd.ts";
import { must, openPair, type Pair, run, untilStatus, untilTrue } from "./pair.ts";
import { startEachTestSettled } from "./starting-state.ts";

const SITE = "/var/www/shop";
const NGINX = `pid /run/nginx.pid;
error_log /var/log/shop/error.log;
events {}
http {
  access_log /var/log/shop/access.log;
  root ${SITE};
  server { listen 80; }
  server { listen 81; return 200 $request_id; }
  server { listen 443 ssl; ssl_certificate site.pem; ssl_certificate_key site.key; }
}
`;
const CERTIFY = `cd /etc/nginx; openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 \\
  -nodes -days 90 -subj /CN=shop -keyout site.key -out site.pem 2>&1`;
const FILES = `mkdir -p /var/log/shop ${SITE}/uploads; chown nobody ${SITE}/uploads
  echo shop | tee ${SITE}/index.html ${SITE}/app.js; cat >/etc/nginx/nginx.conf`;

suite("pair: an nginx that was in production", function () {
  this.timeout(600_000);
  let pair: Pair;
  let etcd: Etcd;

  suiteSetup(async () => {
    pair = await openPair();
    const { first, second } = pair;
    await must(first, `${FILES}; ${CERTIFY}; ip address add ${VIRTUAL_IP}/24 dev eth0`, NGINX);
    const init = `lbctl init ${VIRTUAL_IP} --peer 192.168.33.19 --server nginx --profile vm --yes`;
    const secret = /^lbc2:\S+$/m.exec(await must(first, init))?.[0];
    assert.doesNotMatch(await must(second, "lbctl join -", `${secret}\n`), /same sites/);
  });
  startEachTestSettled(() => pair);
  suiteTeardown(async () => {
    await etcd?.stop();
    await pair?.lab.close();
  });

  test("the inventory has each kind, and all of it is compared", async () => {
    const files = await must(pair.first, "lbctl resource files");
    assert.match(files, /^certificates +yes +yes +\/etc\/nginx\/site.pem$/m);
    assert.match(files, /^content +yes +yes +\/var\/www\/shop\/ \(2 files/m);
    assert.doesNotMatch(files, /nginx\.conf/, "the row of its folder stands for it");
    assert.match(files, /^writable +no .*\/shop\/uploads\/$/m);
    assert.equal((await run(pair.first, "lbctl resource files virtual_ip")).status, 2);
    assert.match(await must(pair.first, "lbctl drift --now"), /^No differences .* ago$/m);
  });

  test("the doctor finds differences on the standby, and its fix keeps uploads", async () => {
    const { first, second } = pair;
    await must(second, `cd ${SITE}; echo other | tee index.html uploads/new; rm app.js`);
    await must(second, `${CERTIFY}; nginx -s reload 2>&1`);
    const ask = "curl --cacert /etc/nginx/site.pem --resolve shop:443:127.0.0.1 https://shop/";
    await untilTrue("nginx has reloaded", async () => (await run(second, ask)).status === 0);
    const { stdout } = await run(first, "lbctl doctor");
    assert.match(stdout, /another body.*shop\/index.html/);
    assert.match(stdout, /another certificate.*site.pem/);
    assert.match(stdout, /app.js is missing/);
    assert.match(stdout, /ip1 is behind ip2/);
    await must(first, "lbctl resource deploy webserver --yes --overwrite-content");
    assert.equal(second.readFile(`${SITE}/uploads/new`), "other\n");
    assert.doesNotMatch((await run(first, "lbctl doctor")).stdout, /-differs|not compared/);
  });

  test("one command adds a witness, and a backup brings it to an empty host", async () => {
    const { first, second } = pair;
    etcd = new Etcd(pair.lab);
    await etcd.open();
    await etcd.introduce(first);
    await must(first, `lbctl quorum device add ${DEVICE} --all`);
    const backup = await must(first, "lbctl config backup");
    await must(second, `lbctl cluster destroy --yes && rm -r ${CA_FILE} ${SITE} /var/log/shop`);
    await must(second, "lbctl config restore - && lbctl cluster start --wait=600", `${backup}\n`);
    await untilStatus(
      second,
      "its witness answers",
      (now) => now.quorum.device?.state === "answers",
    );
    const { stdout } = await pair.lab.client.run("curl", ["-s", "http://192.168.33.19/"]);
    assert.equal(stdout, "shop\n");
  });
});
