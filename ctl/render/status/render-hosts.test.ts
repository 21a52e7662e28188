import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type { HostFacts } from "../../../agent/core/model/index.ts";
import { EXAMPLE_STATUS } from "../../../test/support/ctl/example-status.ts";
import { hostsSection } from "./render-status.ts";

const GIB = 1024 ** 3;
const HOST: HostFacts = {
  memory: { totalBytes: 7.8 * GIB, availableBytes: 6 * GIB },
  loadHundredths: 42,
  processorCount: 2,
  disks: [
    {
      folder: "/",
      uses: ["root", "state", "log"],
      totalBytes: 40 * GIB,
      freeBytes: 12 * GIB,
      fileCountMax: 0,
      freeFileCount: 0,
    },
  ],
  nics: [
    { name: "eth0", isUp: true, speedMbps: 10_000 },
    { name: "eth1", isUp: true, speedMbps: 0 },
    { name: "eth2", isUp: false, speedMbps: 100 },
  ],
};

suite("hosts in the full status", () => {
  test("a host is two lines, and one that says nothing none", () => {
    const [first, second] = EXAMPLE_STATUS.nodes;
    assert.ok(first !== undefined && second !== undefined);
    const status = { ...EXAMPLE_STATUS, nodes: [{ ...first, host: HOST }, second] };
    assert.deepEqual(hostsSection(status), [
      "Hosts:",
      "  * p1: memory 23% of 7.8 GiB used, load 0.42 on 2 processors",
      "    disk / 70% of 40 GiB used, eth0 up (10 Gbit/s), eth1 up, eth2 DOWN",
    ]);
  });

  test("two agents of a release without them leave out the section", () => {
    assert.deepEqual(hostsSection(EXAMPLE_STATUS), []);
  });
});
