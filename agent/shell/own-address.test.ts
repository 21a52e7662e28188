import assert from "node:assert/strict";
import { test } from "mocha";
import { hasAddress } from "./own-address.ts";

test("a host has its loopback addresses, and no foreign one", async () => {
  const addresses = ["127.0.0.1", "127.0.0.19", "203.0.113.254", "2001:db8::ffff:19"];
  assert.deepEqual(await Promise.all(addresses.map(hasAddress)), [true, true, false, false]);
});
