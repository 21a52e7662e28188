// The early takeover of the profile `guest`, with the real kernel.
import assert from "node:assert/strict";
import { setup, suite, suiteSetup, suiteTeardown, test } from "mocha";
import { type Host, VIRTUAL_IP } from "../index.ts";
import { type LongSite, openLongSite } from "./long-site.ts";
import { agentPid, holds, must, run, until, untilStatus, untilTrue } from "./pair.ts";

const GATEWAY = "192.168.33.1";
/** A host that routes would send forwarded packets back while it has not parked the address. */
const NETWORK = `ip route replace default via ${GATEWAY}; echo 1 >/proc/sys/net/ipv4/ip_forward`;

suite("pair: an early takeover", function () {
  this.timeout(300_000);
  let site: LongSite;
  let old: Host;
  let next: Host;

  suiteSetup(async () => {
    site = await openLongSite("nginx", VIRTUAL_IP, "ip1 ip2 --profile guest");
    for (const host of site.lab.hosts) await must(host, NETWORK);
    await run(site.first, "lbctl resource check");
  });

  suiteTeardown(() => site?.close());

  setup(async () => {
    old = (await holds(site.first, VIRTUAL_IP)) ? site.first : site.second;
    next = site.lab.peerOf(old);
    for (const host of [old, next]) {
      await untilStatus(host, "nothing is in the way", (one) => one.earlyTakeover?.obstacle === "");
    }
    assert.match(await must(old, "lbctl status --full"), /\* early takeover after 1480 ms/);
  });

  const untilTakenOver = () =>
    untilStatus(next, "it has taken over", ({ resources }) =>
      resources.some(({ id, nodes }) => id === "virtual_ip" && nodes.includes(next.name)),
    );

  test("a paused host drains all of its connections, and the address stays away", async () => {
    const { download, upload, webSockets, tcp } = await site.failuresDuring(async () => {
      const resume = await old.pause();
      await untilTakenOver().finally(resume);
      await untilStatus(next, "only the lasting connections drain", ({ findings }) =>
        findings.some(({ text }) => text.startsWith(`${old.name} is draining: 103 `)),
      );
      const told = new RegExp(
        `${old.name} was paused for \\S+ s; its \\d+ open connections were kept`,
      );
      for (const line of ["lbctl status", "lbctl explain --last-failover"]) {
        await until(`${line} tells the pause`, async () => {
          const { stdout } = await run(next, line);
          return told.test(stdout) ? { value: true, why: "" } : { why: stdout };
        });
      }
    });
    assert.deepEqual([...download, ...upload, ...webSockets, ...tcp], []);
    assert.deepEqual([await holds(old, VIRTUAL_IP), await holds(next, VIRTUAL_IP)], [false, true]);
  });

  test("without an agent, the kernel ends the forwarding and resets the connections", async () => {
    const { upload } = await site.failuresDuring(async () => {
      const pid = agentPid(next);
      await old.pause();
      await untilTakenOver();
      process.kill(pid, "SIGSTOP");
      const expired = "nft list ruleset netdev | grep -A6 'set awaited'";
      await untilTrue(
        "it has expired",
        async () => !(await run(next, expired)).stdout.includes("eth0"),
      );
    });
    assert.ok(upload.length > 0 && !upload.includes("hangs"), `${upload}`);
  });
});

for (const [family, address] of [
  ["ip", VIRTUAL_IP],
  ["ip6", "fd33::20"],
] as const) {
  suite(`pair: ${address} behind a filter against spoofing`, function () {
    this.timeout(300_000);
    let site: LongSite;

    suiteSetup(async () => {
      site = await openLongSite("nginx", address, "ip1 ip2 --profile guest");
      for (const host of site.lab.hosts) await must(host, NETWORK);
    });

    suiteTeardown(() => site?.close());

    test("a trial finds the filter before any move, and its removal too", async () => {
      const owner = (await holds(site.first, address)) ? site.first : site.second;
      const standby = site.lab.peerOf(owner);
      const untilObstacle = async (obstacle: string) => {
        await run(owner, "lbctl resource check");
        for (const host of [owner, standby]) {
          await untilStatus(
            host,
            `"${obstacle}"`,
            (one) => one.earlyTakeover?.obstacle === obstacle,
          );
        }
      };
      await untilObstacle("");
      // Stands in for a switch port that passes only the addresses of its host.
      const listed = await must(standby, `ip -o -${family === "ip" ? 4 : 6} address show dev eth0`);
      const own = [address, ...[...listed.matchAll(/inet6? ([^/]+)/g)].map(([, ip]) => ip)];
      const filter = `table netdev port { chain out {
        type filter hook egress device eth0 priority 0;
        ${family} saddr != { ${own} } drop; }; }`;
      await must(standby, `nft '${filter}'`);
      await untilObstacle("filtered");
      await must(standby, "nft delete table netdev port");
      await untilObstacle("");
      for (const host of site.lab.hosts) {
        assert.doesNotMatch(await must(host, "nft list tables"), /lb_cluster_trial/);
      }
    });
  });
}
