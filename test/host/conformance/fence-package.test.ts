// The fence agents of the distribution. Each runs in a network namespace without any route, because
// agents of clouds would contact their providers.

import assert from "node:assert/strict";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { isSecretName, OCF_STATUS } from "../../../base/index.ts";
import { runCommand, waitMs } from "../../../linux/child-process.ts";
import type { ResourceAgent, ResourceAgentContext } from "../../../resource-agents/contract.ts";
import {
  type FenceRequest,
  fenceNode,
  loadExternalResourceAgent,
} from "../../../resource-agents/index.ts";

type Run = ResourceAgentContext["run"];
type Values = Readonly<Record<string, string>>;

const MAP = { pcmk_host_map: "ip1:1;ip2:2" };

/** Agents that are refused; the manual has to name each. */
const REFUSED = /^fence_(ack_manual|compute|evacuate|legacy|mpath|sbd|scsi|watchdog)$/;
/** The actions of a reboot, by the sources of the agents; all others get `off` and `on`. */
const REBOOTS: readonly (readonly [RegExp, string])[] = [
  [/^fence_(brocade|cisco_mds|compute|ifmib|kdump|mpath|sanbox2|scsi)$/, "off"],
  [/^fence_(gce|heuristics_ping|rcd_serial|sbd)$/, "reboot"],
];
const WITHOUT_PLUG = /^fence_(dummy|heuristics_ping|rcd_serial)$/;
/** Parameters that sound like secrets, and are paths or public keys of a reservation. */
const NO_SECRET = /_(script|file|path)$|^(key|key_value|tlskey)$/;

const isolated: Run = (command, args, options) =>
  runCommand("unshare", ["--net", command, ...args], options);

async function load(type: string): Promise<ResourceAgent | null> {
  const loaded = await loadExternalResourceAgent(`stonith:${type}`, isolated);
  return loaded.kind === "loaded" ? loaded.agent : null;
}

const nothing = (): never => assert.fail("a fence device has no addresses");

function contextOf(
  parameters: Values,
  more: Partial<ResourceAgentContext> = {},
): ResourceAgentContext {
  return {
    resource: "device",
    parameters,
    peer: "ip2",
    timeoutMs: 60_000,
    isProbe: false,
    checkLevel: 0,
    isSupervised: true,
    signal: new AbortController().signal,
    runFolder: tmpdir(),
    run: isolated,
    wait: waitMs,
    log: () => {},
    addresses: {
      list: nothing,
      nics: nothing,
      hold: nothing,
      release: nothing,
      whoHas: nothing,
      announce: () => {},
    },
    ...more,
  };
}

function fence(
  wish: Pick<FenceRequest, "agentType" | "parameters"> & Partial<FenceRequest>,
  run: Run,
) {
  const plain = { isDelayed: false, letsTargetWin: false, timeoutMs: 60_000 };
  const ports = { run, wait: waitMs, random: () => 0, onLeftOff: () => {} };
  return fenceNode({ node: "ip2", method: "reboot", ...plain, ...wish }, ports);
}

/** The inputs that the agent would get; it is not started for them. */
async function inputsOf(wish: Parameters<typeof fence>[0]): Promise<readonly Values[]> {
  const inputs: Values[] = [];
  await fence(wish, async (_path, _args, { input = "" } = {}) => {
    const lines = input.trimEnd().split("\n");
    inputs.push(Object.fromEntries(lines.map((line) => line.split("="))));
    return { kind: "exited", status: 0, stdout: "", stderr: "" };
  });
  return inputs;
}

async function actionsOf(wish: Parameters<typeof fence>[0]): Promise<string> {
  return (await inputsOf(wish)).map(({ action }) => action).join(" ");
}

suite("every fence agent of this host, with a host map", () => {
  const manual = readFileSync(
    new URL("../../../docs/reference/fencing.md", import.meta.url),
    "utf8",
  );
  const types = readdirSync("/usr/sbin").filter((name) => name.startsWith("fence_"));

  test("the package is installed", () => assert.ok(types.includes("fence_ifmib")));

  for (const agentType of types) {
    test(agentType, async () => {
      const agent = await load(agentType);
      const isRefused = agent === null || agent.unsuited !== undefined;
      assert.equal(isRefused, REFUSED.test(agentType));
      assert.ok(!isRefused || manual.includes(`\`${agentType}\``));
      if (agent === null) return;

      // Also those that are refused: stored configurations may have them.
      const own = agent.metadata.parameters;
      const required = own.filter(({ isRequired }) => isRequired).map(({ name }) => [name, "x"]);
      const parameters = { ...Object.fromEntries(required), ...MAP };
      const inputs = await inputsOf({ agentType, parameters });
      const [, actions = "off on"] = REBOOTS.find(([form]) => form.test(agentType)) ?? [];
      assert.equal(inputs.map(({ action }) => action).join(" "), actions);
      const expected = WITHOUT_PLUG.test(agentType) ? "ip2" : "2";
      for (const { plug, port, nodename } of inputs)
        assert.equal(port ?? plug ?? nodename, expected);

      const shown = own
        .filter(({ name, type }) => type === "string" && /pass|key|secret|token|kg/.test(name))
        .filter(({ name }) => !isSecretName(name) && !NO_SECRET.test(name));
      assert.deepEqual(shown, []);
    });
  }
});

