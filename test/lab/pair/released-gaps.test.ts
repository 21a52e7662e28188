/** The state that release 0.8.0 wrote, with an accepted gap of its backups and a proxy. */
import assert from "node:assert/strict";
import type { ChildProcess } from "node:child_process";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { KEPT } from "../../quick/released/stored-state.ts";
import { VIRTUAL_IP } from "../index.ts";
import { Etcd } from "./etcd.ts";
import { must, openPair, type Pair, stopBoth, untilStatus } from "./pair.ts";
import { installStoredSite, startOnFirst, startPhp } from "./stored-site.ts";

const WITNESS = { address: "192.168.33.30", name: "witness.test" };
const NEWS = "/srv/blog/news.html";
const RESTORED = ["/etc/nginx/nginx.conf", "/etc/nginx/htpasswd", "/srv/docs/index.html"];
/** Mocks of a webhook, and of a proxy that demands the stored password and answers for its own. */
const RECEIVERS = `const login = "Basic " + btoa("lab:lab");
  http.createServer((_, answer) => answer.end()).listen(8081);
  http.createServer(({ url, headers }, answer) => {
    const isRight = url.includes("//chat.test") && headers["proxy-authorization"] === login;
    answer.writeHead(isRight ? 200 : 407).end();
  }).listen(3128)`;

suite("pair: what release 0.8.0 stored", function () {
  this.timeout(300_000);
  let pair: Pair;
  let etcd: Etcd | undefined;
  const children: ChildProcess[] = [];

  suiteSetup(async () => {
    pair = await openPair();
    children.push(await installStoredSite(pair, "0.8.0"), ...(await startPhp(pair)));
    const { client } = pair.lab;
    children.push(client.spawn(process.execPath, ["-e", RECEIVERS]));
    await must(pair.first, "until curl -s http://192.168.33.1:3128/; do sleep 0.1; done");
    await client.run("ip", ["address", "add", `${WITNESS.address}/24`, "dev", "eth0"]);
    etcd = new Etcd(pair.lab, WITNESS);
    await etcd.open();
    for (const host of pair.lab.hosts) await etcd.introduce(host);
    await startOnFirst(pair);
  });
  suiteTeardown(async () => {
    for (const child of children) child.kill();
    await etcd?.stop();
    await pair?.lab.close();
  });

  test("the same resources run, all revisions are listed, and the witness answers", async () => {
    const ask = ["-s", "-H", "Host: shop.test", `http://${VIRTUAL_IP}/downloads/manual.txt`];
    assert.equal((await pair.lab.client.run("curl", ask)).stdout, "manual\n");
    const listed = await must(pair.first, "lbctl resource revisions webserver");
    assert.equal(listed.match(/^ *\d+ {2}/gm)?.length, 22);
    for (const host of pair.lab.hosts) {
      await untilStatus(host, "it answers", ({ quorum }) => quorum.device?.state === "answers");
    }
  });

  test("both webhooks are reached, the second through the proxy", async () => {
    const shown = await must(pair.first, "lbctl alert test");
    assert.equal(shown.match(/: done/g)?.length, 2, shown);
  });

  test("only the host that has not accepted its gap warns of it in a backup", async () => {
    const backup = "lbctl config backup 2>&1 >/dev/null";
    assert.equal(await must(pair.first, backup), "");
    assert.match(await must(pair.second, backup), /^Warning: .*\/srv\/docs\/host\.txt/m);
  });

  test("ip1 is behind for one page, which a deployment from ip2 brings", async () => {
    await untilStatus(pair.first, "ip1 is behind for one page", ({ drift }) => {
      const isBehind = (drift.remedies ?? []).some(({ node }) => node === "ip1");
      return isBehind && drift.differences.map(({ name }) => name).join() === NEWS;
    });
    const news = pair.second.readFile(NEWS);
    await must(pair.second, "lbctl resource deploy webserver --yes");
    assert.equal(pair.first.readFile(NEWS), news);
  });

  test("its backup puts the files and their ACLs in place on an empty host", async () => {
    const stored = RESTORED.map((path) => pair.first.readFile(path) ?? assert.fail(path));
    await stopBoth(pair);
    const empty =
      "rm -rf /srv/* /etc/nginx/* /etc/lb-cluster/* /var/lib/lb-cluster/* /etc/ssl/blog";
    await must(pair.second, `${empty}; lbctl config restore ${KEPT}/0.8.0/backup.json --yes`);
    assert.deepEqual(
      RESTORED.map((path) => pair.second.readFile(path)),
      stored,
    );
    assert.match(await must(pair.second, "getfacl -p /etc/nginx/htpasswd"), /^user:backup:r/m);
    assert.match(await must(pair.second, "getfacl -p /srv/docs"), /^default:user:backup:r-x/m);
  });
});
