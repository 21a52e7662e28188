import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { isAddressAgent, isBuiltInAddressAgent } from "./address-agent.ts";

suite("resource agents of addresses", () => {
  // Provider, type, is an address, is the built-in one.
  const rows = [
    ["heartbeat", "IPaddr2", true, true],
    ["custom", "IPaddr2", true, false],
    ["heartbeat", "apache", false, false],
  ] as const;
  for (const [provider, type, isAddress, isBuiltIn] of rows) {
    test(`ocf:${provider}:${type}: address ${isAddress}, built in ${isBuiltIn}`, () => {
      const agent = { standard: "ocf", provider, type };
      assert.equal(isAddressAgent(agent), isAddress);
      assert.equal(isBuiltInAddressAgent(agent), isBuiltIn);
    });
  }
});
