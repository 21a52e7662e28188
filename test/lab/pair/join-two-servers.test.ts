import assert from "node:assert/strict";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { type Host, VIRTUAL_IP } from "../index.ts";
import { must, openPair, type Pair, refused, statusOf } from "./pair.ts";

const HAPROXY = `frontend edge
  mode http
  timeout client 30s
  bind :80
  http-request return status 200 content-type text/plain string edge
`;

const STATE = "/var/lib/lb-cluster";

/** Kills a join after its first change, fills the disk for the next, and kills one that copies. */
async function interruptJoins(host: Host, secret: string): Promise<void> {
  const killAt = async (path: string): Promise<void> => {
    const wait = `until [ -e ${path} ]; do kill -0 $! || exit; sleep 0.01; done`;
    const line = `exec 3<&0; lbctl join - <&3 & ${wait}; kill -9 $!; wait $!; [ $? = 137 ]`;
    await must(host, line, secret, 300_000);
  };
  await must(host, `mkdir -p ${STATE}; mount -t tmpfs -o size=16m,mode=750 small ${STATE}`);
  await killAt("/etc/lb-cluster/init.json");
  await must(host, "head -c 17M /dev/zero >/etc/haproxy/large");
  await refused(host, "lbctl join -", { status: 1, says: ["No space left"], input: secret });
  await must(host, `! ls -d ${STATE}/before-* && rm /etc/haproxy/large`);
  await killAt(`${STATE}/revisions/open.json`);
}

suite("pair: a join with two servers", function () {
  this.timeout(600_000);
  let pair: Pair;
  suiteSetup(async () => {
    pair = await openPair();
  });
  suiteTeardown(() => pair?.lab.close());

  test("an interrupted join ends, and the stock nginx gives up the port of HAProxy", async () => {
    const { first, second } = pair;
    await must(first, "cat >/etc/haproxy/haproxy.cfg", HAPROXY);
    await must(first, "sed -i 's/80 default_server/81 default_server/' /etc/nginx/nginx.conf");
    await must(second, "cat >/etc/haproxy/haproxy.cfg", HAPROXY.replace(":80", ":5000"));
    await must(
      first,
      `lbctl init ${VIRTUAL_IP} --peer 192.168.33.19 --server haproxy --profile vm --yes`,
    );
    await must(first, "lbctl resource create pages ocf:heartbeat:nginx clone --wait");
    const secret = /^lbc2:\S+$/m.exec(await must(first, "lbctl init --yes"))?.[0];
    await interruptJoins(second, `${secret}\n`);
    assert.match(await must(second, "lbctl join -", `${secret}\n`, 300_000), /ip2 is ready/);
    await must(
      second,
      `grep -rq :5000 ${STATE}/before-* && grep -rq :5000 ${STATE}/revisions/kept`,
    );
    assert.equal(await must(first, "curl -fsS http://192.168.33.19/"), "edge");
    await must(first, "curl -fsS http://192.168.33.19:81/");
  });

  test("a port that is edited and not yet loaded restarts neither server", async () => {
    const { first } = pair;
    const readPids = () => must(first, "pgrep -x 'nginx|haproxy' --oldest; cat /run/nginx.pid");
    const pids = await readPids();
    await must(first, "sed -i 's/81 default_server/82 default_server/' /etc/nginx/nginx.conf");
    await must(first, "sed -i 's/:80/:83/' /etc/haproxy/haproxy.cfg");
    // A new monitor runs at once.
    for (const id of ["webserver", "pages"]) {
      await must(first, `lbctl resource update ${id} op monitor interval=7s --wait`);
    }
    assert.deepEqual((await statusOf(first)).failures, []);
    assert.equal(await readPids(), pids);
  });
});
