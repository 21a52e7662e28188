import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { explainPort } from "./check-server.ts";

suite("apache: a port that gives no answer", () => {
  for (const [url, port] of [
    ["http://127.0.0.1:80/", 80],
    ["https://127.0.0.1:443/", 443],
    ["https://127.0.0.1:8443/", 8443],
  ] as const) {
    test(`the message for ${url} names port ${port}`, () => {
      assert.equal(explainPort(new URL(url), "refused"), `port ${port}: refused`);
    });
  }
});
