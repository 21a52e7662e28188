import assert from "node:assert/strict";
import { suite, test } from "mocha";

import type { KernelAddress } from "../../../linux/kernel-addresses.ts";
import type { OperationRequest } from "../../core/model/index.ts";
import { StrayAddresses } from "./stray-addresses.ts";

const OWN: KernelAddress = { ip: "192.0.2.2", prefixLength: 24, nic: "eth0", remainingMs: null };

function probe(resource: string, type: string, ip: string): OperationRequest {
  return {
    resource,
    agent: { standard: "ocf", provider: "heartbeat", type },
    operation: "monitor",
    intervalMs: 0,
    timeoutMs: 20_000,
    parameters: { ip },
    digest: "",
    expectedStatus: null,
    checkLevel: 0,
    onFail: "ignore",
  };
}

const PROBES = [
  probe("vip", "IPaddr2", "192.0.2.10"),
  probe("vip6", "IPaddr2", "FD00:0::0010"),
  probe("block", "portblock", "192.0.2.10"),
];

async function look(
  addresses: readonly string[],
  more: { readonly leased?: string; readonly isBusy?: boolean } = {},
): Promise<readonly string[]> {
  const seen: string[] = [];
  const strays = new StrayAddresses({
    addresses: { list: async () => [OWN, ...addresses.map((ip) => ({ ...OWN, ip }))] },
    isLeased: ({ ip }) => ip === more.leased,
    resources: () => (more.isBusy === true ? null : PROBES),
    onSeen: ({ resource, ip, nic }) => seen.push(`${resource} ${ip} ${nic}`),
    log: () => {},
  });
  for (const ip of addresses) strays.noteAdded({ ...OWN, ip, isPermanent: false });
  await new Promise((resolve) => setImmediate(resolve));
  return seen;
}

suite("addresses of resources that nobody asked for", () => {
  for (const [name, found, expected] of [
    ["one that was added", look(["192.0.2.10"]), ["vip 192.0.2.10 eth0"]],
    ["one of IPv6, however it is configured", look(["fd00::10"]), ["vip6 fd00::10 eth0"]],
    ["another address of the host", look(["192.0.2.77"]), []],
    ["one that this agent holds", look(["192.0.2.10"], { leased: "192.0.2.10" }), []],
    ["one that appears while resources move", look(["192.0.2.10"], { isBusy: true }), []],
  ] as const) {
    test(`${name}: ${expected.length === 0 ? "not told" : "told"}`, async () => {
      const seen = [...new Set(await found)];
      assert.deepEqual(seen, expected);
    });
  }

  test("one without a lifetime is told before the kernel is asked, a renewal is not", () => {
    const seen: string[] = [];
    const strays = new StrayAddresses({
      addresses: { list: () => new Promise(() => {}) },
      isLeased: () => false,
      resources: () => PROBES,
      onSeen: ({ resource }) => seen.push(resource),
      log: () => {},
    });
    strays.noteAdded({ ...OWN, ip: "fd00::10", isPermanent: false });
    strays.noteAdded({ ...OWN, ip: "192.0.2.10", isPermanent: true });
    assert.deepEqual(seen, ["vip"]);
  });

  test("one that was left is told again, and nothing is looked at once it has gone", async () => {
    let found = [{ ...OWN, ip: "192.0.2.10" }];
    const done: string[] = [];
    const list = async () => {
      done.push("looked");
      return found;
    };
    const strays = new StrayAddresses({
      addresses: { list },
      isLeased: () => false,
      resources: () => PROBES,
      onSeen: () => done.push("told"),
      log: () => {},
    });
    const after = async (act: () => void): Promise<readonly string[]> => {
      act();
      await new Promise((resolve) => setImmediate(resolve));
      return done.splice(0);
    };
    assert.deepEqual(await after(() => strays.look()), ["looked", "told"]);
    assert.deepEqual(await after(() => strays.lookAgain()), ["looked", "told"]);
    found = [];
    assert.deepEqual(await after(() => strays.lookAgain()), ["looked"]);
    assert.deepEqual(await after(() => strays.lookAgain()), []);
  });
});
