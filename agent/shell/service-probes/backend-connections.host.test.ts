import assert from "node:assert/strict";
import { once } from "node:events";
import { connect, createServer, type Socket } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { suite, teardown, test } from "mocha";
import { TROUBLE } from "../../core/service-watch/index.ts";
import { isAwaited } from "./backend-connections.ts";

suite("the connections to backends, in a real kernel", () => {
  const opened: { close?: () => unknown; destroy?: () => unknown }[] = [];
  teardown(() => {
    for (const one of opened.splice(0)) (one.destroy ?? one.close)?.call(one);
  });

  /** A backend that answers "quick" and nothing else, and clients that send these requests. */
  async function openGroup(host: string, count: number, requests: readonly string[]) {
    const server = createServer((socket) => {
      opened.push(socket);
      socket.on("data", (text) => String(text) === "quick" && socket.write("answer"));
    });
    opened.push(server.listen(0, host));
    await once(server, "listening");
    const address = server.address();
    const port = typeof address === "object" && address !== null ? address.port : assert.fail();
    const talk = async (socket: Socket): Promise<void> => {
      opened.push(socket);
      await once(socket, "connect");
      for (const request of requests) {
        socket.write(request);
        if (request === "quick") await once(socket, "data");
        // The kernel's clock has to tick between an answer and the next request.
        await sleep(30);
      }
    };
    await Promise.all(Array.from({ length: count }, () => talk(connect(port, host))));
    return { name: "app", members: [{ host, port }] };
  }

  test("only several requests that have no answer count as waiting", async () => {
    const groups = {
      first: await openGroup("127.0.0.1", 3, ["slow"]),
      keptAlive: await openGroup("127.0.0.1", 3, ["quick", "slow"]),
      single: await openGroup("127.0.0.1", 1, ["slow"]),
      answered: await openGroup("127.0.0.1", 3, ["quick"]),
      unused: await openGroup("127.0.0.1", 3, []),
    };
    const { port = 0 } = groups.first.members[0] ?? {};
    const all = {
      ...groups,
      byName: { name: "app", members: [{ host: "localhost", port }] },
      elsewhere: { name: "app", members: [{ host: "192.0.2.2", port }] },
    };
    await sleep(TROUBLE.waitingMs + 50);
    const found: string[] = [];
    for (const [name, group] of Object.entries(all)) if (await isAwaited(group)) found.push(name);
    assert.deepEqual(found, ["first", "keptAlive", "byName"]);
  });
});
