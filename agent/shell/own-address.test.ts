import assert from "node:assert/strict";
import { test } from "mocha";
import { hasAddress, isInNetworkOf, watchOwnAddress } from "./own-address.ts";

test("a host has its loopback addresses, and no foreign one", async () => {
  const addresses = ["127.0.0.1", "127.0.0.19", "203.0.113.254", "2001:db8::ffff:19"];
  assert.deepEqual(await Promise.all(addresses.map(hasAddress)), [true, true, false, false]);
});

for (const [rule, addresses, cidrs, isCopy] of [
  ["a clone has another address in the network", ["192.0.2.19"], ["192.0.2.77/24"], true],
  ["one of two links shows it", ["10.9.0.2", "192.0.2.19"], ["192.0.2.77/24"], true],
  ["so does a single address from DHCP", ["2001:db8::19"], ["2001:db8::77/128"], true],
  ["or from a cloud", ["192.0.2.19"], ["192.0.2.77/32"], true],
  ["a dead direct cable leaves no address there", ["10.9.0.2"], ["192.0.2.19/24"], false],
  ["nor does a network that is not up yet", ["2001:db8::19"], ["fe80::1/64"], false],
] as const) {
  test(`evidence of a copy: ${rule}`, () => {
    const assigned = cidrs.map((cidr) => ({ cidr, internal: false }));
    assert.equal(isInNetworkOf(addresses, assigned), isCopy);
  });
}

test("the first check releases a host without any address in its node's network", async () => {
  const told: boolean[] = [];
  await new Promise<void>((resolve) => {
    const onChange = (isForeign: boolean): void => {
      if (told.push(isForeign) === 2) resolve();
    };
    watchOwnAddress(["2001:db8:ffff::19"], { isNeeded: () => told.length < 2, onChange });
  });
  assert.deepEqual(told, [true, false]);
});
