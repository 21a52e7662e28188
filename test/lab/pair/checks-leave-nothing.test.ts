/** Commands that only look leave every file, folder, socket, owner and mode as it was. */
import assert from "node:assert/strict";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { httpdConf, httpdFlavour } from "../httpd-files.ts";
import { type Host, repositoryRoot, VIRTUAL_IP } from "../index.ts";
import { formPair, must, openPair, type Pair, run, untilQuiet } from "./pair.ts";

/** The checkout may lie below these folders, and other tests write their caches into it. */
const LIST = `find /etc /var /run /tmp -xdev -name lb-cluster -prune \\
  -o -samefile '${repositoryRoot()}' -prune -o -printf '%p %y %u:%g %m\\n'`;
/** A folder with another owner, a dangling link, and a file to read in a folder that is written. */
const FOLDERS = `mkdir -p '/var/the shop/bodies' /var/elsewhere /var/log/shop/deep/er
  mkdir -p /etc/apache2; rm /etc/httpd/conf/httpd.conf
  echo export APACHE_RUN_DIR=/run/web APACHE_LOCK_DIR=/run/lock/web >/etc/apache2/envvars
  ln -s /var/elsewhere/linked.log /var/log/shop/linked.log
  echo 'return 200 shop;' >'/var/the shop/site.conf'`;
const SERVERS = [
  {
    agent: "nginx",
    file: "/etc/nginx/nginx.conf",
    text: `user ${httpdFlavour().user};
      pid /run/shop/nginx.pid;
      error_log /var/log/shop.log;
      events {}
      http {
        access_log /var/log/shop/deep/er/access.log;
        access_log /var/log/shop/linked.log;
        client_body_temp_path '/var/the shop/bodies';
        proxy_cache_path '/var/the shop/cache' keys_zone=shop:1m;
        server { listen 81; listen unix:/run/shop.sock; include '/var/the shop/*.conf'; }
      }\n`,
  },
  {
    agent: "haproxy",
    file: "/etc/haproxy/haproxy.cfg",
    text: `global
        stats socket /run/proxy/admin.sock
        maxconn 100
      frontend web
        mode http
        timeout client 30s
        bind :82
        http-request return status 200\n`,
  },
  {
    agent: "apache",
    file: "/etc/apache2/apache2.conf",
    text: `${httpdConf()}
      DefaultRuntimeDir \${APACHE_RUN_DIR}
      PidFile /run/web/httpd.pid
      CustomLog /var/log/shop/httpd.log common\n`,
  },
];

async function changedBy(host: Host, work: () => Promise<unknown>): Promise<readonly string[]> {
  const list = async () => new Set((await run(host, LIST)).stdout.split("\n"));
  const before = await list();
  assert.ok(before.has("/var/elsewhere d root:root 755"));
  await work();
  const after = await list();
  return [...before, ...after].filter((line) => before.has(line) !== after.has(line));
}

suite("pair: checks leave nothing behind", function () {
  this.timeout(600_000);
  let pair: Pair;

  suiteSetup(async () => {
    pair = await openPair();
    for (const host of pair.lab.hosts) {
      await must(host, FOLDERS);
      for (const { file, text } of SERVERS) await must(host, `cat >${file}`, text);
    }
  });
  suiteTeardown(() => pair?.lab.close());

  for (const { agent } of SERVERS) {
    test(`the plan of init with ${agent}`, async () => {
      const init = `lbctl init ${VIRTUAL_IP} --peer 192.168.33.19 --server ${agent} --plan`;
      assert.deepEqual(await changedBy(pair.first, () => must(pair.first, init)), []);
    });
  }

  test("readiness, the doctor and the plan of a deployment, where no server has run", async () => {
    const { first, second } = pair;
    await formPair(pair, "ip1 ip2 --profile vm");
    const changed = await changedBy(second, async () => {
      for (const { agent } of SERVERS) {
        await must(first, `lbctl resource create ${agent} ${agent} --disabled`);
        await must(first, `lbctl constraint location ${agent} prefers ip1`);
        await must(first, `lbctl resource enable ${agent} --wait`);
      }
      await untilQuiet(pair);
      assert.match(await must(second, "lbctl resource check"), /ip2 ready/);
      await run(second, "lbctl doctor");
      for (const { agent, file } of SERVERS) {
        await must(second, `echo '# edited' >>${file}; lbctl resource deploy ${agent} --plan`);
      }
    });
    assert.deepEqual(changed, []);
  });

  test("a log that nginx could not create is still an obstacle", async () => {
    await must(pair.second, "rmdir /var/log/shop/deep/er");
    const { stdout } = await run(pair.second, "lbctl resource check");
    assert.match(stdout, /deep\/er\/access.log" failed/);
  });
});
