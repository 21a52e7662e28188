import assert from "node:assert/strict";
import { once } from "node:events";
import { connect, createServer } from "node:net";
import { suite, test } from "mocha";
import { ConnectionCount } from "./accept-queues.ts";

suite("the kernel's count of connections", () => {
  test("grows with a client", async () => {
    const count = new ConnectionCount();
    const server = createServer((socket) => socket.end()).listen(0, "127.0.0.1");
    try {
      await once(server, "listening");
      const address = server.address();
      assert.ok(address !== null && typeof address === "object");
      const before = count.read();
      assert.match(before ?? "", /^\d+$/);
      await once(connect(address.port, "127.0.0.1").resume(), "close");
      assert.ok(Number(count.read()) > Number(before));
    } finally {
      server.close();
      count.close();
    }
  });
});
