import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type { AddressTable } from "../../../linux/kernel-addresses.ts";
import {
  describeParameter,
  type ResourceAgentContext,
  type ResourceAgentResult,
} from "../../../resource-agents/contract.ts";
import { HEARTBEAT_DUMMY_AGENT } from "../../../resource-agents/dummy/index.ts";
import { IPADDR2_AGENT } from "../../../resource-agents/ipaddr2/index.ts";
import { findAction, queryContext, runAction } from "./run-action.ts";

const NO_ADDRESSES: AddressTable = {
  list: async () => [],
  nics: async () => [],
  hold: async () => null,
  release: async () => null,
  whoHas: async () => null,
  announce: () => {},
};

const ORDER = {
  resource: "db",
  agent: { standard: "ocf", provider: "heartbeat", type: "Dummy" },
  operation: "start",
  intervalMs: 0,
  timeoutMs: 5000,
  checkLevel: 0,
  parameters: {},
  digest: "",
  expectedStatus: 0,
  onFail: "restart",
} as const;

suite("which function of an agent an operation is", () => {
  const done = async (): Promise<ResourceAgentResult> => ({ status: 0, reason: "" });

  test("a reload for a person is the service's where the agent has two of them", () => {
    const plain = { ...HEARTBEAT_DUMMY_AGENT, reload: done };
    const reloadService = async (): Promise<ResourceAgentResult> => ({ status: 0, reason: "" });
    assert.equal(findAction(plain, "reload"), done);
    assert.equal(findAction({ ...plain, reloadService }, "reload"), reloadService);
    assert.equal(findAction({ ...plain, reloadService }, "reload-agent"), done);
  });

  test("an agent that checks nothing lets a check pass, another is believed", async () => {
    const check = async (status: number): Promise<number> => {
      const validate = async () => ({ status, reason: "" });
      const act = findAction({ ...HEARTBEAT_DUMMY_AGENT, validate }, "validate-all");
      const context: ResourceAgentContext = JSON.parse("{}");
      return (await act?.(context))?.status ?? -1;
    };
    assert.deepEqual(await Promise.all([0, 3, 5].map(check)), [0, 0, 5]);
  });

  test("what an agent does not have is null", () => {
    assert.equal(findAction(HEARTBEAT_DUMMY_AGENT, "promote"), null);
    assert.equal(findAction(HEARTBEAT_DUMMY_AGENT, "dance"), null);
  });
});

test("a query changes no address, whatever the agent does to answer it", async () => {
  const changes: string[] = [];
  const change = (name: string) => async () => {
    changes.push(name);
    return null;
  };
  const list = async () =>
    ["10.0.0.1", "10.0.0.2"].map((ip) => {
      return { ip, prefixLength: 24, nic: "eth0", remainingMs: null };
    });
  const addresses = {
    ...NO_ADDRESSES,
    list,
    nics: async () => [{ name: "eth0", isUp: true }],
    hold: change("hold"),
    release: change("release"),
    announce: () => void changes.push("announce"),
  };
  const order = {
    ...ORDER,
    resource: "vip",
    operation: "monitor",
    parameters: { ip: "10.0.0.1", nic: "eth0", cidr_netmask: "24" },
  };
  const ports = {
    addresses,
    runCommand: async () => ({ kind: "exited", status: 0, stdout: "", stderr: "" }) as const,
    log: () => {},
    runFolder: "/nonexistent",
  };
  const context = queryContext(order, ports, new AbortController().signal);
  assert.equal((await IPADDR2_AGENT.monitor(context)).status, 0);
  assert.deepEqual(changes, []);
});

test("a password that an agent repeats gets into no report or log", async () => {
  const logged: unknown[] = [];
  const order = { ...ORDER, parameters: { passwd: "hunter2", door: "sesame", login: "root" } };
  const stderr = "mysql: root:hunter2 refused at sesame";
  const about = { longDescription: "", isSecret: true };
  const described = [describeParameter("door", "Password", about)];
  const end = await runAction(
    {
      order,
      described,
      cancel: new AbortController().signal,
      act: async (context) => {
        const said = await context.run("mysql", []);
        assert.ok(said.kind === "exited" && said.stderr === stderr, "the agent sees all");
        context.log(`tried ${context.parameters["passwd"]} ${context.parameters["door"]}`);
        return { status: 1, reason: said.stderr };
      },
    },
    {
      addresses: NO_ADDRESSES,
      runCommand: async () => ({ kind: "exited", status: 1, stdout: "", stderr }),
      log: ({ fields }) => void logged.push(fields["line"]),
      runFolder: "/nonexistent",
    },
  );
  assert.equal(end.reason, "mysql: root:(hidden) refused at (hidden)");
  assert.deepEqual(logged, ["tried (hidden) (hidden)"]);
});
