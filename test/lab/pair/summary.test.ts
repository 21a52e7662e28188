/** `lbctl timeline --summary` of a bad hour, in short, beside the log of a client. */
import assert from "node:assert/strict";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import type { ShownSummary } from "../../../ctl/render/history/render-summary.ts";
import { type Host, monotonicMs, pause, warmCommands } from "../index.ts";
import {
  formPair,
  holds,
  must,
  openPair,
  type Pair,
  startBoth,
  until,
  untilQuiet,
  untilStatus,
} from "./pair.ts";
import { CLIENT_ADDRESSES, GATEWAY, isReady, openSite, type Site } from "./watched-site.ts";

const PROXY = `sed -i 's|access_log off|access_log /var/log/httpd/nginx_access.log|; \
s|index index.html;|location / { proxy_pass http://${GATEWAY}:8080; }|' /etc/nginx/nginx.conf`;
const REJECT =
  "add table inet dead; add chain inet dead input { type filter hook input priority 0; }; " +
  "add rule inet dead input tcp dport 8080 reject with tcp reset";
/** The length of each fault that ends by the test's own hand. */
const FAULT_MS = 10_000;
/** The client waits 2 s, and TCP repeats a request after a second: the last ones succeed. */
const BRIDGED_MS = 2000;

suite("pair: the summary of a period", function () {
  this.timeout(400_000);
  let pair: Pair;
  let site: Site;
  let since = "";

  suiteSetup(async () => {
    pair = await openPair({ clientAddresses: CLIENT_ADDRESSES });
    site = await openSite(pair);
    for (const host of pair.lab.hosts)
      await must(host, `ip route replace default via ${GATEWAY}\n${PROXY}`);
    await formPair(pair, "ip1 ip2 --profile vm");
    for (const line of warmCommands("nginx").slice(2)) await must(pair.first, line);
    await untilQuiet(pair);
    await untilStatus(pair.first, "a ready standby", isReady);
    await untilStatus(pair.first, "served clients", ({ clients }) => (clients?.good ?? 0) > 30);
    since = new Date().toISOString();
  });
  suiteTeardown(async () => {
    site?.close();
    await pair?.lab.close();
  });

  async function findActive(): Promise<Host> {
    return (await holds(pair.first)) ? pair.first : pair.second;
  }

  async function summaryOn(host: Host, end = new Date().toISOString()): Promise<ShownSummary> {
    const period = `--since ${since} --until ${end}`;
    return JSON.parse(await must(host, `lbctl timeline --summary ${period} --output-format json`));
  }

  /** Causes an outage, and compares its entry with the time in which requests failed. */
  async function recorded(cause: RegExp, act: () => Promise<unknown>) {
    const [fromAt, fromWallMs] = [monotonicMs(), Date.now()];
    await act();
    await site.untilMore("200", 30);
    const failed = site.requests.flatMap(({ at, ok }) => (!ok && at >= fromAt ? at : []));
    const missedMs = Math.max(...failed) - Math.min(...failed);
    const outage = await until(`an outage by ${cause}`, async () => {
      const { outages } = await summaryOn(pair.first);
      const value = outages.find(
        (one) => (one.untilWallMs ?? 0) > fromWallMs && cause.test(one.cause),
      );
      return value ? { value, why: "" } : { why: JSON.stringify(outages) };
    });
    const { outageMs, unsureMs } = outage;
    const figures = `${JSON.stringify(outage)}; the client missed ${missedMs} ms`;
    assert.ok(outageMs >= 0.9 * missedMs, figures);
    assert.ok(outageMs - unsureMs <= 1.1 * missedMs + BRIDGED_MS, figures);
    return outage;
  }

  test("a pause in maintenance mode is an outage, and the last interruption", async () => {
    const active = await findActive();
    await must(active, "lbctl property set maintenance-mode=true --wait");
    const { untilWallMs } = await recorded(/ was paused for /, async () => {
      const resume = await active.pause();
      await pause(FAULT_MS);
      await resume();
    });
    await untilQuiet(pair);
    await untilStatus(pair.first, "that interruption", ({ lastInterruption: last }) => {
      return last?.untilWallMs === untilWallMs;
    });
    await must(active, "lbctl property set maintenance-mode=false --wait");
  });

  test("dead backends are one, with the errors that the client got", async () => {
    const before = site.count("502");
    const { failedRequests } = await recorded(/^no backend of /, async () => {
      await pair.lab.client.run("nft", [REJECT]);
      await pause(FAULT_MS);
      await untilStatus(pair.first, "an outage", ({ clients }) => clients?.level === "failing");
      await pair.lab.client.run("nft", ["delete table inet dead"]);
    });
    const errors = site.count("502") - before;
    assert.ok(
      Math.abs((failedRequests ?? 0) - errors) <= errors / 10,
      `${failedRequests} ${errors}`,
    );
  });

  test("a stop by command is a planned one", async () => {
    const { isPlanned } = await recorded(/typed "lbctl resource disable/, async () => {
      await must(pair.first, "lbctl resource disable virtual_ip --wait");
      await pause(FAULT_MS / 2);
      await must(pair.first, "lbctl resource enable virtual_ip --wait");
    });
    assert.ok(isPlanned);
  });

  test("a crash is one, and a host without its journal tells the same again", async () => {
    await untilStatus(pair.first, "a ready standby", isReady);
    const active = await findActive();
    await recorded(/crashed or lost power/, async () => {
      await active.crash();
      await site.untilMore("0", 1);
      await site.untilMore("200", 1);
      await active.boot();
      await must(active, `ip route replace default via ${GATEWAY}`);
      await must(active, "rm -r /var/lib/lb-cluster/journal");
      await startBoth(pair);
    });
    const end = new Date().toISOString();
    const whole = await until("both hosts agree", async () => {
      const [value, other] = await Promise.all(pair.lab.hosts.map((one) => summaryOn(one, end)));
      const why = JSON.stringify([value, other]);
      return value && JSON.stringify(value) === JSON.stringify(other) ? { value, why } : { why };
    });
    assert.deepEqual([whole.unknownMs, whole.withoutStandbyMs > FAULT_MS], [0, true]);
    const { outageCount } = whole;
    const counter = new RegExp(`^lb_cluster_outages_total ${outageCount}$`, "m");
    assert.match(await must(active, "lbctl metrics"), counter);
  });
});
