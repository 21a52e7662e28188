import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { onNode, setOf } from "../../../../test/support/agent/example-set.ts";
import { EXAMPLE_START } from "../../../../test/support/agent/example-start.ts";
import type { Cib, Clone, Condition, NameValues, Primitive } from "../../model/index.ts";
import { scheduleTransition } from "../../scheduler/index.ts";
import { settleSurvey } from "../operations/local-operations.ts";
import { type AgentState, initialAgent } from "../state/agent-state.ts";
import { describeStatus } from "../status/describe-status.ts";
import { addressesElsewhere } from "./addresses-elsewhere.ts";
import { schedulerInput } from "./ask-scheduler.ts";
import { listDeadNics } from "./dead-nics.ts";
import {
  cloneOf,
  instanceIds,
  isForEveryNode,
  migrationThreshold,
  runsEverywhere,
} from "./effective-values.ts";
import { inspectedResources } from "./inspected.ts";
import { listUnfenceable } from "./usable-devices.ts";

const NOW = 5000;
const WALL_MS = Date.UTC(2030, 0, 1);
const IP = "192.0.2.10";
const VIP: Primitive = {
  kind: "primitive",
  id: "vip",
  agent: { standard: "ocf", provider: "heartbeat", type: "IPaddr2" },
  parameters: {},
  meta: {},
  operations: [],
};
const SINCE_2029: Condition = {
  kind: "date",
  operation: "gt",
  start: "2029-01-01",
  end: null,
  duration: null,
  spec: null,
};

/** Node ip1, alone in its ring. */
function agentWith(changes: Partial<Cib>): AgentState {
  const cib = { ...EXAMPLE_START.cib, properties: { "stonith-enabled": "false" }, ...changes };
  const ring = { representative: 1, seq: 5 };
  return {
    ...initialAgent({ ...EXAMPLE_START, cib }, NOW, WALL_MS),
    dc: "ip1",
    wereBothSeen: true,
    ring: { ring, hasPeer: false, reason: "started", peerIncarnation: null },
  };
}

const { kind: _, ...TEMPLATE } = { ...VIP, id: "t" };
const WANTED = { ip: IP, nic: "eth1" };

/** The ways in which an address on ip1 can get its parameters. */
const SOURCES: Readonly<Record<string, Partial<Cib>>> = {
  itself: { resources: [{ ...VIP, parameters: WANTED }] },
  "a template": {
    templates: [{ ...TEMPLATE, parameters: WANTED }],
    resources: [{ ...VIP, template: "t" }],
  },
  "its group": {
    resources: [{ kind: "group", id: "all", meta: {}, parameters: WANTED, members: [VIP] }],
  },
  "a rule on the node": {
    resources: [
      {
        ...VIP,
        parameters: { ip: IP, nic: "eth0" },
        parameterSets: [setOf({ nic: "eth1" }, onNode("ip1"))],
      },
    ],
  },
  "a rule on the date": { resources: [{ ...VIP, parameterSets: [setOf(WANTED, SINCE_2029)] }] },
};

for (const [source, cib] of Object.entries(SOURCES)) {
  suite(`an address that has its parameters from ${source}`, () => {
    test("is asked for before a takeover, on the interface that it has here", () => {
      assert.deepEqual(addressesElsewhere(agentWith(cib), NOW), [WANTED]);
    });

    test("is probed at the agent's start exactly as the scheduler would probe it", () => {
      const state = agentWith(cib);
      const { actions } = scheduleTransition(schedulerInput(state, NOW));
      const [planned] = actions.flatMap(({ task }) =>
        task.kind === "operation" ? task.order : [],
      );
      const [probe] = settleSurvey(state, NOW).state.orders.values();
      assert.deepEqual(probe?.order.parameters, WANTED);
      assert.equal(probe?.order.digest, planned?.digest);
    });

    test("makes a dead link of its interface count", () => {
      const downNics = ["eth0", "eth1"].map((nic) => ({ nic, downAt: 0 }));
      assert.deepEqual(listDeadNics({ ...agentWith(cib), downNics }, NOW), downNics.slice(1));
    });

    test("is checked for readiness with these parameters", () => {
      const [order] = inspectedResources({ ...agentWith(cib), survey: "done" }, WALL_MS) ?? [];
      assert.deepEqual(order?.parameters, WANTED);
    });
  });
}

