import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { EXAMPLE_START } from "../../../../test/support/agent/example-start.ts";
import type { HostFacts } from "../../model/index.ts";
import { type AgentState, initialAgent } from "../state/agent-state.ts";
import { describeStatus } from "../status/describe-status.ts";
import { stepAgent } from "../step-agent.ts";
import { acceptPeerInspection, inspectionsAfterRing } from "./inspect.ts";

const GIB = 1024 ** 3;
const FACTS: HostFacts = {
  memory: { totalBytes: 8 * GIB, availableBytes: 6 * GIB },
  loadHundredths: 7,
  processorCount: 2,
  disks: [],
  nics: [],
};
const INSPECTION = { resources: [] };

function hosts(state: AgentState) {
  return describeStatus(state, 0).nodes.map(({ name, host }) => [name, host]);
}

suite("facts of the hosts in the status", () => {
  test("each node has its own, and keeps them while it says nothing new", () => {
    const start = initialAgent(EXAMPLE_START, 0, 0);
    const looked = { kind: "inspected", inspection: INSPECTION, wallMs: 0, askId: 0 } as const;
    const first = stepAgent(start, { ...looked, hostFacts: FACTS }, 0).state;
    const second = stepAgent(first, looked, 0).state;
    const there = { ...FACTS, loadHundredths: 300 };
    const both = acceptPeerInspection(
      second,
      { wallMs: 0, inspection: INSPECTION, hostFacts: there },
      0,
    );
    assert.deepEqual(hosts(both.state), [
      ["ip1", FACTS],
      ["ip2", there],
    ]);
  });

  test("a peer that does not know them yet has none, and one of a former ring no more", () => {
    const start = initialAgent(EXAMPLE_START, 0, 0);
    const message = { wallMs: 0, inspection: INSPECTION, hostFacts: FACTS };
    const { state } = acceptPeerInspection(start, message, 0);
    const unknown = acceptPeerInspection(state, { wallMs: 0, inspection: null }, 0).state;
    const parted = { ...state, inspections: inspectionsAfterRing(state.inspections) };
    for (const one of [start, unknown, parted]) assert.deepEqual(hosts(one)[1], ["ip2", null]);
  });

  test("a host that runs short is warned of, wherever it is", () => {
    const memory = { totalBytes: 8 * GIB, availableBytes: GIB / 10 };
    const start = initialAgent(EXAMPLE_START, 0, 0);
    const message = { wallMs: 0, inspection: INSPECTION, hostFacts: { ...FACTS, memory } };
    const { findings, warnings } = describeStatus(acceptPeerInspection(start, message, 0).state, 0);
    assert.ok(findings.some(({ code }) => code === "short-of-memory"));
    assert.ok(warnings.some((line) => line.startsWith("ip2 is short of memory: 102 MiB")));
  });
});
