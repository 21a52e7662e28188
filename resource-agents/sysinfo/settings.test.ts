import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { readSysInfoSettings } from "./index.ts";

const ROOT = { path: "/", attribute: "root_free" };
const GIB = 1024 ** 3;

suite("parameters of SysInfo", () => {
  for (const [parameters, expected] of [
    [{}, { disks: [ROOT], unitBytes: GIB, minFreeBytes: null }],
    [
      { disks: " /dev/sda1  /tmp / /tmp", disk_unit: "m" },
      {
        disks: [
          ROOT,
          { path: "/dev/sda1", attribute: "dev_sda1_free" },
          { path: "/tmp", attribute: "tmp_free" },
        ],
        unitBytes: 1024 ** 2,
        minFreeBytes: null,
      },
    ],
    [{ min_disk_free: "2" }, { disks: [ROOT], unitBytes: GIB, minFreeBytes: 2 * GIB }],
    [{ min_disk_free: "512M" }, { disks: [ROOT], unitBytes: GIB, minFreeBytes: GIB / 2 }],
  ] as const) {
    test(`${JSON.stringify(parameters)} is accepted`, () => {
      assert.deepEqual(readSysInfoSettings({ parameters }), {
        kind: "settings",
        settings: expected,
      });
    });
  }

  test("every problem is told at once", () => {
    const parameters = { disks: "-x /a;b", disk_unit: "X", min_disk_free: "much", pidfile: "x" };
    const result = readSysInfoSettings({ parameters });
    assert.ok(result.kind === "refused");
    assert.deepEqual(result.problems, [
      'pidfile "x": expected an absolute path',
      'disk_unit "X": expected B, K, M, G, T or P',
      'disks "-x": expected a full path, such as /var/log',
      'disks "/a;b": expected a full path, such as /var/log',
      'min_disk_free "much": expected a size such as 2, 2G or 500M',
    ]);
  });
});
