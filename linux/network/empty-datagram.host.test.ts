import assert from "node:assert/strict";
import { createSocket } from "node:dgram";
import { once } from "node:events";
import { suite, test } from "mocha";
import { sendEmptyDatagram } from "./neighbours.ts";

suite("empty datagrams", () => {
  test("many at once go out, beside others that the kernel refuses", async () => {
    const [receiver, count] = [createSocket("udp4"), 100];
    receiver.bind(9, "127.0.0.79");
    await once(receiver, "listening");
    let left = count;
    const hasAll = new Promise<void>((resolve) => {
      receiver.on("message", () => {
        left--;
        if (left === 0) resolve();
      });
    });
    const receivers = Array.from({ length: count }, () => "127.0.0.79");
    const refused = ["255.255.255.255", "fe80::1%nosuch"];
    await Promise.all(
      [...receivers, ...refused].map((to) => sendEmptyDatagram({ to, from: null })),
    );
    await hasAll;
    receiver.close();
    assert.equal(left, 0);
  });
});
