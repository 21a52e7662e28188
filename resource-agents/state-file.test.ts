import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type { ResourceAgentContext } from "./contract.ts";
import { findBuiltInResourceAgent } from "./index.ts";

const CONTEXT: ResourceAgentContext = {
  resource: "one:0",
  parameters: {},
  isProbe: true,
  checkLevel: 0,
  timeoutMs: 1000,
  isSupervised: true,
  signal: new AbortController().signal,
  addresses: {
    list: async () => [],
    nics: async () => [],
    hold: async () => "not in this test",
    release: async () => "not in this test",
    whoHas: async () => null,
    announce: () => {},
  },
  run: async () => ({ kind: "notSpawned", reason: "nothing is run here" }),
  wait: async () => {},
  log: () => {},
  runFolder: "/nonexistent",
};

suite("state files", () => {
  // Under another name a new release would take what runs for stopped.
  for (const [name, parameters, path] of [
    ["ocf:heartbeat:Dummy", {}, "/nonexistent/Dummy-one_0.state"],
    ["ocf:heartbeat:Dummy", { state: "/nonexistent/x" }, "/nonexistent/x"],
    ["ocf:heartbeat:MailTo", { email: "root" }, "/nonexistent/MailTo-one_0.state"],
    ["ocf:pacemaker:ping", { host_list: "a" }, "/nonexistent/ping-one_0"],
    ["ocf:pacemaker:ping", { host_list: "a", pidfile: "/nonexistent/x" }, "/nonexistent/x"],
    ["ocf:pacemaker:HealthCPU", {}, "/nonexistent/health-cpu-one_0"],
    ["ocf:pacemaker:SysInfo", {}, "/nonexistent/SysInfo-one_0"],
  ] as const) {
    test(`${name} ${JSON.stringify(parameters)}: ${path}`, async () => {
      const { status, reason } =
        (await findBuiltInResourceAgent(name)?.monitor({ ...CONTEXT, parameters })) ?? {};
      assert.deepEqual([status, reason], [7, `state file "${path}": not there`]);
    });
  }
});
