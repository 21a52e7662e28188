import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArpTable, parseNeighbours, whoHas } from "./neighbours.ts";

suite("neighbours", () => {
  test("lines of /proc/net/arp tell address, completeness, MAC and interface", () => {
    const table = [
      "IP address       HW type     Flags       HW address            Mask     Device",
      "192.0.2.7        0x1         0x6         AA:00:00:00:00:01     *        eth0",
      "192.0.2.8        0x1         0x0         00:00:00:00:00:00     *        eth1",
      "",
    ].join("\n");
    assert.deepEqual(parseArpTable(table), [
      {
        ip: "192.0.2.7",
        isComplete: true,
        isPermanent: true,
        mac: "aa:00:00:00:00:01",
        nic: "eth0",
      },
      {
        ip: "192.0.2.8",
        isComplete: false,
        isPermanent: false,
        mac: "00:00:00:00:00:00",
        nic: "eth1",
      },
    ]);
    assert.deepEqual(parseArpTable(""), []);
  });

  for (const [shown, neighbours] of [
    [
      '[{"dst":"2001:db8::1","lladdr":"AA:00:00:00:00:01","router":null,"state":["STALE"]}]',
      [{ ip: "2001:db8::1", mac: "aa:00:00:00:00:01", isReachable: false }],
    ],
    [
      '[{"dst":"192.0.2.1","lladdr":"aa:00:00:00:00:01","state":["REACHABLE"]}]',
      [{ ip: "192.0.2.1", mac: "aa:00:00:00:00:01", isReachable: true }],
    ],
    [
      '[{"dst":"2001:db8::1","state":["INCOMPLETE"]}]',
      [{ ip: "2001:db8::1", mac: null, isReachable: false }],
    ],
    [
      '[{"dst":"192.0.2.1","lladdr":"aa:00:00:00:00:01","state":["FAILED"]}]',
      [{ ip: "192.0.2.1", mac: null, isReachable: false }],
    ],
    ["[]", []],
    ["", []],
    ['[1, {"lladdr": "aa:00:00:00:00:01"}]', []],
    ['{"dst":"192.0.2.1"}', []],
  ] as const) {
    test(`neighbours ${shown}: ${neighbours.length}`, () => {
      assert.deepEqual(parseNeighbours(shown), neighbours);
    });
  }

  test("of many addresses only those are forgotten that the kernel remembers", async () => {
    const forgotten: string[] = [];
    const known = { ip: "2001:db8::1", mac: null, isReachable: false };
    const neighbours = {
      forget: async (ip: string) => {
        forgotten.push(ip);
      },
      list: async () => [known],
    };
    const ask = (ip: string) => whoHas({ ip, nic: "lo", waitMs: 1 }, neighbours);
    const owners = await Promise.all(["2001:DB8:0::1", "2001:db8::2", "2001:db8::3"].map(ask));
    assert.deepEqual(owners, [null, null, null]);
    assert.deepEqual(forgotten, ["2001:db8::1"]);
  });

  test("an announcement that ends arping, here a mock, is no silence", async () => {
    const folder = mkdtempSync(join(tmpdir(), "arping-"));
    const path = process.env["PATH"];
    const heard = "Broadcast request from 203.0.113.9 [AA:00:00:00:00:01] for 203.0.113.9";
    const mock = (name: string, script: string): void =>
      writeFileSync(join(folder, name), `#!/bin/sh\n${script}\n`, { mode: 0o755 });
    mock("arping", `echo '${heard}'; echo 'Sent 1 probes'`);
    mock("timeout", 'shift 3; exec "$@"');
    process.env["PATH"] = `${folder}:${path}`;
    try {
      const table = { forget: async () => {}, list: async () => [] };
      const owner = await whoHas({ ip: "203.0.113.9", nic: "none0", waitMs: 1 }, table);
      assert.equal(owner, "aa:00:00:00:00:01");
    } finally {
      process.env["PATH"] = path;
      rmSync(folder, { recursive: true });
    }
  });
});
