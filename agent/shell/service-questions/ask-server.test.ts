import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer, type Server, type Socket } from "node:net";
import { suite, teardown, test } from "mocha";
import { MemberSample } from "./ask-members.ts";
import { ServerLine, type Target } from "./ask-server.ts";
import { afterWait } from "./question.ts";

const REQUEST = { path: "/app", waitMs: 60_000 };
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
  return { ip: "127.0.0.1", port: place.port, speaks: "http", site: "www.test" };
}

async function closedTarget(): Promise<Target> {
  const target = await listen(() => {});
  await new Promise((resolve) => servers.pop()?.close(resolve));
  return target;
}

suite("questions to servers and members", () => {
  teardown(() => {
    for (const socket of sockets.splice(0)) socket.destroy();
    for (const server of servers.splice(0)) server.close();
  });

  for (const [head, outcome] of [
    ["HTTP/1.1 200 OK", "ok"],
    ["HTTP/1.0 301 Moved", "ok"],
    ["HTTP/1.1 429 Slow down", "ok"],
    ["HTTP/1.1 501 No HEAD", "ok"],
    ["SSH-2.0", "ok"],
    ["HTTP/1.1 404 Not Found", "notFound"],
    ["HTTP/1.1 103 Hints\r\n\r\nHTTP/1.1 503 Sorry", "serverError"],
  ]) {
    test(`${JSON.stringify(head)} is ${outcome}`, async () => {
      const target = await listen((socket) => socket.end(`${head}\r\n\r\n`));
      assert.equal((await new ServerLine(target).ask(REQUEST))?.outcome, outcome);
    });
  }

  test("a closed port, a cut connection and silence are told apart", async () => {
    const targets = [await closedTarget(), await listen((one) => one.end())];
    const replies = await Promise.all(targets.map((one) => new ServerLine(one).ask(REQUEST)));
    assert.deepEqual(replies, [{ outcome: "refused" }, { outcome: "cut" }]);
    const silent = new ServerLine(await listen(() => {}));
    let reply = null; // Null: this process stood still meanwhile.
    while (reply === null) reply = await silent.ask({ ...REQUEST, waitMs: 20 });
    assert.equal(reply.outcome, "stalled");
  });

  test("requests are HEAD, name the site and the watch, and share a kept connection", async () => {
    const requests: string[] = [];
    const target = await listen((socket, request) => {
      requests.push(request);
      socket.write("HTTP/1.1 200 OK\r\n\r\n");
    });
    const closed = new Promise<void>((resolve) => {
      const line = new ServerLine(target, resolve);
      const ask = () => line.ask({ ...REQUEST, isKept: true });
      void ask()
        .then(ask)
        .then(() => sockets[0]?.end());
    });
    await closed;
    const request = "HEAD /app HTTP/1.1\r\nHost: www.test\r\nUser-Agent: lb-cluster-watch\r\n\r\n";
    assert.deepEqual([requests, sockets.length], [[request, request], 1]);
  });

  test("a wait that this process slept through proves nothing", async () => {
    const wasAwake = new Promise((resolve) => afterWait(1, resolve));
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 300);
    assert.equal(await wasAwake, false);
  });

  test("a group of 1000 costs one connection while its usual member answers", async () => {
    const { ip: host, port } = await listen(() => {});
    const members = Array.from({ length: 1000 }, () => ({ host, port }));
    const accepted = once(servers[0] ?? assert.fail(), "connection");
    assert.deepEqual(await new MemberSample({ name: "app", members }).ask(), { outcome: "ok" });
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
      const sample = new MemberSample({ name: "app", members });
      assert.deepEqual([(await sample.ask())?.outcome, (await sample.ask())?.outcome], expected);
    }
  });
});
