/** What a node does for an address between operations, by where that address is. */

import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { EXAMPLE_ADDRESS } from "../../../../test/support/agent/example-address.ts";
import { EXAMPLE_RECORD } from "../../../../test/support/agent/example-record.ts";
import { EXAMPLE_START } from "../../../../test/support/agent/example-start.ts";
import { emptyCib, type NameValues, type NodeHistory } from "../../model/index.ts";
import { type AgentState, initialAgent } from "../state/agent-state.ts";
import { isUncontested } from "./addresses-elsewhere.ts";
import { describeConnectionDuties } from "./connection-duties.ts";
import { buildOwnership } from "./ownership.ts";
import { planUnitStop } from "./servers.ts";
import { listTendedPaths } from "./tended-paths.ts";

const NOW = 5_000_000;
const ADDRESS = { ...EXAMPLE_ADDRESS, parameters: { ip: "192.0.2.10", network: "routed" } };

/** Node ip1 beside ip2. `here`, `there`: the last operation on the address; "": there was none. */
function stateOf(here: string, there: string, properties: NameValues = {}): AgentState {
  const state = initialAgent(EXAMPLE_START, NOW, 1);
  const after = (history: NodeHistory, operation: string): NodeHistory => {
    const records = [{ ...EXAMPLE_RECORD, operation }];
    const entry = { resource: ADDRESS.id, records, repairs: 0 };
    return { ...history, resources: operation === "" ? [] : [entry] };
  };
  const ring = { representative: 1, seq: 4 };
  return {
    ...state,
    cib: { ...emptyCib(["ip1", "ip2"]), properties, resources: [ADDRESS] },
    survey: "done",
    ring: { ring, hasPeer: true, reason: "joined", peerIncarnation: "b" },
    localHistory: after(state.localHistory, here),
    peerHistory: after(state.peerHistory, there),
    ownership: { local: [], peer: buildOwnership(after(state.peerHistory, there)) },
  };
}

suite("the duties of a node for an address", () => {
  for (const [here, there, role, isOwn] of [
    ["start", "", "owner", true],
    ["migrate_from", "stop", "owner", true],
    ["stop", "start", "standby", false],
    ["migrate_to", "", "moving", false],
    ["migrate_to", "migrate_from", "leaving", false],
    ["migrate_from", "migrate_to", "moving", false],
  ] as const) {
    test(`after ${here} here and ${there || "nothing"} there it is ${role}`, () => {
      const state = stateOf(here, there);
      assert.equal(listTendedPaths(state, NOW)[0]?.role, role);
      assert.equal(describeConnectionDuties(state, 1).own.length > 0, isOwn);
    });
  }

  test("in maintenance it changes no path, and leaves the stop of a unit alone", () => {
    const state = stateOf("start", "", { "maintenance-mode": "true" });
    assert.equal(listTendedPaths(state, NOW)[0]?.role, "unmanaged");
    assert.equal(planUnitStop(state, ADDRESS.id, NOW), null);
    assert.equal(planUnitStop(stateOf("start", ""), ADDRESS.id, NOW), "inPlace");
  });

  test("it is uncontested only beside a peer that is heard, agrees, and has stopped it", () => {
    const apart = stateOf("start", "stop");
    const ownersView = { ...apart.ownersView, agreedIn: apart.ring?.ring ?? null };
    const calm = { ownersView, arbitration: { ...apart.arbitration, isProbing: false } };
    const state = { ...apart, ...calm };
    assert.ok(isUncontested(state, ADDRESS.id));
    for (const doubt of [
      { ring: null },
      { ownersView: apart.ownersView },
      { arbitration: { ...apart.arbitration, isProbing: true } },
      { letGo: [ADDRESS.parameters.ip] },
      { ceded: [{ resource: ADDRESS.id, isHeard: true }] },
      ...["", "start"].map((there) => ({ ownership: stateOf("start", there).ownership })),
    ]) {
      assert.ok(!isUncontested({ ...state, ...doubt }, ADDRESS.id), JSON.stringify(doubt));
    }
  });

  test("connections are held unless that is turned off", () => {
    const [plain, held] = [{ "hold-connections": "false" }, {}].map((properties) =>
      describeConnectionDuties(stateOf("start", "", properties), 1),
    );
    assert.deepEqual([plain?.holdsFor, held?.holdsFor], [null, []]);
  });
});
