import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type { OperationRequest } from "../../core/model/index.ts";
import { checkArrivals } from "./check-with-agents.ts";

const ORDER: OperationRequest = {
  resource: "web",
  agent: { standard: "ocf", provider: "lb", type: "haproxy" },
  operation: "validate-all",
  intervalMs: 0,
  timeoutMs: 20_000,
  parameters: { conffile: "/etc/haproxy/other.cfg" },
  digest: "",
  expectedStatus: 0,
  checkLevel: 0,
  onFail: "restart",
};

suite("a server that is about to start on a node", () => {
  const taken = "port 80: taken by haproxy (1799), expected it to be free";
  for (const [problem, isRestarted, isRefused] of [
    [taken, false, true],
    [taken, true, false],
    ['conffile "/etc/haproxy/other.cfg": not found', true, true],
  ] as const) {
    const how = isRestarted ? "restarted there" : "moved there";
    test(`${how}, ${problem}: ${isRefused ? "refused" : "its own port"}`, async () => {
      const handle = async () => ({ kind: "done", notes: [problem] }) as const;
      const found = await checkArrivals([{ node: "ip2", order: ORDER, isRestarted }], { handle });
      assert.equal(found.length > 0, isRefused);
    });
  }
});
