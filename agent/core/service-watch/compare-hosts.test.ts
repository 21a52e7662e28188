import assert from "node:assert/strict";
import { test } from "mocha";
import { BY_NAME, type ProbeState, subjectKey } from "../model/index.ts";
import { listFaults, mayUseOldAddress, type View } from "./compare-hosts.ts";
import { listReasonsToLeave } from "./table-inputs.ts";

function viewOf(...states: readonly ProbeState[]): View {
  return {
    probeStates: new Map(states.map((one) => [subjectKey(one.subject), one])),
    findings: [],
    clients: null,
  };
}

test("the standby's port counts as open only by a probe from after the fault", () => {
  const dropped: ProbeState = {
    subject: { kind: "clients", resource: "web", name: "192.0.2.10", port: 80 },
    ...{ outcome: "dropped", detail: "", certainty: "proven", impact: "most", wasBetter: true },
    ...{ sinceAt: 5000, goodAt: 4900, provenAt: 6000, heardAt: 6000 },
  };
  const way = (kind: "wayIn" | "wayBack", rest: Partial<ProbeState>): ProbeState => {
    return { ...dropped, subject: { ...dropped.subject, kind }, ...rest };
  };
  const areProven = (provenAt: number) => {
    const active = viewOf(dropped, way("wayBack", { outcome: "ok", provenAt }));
    const standby = viewOf(way("wayIn", { outcome: "noAnswer" }));
    return listFaults(active, standby).map(({ isProven }) => isProven);
  };
  assert.deepEqual(areProven(4800), [false, false]);
  assert.deepEqual(areProven(5200), [true, true]);
});

test("a gateway error suggests an old address only where backends answer by name", () => {
  const stateOf = (kind: "page" | "members", detail: string): ProbeState => ({
    subject: { kind, resource: "web", name: "app", port: 0 },
    ...{
      outcome: kind === "page" ? "serverError" : "ok",
      detail,
      certainty: "proven",
      impact: "none",
    },
    ...{ wasBetter: true, sinceAt: 0, goodAt: 0, provenAt: 0, heardAt: 0 },
  });
  const suggests = (status: string, backends: string) =>
    mayUseOldAddress(stateOf("page", status), viewOf(stateOf("members", backends)));
  assert.deepEqual(
    [suggests("502", BY_NAME), suggests("502", ""), suggests("500", BY_NAME)],
    [true, false, false],
  );
});

test("a move for dropped clients names the lost route, even before that is proven", () => {
  const stateOf = (kind: ProbeState["subject"]["kind"], rest: Partial<ProbeState>): ProbeState => ({
    subject: { kind, resource: kind === "gateway" ? "" : "web", name: "any", port: 80 },
    ...{ outcome: "ok", detail: "", certainty: "proven", impact: "none", wasBetter: false },
    ...{ sinceAt: 5000, goodAt: 4900, provenAt: 6000, heardAt: 6000, ...rest },
  });
  const reasons = (route: Partial<ProbeState>) => {
    const gateway = stateOf("gateway", { outcome: "noRoute", wasBetter: true, ...route });
    const active = viewOf(
      stateOf("clients", { outcome: "dropped" }),
      stateOf("wayBack", {}),
      gateway,
    );
    const standby = viewOf(stateOf("gateway", { certainty: "assumed", provenAt: null }));
    return listReasonsToLeave(active, standby).map(({ outcome }) => outcome);
  };
  assert.deepEqual(reasons({ impact: "most" }), ["noRoute", "dropped"]);
  assert.deepEqual(reasons({ impact: "none" }), ["dropped"]);
  assert.deepEqual(reasons({ impact: "most", wasBetter: false }), ["dropped"]);
});
