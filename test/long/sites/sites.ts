/**
 * The service watch on real servers: `npm run test:long -- sites`. SITES=FIRST-LAST chooses the
 * seeds. Times and loads are printed, not asserted, so that the run holds on a busy machine.
 */
import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { suite, suiteSetup, suiteTeardown, teardown, test } from "mocha";
import { type Host, killGroup, warmCommands } from "../../lab/index.ts";
import { judgeRatingOfEachTest } from "../../lab/pair/judged-ratings.ts";
import {
  formPair,
  holds,
  must,
  openPair,
  type Pair,
  run,
  untilQuiet,
  untilStatus,
  untilTrue,
} from "../../lab/pair/pair.ts";
import { GATEWAY, isReady } from "../../lab/pair/watched-site.ts";
import { collectRequests } from "../../lab/watch/requests.ts";
import type { Request } from "../../support/rating/judge-rating.ts";
import { type DrawnSite, drawSite, ODD_CLIENT, renderFirewall, renderServer } from "./draw-site.ts";
import { CLIENTS, renderTraffic } from "./site-traffic.ts";

const [FIRST = 1, LAST = FIRST] = (process.env["SITES"] ?? "1-30").split("-").map(Number);
const PLAIN: DrawnSite = {
  ...{ server: "nginx", log: "usual", backends: "answer", firewall: "open" },
  ...{ perSecond: 10, keepAlive: false, odd: "none" },
};
const cutOff = (verdict: string): string => `nft 'add table inet site
  add chain inet site output { type filter hook output priority 0; }
  add rule inet site output tcp dport { 8080, 8081 } ${verdict}'`;

/** The indented block of a page that has these words. */
function recipeOf(page: string, words: string): string {
  const blocks = readFileSync(`docs/recipes/${page}.md`, "utf8").split("\n\n");
  return blocks.find((one) => one.startsWith("    ") && one.includes(words)) ?? assert.fail(words);
}

