import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { EXAMPLE_ADDRESS } from "../../../../test/support/agent/example-address.ts";
import { EXAMPLE_RECORD } from "../../../../test/support/agent/example-record.ts";
import { EXAMPLE_START } from "../../../../test/support/agent/example-start.ts";
import { type NameValues, type Primitive, WRITTEN_DEFAULTS } from "../../model/index.ts";
import { initialAgent } from "../state/agent-state.ts";
import { belongsInUnit, describeDeployed } from "./servers.ts";

suite("a server beside an address", () => {
  const agent = { standard: "ocf", provider: "heartbeat", type: "nginx" } as const;
  const web: Primitive = { ...EXAMPLE_ADDRESS, id: "web", agent, parameters: {} };
  const stateOf = (properties: NameValues, ...resources: readonly Primitive[]) => {
    const cib = { ...EXAMPLE_START.cib, properties, resources };
    const state = initialAgent({ ...EXAMPLE_START, cib }, 0, 0);
    const active = resources.map(({ id }) => ({
      resource: id,
      records: [EXAMPLE_RECORD],
      repairs: 0,
    }));
    const peerHistory = { ...state.peerHistory, resources: active };
    return { ...state, localHistory: { ...state.localHistory, resources: active }, peerHistory };
  };

  test("a deployment is told nothing of a peer that is away, or of an unknown resource", () => {
    const state = stateOf({ "service-watch-paths": "/a  -/b /c" }, EXAMPLE_ADDRESS, web);
    const { peerIs, runsOn, holders, addresses, paths } =
      describeDeployed(state, "web", 0) ?? assert.fail();
    assert.deepEqual([peerIs, runsOn, holders], ["away", ["ip1"], ["ip1"]]);
    assert.deepEqual([addresses, paths], [["192.0.2.10"], ["/a", "/c"]]);
    assert.equal(describeDeployed(state, "other", 0), null);
  });

  test("edits are protected unless that was switched off", () => {
    const protects = (properties: NameValues) =>
      describeDeployed(stateOf(properties, web), "web", 0)?.protectsEdits;
    assert.deepEqual(
      [protects(WRITTEN_DEFAULTS), protects({ "protect-edits": "false" })],
      [true, false],
    );
  });

  test("clients are handed over only if every address can be", () => {
    const moving = { ...EXAMPLE_ADDRESS, id: "moving", meta: { "allow-migrate": "true" } };
    const handsOver = (...addresses: readonly Primitive[]) =>
      describeDeployed(stateOf({}, web, ...addresses), "web", 0)?.handsOver;
    assert.deepEqual([handsOver(moving), handsOver(moving, EXAMPLE_ADDRESS)], [true, false]);
  });

  test("its own word on a unit beats that of the cluster", () => {
    const isInUnit = (properties: NameValues, meta: NameValues): boolean =>
      belongsInUnit(stateOf(properties, { ...web, meta }), "web", 0);
    const [all, none] = [{}, { "server-units": "false" }];
    assert.deepEqual([isInUnit(none, {}), isInUnit(all, {})], [false, true]);
    assert.equal(isInUnit(all, { "server-unit": "false" }), false);
    assert.equal(isInUnit(none, { "server-unit": "true" }), true);
  });
});
