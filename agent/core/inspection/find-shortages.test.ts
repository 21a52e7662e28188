import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type { DiskFacts, DiskUse, HostFacts } from "../model/index.ts";
import { findShortages } from "./index.ts";

const MIB = 1024 ** 2;
const DISK: DiskFacts = {
  folder: "/",
  uses: ["root", "state"],
  totalBytes: 20_000 * MIB,
  freeBytes: 5000 * MIB,
  fileCountMax: 1_000_000,
  freeFileCount: 900_000,
};
const HOST: HostFacts = {
  memory: { totalBytes: 8000 * MIB, availableBytes: 4000 * MIB },
  loadHundredths: 12,
  processorCount: 2,
  disks: [DISK],
  nics: [],
};

function found(host: Partial<HostFacts>, named: readonly DiskUse[] = []): readonly string[] {
  return findShortages("ip2", { ...HOST, ...host }, named).map(({ text }) => text);
}

const withDisk = (disk: Partial<DiskFacts>) => ({ disks: [{ ...DISK, ...disk }] });
const memory = (total: number, available: number) => ({
  memory: { totalBytes: total * MIB, availableBytes: available * MIB },
});

suite("what a host is about to run out of", () => {
  for (const [name, host, expected] of [
    ["nothing while there is enough", {}, []],
    [
      "room on a disk",
      withDisk({ freeBytes: 900 * MIB }),
      ["The disk of / on ip2 is nearly full: 900 MiB of 19 GiB free. A start there may soon fail"],
    ],
    ["no warning where a large disk has enough left", withDisk({ totalBytes: 1e15 }), []],
    ["a disk that counts no files", withDisk({ fileCountMax: 0, freeFileCount: 0 }), []],
    [
      "files on a disk",
      withDisk({ freeFileCount: 12 }),
      ["The disk of / on ip2 is nearly full: room for 12 more files. A start there may soon fail"],
    ],
    [
      "memory",
      memory(8000, 300),
      [
        "ip2 is short of memory: 300 MiB of 7.8 GiB available. " +
          "A server may fail to start there, or be killed",
      ],
    ],
    ["no warning where a large host has enough left", memory(64_000, 600), []],
    ["no warning where a small host has its share", memory(1000, 60), []],
  ] as const) {
    test(name, () => assert.deepEqual(found(host), expected));
  }

  test("a disk that is named as full already is not named again", () => {
    assert.deepEqual(found(withDisk({ freeBytes: 0 }), ["state"]), []);
    assert.equal(found(withDisk({ freeBytes: 0 }), ["log"]).length, 1);
  });
});
