import assert from "node:assert/strict";
import { syncBuiltinESMExports } from "node:module";
import os from "node:os";
import { suite, test } from "mocha";
import type { ServedListener } from "../../../resource-agents/contract.ts";
import type { WatchedService } from "../../core/model/index.ts";
import { Gateway, parseDefaultRoute } from "./ask-gateway.ts";
import { judgeClients, noteCounts, type Surroundings, unseen } from "./ask-peer.ts";
import { countKey, parseCounts } from "./count-requests.ts";
import { findPeerAddress, listQuestions, SUBJECTS_MAX } from "./list-questions.ts";

const SERVICE: WatchedService = {
  servers: [{ resource: "web", runsHere: true, runsThere: true }],
  addresses: [{ ip: "192.0.2.20", nic: "", holder: "here" }],
  peerAddresses: [],
  paths: [],
};
const unused = () => assert.fail("listing asks nothing");
const AROUND: Surroundings = {
  gateways: { 4: new Gateway(4, ""), 6: new Gateway(6, "") },
  ...{ readCounts: unused, forgetNeighbour: unused, isPeerFound: unused },
  ...{ askSoon: unused, noteLoss: unused, isLossSeen: unused, isStrangerAsked: unused },
};

function listPages(listeners: readonly Partial<ServedListener>[], service = SERVICE) {
  const whole = listeners.map((one): ServedListener => {
    return { host: "*", port: 80, speaks: "http", pages: [], ...one };
  });
  const server = { resource: "web", pid: null, listeners: whole, groups: [] };
  return listQuestions(service, [server], AROUND).filter(({ subject }) => subject.kind === "page");
}

suite("the questions of a node", () => {
  test("only listeners that clients of the service reach are asked", () => {
    const hosts = ["*", "0.0.0.0", "::", "127.0.0.1", "192.0.2.20", "192.0.2.18"];
    assert.deepEqual(
      listPages(hosts.map((host, port) => ({ host, port }))).map(({ subject }) => subject.port),
      [0, 1, 4],
    );
  });

  test("paths that are set replace those of the files", () => {
    const listener = { pages: [{ site: "www.test", path: "/app" }] };
    const names = [[], ["/health"]].map(
      (paths) => listPages([listener], { ...SERVICE, paths })[0]?.subject.name,
    );
    assert.deepEqual(names, ["http://www.test/app", "http://www.test/health"]);
  });

  test("more listeners do not make more questions a second, and have a limit", () => {
    const ofPorts = (length: number) => listPages(Array.from({ length }, (_, port) => ({ port })));
    const rate = (length: number): number =>
      ofPorts(length).reduce((sum, { calmMs }) => sum + 1000 / (calmMs ?? 1), 0);
    assert.ok(rate(100) <= rate(6));
    assert.equal(ofPorts(100)[0]?.subject.port, 80);
    assert.equal(ofPorts(1000).length, SUBJECTS_MAX);
  });

  test("the peer is not looked up for each port of a large range", () => {
    let reads = 0;
    const listeners = Array.from({ length: 5000 }, (_, port): ServedListener => {
      return { host: "*", port, speaks: "tcp", pages: [] };
    });
    const peerAddresses = new Proxy([], { get: (all, name) => ++reads && Reflect.get(all, name) });
    const server = { resource: "web", pid: null, listeners, groups: [] };
    listQuestions({ ...SERVICE, peerAddresses }, [server], AROUND);
    assert.ok(reads < listeners.length, `${reads}`);
  });

  test("pages are asked although the host cannot list its interfaces", () => {
    const { networkInterfaces } = os;
    os.networkInterfaces = () => {
      throw Object.assign(new Error("too many open files"), { code: "ERR_SYSTEM_ERROR" });
    };
    syncBuiltinESMExports();
    try {
      assert.equal(listPages([{}]).length, 1);
    } finally {
      os.networkInterfaces = networkInterfaces;
      syncBuiltinESMExports();
    }
  });

  test("the peer is asked only at its own address in the network of the service", () => {
    const networks = [
      { nic: "eth1", has: (ip: string) => ip.startsWith("10.") },
      { nic: "eth0", has: (ip: string) => ip.startsWith("192.0.2.") },
    ];
    const find = (peerAddresses: readonly string[]) =>
      findPeerAddress("192.0.2.20", { service: { ...SERVICE, peerAddresses }, networks });
    assert.deepEqual(find(["10.0.0.2", "192.0.2.20", "192.0.2.19"]), {
      ip: "192.0.2.19",
      nic: "eth0",
    });
    assert.equal(find(["10.0.0.2"]), null);
  });
});

suite("the kernel's tables", () => {
  test("the default route with the lowest metric counts, unless it rejects", () => {
    const four = [
      "Iface Destination Gateway Flags RefCnt Use Metric Mask",
      "eth1 00000000 0100000A 0003 0 0 200 00000000",
      "eth0 00000000 0121A8C0 0003 0 0 100 00000000",
      "eth0 0021A8C0 00000000 0001 0 0 0 00FFFFFF",
    ];
    assert.deepEqual(parseDefaultRoute(four.join("\n"), 4), { ip: "192.168.33.1", nic: "eth0" });
    const any = `${"0".repeat(32)} 00 ${"0".repeat(32)} 00`;
    const rejecting = `${any} ${"0".repeat(32)} ffffffff 00000001 00000000 00200200 lo`;
    const six = `${any} fe80${"0".repeat(27)}1 00000400 00000001 00000000 00000003 eth0`;
    assert.deepEqual(parseDefaultRoute(`${rejecting}\n${six}`, 6), { ip: "fe80::1", nic: "eth0" });
    assert.equal(parseDefaultRoute(rejecting, 6), null);
  });

  test("counts are read by address and port", () => {
    const listing = `set arrived_ip6 {\n type ipv6_addr . inet_service\n elements = {
      fd33::20 . 80 counter packets 7 bytes 560, fd33::20 . 443 counter packets 1 bytes 80 }\n}`;
    assert.equal(parseCounts(listing).get(countKey("arrived", "fd33::20", 80)), 7);
  });

  // Requests and answers so far, at readings half a second apart.
  for (const [arrived, answered, outcome] of [
    [[3, 6, 9, 12], [0, 0, 0, 0], "dropped"],
    [[300, 600, 900, 1200], [1, 1, 2, 2], "ok"],
    [[1, 2, 2, 3], [0, 0, 0, 0], "quiet"],
    [[50, 50, 50, 50], [0, 0, 0, 0], "quiet"],
  ] as const) {
    test(`${arrived} requests with ${answered} answers: ${outcome}`, () => {
      const seen = arrived.reduce(
        (known, count, at) =>
          noteCounts(known, { arrived: count, answered: answered[at] ?? 0, atMs: 500 * at }),
        unseen(),
      );
      assert.equal(judgeClients(seen).outcome, outcome);
    });
  }
});
