import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { withAbilities } from "../../migrations/index.ts";
import type { ProbeResult } from "../../resource-agents/server-process/server-files.ts";
import { toStop } from "../files/stopped.ts";
import { planProbeCommand, tryProbeCommand } from "./probe-command.ts";

type Outcome = ProbeResult["outcome"];

/** A mock of two hosts. The peer gives these outcomes in turn, and then the last one. */
function openHost(own: Outcome, ...ofPeer: Outcome[]) {
  const runProbe = async () => ({ outcome: own, text: "dig" });
  const call = async () => ({ outcome: ofPeer[1] ? ofPeer.shift() : ofPeer[0], text: "dig" });
  const link = { call, describe: async () => ({}) };
  return Object({ node: "ip1", peer: "ip2", link, openServer: async () => ({ runProbe }) });
}

function plan(host: ReturnType<typeof openHost>, request = {}, list = withAbilities({})) {
  return planProbeCommand(host, Object(request), list).catch((error: unknown) => {
    const { code, node } = toStop(error, "ip1");
    return `${code} ${node}`;
  });
}

suite("probe_command in a deployment", () => {
  for (const [before, after, passes] of [
    ["answered", "answered", true],
    ["answered", "silent", false],
    ["answered", "failed", false],
    ["silent", "silent", true],
    ["silent", "failed", false],
    ["failed", "answered", true],
    ["failed", "failed", false],
  ] as const) {
    test(`${before} before and ${after} after the change: passes ${passes}`, async () => {
      const probe = await plan(openHost(before, "failed"));
      const stop = await tryProbeCommand(openHost(before, after), Object({ probe }), "ip2", 0);
      assert.equal(stop?.code, passes ? undefined : "probeFailed");
    });
  }

  test("a server that is still loading its data is queried again", async () => {
    const host = openHost("answered", "failed", "answered");
    assert.equal(await tryProbeCommand(host, Object({ probe: {} }), "ip2", 600_000), null);
  });

  test("a host that lacks the program stops the plan, unless it is forced or offline", async () => {
    const host = openHost("answered", "notRun");
    assert.equal(await plan(host), "noProbe ip2");
    for (const request of [{ isForced: true }, { isAlone: true }])
      assert.deepEqual(await plan(host, request), { hadOutput: true });
  });

  test("a peer that does not know the parameter is refused", async () => {
    assert.equal(await plan(openHost("answered", "answered"), {}, {}), "oldPeer ip2");
  });
});