test("an address that differs by node is asked for in both forms", () => {
  const other = "192.0.2.11";
  const parameterSets = [setOf({ ip: IP }, onNode("ip1")), setOf({ ip: other }, onNode("ip2"))];
  const state = agentWith({ resources: [{ ...VIP, parameters: { nic: "eth0" }, parameterSets }] });
  const asked = addressesElsewhere(state, NOW).map(({ ip }) => ip);
  assert.deepEqual(asked, [IP, other]);
});

test("a fence device covers only the hosts that its template names", () => {
  const agent = { standard: "stonith", provider: null, type: "fence_x" };
  const templates = [{ ...TEMPLATE, agent, parameters: { pcmk_host_list: "ip2" } }];
  const resources = [{ ...VIP, id: "power", agent, template: "t" }];
  const state = agentWith({ properties: {}, templates, resources });
  assert.deepEqual(listUnfenceable(state, NOW), [{ node: "ip1", why: "noDevice" }]);
});

suite("a migration threshold counts", () => {
  const threshold = (value: string) => ({ "migration-threshold": value });
  const nested = ([own, group, clone, defaults]: readonly string[]): Partial<Cib> => {
    const meta = (value = "") => (value === "" ? {} : threshold(value));
    const members = [{ ...VIP, meta: meta(own) }];
    const child = { kind: "group", id: "all", meta: meta(group), members } as const;
    const resources = [{ kind: "clone", id: "all-clone", meta: meta(clone), child } as const];
    return { resources, resourceDefaults: meta(defaults) };
  };
  const ofType = (type: string): Condition => {
    return { kind: "resource", standard: null, provider: null, type };
  };
  const byDefault = (condition?: Condition): Partial<Cib> => {
    return { resources: [VIP], resourceDefaultSets: [setOf(threshold("5"), condition)] };
  };
  const templates = [{ ...TEMPLATE, meta: threshold("6") }];
  const rows: readonly (readonly [string, Partial<Cib>, number])[] = [
    ["from the resource first", nested(["1", "2", "3", "4"]), 1],
    ["then from its group", nested(["", "2", "3", "4"]), 2],
    ["then from its clone", nested(["", "", "3", "4"]), 3],
    ["then from the defaults", nested(["", "", "", "4"]), 4],
    ["as infinite where none is set", nested([]), 1_000_000],
    ["from a set of defaults", byDefault(), 5],
    ["from a set of defaults for its agent", byDefault(ofType("IPaddr2")), 5],
    ["not from a set of defaults for another agent", byDefault(ofType("apache")), 1_000_000],
    ["from a set of defaults for today", byDefault(SINCE_2029), 5],
    ["from a template", { templates, resources: [{ ...VIP, template: "t" }] }, 6],
  ];
  for (const [where, cib, expected] of rows) {
    test(where, () => {
      assert.equal(migrationThreshold(agentWith(cib), "vip", NOW), expected);
    });
  }
});

suite("the agent and the scheduler agree on a clone", () => {
  const clone = (meta: NameValues, child = VIP): Clone => ({ kind: "clone", id: "c", meta, child });

  test("whose number of instances is a default", () => {
    const { cib } = agentWith({ resources: [clone({})], resourceDefaults: { "clone-max": "1" } });
    assert.equal(isForEveryNode(cib, "vip"), false);
    assert.equal(runsEverywhere(cib, "vip"), false);
  });

  test("that is promotable by default", () => {
    const resourceDefaultSets = [setOf({ promotable: "true" })];
    const { cib } = agentWith({ resources: [clone({})], resourceDefaultSets });
    assert.equal(cloneOf(cib, "vip")?.isPromotable, true);
  });

  test("of systemd units, whose instances cannot differ", () => {
    const unit = { ...VIP, agent: { standard: "systemd", provider: null, type: "haproxy" } };
    const { cib } = agentWith({ resources: [clone({ "globally-unique": "true" }, unit)] });
    assert.deepEqual(instanceIds(cib, unit), ["vip"]);
  });
});

test("the status shows a maintenance window that a rule has opened", () => {
  const propertySets = [setOf({ "maintenance-mode": "true" }, SINCE_2029)];
  const state = agentWith({ resources: [VIP], propertySets });
  assert.equal(describeStatus(state, NOW).isMaintenance, true);
});
