import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { connect, type Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { AcceptQueues } from "./accept-queues.ts";

/** Listens, and says where. */
const SERVER = `
  const { createServer } = require("node:net");
  const server = createServer((socket) => socket.on("error", () => {}).end("served"));
  server.listen(0, "::", () => console.log(server.address().port));`;

/** Long enough for several looks. */
const LOOKS_MS = 2500;

suite("connections that a server does not accept", function () {
  this.timeout(600_000);
  const children: ChildProcess[] = [];
  const clients: Socket[] = [];
  let queues: AcceptQueues;
  let told: (readonly [owner: string, forMs: number])[];
  let closed: string[];
  setup(() => {
    closed = [];
    told = [];
    queues = new AcceptQueues(
      (owner, forMs) => told.push([owner, forMs]),
      (owner) => closed.push(owner),
    );
  });
  teardown(() => {
    queues.close();
    for (const client of clients.splice(0)) client.destroy();
    for (const child of children.splice(0)) child.kill("SIGKILL");
  });

  const start = async (
    script: string,
  ): Promise<{ readonly pid: number; readonly port: number }> => {
    const child = spawn(process.execPath, ["-e", script], { stdio: ["ignore", "pipe", "inherit"] });
    children.push(child);
    const port = await new Promise<number>((resolve) => {
      child.stdout?.once("data", (data: Buffer) => resolve(Number(data.toString())));
    });
    assert.ok(child.pid !== undefined);
    return { pid: child.pid, port };
  };
  const ask = (port: number): void => {
    clients.push(connect(port, "127.0.0.1").on("error", () => {}));
  };
  const until = async (holds: () => boolean): Promise<void> => {
    while (!holds()) await sleep(10);
  };

  test("are told while they wait, with their time, and when they wait no more", async () => {
    const { pid, port } = await start(SERVER);
    queues.watch("web", [pid]);
    process.kill(pid, "SIGSTOP");
    ask(port);
    await until(() => told.length >= 2);
    const times = told.map(([, forMs]) => forMs);
    assert.ok(
      times.every((forMs, at) => forMs > (times[at - 1] ?? 0)),
      times.join(),
    );
    process.kill(pid, "SIGCONT");
    await until(() => told.at(-1)?.[1] === 0);
    assert.deepEqual([...new Set(told.map(([owner]) => owner))], ["web"]);
  });

  test("a server that closes its ports and stays is told", async () => {
    const stays = 'process.on("SIGWINCH", () => server.close()); setInterval(() => {}, 60_000);';
    const { pid, port } = await start(`${SERVER}${stays}`);
    queues.watch("web", [pid]);
    process.kill(pid, "SIGSTOP");
    ask(port);
    await until(() => told.length > 0);
    assert.equal(closed.length, 0);
    process.kill(pid, "SIGCONT");
    process.kill(pid, "SIGWINCH");
    await until(() => closed.length > 0);
    assert.deepEqual(closed, ["web"]);
  });

  test("are told of a server that has thousands of files open", async () => {
    // By their names, the 5,000 files from 10000 on come before the socket that listens.
    const open = 'for (let i = 0; i < 15_000; i++) require("node:fs").openSync("/dev/null");';
    const { pid, port } = await start(`${SERVER}
      server.prependListener("listening", () => { ${open} });`);
    queues.watch("web", [pid]);
    process.kill(pid, "SIGSTOP");
    ask(port);
    await until(() => told.length > 0);
    assert.equal(told[0]?.[0], "web");
  }).timeout(60_000);

  test("are told of the first client after a time without any", async () => {
    const { pid, port } = await start(SERVER);
    queues.watch("web", [pid]);
    await sleep(LOOKS_MS);
    process.kill(pid, "SIGSTOP");
    ask(port);
    await until(() => told.length >= 2);
    assert.ok(told.every(([owner, forMs]) => owner === "web" && forMs > 0));
  });

  test("are not told while a queue that is never empty turns over quickly", async () => {
    // Node.js accepts one connection in each turn of its loop. This server is its own client, and
    // fills its queue to 40 whenever 10 are left.
    const { pid } = await start(`${SERVER}
      let queued = 0;
      const fill = () => {
        for (; queued < 40; queued++) {
          const client = require("node:net").connect(server.address().port, "127.0.0.1");
          client.on("error", () => {}).resume();
        }
      };
      server.on("listening", fill).on("connection", () => --queued <= 10 && fill());`);
    // On a busy machine the server may really stall, so this waits for a time in which it does not.
    queues.watch("web", [pid]);
    const isTold = async (): Promise<boolean> => {
      await sleep(LOOKS_MS);
      return told.splice(0).some(([, forMs]) => forMs > 0);
    };
    for (let tries = 0; await isTold(); tries++) assert.ok(tries < 40, "it is always called slow");
    process.kill(pid, "SIGSTOP");
    await until(() => told.some(([, forMs]) => forMs > 0));
  });

  test("are not told of another server", async () => {
    const [web, other] = [await start(SERVER), await start(SERVER)];
    queues.watch("web", [web.pid]);
    process.kill(other.pid, "SIGSTOP");
    ask(other.port);
    await sleep(LOOKS_MS);
    assert.deepEqual(told, []);
  });

  test("end with the watch", async () => {
    const { pid, port } = await start(SERVER);
    queues.watch("web", [pid]);
    process.kill(pid, "SIGSTOP");
    ask(port);
    await until(() => told.length > 0);
    queues.watch("web", []);
    const [last, count] = [told.at(-1), told.length];
    assert.deepEqual(last, ["web", 0]);
    await sleep(LOOKS_MS);
    assert.equal(told.length, count);
  });
});
