/** Connections to a backend on loopback, as the real kernel and `ss` show them. */
import assert from "node:assert/strict";
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { createServer, type Server, type Socket } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { suite, teardown, test } from "mocha";
import { asObject, type ListedGroups } from "../../base/index.ts";
import type { ReportedBackend } from "../core/model/index.ts";
import { addAddresses, addTraffic } from "./backend-traffic.ts";

/** Has one idle connection: it has sent a request, and has read the answer. */
const WORKER = `
  const [host, port] = process.argv.slice(1);
  const socket = require("node:net").connect(port === "0" ? { path: host } : { host, port });
  socket.on("data", () => console.log("answered")).on("error", () => {}).write("request");
  process.stdin.on("data", () => socket.write("slow")).on("end", () => process.exit());
`;

suite("what still reaches a backend", function () {
  this.timeout(120_000);
  let server: Server;
  let worker: ChildProcess;
  let accepted: Socket;
  teardown(() => {
    worker.stdin?.end();
    server.close();
  });

  async function open(host: string, name = host) {
    server = createServer({ allowHalfOpen: true }, (socket) => {
      accepted = socket.on("error", () => {}).once("data", () => socket.write("answer"));
      socket.unref();
    });
    await once(
      server.listen(host.startsWith("/") ? { path: host } : { host, port: 0 }),
      "listening",
    );
    const port = Number(asObject(server.address())["port"] ?? 0);
    worker = spawn(process.execPath, ["-e", WORKER, host, String(port)]);
    await once(worker.stdout ?? assert.fail(), "data");
    return async (facts: Partial<ReportedBackend>, more: Partial<ListedGroups> = {}) => {
      const usual = { name: "shop/a", host: name, port, address: "", open: 0 };
      const members = [{ ...usual, mode: "maint", control: "orders", ...facts } as const];
      const groups = [{ name: "shop", paths: [], members }];
      const [group] = await addTraffic(
        await addAddresses(groups),
        { groups, ...more },
        new Set(["shop/a"]),
      );
      return group?.members[0] ?? assert.fail("it is not listed");
    };
  }
  const present: Partial<ListedGroups> = { isCounted: ({ pid }) => pid === worker.pid };

  const places = [
    ["127.0.0.1"],
    ["::1"],
    ["127.0.0.1", "localhost"],
    [join(tmpdir(), `lb-${process.pid}.sock`)],
  ];
  for (const [host = "", name] of places) {
    test(`at ${name ?? host}, only a present worker's connection can be idle`, async () => {
      const read = await open(host, name);
      const former = await read({});
      assert.deepEqual([former.open, former.heldBy?.[0]?.split(" ").at(-1)], [1, `${worker.pid}`]);
      assert.equal((await read({}, present)).open, 0);
      assert.equal((await read({ open: 5 }, present)).open, 1);
    });
  }

  test("one that the backend has closed is not open, whatever the server counts", async () => {
    const read = await open("127.0.0.1");
    await once(accepted.end(), "end");
    assert.equal((await read({ open: 5 }, present)).open, 0);
  });

  test("a request that awaits its answer is open, whatever the server counts", async () => {
    const read = await open("127.0.0.1");
    // The kernel orders the answer and the next request only if its clock has ticked between them.
    do {
      worker.stdin?.write("\n");
      await once(accepted, "data");
    } while ((await read({}, present)).open === 0);
  });

  test("with a route under another name, the server's count excuses nothing", async () => {
    const read = await open("127.0.0.1");
    const routes = [{ host: "localhost", port: 0, text: "a rule" }];
    const found = await read({}, { ...present, routes });
    assert.deepEqual([found.open, found.routes], [1, [{ text: "a rule", isToSamePort: true }]]);
  });
});
