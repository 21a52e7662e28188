import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type Server, type Socket } from "node:net";
import { suite, teardown, test } from "mocha";
import type { Probe } from "../../core/service-watch/index.ts";
import { BackendSample, makeSender, probePage } from "./send-probes.ts";
import { findProbeContext } from "./service-probes.ts";

type Target = Parameters<typeof probePage>[0];

const WAIT_MS = 60_000;
const servers: Server[] = [];
const sockets: Socket[] = [];

async function listen(answer: (socket: Socket, request: string) => void): Promise<Target> {
  const server = createServer((socket) => {
    sockets.push(socket.on("error", () => {}));
    socket.on("data", (request) => answer(socket, String(request)));
  });
  servers.push(server);
  await once(server.listen(0, "127.0.0.1"), "listening");
  const place = server.address();
  assert.ok(place !== null && typeof place === "object");
  return { ip: "127.0.0.1", port: place.port, speaks: "http", site: "www.test", path: "/app" };
}

async function closedTarget(): Promise<Target> {
  const target = await listen(() => {});
  await new Promise((resolve) => servers.pop()?.close(resolve));
  return target;
}

suite("probes of servers and backends", () => {
  teardown(() => {
    for (const socket of sockets.splice(0)) socket.destroy();
    for (const server of servers.splice(0)) server.close();
  });

  for (const [head, outcome] of [
    ["HTTP/1.1 200 OK", "ok"],
    ["HTTP/1.0 301 Moved", "ok"],
    ["HTTP/1.1 429 Slow down", "ok"],
    ["HTTP/1.1 501 No HEAD", "ok"],
    ["HTTP/1.1 404 Not Found", "notFound"],
    ["HTTP/1.1 103 Hints\r\n\r\nHTTP/1.1 503 Sorry", "serverError"],
  ]) {
    test(`${JSON.stringify(head)} is ${outcome}`, async () => {
      const target = await listen((socket) => socket.end(`${head}\r\n\r\n`));
      assert.equal((await probePage(target, WAIT_MS))?.outcome, outcome);
    });
  }

  test("a closed port, a cut connection and silence are told apart", async () => {
    const targets = [await closedTarget(), await listen((one) => one.end())];
    const replies = await Promise.all(targets.map((one) => probePage(one, WAIT_MS)));
    assert.deepEqual(replies, [{ outcome: "refused" }, { outcome: "cut" }]);
    const silent = await listen(() => {});
    let reply = null; // On a busy machine the time may be over before it has connected.
    while (reply?.outcome !== "stalled") reply = await probePage(silent, 50);
  });

  test("requests are HEAD, name the site and the watch, and fill a packet", async () => {
    let text = "";
    const target = await listen((socket, request) => {
      text += request;
      if (text.endsWith("\r\n\r\n")) socket.end("HTTP/1.1 200 OK\r\n\r\n");
    });
    await probePage(target, WAIT_MS);
    assert.match(text, /^HEAD \/app HTTP\/1\.1\r\nhost: www\.test\r\n/i);
    assert.deepEqual(text.match(/^user-agent: [^\r]*/gim), ["user-agent: lb-cluster-watch"]);
    assert.ok(text.length > 1500);
  });

  test("a GET ends at its limit of bytes and at a stream, and notices a cut body", async () => {
    const head = "HTTP/1.1 200 OK\r\nContent-Length: 9000000\r\n";
    const targets = [
      await listen((socket) => socket.write(`${head}\r\n${"x".repeat(300_000)}`)),
      await listen((socket) => socket.write(`${head}Content-Type: text/event-stream\r\n\r\n`)),
      await listen((socket) => socket.end(`${head}\r\n`)),
    ];
    const replies = await Promise.all(targets.map((one) => probePage(one, WAIT_MS, "GET")));
    assert.deepEqual(
      replies.map((one) => one?.outcome),
      ["ok", "ok", "cut"],
    );
  });

  test("a group of 1000 costs one connection while its usual member answers", async () => {
    const { ip: host, port } = await listen(() => {});
    const members = Array.from({ length: 1000 }, () => ({ host, port }));
    const accepted = once(servers[0] ?? assert.fail(), "connection");
    assert.deepEqual(await new BackendSample({ name: "app", members }).probe(), { outcome: "ok" });
    await accepted;
    assert.equal(sockets.length, 1);
  });

  test("a group is down only when all its members have been tried", async () => {
    const [open, closed] = [await listen(() => {}), await closedTarget()];
    const dead = Array.from({ length: 12 }, () => ({ host: closed.ip, port: closed.port }));
    for (const [members, expected] of [
      [
        [...dead, { host: open.ip, port: open.port }],
        ["slow", "ok"],
      ],
      [dead, ["slow", "refused"]],
    ] as const) {
      const sample = new BackendSample({ name: "app", members });
      assert.deepEqual(
        [(await sample.probe())?.outcome, (await sample.probe())?.outcome],
        expected,
      );
    }
  });
});

test("the peer is probed only at its own address in the network of the service", () => {
  const networks = [
    { nic: "eth1", has: (ip: string) => ip.startsWith("10.") },
    { nic: "eth0", has: (ip: string) => ip.startsWith("192.0.2.") },
  ];
  const addresses = [{ ip: "192.0.2.20", nic: "", holder: "here" }] as const;
  const service = { servers: [], addresses, paths: [], skipped: [], movesRoutes: false };
  const find = (peerAddresses: readonly string[]) =>
    findProbeContext({ ...service, peerAddresses }, [], () => networks).addresses[0];
  const found = { ...addresses[0], nic: "eth0", peerIp: "192.0.2.19" };
  assert.deepEqual(find(["10.0.0.2", "192.0.2.20", "192.0.2.19"]), found);
  assert.equal(find(["10.0.0.2"])?.peerIp, "");
});

test("routine probes of eight virtual IPs make the kernel ask for two", async () => {
  const forgotten: string[] = [];
  const unused = () => assert.fail("no probe has failed");
  const around = {
    ...{ countsSince: unused, isPeerFound: unused, isStrangerAsked: unused },
    ...{ findRecords: unused, noteConnection: unused, findServer: () => undefined },
    withTable: async () => null,
    forgetNeighbour: async (ip: string) => void forgotten.push(ip),
  };
  const send = (ip: string, isClose: boolean) => {
    const probe: Probe = {
      ...{ key: ip, lane: "syn", isMain: false, parts: null },
      subject: { kind: "wayIn", resource: "web", name: ip, port: 3306 },
      means: { kind: "way", ip, peerIp: "192.0.2.19", nic: "", speaks: "tcp", mustListen: true },
    };
    const order = {
      id: 1,
      probe,
      isClose,
      isLossSeen: false,
      wantsBody: false,
      wantsWaiting: false,
      isHandshake: false,
    };
    return makeSender(probe, around)(order);
  };
  const ips = Array.from({ length: 8 }, (_, at) => `192.0.2.${at + 1}`);
  await Promise.all([...ips.map((ip) => send(ip, false)), send("192.0.2.99", true)]);
  assert.deepEqual(forgotten, ["192.0.2.1", "192.0.2.2", "192.0.2.99"]);
});
