import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { EXAMPLE_ADDRESS } from "../../../../test/support/agent/example-address.ts";
import { EXAMPLE_START } from "../../../../test/support/agent/example-start.ts";
import { type HostPorts, type Inspection, withoutAdvice } from "../../model/index.ts";
import { initialAgent } from "../state/agent-state.ts";
import { findLacks } from "./describe-lacks.ts";

const NO_PORTS: HostPorts = { listening: [], stopped: [], used: [], haveMostClients: false };
const USED = { ...NO_PORTS, used: [{ ip: "192.0.2.10", port: 80, program: "varnishd" }] };
const MOST = { ...USED, haveMostClients: true };

/** The findings of ip2, as ip1 sees them. */
function lacksOf(
  ip1: Partial<Inspection>,
  ip2: Partial<Inspection>,
  isStandby = true,
  ignore = "",
) {
  const agent = initialAgent(EXAMPLE_START, 0, 0);
  const known = (more: Partial<Inspection>) => ({
    inspection: { resources: [], ...more },
    atWallMs: 0,
  });
  const resources = [EXAMPLE_ADDRESS, { ...EXAMPLE_ADDRESS, id: "web", parameters: {} }];
  const cib = { ...agent.cib, resources, properties: { "drift-ignore": ignore } };
  const inspections = { ...agent.inspections, here: known(ip1), there: known(ip2) };
  return findLacks({ ...agent, cib, inspections }, "ip2", isStandby);
}

function severitiesOf(...given: Parameters<typeof lacksOf>): string {
  return lacksOf(...given)
    .map(({ severity }) => severity)
    .join();
}

suite("what a node lacks although it can start everything", () => {
  test("a port makes a standby NOT READY only if most clients use it", () => {
    assert.equal(severitiesOf({ ports: USED }, { ports: NO_PORTS }), "warns");
    assert.equal(severitiesOf({ ports: MOST }, { ports: NO_PORTS }), "blocks");
    assert.equal(severitiesOf({ ports: MOST }, { ports: NO_PORTS }, false), "warns");
  });

  test("a node that has opened the port, or does not report its ports, has no finding", () => {
    const ports = { ...NO_PORTS, listening: [{ ip: "0.0.0.0", port: 80 }] };
    assert.equal(severitiesOf({ ports: MOST }, { ports }), "");
    assert.equal(severitiesOf({ ports: MOST }, {}), "");
  });

  test("backends on the other node make it NOT READY if there are no others", () => {
    const having = (areAll: boolean) => {
      const peerBackends = { places: ["192.0.2.1:3000"], areAll };
      return { resources: [{ resource: "web", findings: [], facts: [], peerBackends }] };
    };
    assert.equal(severitiesOf({}, having(true)), "blocks");
    assert.equal(severitiesOf({}, having(false)), "warns");
    assert.equal(severitiesOf({}, having(true), true, "application:192.0.2.1:3000"), "");
  });

  test("commands go on as if it were ready, unless something else is wrong", () => {
    const findings = lacksOf({ ports: MOST }, { ports: NO_PORTS });
    const shown = {
      node: "ip2",
      state: "notReady",
      reason: "",
      checkedAtWallMs: 1,
      findings,
    } as const;
    const other = findings.map((one) => ({ ...one, code: "start-check" }));
    assert.deepEqual(
      [
        shown,
        { ...shown, reason: "no quorum" },
        { ...shown, findings: [...findings, ...other] },
      ].map((one) => withoutAdvice(one).state),
      ["ready", "notReady", "notReady"],
    );
  });
});
