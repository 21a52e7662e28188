/**
 * What monitoring is told in outages and in planned work: `npm run test:long -- alarms`. Delays are
 * printed, not asserted, so that the run holds on a busy machine. RECORD=1 renews the metrics in
 * test/lab/examples/recorded/.
 */
import assert from "node:assert/strict";
import { mkdirSync, writeFileSync } from "node:fs";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { type Host, killGroup, VIRTUAL_IP, warmCommands } from "../../lab/index.ts";
import {
  HOOK,
  MAIL_SERVER,
  openReceivers,
  type Receivers,
} from "../../lab/pair/alert-receivers.ts";
import { judgeRatingOfEachTest } from "../../lab/pair/judged-ratings.ts";
import {
  formPair,
  holds,
  must,
  openPair,
  type Pair,
  run,
  untilQuiet,
  untilTrue,
} from "../../lab/pair/pair.ts";
import { GATEWAY } from "../../lab/pair/watched-site.ts";
import { collectRequests } from "../../lab/watch/requests.ts";
import type { Request } from "../../support/rating/judge-rating.ts";
import { type DrawnSite, renderServer } from "../sites/draw-site.ts";
import { CLIENTS, renderTraffic } from "../sites/site-traffic.ts";

const SITE: DrawnSite = {
  ...{ server: "nginx", log: "usual", backends: "answer", firewall: "open" },
  ...{ perSecond: 5, keepAlive: false, odd: "none" },
};
const RECORDED = "test/lab/examples/recorded";
const CONFIGURATION = "/etc/nginx/nginx.conf";
const [TYPO, CORRECTION] = [`echo 'oops;' >>${CONFIGURATION}`, `sed -i /oops/d ${CONFIGURATION}`];
const CHECK = "lbctl mon -s --critical";
/** Longer than any message is held back, so that one too many would arrive. */
const SILENCE_MS = 20_000;

const firewall = (hook: string, rule: string): string =>
  `nft 'add table inet site; add chain inet site c { type filter hook ${hook} priority 0; }
  add rule inet site c ${rule}'`;

/** Each with what both hosts run to cause it, and to end it. */
const OUTAGES = [
  ["servers-stopped", `${TYPO}; kill $(cat /run/nginx.pid)`, CORRECTION],
  [
    "backends-dead",
    firewall("output", "tcp dport { 8080, 8081 } reject"),
    "nft delete table inet site",
  ],
  ["firewall", firewall("input", "tcp dport 80 drop"), "nft delete table inet site"],
  [
    "address-nowhere",
    "lbctl resource ban virtual_ip $(hostname)",
    "lbctl resource clear virtual_ip",
  ],
] as const;

