import assert from "node:assert/strict";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { type Host, VIRTUAL_IP } from "../index.ts";
import { Watch } from "../watch/index.ts";
import { findOutages } from "../watch/outage.ts";
import {
  holds,
  must,
  openPair,
  PATIENCE_MS,
  type Pair,
  pidsOf,
  setUp,
  untilRuns,
  untilStatus,
  untilTrue,
} from "./pair.ts";

const FILE = "/tmp/keepalived.conf";

function configOf(state: string, priority: number): string {
  return `vrrp_script runs {
  script "/usr/bin/pgrep -x haproxy"
}
vrrp_instance web {
  state ${state}
  interface eth0
  virtual_router_id 51
  priority ${priority}
  advert_int 1
  virtual_ipaddress {
    ${VIRTUAL_IP}/24
  }
  track_script {
    runs
  }
}
`;
}

/** As `systemctl stop` does it; the hosts of the lab have no systemd. */
async function stopKeepalived(host: Host): Promise<void> {
  await must(host, "kill $(cat /run/keepalived.pid)");
  await untilTrue("keepalived has ended", () => pidsOf(host, "keepalived").length === 0);
}

suite("pair: taken over from keepalived, as docs/migrate/from-keepalived.md says", function () {
  this.timeout(300_000);
  let pair: Pair;
  let watch: Watch;

  suiteSetup(async () => {
    pair = await openPair();
    for (const host of pair.lab.hosts) {
      const text = host === pair.first ? configOf("MASTER", 150) : configOf("BACKUP", 100);
      await must(host, `cat >${FILE}`, text);
      await must(host, "haproxy -W -D -f /etc/haproxy/haproxy.cfg -p /run/haproxy.pid");
      await must(host, `keepalived --vrrp -f ${FILE}`);
    }
    await untilTrue("keepalived has put the address on ip1", () => holds(pair.first));
    watch = new Watch(pair.lab, { address: VIRTUAL_IP });
  });

  suiteTeardown(async () => {
    await watch?.close();
    await pair?.lab.close();
  });

  test("the address and both servers stay; then the cluster can move it", async () => {
    const { first, second, lab } = pair;
    const servers = () => lab.hosts.flatMap((host) => pidsOf(host, "haproxy"));
    const before = servers();
    assert.ok(await watch.untilHealthy({ forMs: 500, limitMs: PATIENCE_MS }));
    const sinceAt = watch.probes.at(-1)?.endAt ?? 0;

    await setUp(pair);
    await stopKeepalived(second);
    await must(first, "lbctl cluster start");
    await must(first, `lbctl cluster import ${FILE} --wait`);
    await stopKeepalived(first);
    await must(second, "lbctl cluster start");
    await must(first, "lbctl resource cleanup");

    await untilStatus(first, "both servers are known", ({ resources, pending }) => {
      return pending.length === 0 && resources.some(({ nodes }) => nodes.includes("ip2"));
    });
    assert.ok(await watch.untilHealthy({ forMs: 1000, limitMs: PATIENCE_MS }));
    const missedMs = findOutages(watch.probes, sinceAt).map(
      ({ lastGoodAt, recoveredAt = Number.NaN }) => Math.round(recoveredAt - lastGoodAt),
    );
    console.log(`      outages of the client, in ms: [${missedMs.join(", ")}]`);
    const kept = servers().filter((pid) => before.includes(pid));
    assert.deepEqual(kept, before);
    assert.ok(watch.owners.every(({ owners }) => !owners.includes("ip2")));
    await untilStatus(first, "no failure is left", ({ failcounts }) => failcounts.length === 0);

    await must(first, "lbctl node standby ip1");
    await untilRuns(second, "web", "ip2");
    assert.ok(await watch.untilHealthy({ forMs: 500, limitMs: PATIENCE_MS }));
  });
});
