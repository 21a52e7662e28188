/** The state that release 0.7.0 wrote after a revert, with ACLs and a witness named by DNS. */
import assert from "node:assert/strict";
import type { ChildProcess } from "node:child_process";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { KEPT } from "../../quick/released/stored-state.ts";
import { VIRTUAL_IP } from "../index.ts";
import { Etcd } from "./etcd.ts";
import { agentPid, must, openPair, type Pair, stopBoth, untilStatus, untilTrue } from "./pair.ts";
import { installStoredSite, startOnFirst, startPhp } from "./stored-site.ts";

const WITNESS = { address: "192.168.33.30", name: "witness.test" };
const DEPLOY = "lbctl resource deploy webserver --yes";
const NEWS = "/srv/blog/news.html";
const SITEMAP = "/srv/docs/sitemap.xml";
const PASSWORDS = "/etc/nginx/htpasswd";
const NEW = "/run/new.backup";
const RESTORED = ["/etc/nginx/nginx.conf", "/srv/blog/sale.html", "/etc/ssl/blog/cert.pem"];

suite("pair: what release 0.7.0 stored", function () {
  this.timeout(300_000);
  let pair: Pair;
  let etcd: Etcd | undefined;
  const children: ChildProcess[] = [];

  suiteSetup(async () => {
    pair = await openPair();
    children.push(await installStoredSite(pair, "0.7.0"), ...(await startPhp(pair)));
    const { client } = pair.lab;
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

  test("the same resources run, and all revisions are listed", async () => {
    const ask = ["-s", "-H", "Host: shop.test", `http://${VIRTUAL_IP}/downloads/manual.txt`];
    assert.equal((await pair.lab.client.run("curl", ask)).stdout, "manual\n");
    const listed = await must(pair.first, "lbctl resource revisions webserver");
    assert.equal(listed.match(/^ *\d+ {2}/gm)?.length, 16);
  });

  test("both hosts reach the witness, although its name does not resolve", async () => {
    for (const host of pair.lab.hosts) {
      await must(host, `! getent hosts ${WITNESS.name}`);
      await untilStatus(host, "it answers", ({ quorum }) => quorum.device?.state === "answers");
    }
  });

  test("the start time of the address outlasts a restart of both agents", async () => {
    const read = async () => {
      const metrics = await must(pair.first, "lbctl metrics");
      return Number(/started_timestamp_seconds\{resource="virtual_ip".* (\S+)/.exec(metrics)?.[1]);
    };
    const before = await read();
    // Otherwise the host of a killed agent would hand the address over.
    await must(pair.first, "lbctl property set maintenance-mode=true --wait");
    for (const host of [pair.second, pair.first]) {
      process.kill(agentPid(host), "SIGKILL");
      await must(host, "while lbctl status >/dev/null; do :; done; lbctl cluster start --wait");
    }
    await must(pair.first, "lbctl property set maintenance-mode=false --wait");
    await untilTrue("it is the same", async () => Math.abs((await read()) - before) < 0.5);
  });

  test("ip1 is behind for one page, and its deployment leaves each host its sitemap", async () => {
    await untilStatus(pair.first, "ip1 is behind for one page", ({ drift }) => {
      const isBehind = (drift.remedies ?? []).some(({ node }) => node === "ip1");
      return isBehind && drift.differences.map(({ name }) => name).join() === NEWS;
    });
    const readBoth = (path: string) => pair.lab.hosts.map((host) => host.readFile(path));
    const [sitemaps, news] = [readBoth(SITEMAP), pair.second.readFile(NEWS)];
    assert.notEqual(sitemaps[0], sitemaps[1]);
    await must(pair.second, DEPLOY);
    assert.deepEqual(readBoth(NEWS), [news, news]);
    assert.deepEqual(readBoth(SITEMAP), sitemaps);
  });

  test("a backup is silent once its gaps are accepted", async () => {
    const backup = (options = "") =>
      must(pair.first, `lbctl config backup ${options} 2>&1 >${NEW}`);
    await must(pair.first, "truncate -s 80M /srv/blog/uploads/film");
    assert.match(await backup(), /^Warning: [^\n]*uploads[^\n]*\n[^\n]*--accept-gaps/);
    await backup("--accept-gaps");
    assert.equal(await backup(), "");
    await must(pair.first, "echo '#' >>/etc/nginx/nginx.conf");
    await backup("--accept-gaps");
    assert.match(await backup(), /^Warning: [^\n]*nginx.conf; deploy first[^\n]*\n?$/);
    await must(pair.first, "sed -i '$d' /etc/nginx/nginx.conf; rm /srv/blog/uploads/film");
  });

  test("an ACL that both hosts had is removed with a change of its file", async () => {
    const readAcl = () => must(pair.second, `getfacl --skip-base --absolute-names ${PASSWORDS}`);
    assert.match(await readAcl(), /user:backup:r/);
    await must(pair.first, `setfacl -b ${PASSWORDS}; echo guest:x >>${PASSWORDS}; ${DEPLOY}`);
    assert.equal(await readAcl(), "");
  });

  test("its backup puts the files in place on an empty host", async () => {
    const stored = RESTORED.map((path) => pair.first.readFile(path) ?? assert.fail(path));
    await stopBoth(pair);
    const empty =
      "rm -rf /srv/* /etc/nginx/* /etc/lb-cluster/* /var/lib/lb-cluster/* /etc/ssl/blog";
    await must(pair.second, `${empty}; lbctl config restore ${KEPT}/0.7.0/backup.json --yes`);
    assert.deepEqual(
      RESTORED.map((path) => pair.second.readFile(path)),
      stored,
    );
  });

  test("a backup of this release brings the ACLs back too", async () => {
    const said = await must(pair.first, `rm -r /etc/nginx; lbctl config restore ${NEW} 2>&1`);
    assert.doesNotMatch(said, /ACL/);
    assert.match(await must(pair.first, `getfacl -p ${PASSWORDS}`), /user:backup:r/);
  });
});
