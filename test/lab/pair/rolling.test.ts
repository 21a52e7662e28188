// Changes on both hosts under load. `npm run test:long -- rolling` takes all three servers,
// and begins with the profile fast.
import assert from "node:assert/strict";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { type Host, type ServerName, VIRTUAL_IP, warmCommands } from "../index.ts";
import { Watch } from "../watch/index.ts";
import {
  formPair,
  holds,
  must,
  openPair,
  PATIENCE_MS,
  type Pair,
  pidsOf,
  run,
  statusOf,
  untilQuiet,
  untilServedBy,
  untilTrue,
} from "./pair.ts";
import { beginRequest } from "./slow-request.ts";
import { startEachTestSettled } from "./starting-state.ts";

const IS_ALL = process.env["ROLLING"] === "all";
const SERVERS: readonly ServerName[] = IS_ALL ? ["apache", "nginx", "haproxy"] : ["nginx"];
const FILES = {
  apache: "/etc/httpd/conf/httpd.conf",
  nginx: "/etc/nginx/nginx.conf",
  haproxy: "/etc/haproxy/haproxy.cfg",
} as const;
const WITH_TLS = `sed -i 's|listen 80 .*|& listen 443 ssl; ssl_certificate /etc/site.crt; \
ssl_certificate_key /etc/site.key;|' ${FILES.nginx}`;

function certificateFor(days: number): string {
  const key = "-newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -keyout /etc/site.key";
  return `openssl req -x509 ${key} -days ${days} -subj /CN=site.example -out /etc/site.crt`;
}

for (const server of SERVERS) {
  suite(`pair: changes on both hosts, ${server}`, function () {
    this.timeout(300_000);
    let pair: Pair;
    const serverPids = (host: Host) => pidsOf(host, "apache2", "httpd", "nginx", "haproxy");
    const active = async () => ((await holds(pair.first)) ? pair.first : pair.second);

    async function withoutLoss(work: () => Promise<unknown>): Promise<void> {
      // Long enough for a busy machine, and over before a lost packet is sent again.
      const watch = new Watch(pair.lab, { address: VIRTUAL_IP, intervalMs: 20, timeoutMs: 900 });
      try {
        assert.ok(await watch.untilHealthy({ forMs: 500, limitMs: PATIENCE_MS }));
        watch.forgetBefore(0);
        await work();
        assert.ok(await watch.untilHealthy({ forMs: 500, limitMs: PATIENCE_MS }));
        const failed = watch.probes.filter(({ ok }) => !ok);
        if (IS_ALL) console.log(`      ${failed.length} of ${watch.probes.length} requests failed`);
        assert.deepEqual(failed, []);
      } finally {
        await watch.close();
      }
    }

    async function codesOn(host: Host): Promise<readonly string[]> {
      await run(host, "lbctl resource check");
      const own = (await statusOf(host)).readiness.find(({ node }) => node === host.name);
      return own?.findings.map(({ code }) => code) ?? [];
    }

    suiteSetup(async () => {
      pair = await openPair();
      for (const host of pair.lab.hosts) await must(host, `${certificateFor(9)} && ${WITH_TLS}`);
      await formPair(pair, IS_ALL ? "ip1 ip2 --profile fast" : undefined);
      for (const line of warmCommands(server).slice(2)) await must(pair.first, line);
      await untilServedBy(pair, "ip1");
      await untilQuiet(pair);
    });

    startEachTestSettled(() => pair);
    suiteTeardown(() => pair?.lab.close());

    test("a restart rolls, and loses no request", async () => {
      const before = pair.lab.hosts.flatMap(serverPids);
      await withoutLoss(() => must(pair.first, "lbctl resource restart webserver"));
      const after = pair.lab.hosts.flatMap(serverPids);
      assert.ok(after.length >= 2 && after.every((pid) => !before.includes(pid)));
      await untilServedBy(pair, "ip2");
    });

    test("with --drain a connection outlasts the handover until it ends", async () => {
      const left = await active();
      const request = await beginRequest(pair);
      await withoutLoss(async () => {
        const restart = must(
          pair.first,
          `lbctl resource restart webserver ${left.name} --drain 1h`,
        );
        await untilServedBy(pair, pair.lab.peerOf(left).name);
        const cutAt = performance.now() + 4000; // Twice the time of a plain handover.
        await untilTrue("the handover would be over", () => performance.now() > cutAt);
        assert.match(await request.finish(), new RegExp(`^HTTP/1.1 200.*${left.name}$`, "s"));
        assert.match(await restart, /1 connection left/);
      });
      assert.equal(await holds(left), false);
      assert.doesNotMatch((await run(left, "nft list tables")).stdout, /lb_(?!cluster_hold)/);
    });

    test("a file that the server has not read is named until the reload", async () => {
      const { first } = pair;
      assert.ok(!(await codesOn(first)).includes("files-unread"));
      await must(first, `echo '# more' >>${FILES[server]} && ${certificateFor(90)}`);
      assert.ok((await codesOn(first)).includes("files-unread"));
      const daysLeft = async (): Promise<number> => {
        const [, endS] =
          /certificate_expiry\S+ (\d+)$/m.exec(await must(first, "lbctl metrics")) ?? [];
        return Math.round((Number(endS) - Date.now() / 1000) / 86_400);
      };
      if (server === "nginx") assert.equal(await daysLeft(), 9);
      const { status, stderr } = await run(first, "lbctl resource reload webserver");
      assert.deepEqual([status, stderr.includes("lbctl drift")], [0, true]);
      assert.ok(!(await codesOn(first)).includes("files-unread"));
      if (server === "nginx") assert.equal(await daysLeft(), 90);
    });

    test("the timing changes on both hosts, and no request fails", async () => {
      const [host, before] = [await active(), pair.lab.hosts.flatMap(serverPids)];
      await withoutLoss(() => must(host, "lbctl cluster config update --profile vm"));
      for (const each of pair.lab.hosts) {
        const { tokenTimeoutMs, findings } = await statusOf(each);
        assert.equal(tokenTimeoutMs, 5000);
        assert.ok(findings.every(({ code }) => code !== "other-files" && code !== "cluster-files"));
      }
      assert.equal(await active(), host);
      assert.ok(
        pair.lab.hosts.every((each) => serverPids(each).some((pid) => before.includes(pid))),
      );
      await must(host, "sed -i 's/^port: .*/port: 6000/' /etc/lb-cluster/cluster.yaml");
      assert.equal((await run(host, "lbctl cluster config update")).status, 1);
      assert.match(pair.lab.peerOf(host).readFile("/etc/lb-cluster/cluster.yaml") ?? "", /5405/);
    });
  });
}
