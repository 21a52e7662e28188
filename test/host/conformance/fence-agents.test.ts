import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { suite, suiteSetup, suiteTeardown, test } from "mocha";
import { runCommand, waitMs } from "../../../linux/child-process.ts";
import { type FenceRequest, fenceNode } from "../../../resource-agents/index.ts";

/** Writes down what it is told; fails for a wrong password, and does not know the outlet 9. */
const AGENT = `#!/bin/sh
cd "\${0%/*}"
if [ "$1" = -o ]; then
  cat <<'END'
<resource-agent name="fence_toy" shortdesc="Toy"><parameters>
<parameter name="action" required="1"/><parameter name="ip" required="1" obsoletes="ipaddr"/>
<parameter name="port" required="1"/><parameter name="password"/></parameters>
<actions><action name="on"/><action name="off"/><action name="reboot"/><action name="list"/>
<action name="status"/><action name="monitor"/></actions></resource-agent>
END
  exit 0
fi
input=$(cat)
case $input in
  *password=wrong*) echo "2026-01-01 10:00:00,000 ERROR: Login refused" >&2; exit 1 ;;
  *action=list*) printf '4,first\\n5,second\\n'; exit 0 ;;
esac
printf '%s\\n--\\n' "$input" >>told
`;

suite("fence agents", () => {
  let folder = "";

  suiteSetup(() => {
    folder = mkdtempSync(join(tmpdir(), "lb-fence-"));
    writeFileSync(join(folder, "fence_toy"), AGENT, { mode: 0o755 });
  });
  suiteTeardown(() => rmSync(folder, { recursive: true, force: true }));

  async function fence(
    parameters: Record<string, string>,
    wish: Partial<FenceRequest> = {},
    run = runCommand,
  ) {
    writeFileSync(join(folder, "told"), "");
    const base = { agentType: "fence_toy", node: "ip1", method: "off", timeoutMs: 30_000 } as const;
    const result = await fenceNode(
      { ...base, parameters, isDelayed: false, letsTargetWin: false, ...wish },
      { run, wait: waitMs, random: () => 0, onLeftOff: () => {}, folder },
    );
    const told = readFileSync(join(folder, "told"), "utf8").split("\n--\n");
    return { result, told: told.filter((each) => each !== "").map((each) => each.split("\n")) };
  }

  test("everything is told on standard input, and nothing that is the cluster's", async () => {
    const parameters = { ip: "192.0.2.1", password: "secret words", pcmk_host_map: "ip1:4" };
    const { result, told } = await fence({ ...parameters, "stonith-timeout": "9s", priority: "1" });
    assert.deepEqual(result, { kind: "done" });
    const lines = ["ip=192.0.2.1", "password=secret words", "port=4", "nodename=ip1", "action=off"];
    assert.deepEqual(told, [lines]);
  });

  test("an outlet that is configured by hand counts", async () => {
    const { told } = await fence({ port: "7", pcmk_host_list: "ip1" });
    assert.ok(told[0]?.includes("port=7"));
  });

  const hosts: readonly [string, Record<string, string>, "done" | "otherNodes"][] = [
    ["in its list", { pcmk_host_list: "ip1,ip2" }, "done"],
    ["not in its list", { pcmk_host_list: "ip2" }, "otherNodes"],
    ["in its map, whatever the case", { pcmk_host_map: "IP1:4;ip2:5" }, "done"],
    ["known to the device by another name", { pcmk_host_map: "ip1:5" }, "done"],
    ["unknown to the device, which is asked", {}, "otherNodes"],
    [
      "asked for by a name that it knows",
      { pcmk_host_map: "ip1:4", pcmk_host_check: "dynamic-list" },
      "done",
    ],
    ["whoever it is, for a device with one node", { pcmk_host_check: "none" }, "done"],
  ];
  for (const [name, parameters, expected] of hosts) {
    test(`a node ${name}: ${expected}`, async () => {
      assert.equal((await fence(parameters)).result.kind, expected);
    });
  }

  test("a node that is to lose a race first asks its device a question", async () => {
    const { result, told } = await fence({ pcmk_host_list: "ip1" }, { letsTargetWin: true });
    assert.equal(result.kind, "done");
    assert.deepEqual(
      told.map((lines) => lines.at(-1)),
      ["action=status", "action=off"],
    );
  });

  test("a reboot is off, which is enough, and on", async () => {
    const own = { pcmk_host_list: "ip1" };
    const { result, told } = await fence(own, { method: "reboot" });
    assert.deepEqual([result.kind, told[0]?.at(-1)], ["done", "action=off"]);
    while (!readFileSync(join(folder, "told"), "utf8").includes("action=on")) await waitMs(5);
    const cycle = await fence({ ...own, method: "cycle" }, { method: "reboot" });
    assert.equal(cycle.told[0]?.at(-1), "action=reboot");
  });

  test("the on of a reboot is not limited by the short time of an early level", async () => {
    const limits: number[] = [];
    const run: typeof runCommand = (program, words, options) => {
      if (options?.input?.includes("action=o"))
        limits.push(Math.ceil((options.timeoutMs ?? 0) / 10_000));
      return runCommand(program, words, options);
    };
    const times = { timeoutMs: 10_000, onTimeoutMs: 60_000 };
    await fence({ pcmk_host_list: "ip1" }, { method: "reboot", ...times }, run);
    while (!readFileSync(join(folder, "told"), "utf8").includes("action=on")) await waitMs(5);
    assert.deepEqual(limits, [1, 6]);
  });

  test("an early level that does not answer its question is not waited for twice", async () => {
    const actions: string[] = [];
    const run: typeof runCommand = async (program, words, options) => {
      const action = /action=(\w+)/.exec(options?.input ?? "")?.[1];
      if (action === undefined) return runCommand(program, words, options);
      actions.push(action);
      return { kind: "timedOut", stdout: "", stderr: "" };
    };
    for (const timeoutMs of [10_000, 60_000]) {
      await fence(
        { pcmk_host_list: "ip1" },
        { letsTargetWin: true, timeoutMs, onTimeoutMs: 60_000 },
        run,
      );
    }
    assert.deepEqual(actions, ["status", "status", "off"]);
  });

  test("a hypervisor that reboots by itself gets one command, and then on", async () => {
    writeFileSync(join(folder, "fence_xvm"), AGENT.replace("fence_toy", "fence_xvm"), {
      mode: 0o755,
    });
    const wish = { method: "reboot", agentType: "fence_xvm" } as const;
    const { result, told } = await fence({ pcmk_host_list: "ip1" }, wish);
    assert.deepEqual([result.kind, told[0]?.at(-1)], ["done", "action=reboot"]);
    while (!readFileSync(join(folder, "told"), "utf8").includes("action=on")) await waitMs(5);
  });

  test("the reason of a failure is the agent's own, in one line", async () => {
    const { result } = await fence({ password: "wrong", pcmk_host_list: "ip1" });
    assert.deepEqual(result, { kind: "failed", reason: "Login refused" });
  });

  test("a value that would be read as more parameters is told to nobody", async () => {
    const { result, told } = await fence({ ip: "1\naction=on", pcmk_host_list: "ip1" });
    assert.deepEqual([result.kind, told], ["failed", []]);
  });
});