suite("the reboot of a real agent", () => {
  const rows = [
    ["fence_apc", { pcmk_reboot_action: "off" }, "off", ""],
    ["fence_apc", { pcmk_reboot_action: "reboot" }, "reboot", "on"],
    ["fence_ipmilan", { method: "cycle" }, "reboot", "on"],
    ["fence_gce", { method: "onoff" }, "off on", "on"],
    ["fence_ifmib", { pcmk_reboot_action: "reboot" }, "off", ""],
    ["fence_kdump", {}, "off", ""],
  ] as const;
  for (const [agentType, given, alone, inLevel] of rows) {
    test(`${agentType} ${JSON.stringify(given)}: ${alone}`, async () => {
      await load(agentType);
      const wish = { agentType, parameters: { ...given, ...MAP } };
      assert.equal(await actionsOf(wish), alone);
      assert.equal(await actionsOf({ ...wish, method: "on", endsReboot: true }), inLevel);
    });
  }

  test("an unfencing is sent to a switch", async () => {
    await load("fence_ifmib");
    assert.equal(
      await actionsOf({ agentType: "fence_ifmib", parameters: MAP, method: "on" }),
      "on",
    );
  });
});

suite("the check of a real agent", () => {
  const validate = async (type: string, parameters: Values) =>
    (await load(type))?.validate(contextOf(parameters));
  const login = { ip: "192.0.2.31", username: "apc", password: "word" };

  for (const [type, parameters] of [
    ["fence_apc", { ...login, ...MAP }],
    ["fence_virsh", { ...login, plug: "web-1", pcmk_host_list: "ip1" }],
    ["fence_vmware_rest", login],
    ["fence_kdump", { pcmk_host_list: "ip1 ip2" }],
  ] as const) {
    test(`${type} with ${Object.keys(parameters).join(", ")} is accepted`, async () => {
      assert.equal((await validate(type, parameters))?.status, OCF_STATUS.ok);
    });
  }

  test("a refusal quotes the agent's reason", async () => {
    const result = await validate("fence_apc", { ip: login.ip, username: "apc", ...MAP });
    assert.match(result?.reason ?? "", /You have to enter password/);
  });
});

/** A mock of snmpget and snmpset, and so of the switch: each port's state is a file. */
const MOCK_SNMP = `#!/bin/sh
for word; do case $word in .1.3.6.*) file="\${0%/*}/port-\${word##*.}" oid=$word ;; esac; done
case $0 in *set) echo "$word" >"$file" ;; esac
echo "$oid $(cat "$file")"
`;
const [UP, DOWN] = ["1\n", "2\n"];

suite("fence_ifmib with a mock of a switch", () => {
  let folder = "";
  let device: Values = {};

  suiteSetup(() => {
    folder = mkdtempSync(join(tmpdir(), "lb-switch-"));
    const [get, set] = [join(folder, "get"), join(folder, "set")];
    for (const path of [get, set]) writeFileSync(path, MOCK_SNMP, { mode: 0o755 });
    const quick = { power_wait: "0", community: "private" };
    device = { ip: "192.0.2.31", snmpget_path: get, snmpset_path: set, ...quick };
  });
  suiteTeardown(() => rmSync(folder, { recursive: true, force: true }));

  const setPort = (state: string) => writeFileSync(join(folder, "port-2"), state);

  for (const form of [MAP, { plug: "2", pcmk_host_list: "ip2" }]) {
    test(`with ${Object.keys(form).join(", ")} the port goes down, and stays down`, async () => {
      setPort(UP);
      await load("fence_ifmib");
      const calls: Promise<unknown>[] = [];
      const watched: Run = (...given) => {
        const call = isolated(...given);
        calls.push(call);
        return call;
      };
      const wish = { agentType: "fence_ifmib", parameters: { ...device, ...form } };
      assert.deepEqual(await fence(wish, watched), { kind: "done" });
      await Promise.all(calls);
      assert.equal(readFileSync(join(folder, "port-2"), "utf8"), DOWN);
    });
  }

  test("off is a lie if the node runs, and stays one until the device says on", async () => {
    const check = async (
      isAlive: boolean,
      foundBefore: ResourceAgentContext["foundBefore"] = [],
    ) => {
      const more = { isPeerAlive: async () => isAlive, foundBefore };
      return (await load("fence_ifmib"))?.checkReadiness?.(contextOf({ ...device, ...MAP }, more));
    };
    setPort(DOWN);
    assert.deepEqual(await check(false), []);
    const lie = await check(true);
    assert.deepEqual(
      lie?.map(({ code }) => code),
      ["device-says-off"],
    );
    assert.deepEqual(await check(false, lie), lie);
    setPort(UP);
    assert.deepEqual(await check(true, lie), []);
  });
});
