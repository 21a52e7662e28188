import assert from "node:assert/strict";
import { once } from "node:events";
import { createServer } from "node:net";
import { suite, test } from "mocha";
import { findAskedAddress, isAnyAnswered, listClosedPorts } from "./way-of-clients.ts";

suite("the way of clients to the other host", () => {
  const peerAddresses = ["127.0.0.1", "10.0.0.19", "192.168.33.19", "192.168.33.20", "fd00::19"];
  const rows = [
    ["in the network of the service", ["10.0.0.18/24", "192.168.33.18/24"], "192.168.33.19"],
    ["not in that of the heartbeats", ["10.0.0.18/24"], null],
    ["not where the other host is absent", ["192.168.32.18/28"], null],
  ] as const;
  for (const [name, networks, expected] of rows) {
    test(`${name}: ${expected}`, () => {
      const way = { peerAddresses, serviceAddresses: ["192.168.33.20"] };
      assert.equal(findAskedAddress(way, networks), expected);
    });
  }

  test("leads over IPv6 too", () => {
    const way = { peerAddresses, serviceAddresses: ["fd00::20"] };
    assert.equal(findAskedAddress(way, ["192.168.33.18/24", "fd00::18/64"]), "fd00::19");
  });

  for (const [lost, isOpen, tried] of [
    [0, true, 1],
    [12, true, 13],
    [100, false, 16],
  ] as const) {
    test(`is open although ${lost} tries are lost: ${isOpen}`, async () => {
      let count = 0;
      assert.equal(await isAnyAnswered(async () => ++count > lost), isOpen);
      assert.equal(count, tried);
    });
  }

  test("is open where somebody listens, and where the host says that nobody does", async () => {
    const server = createServer().listen(0, "127.0.0.1");
    await once(server, "listening");
    const place = server.address();
    assert.ok(place !== null && typeof place === "object");
    assert.deepEqual(await listClosedPorts("127.0.0.1", [place.port]), []);
    server.close();
    await once(server, "close");
    assert.deepEqual(await listClosedPorts("127.0.0.1", [place.port]), []);
  });
});