suite("alarms", function () {
  this.timeout(900_000);
  let pair: Pair;
  let receivers: Receivers;
  let endTraffic = (): void => {};
  let requests: readonly Request[] = [];
  const onBoth = async (script: string): Promise<void> => {
    for (const host of pair.lab.hosts.toReversed()) await must(host, script);
  };
  const titles = (): readonly string[] => receivers.posts().map(({ title }) => String(title));
  const countMails = (): number => receivers.mails().match(/^Subject: /gm)?.length ?? 0;
  const untilCheck = (status: number, hosts: readonly Host[] = pair.lab.hosts) =>
    Promise.all(
      hosts.map((host) =>
        untilTrue(`${CHECK} on ${host.name} exits with ${status}`, async () => {
          return (await run(host, CHECK)).status === status;
        }),
      ),
    );

  async function record(name: string, hosts: readonly Host[] = pair.lab.hosts): Promise<void> {
    if (process.env["RECORD"] !== "1") return;
    mkdirSync(RECORDED, { recursive: true });
    for (const host of hosts) {
      const lines = (await run(host, "lbctl metrics")).stdout.split("\n");
      const kept = lines.filter((line) => !/^#|^lb_cluster_findings.* 0$/.test(line));
      writeFileSync(
        `${RECORDED}/${name}${hosts.length > 1 ? `.${host.name}` : ""}.prom`,
        kept.join("\n"),
      );
    }
  }

  /** Does the work while both hosts are checked without a pause; returns the new messages. */
  async function assertNeverCritical(work: () => Promise<unknown>): Promise<readonly string[]> {
    const before = titles().length;
    let isOver = false;
    const critical: string[] = [];
    const checks = pair.lab.hosts.map(async (host) => {
      while (!isOver) {
        const { status, stdout } = await run(host, CHECK).catch(() => ({ status: 3, stdout: "" }));
        if (status === 2) critical.push(`${host.name}: ${stdout}`);
        await sleep(300);
      }
    });
    try {
      await work();
      await untilCheck(0);
    } finally {
      isOver = true;
      await Promise.all(checks);
    }
    assert.deepEqual(critical, []);
    await sleep(SILENCE_MS);
    return titles().slice(before);
  }

  suiteSetup(async () => {
    pair = await openPair({
      clientAddresses: [`${GATEWAY}/24`, ...CLIENTS.map((ip) => `${ip}/32`)],
    });
    receivers = await openReceivers(pair.lab);
    const child = pair.lab.client.spawn("node", ["-e", renderTraffic(SITE)]);
    endTraffic = () => killGroup(child);
    requests = collectRequests(createInterface({ input: child.stdout ?? assert.fail() }));
    await onBoth(`ip route replace default via ${GATEWAY}; ${renderServer(SITE)}`);
    await formPair(pair, "ip1 ip2 --profile vm");
    const commands = [
      ...warmCommands("nginx").map((line) => line.replace("/nginx_status", ":8009/nginx_status")),
      "lbctl property set service-watch=move auto-recovery=true",
      "lbctl resource defaults update resource-stickiness=100",
    ];
    await must(pair.first, commands.join(" && "));
    await untilCheck(0);
    child.stdin?.write("\n");
    await must(
      pair.first,
      `set -e; lbctl alert create id=hook path=webhook; lbctl alert recipient add hook value=${HOOK}
      lbctl alert create id=mail path=mail options server=${MAIL_SERVER}
      lbctl alert recipient add mail value=ops@example.com`,
    );
    await record("healthy");
  });

  judgeRatingOfEachTest(
    () => pair,
    () => requests,
  );
  suiteTeardown(async () => {
    endTraffic();
    receivers?.close();
    await pair?.lab.close();
  });

  const PLANNED: Readonly<Record<string, () => Promise<unknown>>> = {
    "a drill": async () => {
      const passive = (await holds(pair.first)) ? pair.second : pair.first;
      for (const scenario of ["switchover", "server-killed"]) {
        const line = `lbctl drill run ${scenario} --url http://${VIRTUAL_IP}/api/a --yes`;
        // A busy machine may miss the promised time.
        await must(passive, `${line} || [ $? = 4 ]`);
        await untilCheck(0);
      }
    },
    "a deployment": () =>
      must(pair.first, `echo '# new' >>${CONFIGURATION}; lbctl resource deploy webserver --yes`),
    "a witness is added and removed": async () => {
      await must(pair.first, `lbctl quorum device add model gateway host=${GATEWAY} --all`);
      await must(pair.first, "lbctl quorum device remove --all");
    },
    "a disabled service": async () => {
      for (const id of ["virtual_ip", "webserver-clone"]) {
        await must(pair.first, `lbctl resource disable ${id} --wait`);
        await sleep(5000);
        await record("disabled");
        await must(pair.first, `lbctl resource enable ${id} --wait`);
      }
    },
  };
  for (const [name, work] of Object.entries(PLANNED)) {
    test(`${name}: never critical, and no message`, async () => {
      assert.deepEqual(await assertNeverCritical(work), []);
    });
  }

  test("patch day: never critical, and no message about clients", async () => {
    const messages = await assertNeverCritical(async () => {
      for (const host of pair.lab.hosts.toReversed()) {
        await must(host, `lbctl node standby ${host.name} --wait && lbctl cluster stop`);
        if (host === pair.second) await record("ip2-away");
        await must(host, "lbctl cluster start");
        await untilQuiet(pair);
        await must(host, `lbctl node unstandby ${host.name} --wait`);
        await untilCheck(0);
      }
    });
    console.log(messages.map((title) => `      ${title}`).join("\n"));
    assert.deepEqual(
      messages.filter((title) => /clients/.test(title)),
      [],
    );
  });

  test("a broken standby, and ten lesser messages: never critical", async () => {
    const standby = (await holds(pair.first)) ? pair.second : pair.first;
    await assertNeverCritical(async () => {
      await must(standby, `${TYPO}; lbctl resource check; true`);
      await untilCheck(1);
      await record("standby-broken");
      for (let round = 0; round < 5; round++) {
        for (const edit of [TYPO, CORRECTION]) await onBoth(`${edit}; lbctl resource check; true`);
      }
    });
  });

  for (const [name, fault, cure] of OUTAGES) {
    test(`${name}: critical, with one message at the start and one at the end`, async () => {
      const [before, mailsBefore] = [titles().length, countMails()];
      await onBoth(fault);
      const beganMs = performance.now();
      const timed = (what: string) => () =>
        console.log(`      ${what} after ${((performance.now() - beganMs) / 1000).toFixed(1)} s`);
      await Promise.all([
        untilCheck(2).then(timed("exit status 2 on both hosts")),
        untilTrue("a mail", () => countMails() > mailsBefore).then(timed("mail")),
      ]);
      for (const host of pair.lab.hosts) {
        assert.match(await must(host, "lbctl status"), /^CLIENTS ARE NOT SERVED/);
        assert.match(await must(host, "lbctl metrics"), /^lb_cluster_clients_unserved 1$/m);
        assert.equal((await run(host, "lbctl mon -s")).status, 1);
      }
      if (process.env["SHOW"] === "1") console.log(await must(pair.first, "lbctl status"));
      await record(name);
      await onBoth(cure);
      await untilTrue("the end is told", () => /served again/.test(titles().at(-1) ?? ""), 300_000);
      await untilCheck(0);
      await sleep(SILENCE_MS);
      const messages = titles().slice(before);
      console.log(messages.map((title) => `      ${title}`).join("\n"));
      assert.deepEqual(
        messages.map((title) => /: clients are (not served|served again)/.exec(title)?.[1]),
        ["not served", "served again"],
      );
      assert.equal(countMails() - mailsBefore, 2);
    });
  }

  test("a crash gets one message, and a host that starts alone claims no outage", async () => {
    const active = (await holds(pair.first)) ? pair.first : pair.second;
    const [other, before] = [pair.lab.peerOf(active), titles().length];
    await active.crash();
    await untilTrue("a message", () => titles().length > before);
    assert.match(titles().at(-1) ?? "", /clients were without/);
    await untilCheck(1, [other]);
    await record("survivor", [other]);
    await must(other, "lbctl cluster stop --force && lbctl cluster start");
    assert.notEqual((await run(other, CHECK)).status, 2);
    await record("alone", [other]);
  });
});
