import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { EXAMPLE_START } from "../../../../test/support/agent/example-start.ts";
import type { ResourceInspection } from "../../model/index.ts";
import { type AgentState, initialAgent } from "../state/agent-state.ts";
import { explainPresented, findPlaceholder } from "./describe-certificates.ts";

const STOCK = "/etc/ssl/certs/ssl-cert-snakeoil.pem";

type Found = Partial<ResourceInspection>;

/** The state of ip1 with these inspections of its own server and of the peer's. */
function stateWith(here: Found, there: Found, declared = ""): AgentState {
  const agent = initialAgent(EXAMPLE_START, 0, 0);
  const known = (found: Found) => ({
    inspection: { resources: [{ resource: "web", findings: [], facts: [], ...found }] },
    atWallMs: 0,
  });
  return {
    ...agent,
    ring: Object({ hasPeer: true }),
    cib: { ...agent.cib, properties: { "drift-ignore": declared } },
    inspections: { ...agent.inspections, here: known(here), there: known(there) },
  };
}

suite("a placeholder certificate on the standby", () => {
  const stock = (value: string, isPlaceholder: boolean): Found => ({
    facts: [{ kind: "certificate", name: STOCK, value, isPlaceholder }],
  });

  for (const [rule, there, declared, count] of [
    ["blocks beside the site's certificate", stock("2", false), "", 1],
    ["is quiet beside another placeholder", stock("2", true), "", 0],
    ["is quiet beside its own copy, which names the wrong host there", stock("1", false), "", 0],
    ["is quiet if drift-ignore has it", stock("2", false), STOCK, 0],
  ] as const) {
    test(rule, () => {
      const state = stateWith(stock("1", true), there, declared);
      assert.equal(findPlaceholder(state, "ip1", true).length, count);
    });
  }
});

suite("a name for which one server presents a certificate that is in no file", () => {
  const codesWith = (declared: string) =>
    explainPresented(
      stateWith({ presented: { "a.test": "1" } }, { presented: { "a.test": "" } }, declared),
    ).map(({ code }) => code);

  test("is a finding, unless drift-ignore has the name", () => {
    assert.deepEqual([codesWith(""), codesWith("*.test")], [["certificate-differs"], []]);
  });
});
