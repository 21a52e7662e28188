// Real processes, real sockets, real addresses; needs root. Times have room for a busy machine.

import assert from "node:assert/strict";
import { spawn } from "node:child_process";
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { buildSync } from "esbuild";
import { setup, suite, suiteSetup, suiteTeardown, teardown, test } from "mocha";
import {
  FACTS,
  hasAddress,
  ip,
  LabHeartbeat,
  makeNamespaces,
  NAMESPACES,
  pairConfig,
  pause,
  removeNamespaces,
  waitUntil,
} from "../../../test/support/agent/heartbeat-pair.ts";
import type { ClusterConfig, HeartbeatReport, LeaseRequest } from "../../core/model/index.ts";
import { startHeartbeat } from "./index.ts";

const AUTHKEY = "ab".repeat(32);
const UNICAST = { family: "ipv4", linkCount: 1, transport: "udpu", tokenTimeoutMs: 500 } as const;
const LEASE: LeaseRequest = {
  ip: "203.0.113.9",
  prefixLength: 32,
  nic: "e0",
  broadcast: null,
  label: "e0:vip",
};

suite("lb-heartbeat, two real processes", function () {
  this.timeout(600_000);
  this.slow(10_000);
  const folder = mkdtempSync(join(tmpdir(), "lb-heartbeat-"));
  const scriptPath = join(folder, "lb-heartbeat.cjs");
  let nodes: LabHeartbeat[] = [];

  suiteSetup(() => {
    buildSync({
      entryPoints: ["agent/heartbeat.ts"],
      outfile: scriptPath,
      bundle: true,
      platform: "node",
      target: "node20",
      format: "cjs",
    });
  });
  suiteTeardown(() => rmSync(folder, { recursive: true }));
  setup(makeNamespaces);
  teardown(async () => {
    await Promise.all(nodes.map((node) => node.kill()));
    nodes = [];
    removeNamespaces();
  });

  function startNode(index: number, config: ClusterConfig, more: object = {}): LabHeartbeat {
    const node = new LabHeartbeat(index, scriptPath);
    nodes.push(node);
    const common = {
      authkeyHex: AUTHKEY,
      otherAuthkeyHex: null,
      ringSeqFloor: 0,
      isSupervised: false,
      facts: { ...FACTS, stance: "idle" } as const,
    };
    const localNode = `n${index + 1}`;
    node.send({ kind: "configure", config, localNode, ...common, ...more });
    return node;
  }

  async function startPair(config: ClusterConfig, more: object = {}) {
    const [a, b] = [startNode(0, config, more), startNode(1, config, more)];
    await Promise.all([a.waitFor(isRing("joined")), b.waitFor(isRing("joined"))]);
    return { a, b };
  }

  async function holdLease(node: LabHeartbeat, request: LeaseRequest): Promise<void> {
    await waitUntil(() => node.ring !== null);
    node.askLease(request);
    const { report } = await node.waitFor(({ kind }) => kind === "leaseHeld");
    assert.deepEqual(report, { kind: "leaseHeld", requestId: 1, problem: null });
  }

  for (const family of ["ipv4", "ipv6"] as const) {
    for (const transport of ["udpu", "udp"] as const) {
      test(`${family} ${transport}: two links, one ring, and a killed peer is missed`, async () => {
        const config = pairConfig({ family, linkCount: 2, transport, tokenTimeoutMs: 500 });
        const { a, b } = await startPair(config);
        await pause(1000);
        const links = a.seen.filter(({ report }) => report.kind === "linkChanged");
        assert.equal(links.length, 2);
        assert.deepEqual(rings(a), rings(b));
        assert.equal(a.seen.filter(({ report }) => isRing()(report)).length, 2);
        const killedAt = performance.now();
        b.child.kill("SIGKILL");
        const lost = await a.waitFor(isRing("tokenLost"));
        const tookMs = lost.atMs - killedAt;
        assert.ok(tookMs > 250, `taken for dead after ${tookMs} ms`);
      });
    }
  }

  test("a node that loses its agent says so at once, without its address", async () => {
    const { a, b } = await startPair(pairConfig(UNICAST));
    await holdLease(b, LEASE);
    assert.ok(hasAddress(1, "e0", LEASE.ip));
    b.child.stdin?.end();
    const { report } = await a.waitFor(isRing("peerUnwell"));
    assert.equal(report.kind === "ringChanged" && report.hasPeerReleased, true);
    assert.ok(!hasAddress(1, "e0", LEASE.ip));
    await b.ended;
  });

  test("a supervised node whose agent is gone is unwell, and its lease runs out", async () => {
    const { a, b } = await startPair(pairConfig(UNICAST), { isSupervised: true });
    await holdLease(b, LEASE);
    await pause(350); // Old, and not yet renewed.
    const cutAt = performance.now();
    b.child.stdin?.end();
    const { report } = await a.waitFor(isRing("peerUnwell"));
    assert.equal(report.kind === "ringChanged" && report.hasPeerReleased, false);
    await b.ended;
    // Without that renewal it goes after 650 ms. A test that is held up only sees it later.
    const stayedMs = (await waitUntil(() => !hasAddress(1, "e0", LEASE.ip))) - cutAt;
    assert.ok(stayedMs > 800, `renewed when the agent had gone, and stayed for ${stayedMs} ms`);
  });

  /** A lone process with an address and an ownership record, whose agent is being restarted. */
  async function startOrphan(ports: readonly number[] = []) {
    const more = { isSupervised: true, runFolder: mkdtempSync(join(folder, "run-")) };
    const node = startNode(1, pairConfig(UNICAST), more);
    await holdLease(node, LEASE);
    node.send({ kind: "keepOnTerms", terms: { mayKeep: true, unconfirmed: [] } });
    node.send({ kind: "serverPorts", ports });
    node.send({ kind: "leaveHolding", holdForSec: 3 });
    await node.waitFor(({ kind }) => kind === "staying");
    node.child.stdin?.end();
    return { node, more };
  }

  test("without an agent: the next process replaces it, and adopts its address", async () => {
    const { node, more } = await startOrphan();
    const next = startNode(1, pairConfig(UNICAST), more);
    await node.ended;
    await next.waitFor((report) => report.kind === "ping" && report.ping === 5);
    assert.ok(hasAddress(1, "e0", LEASE.ip));
  });

  test("without an agent: it keeps an address with closed ports, and tells the peer", async () => {
    await startOrphan([80]);
    const peer = startNode(0, pairConfig(UNICAST));
    await peer.waitFor((one) => one.kind === "peerFacts" && one.facts.signal === "serverDown");
    assert.ok(hasAddress(1, "e0", LEASE.ip));
  });

  for (const lease of [
    LEASE,
    { ...LEASE, ip: "fd00:7::9", prefixLength: 64, broadcast: null, label: null },
  ]) {
    test(`without agents: it puts ${lease.ip} back once no other host has it`, async () => {
      const runFolder = mkdtempSync(join(folder, "run-"));
      const record = join(runFolder, "ownership.json");
      const a = startNode(0, pairConfig(UNICAST), { runFolder: mkdtempSync(join(folder, "run-")) });
      const b = startNode(1, pairConfig(UNICAST), { runFolder });
      const change = (index: number, ...words: string[]) =>
        ip("-n", NAMESPACES[index] ?? "", "addr", ...words, "dev", "e0");
      const cidr = `${lease.ip}/${lease.prefixLength}`;
      for (const index of [0, 1]) change(index, "replace", `fd00:7::${index + 1}/64`, "nodad");
      await b.waitFor(isRing("joined"));
      await holdLease(b, lease);
      const terms = { mayKeep: true, unconfirmed: [], restorable: [lease.ip] } as const;
      for (const node of [a, b]) {
        node.send({ kind: "keepOnTerms", terms });
        node.child.stdin?.end();
      }
      await b.waitFor((one) => one.kind === "decided" && one.action === "keep");
      // A copy that no guard knows of: only ARP or NDP can find it.
      change(0, "add", cidr, ...(lease === LEASE ? [] : ["nodad"]));
      change(1, "del", cidr);
      await waitUntil(() => readFileSync(record, "utf8").includes("another host has it"));
      change(0, "del", cidr);
      await b.waitFor((one) => one.kind === "decided" && one.action === "restore");
      await waitUntil(() => hasAddress(1, "e0", lease.ip));
    });
  }

  test("SIGTERM is a goodbye", async () => {
    const { a, b } = await startPair(pairConfig(UNICAST));
    await holdLease(b, LEASE);
    b.child.kill("SIGTERM");
    await a.waitFor(isRing("goodbye"));
    assert.ok(!hasAddress(1, "e0", LEASE.ip));
    await b.ended;
  });

  test("a lease lives as long as it is renewed, and not after SIGKILL", async () => {
    const b = startNode(1, pairConfig(UNICAST));
    await holdLease(b, LEASE);
    for (let i = 0; i < 150; i++) {
      assert.ok(hasAddress(1, "e0", LEASE.ip), `there at ${i * 20} ms`);
      await pause(20);
    }
    assert.match(
      ip("-n", NAMESPACES[1] ?? "", "addr", "show", "dev", "e0"),
      /e0:vip\s+valid_lft 1s/,
    );
    b.child.kill("SIGKILL");
    await waitUntil(() => !hasAddress(1, "e0", LEASE.ip));
  });

  /** False: the lease ran out before the `ip` that got the signal was replaced. */
  async function outlivesIp(signal: "SIGKILL" | "SIGSTOP"): Promise<boolean> {
    const b = startNode(1, pairConfig(UNICAST));
    await holdLease(b, LEASE);
    const { pid } = b.child;
    const listAll = () => readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8").split(" ");
    // The shell that runs nft is a child too, and stays.
    const isShell = (child: string) =>
      child !== "" && readFileSync(`/proc/${child}/cmdline`, "utf8").includes("lb-notices");
    const others = ["", ...listAll().filter(isShell)];
    const children = () => {
      const ips = listAll().filter((child) => !others.includes(child));
      return ips.join(" ");
    };
    const before = children();
    process.kill(Number(before), signal);
    let isHeld = true;
    for (let i = 0; i < 100 && isHeld; i++) {
      isHeld = hasAddress(1, "e0", LEASE.ip);
      await pause(20);
    }
    await waitUntil(() => /^\d+$/.test(children()) && children() !== before);
    const isLost = b.seen.some(({ report }) => report.kind === "leaseLost");
    b.child.kill("SIGKILL");
    await b.ended;
    await waitUntil(() => !hasAddress(1, "e0", LEASE.ip));
    return isHeld && !isLost;
  }

  for (const signal of ["SIGKILL", "SIGSTOP"] as const) {
    test(`an ip that gets ${signal} is replaced before the lease runs out`, async () => {
      // A busy machine may hold both up for longer than a lease lasts, but not each time.
      let rounds = 1;
      while (!(await outlivesIp(signal))) assert.ok(++rounds <= 10, "too late in ten rounds");
    });
  }

  test("after a pause an expired lease is given up, and the ring left", async () => {
    const { a, b } = await startPair(pairConfig(UNICAST));
    await holdLease(b, LEASE);
    b.child.kill("SIGSTOP");
    await a.waitFor(isRing("tokenLost"));
    await waitUntil(() => !hasAddress(1, "e0", LEASE.ip));
    b.forget();
    a.forget();
    b.child.kill("SIGCONT");
    await b.waitFor(({ kind }) => kind === "paused");
    await b.waitFor(isRing("peerTimedOut"));
    const { report } = await b.waitFor(({ kind }) => kind === "leaseLost");
    assert.match(report.kind === "leaseLost" ? report.reason : "", /^not renewed for \d+ ms$/);
    await b.waitFor(isRing("joined"));
    await a.waitFor(isRing("joined"));
    await pause(300);
    assert.ok(!hasAddress(1, "e0", LEASE.ip));
  });

  test("an address that nobody manages stays, whoever is killed", async () => {
    const b = startNode(1, pairConfig(UNICAST));
    await holdLease(b, LEASE);
    const lifetime = () => ip("-n", NAMESPACES[1] ?? "", "addr", "show", "to", LEASE.ip);
    b.send({ kind: "keepAddresses", ips: [LEASE.ip] });
    await waitUntil(() => /valid_lft forever/.test(lifetime()));
    b.send({ kind: "keepAddresses", ips: [] });
    await waitUntil(() => /valid_lft 1sec/.test(lifetime()));
    b.send({ kind: "keepAddresses", ips: [LEASE.ip] });
    await waitUntil(() => /valid_lft forever/.test(lifetime()));
    b.child.stdin?.end();
    await b.ended;
    assert.ok(hasAddress(1, "e0", LEASE.ip));
  });

  test("an agent that hangs costs the node address and ring until it answers", async () => {
    const { a, b } = await startPair(pairConfig(UNICAST));
    await holdLease(b, LEASE);
    a.forget();
    b.forget();
    b.answersPings = false;
    const { report } = await a.waitFor(isRing("peerUnwell"));
    assert.equal(report.kind === "ringChanged" && report.hasPeerReleased, true);
    assert.ok(!hasAddress(1, "e0", LEASE.ip));
    await b.waitFor(({ kind }) => kind === "leaseLost");
    b.answersPings = true;
    const pings = b.seen.flatMap(({ report }) => (report.kind === "ping" ? [report.ping] : []));
    b.send({ kind: "alive", ping: pings.at(-1) ?? 0 });
    await b.waitFor(isRing("joined"));
    await a.waitFor(isRing("joined"));
  });

  test("an agent that hangs is noticed although tokens come rarely", async () => {
    const { a, b } = await startPair(pairConfig({ ...UNICAST, tokenTimeoutMs: 2600 }));
    await pause(3 * 2600 + 500); // Until the pair is calm.
    b.answersPings = false;
    const hungAt = performance.now();
    const { atMs } = await a.waitFor(isRing("peerUnwell"));
    assert.ok(atMs - hungAt > 4200, `after ${atMs - hungAt} ms`);
  });

  test("a released lease is gone when that is reported; IPv6 too", async () => {
    const b = startNode(1, pairConfig(UNICAST));
    const request = { ...LEASE, ip: "fd00:1::0009", prefixLength: 64, label: null };
    await holdLease(b, request);
    assert.ok(hasAddress(1, "e0", "fd00:1::9"));
    b.send({ kind: "releaseLease", requestId: 2, ip: request.ip, nic: "e0" });
    const { report } = await b.waitFor(({ kind }) => kind === "leaseReleased");
    assert.deepEqual(report, { kind: "leaseReleased", requestId: 2, problem: null });
    assert.ok(!hasAddress(1, "e0", "fd00:1::9"));
  });

  test("a lease on a missing interface is refused with the kernel's words", async () => {
    const b = startNode(1, pairConfig(UNICAST));
    await b.waitFor(isRing());
    b.askLease({ ...LEASE, nic: "nope", label: null }, 7);
    const { report } = await b.waitFor(({ kind }) => kind === "leaseHeld");
    const problem = `${LEASE.ip} on nope: Cannot find device "nope"`;
    assert.deepEqual(report, { kind: "leaseHeld", requestId: 7, problem });
  });

  test("tokens under another key or cluster name are counted and change nothing", async () => {
    const config = pairConfig(UNICAST);
    const a = startNode(0, config);
    const b = startNode(1, config, { authkeyHex: "cd".repeat(32) });
    const counted = await a.waitFor((r) => r.kind === "counters" && r.counters.wrongKey > 5);
    assert.equal(counted.report.kind === "counters" && counted.report.counters.accepted, 0);
    await b.kill();
    startNode(1, { ...config, clusterName: "other" });
    await a.waitFor((r) => r.kind === "counters" && r.counters.foreignCluster > 5);
    assert.deepEqual(rings(a), []);
  });

  test("a port in use is one fatal line", async () => {
    startNode(0, pairConfig(UNICAST));
    await nodes[0]?.waitFor(({ kind }) => kind === "ready");
    await pause(100);
    const second = startNode(0, pairConfig(UNICAST));
    const { report } = await second.waitFor(({ kind }) => kind === "fatal");
    const text = "port 5405 on 192.0.2.1: in use by another program; expected it to be free";
    assert.deepEqual(report, { kind: "fatal", text });
    await second.ended;
    assert.equal(second.child.exitCode, 1);
  });

  test("multicast links that went down and up again carry tokens again", async () => {
    const config = pairConfig({ ...UNICAST, transport: "udp" });
    const { a, b } = await startPair(config);
    ip("-n", NAMESPACES[0] ?? "", "link", "set", "e0", "down");
    await a.waitFor(isRing("tokenLost"));
    await b.waitFor(isRing("tokenLost"));
    a.forget();
    ip("-n", NAMESPACES[0] ?? "", "link", "set", "e0", "up");
    await a.waitFor(isRing("joined"));
  });

  test("packets that one side cannot send make the link dead for both", async () => {
    const { a, b } = await startPair(pairConfig({ ...UNICAST, linkCount: 2 }));
    const rules = "add table ip t; add chain ip t o { type filter hook output priority 0; };";
    const drop = "add rule ip t o ip daddr 198.51.100.2 udp dport 5405 drop";
    ip("netns", "exec", NAMESPACES[0] ?? "", "nft", `${rules} ${drop}`);
    const isDown = (r: HeartbeatReport) => r.kind === "linkChanged" && r.link === 1 && !r.isUp;
    await Promise.all([a.waitFor(isDown), b.waitFor(isDown)]);
    assert.equal(a.seen.filter(({ report }) => isRing()(report)).length, 2);
  });

  test("a busy host keeps its ring at the shortest token timeout", async () => {
    const { a, b } = await startPair(pairConfig({ ...UNICAST, tokenTimeoutMs: 200 }));
    a.forget();
    b.forget();
    const loops = Array.from({ length: 4 }, () => spawn("sh", ["-c", "while :; do :; done"]));
    await pause(4000);
    for (const loop of loops) loop.kill("SIGKILL");
    assert.deepEqual(
      [a, b].flatMap(({ seen }) => seen.filter(({ report }) => isRing()(report))),
      [],
    );
  });

  test("an address that comes later is waited for", async () => {
    ip("-n", NAMESPACES[1] ?? "", "addr", "del", "192.0.2.2/24", "dev", "e0");
    const b = startNode(1, pairConfig(UNICAST));
    await b.waitFor(({ kind }) => kind === "warning");
    const a = startNode(0, pairConfig(UNICAST));
    ip("-n", NAMESPACES[1] ?? "", "addr", "add", "192.0.2.2/24", "dev", "e0");
    await a.waitFor(isRing("joined"));
    ip("-n", NAMESPACES[1] ?? "", "addr", "del", "192.0.2.2/24", "dev", "e0");
    await a.waitFor(isRing("tokenLost"));
    a.forget();
    ip("-n", NAMESPACES[1] ?? "", "addr", "add", "192.0.2.2/24", "dev", "e0");
    await a.waitFor(isRing("joined"));
  });

  test("the agent's client answers pings, holds and releases, and hears of a death", async () => {
    const reports: HeartbeatReport[] = [];
    const heartbeat = startHeartbeat({
      scriptPath,
      launcher: ["ip", "netns", "exec", NAMESPACES[0] ?? ""],
      onReport: (report) => reports.push(report),
    });
    const config = pairConfig({ ...UNICAST, tokenTimeoutMs: 200 });
    const common = {
      authkeyHex: AUTHKEY,
      otherAuthkeyHex: null,
      ringSeqFloor: 41,
      isSupervised: false,
      facts: FACTS,
    };
    heartbeat.send({ kind: "configure", config, localNode: "n1", ...common });
    assert.match((await heartbeat.holdLease(LEASE))?.problem ?? "", /asked for without a ring/);
    await waitUntil(() => reports.some(isRing()));
    assert.equal(await heartbeat.holdLease(LEASE), null);
    await pause(2600); // Longer than the watch over the agent.
    assert.ok(hasAddress(0, "e0", LEASE.ip));
    assert.equal(await heartbeat.releaseLease(LEASE.ip, LEASE.nic), null);
    const [first] = reports.filter(isRing());
    assert.equal(first?.kind === "ringChanged" && first.ring.seq, 42);
    process.kill(heartbeat.pid ?? 0, "SIGKILL");
    assert.match((await heartbeat.holdLease(LEASE))?.problem ?? "", /has ended/);
    assert.deepEqual(reports.at(-1), {
      kind: "fatal",
      text: "heartbeat process: ended with SIGKILL",
    });
  });

  test("an agent that is too busy to read a ping keeps its address while it works", async () => {
    const reports: HeartbeatReport[] = [];
    let pings = 0;
    const heartbeat = startHeartbeat({
      scriptPath,
      launcher: ["ip", "netns", "exec", NAMESPACES[0] ?? ""],
      onReport: (report) => reports.push(report),
      isWell: () => ++pings > 0,
    });
    const keys = { authkeyHex: AUTHKEY, otherAuthkeyHex: null };
    const common = { ...keys, ringSeqFloor: 0, isSupervised: false, facts: FACTS };
    heartbeat.send({ kind: "configure", config: pairConfig(UNICAST), localNode: "n1", ...common });
    await waitUntil(() => reports.some(isRing()));
    assert.equal(await heartbeat.holdLease(LEASE), null);
    const losesItInWorkOf = async (ms: number): Promise<boolean> => {
      const before = pings;
      await waitUntil(() => pings > before);
      for (const endsAt = performance.now() + ms; performance.now() < endsAt; )
        heartbeat.noteWork();
      return !hasAddress(0, "e0", LEASE.ip);
    };
    try {
      assert.equal(await losesItInWorkOf(4000), false);
      assert.equal(await losesItInWorkOf(10_000), true);
    } finally {
      await heartbeat.leave();
    }
  });

  test("one that hangs is killed: its ports are free for the next one", async () => {
    const reports: HeartbeatReport[] = [];
    const start = (silenceMaxMs: number) => {
      const heartbeat = startHeartbeat({
        scriptPath,
        launcher: ["ip", "netns", "exec", NAMESPACES[0] ?? ""],
        onReport: (report) => reports.push(report),
        silenceMaxMs,
      });
      const config = pairConfig({ ...UNICAST, tokenTimeoutMs: 200 });
      const keys = { authkeyHex: AUTHKEY, otherAuthkeyHex: null };
      const common = { ...keys, ringSeqFloor: 0, isSupervised: false, facts: FACTS };
      heartbeat.send({ kind: "configure", config, localNode: "n1", ...common });
      return heartbeat;
    };
    const first = start(1500);
    await waitUntil(() => reports.some(isRing()));
    await pause(2000); // It speaks often enough.
    assert.ok(!reports.some(({ kind }) => kind === "fatal"));
    process.kill(first.pid ?? 0, "SIGSTOP");
    await waitUntil(() => reports.some(({ kind }) => kind === "fatal"));
    assert.deepEqual(reports.at(-1), {
      kind: "fatal",
      text: "heartbeat process: ended with SIGKILL: killed: it was silent",
    });
    reports.length = 0;
    const second = start(1500);
    await waitUntil(() => reports.some(isRing()));
    await second.leave();
  });
});

function isRing(reason?: string): (report: HeartbeatReport) => boolean {
  return (report) =>
    report.kind === "ringChanged" && (reason === undefined || report.reason === reason);
}

function rings(node: LabHeartbeat): readonly unknown[] {
  return node.seen.flatMap(({ report }) =>
    report.kind === "ringChanged" && report.members.length === 2 ? [report.ring] : [],
  );
}