suite("sites under the service watch", function () {
  this.timeout(600_000);
  let pair: Pair;
  let endTraffic = (): void => {};
  let requests: readonly Request[] = [];
  const onBoth = (script: string) => Promise.all(pair.lab.hosts.map((host) => must(host, script)));
  const listAlarms = (host: Host): readonly string[] =>
    (host.readFile("/var/log/lb-cluster/agent.log") ?? "")
      .split("\n")
      .filter((line) => /serviceLeaves|clientsUnserved/.test(line));

  async function open(site: DrawnSite, nic = "eth0") {
    const child = pair.lab.client.spawn("node", ["-e", renderTraffic(site)]);
    endTraffic = () => killGroup(child);
    const lines: string[] = [];
    const output = createInterface({ input: child.stdout ?? assert.fail() });
    requests = collectRequests(output.on("line", (one) => lines.push(one)));
    const count = (wanted: string): number => lines.filter((line) => line === wanted).length;
    await onBoth(renderServer(site));
    const commands = warmCommands(site.server)
      .slice(2)
      .join(" && ")
      .replace("eth0", nic)
      .replace("/nginx_status", ":8009/nginx_status");
    await must(pair.first, `${commands} && lbctl property set service-watch=move`);
    await untilQuiet(pair);
    await untilStatus(pair.first, "a ready standby", isReady);
    const active = (await holds(pair.first)) ? pair.first : pair.second;
    const before = pair.lab.hosts.flatMap(listAlarms);
    const serve = (seconds: number): Promise<void> => {
      const wanted = count("good") + count("bad") + seconds * site.perSecond;
      return untilTrue("requests", () => count("good") + count("bad") >= wanted);
    };
    const assertCalm = async (): Promise<void> => {
      assert.deepEqual(pair.lab.hosts.flatMap(listAlarms), before);
      assert.ok(await holds(active));
    };
    const assertMoves = async (fault: string): Promise<void> => {
      await must(active, fault);
      const beganMs = performance.now();
      await untilTrue("the address moves", () => holds(pair.lab.peerOf(active)));
      console.log(`      moved after ${Math.round(performance.now() - beganMs)} ms`);
      const wanted = count("good") + 5;
      await untilTrue("clients are served again", () => count("good") >= wanted);
    };
    child.stdin?.write("\n");
    await serve(5);
    return { active, count, serve, assertCalm, assertMoves };
  }

  suiteSetup(async () => {
    const clientAddresses = [`${GATEWAY}/24`, ...[...CLIENTS, ODD_CLIENT].map((ip) => `${ip}/32`)];
    pair = await openPair({ clientAddresses });
    await onBoth(`ip route replace default via ${GATEWAY}`);
    await formPair(pair, "ip1 ip2 --profile vm");
  });

  judgeRatingOfEachTest(
    () => pair,
    () => requests,
  );
  teardown(async () => {
    endTraffic();
    for (const host of pair.lab.hosts) {
      await run(
        host,
        `nft delete table inet site; kill -CONT $(cat /run/frozen); umount -l /run/spool
        rm -f /run/frozen /var/www/closed`,
      );
    }
    await must(
      pair.first,
      `lbctl property set service-watch=off
      lbctl resource delete virtual_ip; lbctl resource delete webserver --wait`,
    );
  });

  suiteTeardown(() => pair?.lab.close());

  for (let seed = FIRST; seed <= LAST; seed++) {
    const site = drawSite(seed);
    test(`seed ${seed}: ${Object.values(site).join(" ")}`, async () => {
      // A stateful firewall would cut the connections that are open when it is loaded.
      if (site.firewall === "strict") await onBoth(renderFirewall(site));
      const { active, count, serve, assertCalm, assertMoves } = await open(site);
      if (site.firewall === "ban") await must(active, renderFirewall(site));
      await serve(15);
      await assertCalm();
      // No ordinary client of these sites fails without the watch.
      assert.equal(count("bad"), 0);
      await assertMoves(cutOff(seed % 3 === 0 ? "drop" : "reject with tcp reset"));
    });
  }

  test("fault: a full spool", async () => {
    await onBoth("mkdir -p /run/spool; mount -t tmpfs -o size=1m spool /run/spool");
    const { assertMoves } = await open({ ...PLAIN, bytes: 64_000 });
    // An upload that is under way frees its room afterwards.
    await assertMoves("for n in 1 2 3; do cat /dev/zero >>/run/spool/fill; sleep 0.03; done");
  });

  test("fault: a frozen worker", async () => {
    const { assertMoves } = await open(PLAIN);
    await assertMoves("pgrep -n nginx >/run/frozen; kill -STOP $(cat /run/frozen)");
  });

  test("fault: a lost document root", async () => {
    await onBoth("mkdir -p /run/site/shop; echo hello >/run/site/shop/index.html");
    const more = "location /shop/ { root /run/site; }";
    await (await open({ ...PLAIN, more, path: "/shop/" })).assertMoves("rm -r /run/site/shop");
  });

  for (const [server, words] of [
    ["nginx", "add_header"],
    ["apache", "RewriteRule"],
    ["haproxy", "http-request"],
  ] as const) {
    test(`recipe: maintenance of ${server} on the active host is reported, and stays`, async () => {
      const recipe = recipeOf("maintenance-page", words);
      const site = { ...PLAIN, server, more: server === "haproxy" ? "" : recipe };
      const { active, serve, assertCalm } = await open(site);
      const reload = `${renderServer({ ...site, more: recipe })}\nkill -USR2 $(pgrep -o haproxy)`;
      await must(active, server === "haproxy" ? reload : "touch /var/www/closed");
      await untilStatus(active, "maintenance", ({ clients }) => clients?.level === "maintenance");
      await must(active, cutOff("reject with tcp reset"));
      await serve(12);
      await assertCalm();
    });
  }

  test("calm: a minute of long URLs", async () => {
    const { active, count, serve, assertCalm } = await open({ ...PLAIN, log: "json", odd: "long" });
    const ticks = "awk '{ print $14 + $15 }' /proc/$(cat /run/lb-cluster/agent.pid)/stat";
    const before = Number(await must(active, ticks));
    await serve(60);
    console.log(
      `      agent: ${((Number(await must(active, ticks)) - before) / 60).toFixed(1)} % of a core`,
    );
    await assertCalm();
    assert.equal(count("bad"), 0);
  });

  test("calm: a minute without a log", async () => {
    const { count, serve, assertCalm } = await open({ ...PLAIN, log: "none" });
    const before = count("probe");
    await serve(60);
    console.log(`      ${(count("probe") - before) * 1440} requests a day at the backends`);
    await assertCalm();
  });

  test("recipe: the standby sends nothing from a fixed MAC address", async () => {
    await onBoth(recipeOf("fixed-mac", "type macvlan"));
    const { active, count, serve, assertCalm, assertMoves } = await open(PLAIN, "vmac");
    const standby = pair.lab.peerOf(active);
    const sent = () => must(standby, "cat /sys/class/net/vmac/statistics/tx_packets");
    const before = await sent();
    await run(standby, "lbctl doctor");
    await serve(35);
    assert.deepEqual([await sent(), count("bad")], [before, 0]);
    await assertCalm();
    await assertMoves(cutOff("reject with tcp reset"));
  });
});
