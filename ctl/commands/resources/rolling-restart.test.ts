import assert from "node:assert/strict";
import { suite, test } from "mocha";
import type { AsideProgress, ResourceStatus } from "../../../agent/core/model/index.ts";
import { EXAMPLE_STATUS } from "../../../test/support/ctl/example-status.ts";
import { runWithAgent } from "../../../test/support/ctl/run-with-agent.ts";

const EXAMPLE = EXAMPLE_STATUS.resources[0] ?? assert.fail("no example");
const PLAIN = { ...EXAMPLE, group: "", clone: "" };
const ADDRESS = { ...PLAIN, id: "ip", agent: "ocf:heartbeat:IPaddr2", nodes: ["p1"] };
const SERVER = { ...PLAIN, id: "web", agent: "ocf:lb:haproxy", clone: "c", nodes: ["p1", "p2"] };

/** The exit code, and what was asked of the cluster. The active node gets `refusal`, if any. */
async function restart(
  words: string,
  refusal: AsideProgress["reason"],
  server: Partial<ResourceStatus>,
) {
  const steps: string[] = [];
  const resources = [ADDRESS, { ...SERVER, ...server }];
  const { exitCode } = await runWithAgent(`resource restart web${words}`, {
    getStatus: async () => ({ ...EXAMPLE_STATUS, resources, pending: [], operations: [] }),
    stepAside: async ({ node, forMs }) => {
      steps.push(`${forMs === 0 ? "back" : "aside"} ${node}`);
      const reason = node === "p1" ? refusal : "";
      return { phase: reason === "" ? "aside" : "refused", reason, text: "", connections: 0 };
    },
    runCommand: async (command) => {
      steps.push(`restart ${"node" in command ? command.node : "all"}`);
      return [];
    },
  });
  return `${exitCode}: ${steps.join(", ")}`;
}

suite("a rolling restart", () => {
  const PASSIVE = "aside p2, restart p2, back p2";
  const rows = [
    ["begins with the passive copy", "", "", {}, `0: ${PASSIVE}, aside p1, restart p1, back p1`],
    ["spares the only host that can serve", "", "peer-not-ready", {}, `1: ${PASSIVE}, aside p1`],
    ["unless that is agreed", " p1 --yes", "peer-not-ready", {}, "0: aside p1, restart p1"],
    ["goes on where the address is tied", " p1", "address-stays", {}, "0: aside p1, restart p1"],
    ["never cuts what should drain", " p1 --drain 1m --yes", "cannot-drain", {}, "1: aside p1"],
    ["is not for other clones", "", "", { agent: "ocf:pacemaker:ping" }, "0: restart all"],
    ["cannot drain a single server", " --drain 1m", "", { nodes: ["p1"] }, "2: "],
    ["drains for an hour at most", " --drain 61m", "", {}, "2: "],
  ] as const;
  for (const [title, words, refusal, server, expected] of rows) {
    test(title, async () => assert.equal(await restart(words, refusal, server), expected));
  }
});
