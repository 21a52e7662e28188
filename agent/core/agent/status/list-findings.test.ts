import assert from "node:assert/strict";
import { suite, test } from "mocha";
import { EXAMPLE_RECORD } from "../../../../test/support/agent/example-record.ts";
import { EXAMPLE_START } from "../../../../test/support/agent/example-start.ts";
import type { Cib, ClusterStatus, Constraint, NameValues, Primitive } from "../../model/index.ts";
import { planOperation } from "../../scheduler/index.ts";
import { type AgentState, initialAgent } from "../state/agent-state.ts";
import { describeStatus } from "./describe-status.ts";

const NOW = 100_000;

const MONITOR = { id: "watch", name: "monitor", intervalMs: 10_000, timeoutMs: null, options: {} };

const WEB: Primitive = {
  kind: "primitive",
  id: "web",
  agent: { standard: "ocf", provider: "heartbeat", type: "Dummy" },
  parameters: {},
  meta: {},
  operations: [MONITOR],
};

/** A start with the definition that `web` has now. */
const STARTED = {
  ...EXAMPLE_RECORD,
  digest: planOperation({ ...EXAMPLE_START.cib, resources: [WEB] }, "web", "start")?.digest ?? "",
};

/** What `resource ban web ip2` leaves. */
const BAN: Constraint = {
  kind: "location",
  id: "cli-ban-web-on-ip2",
  resource: "web",
  node: "ip2",
  score: -1_000_000,
};

/** Both nodes are members, the cluster is stable, and `web` runs on ip1. */
function serving(changes: Partial<Cib> = {}): AgentState {
  const agent = initialAgent(EXAMPLE_START, 0, 0);
  const { cib } = EXAMPLE_START;
  const properties = { "stonith-enabled": "false" };
  const resources = [{ resource: "web", records: [STARTED], repairs: 0 }];
  const inspection = { resources: [{ resource: "web", findings: [], facts: [] }] };
  const known = { inspection, atWallMs: NOW };
  return {
    ...agent,
    dc: "ip1",
    survey: "done",
    wereBothSeen: true,
    heartbeat: { ...agent.heartbeat, scheduling: "realtime", linksUp: [true] },
    ring: {
      ring: { representative: 1, seq: 2 },
      hasPeer: true,
      reason: "joined",
      peerIncarnation: "",
    },
    arbitration: { ...agent.arbitration, peer: "member" },
    cib: { ...cib, resources: [WEB], properties, ...changes },
    localHistory: { ...agent.localHistory, resources },
    inspections: { ...agent.inspections, here: known, there: known },
  };
}

function withAttribute(name: string, ...nodes: readonly string[]): Partial<Cib> {
  return {
    nodes: ["ip1", "ip2"].map((node) => ({
      name: node,
      attributes: nodes.includes(node) ? { [name]: "on" } : {},
    })),
  };
}

/** `web` with one monitor for each of these sets of options. */
function withMonitors(...options: readonly NameValues[]): Partial<Cib> {
  const operations = options.map((each) => ({ ...MONITOR, options: each }));
  return { resources: [{ ...WEB, operations }] };
}

function stakes({ findings }: ClusterStatus): readonly string[] {
  return findings.filter(({ affects }) => affects !== "nothing").map(({ code }) => code);
}

suite("one list of what is not as it should be", () => {
  test("nothing is, while both nodes serve", () => {
    const { findings, warnings } = describeStatus(serving(), NOW);
    assert.deepEqual([findings, warnings], [[], []]);
  });

  const fencing = { "stonith-enabled": "true" };
  const maintenance = { "stonith-enabled": "false", "maintenance-mode": "true" };
  const stopAll = { "stonith-enabled": "false", "stop-all-resources": "true" };
  const rows: readonly (readonly [string, Partial<Cib>, string, RegExp])[] = [
    ["maintenance-mode", { properties: maintenance }, "switched-on", /^maintenance-mode is on$/],
    [
      "an unmanaged resource",
      { resources: [{ ...WEB, meta: { "is-managed": "false" } }] },
      "unmanaged-resource",
      /^unmanaged: web$/,
    ],
    [
      "a resource in maintenance",
      { resources: [{ ...WEB, meta: { maintenance: "true" } }] },
      "unmanaged-resource",
      /^in maintenance: web$/,
    ],
    ["a resource without a monitor", withMonitors(), "no-monitor", /^not monitored: web$/],
    ["a disabled monitor", withMonitors({ enabled: "false" }), "no-monitor", /web$/],
    [
      "a monitor of the role Stopped alone",
      withMonitors({ role: "Stopped" }),
      "no-monitor",
      /web$/,
    ],
    ["the other node in standby", withAttribute("standby", "ip2"), "node-standby", /ip2 .*standby/],
    [
      "a node in maintenance",
      withAttribute("maintenance", "ip1"),
      "node-maintenance",
      /ip1 .*maintenance/,
    ],
    ["fencing without a device", { properties: fencing }, "no-fence-device", /^fencing is on/],
  ];
  for (const [name, changes, code, summary] of rows) {
    test(`${name} is named, with a command that ends it, and monitoring hears of it`, () => {
      const { findings, warnings } = describeStatus(serving(changes), NOW);
      const found = findings.find((one) => one.code === code);
      assert.ok(found !== undefined, findings.map((one) => one.code).join(" "));
      assert.notEqual(found.affects, "nothing");
      assert.match(found.summary, summary);
      assert.match(found.fix, /^lbctl /);
      assert.ok(warnings.some((line) => line.endsWith(`; to fix: ${found.fix}`)));
    });
  }

  /** A device, and what was found of it on ip2. */
  function withDevice(list: string, problem = ""): AgentState {
    const agent = { standard: "stonith", provider: null, type: "fence_x" } as const;
    const device = { ...WEB, id: "power", agent, parameters: { pcmk_host_list: list } };
    const state = serving({ resources: [WEB, device], properties: fencing });
    const found = { severity: "warns", problem, remedy: "" } as const;
    const findings = problem === "" ? [] : [found];
    const resources = [{ resource: "power", findings, facts: [] }];
    const there = { inspection: { resources }, atWallMs: NOW };
    return { ...state, inspections: { ...state.inspections, there } };
  }

  test("a node that no fence device is for is named before it is lost", () => {
    const told = (list: string) => {
      const { findings, readiness } = describeStatus(withDevice(list), NOW);
      const own = findings.filter(({ code }) => code === "no-fence-device");
      const standby = readiness.find(({ node }) => node === "ip2");
      return [own.map(({ summary }) => summary), standby?.state, standby?.reason];
    };
    assert.deepEqual(told("ip1 ip2"), [[], "ready", ""]);
    assert.deepEqual(told("ip1"), [["no fence device can be used for ip2"], "ready", ""]);
    const why = "no fence device can be used for ip1";
    assert.deepEqual(told("ip2"), [[why], "notReady", why]);
  });

  test("a node cannot take over from one whose only fence device does not work", () => {
    const status = describeStatus(withDevice("ip1 ip2", "cannot fence ip1: refused"), NOW);
    const standby = status.readiness.find(({ node }) => node === "ip2");
    assert.deepEqual(
      [standby?.state, standby?.reason],
      ["notReady", "no fence device is known to work for ip1"],
    );
    const crash = status.coverage?.find(({ failure }) => failure === "host crash");
    assert.equal(crash?.isCovered, false);
  });

  test("after a power cut a node says that it waits for the other one, and how to go on", () => {
    const state = withDevice("ip1 ip2");
    const alone: AgentState = {
      ...state,
      ring: state.ring && { ...state.ring, hasPeer: false, reason: "started" },
      arbitration: { ...state.arbitration, peer: "lost", reason: "started" },
      localHistory: { ...state.localHistory, resources: [] },
    };
    const told = describeStatus(alone, NOW).findings.filter(
      ({ code }) => code === "waits-for-peer",
    );
    assert.match(told.map(({ text }) => text).join(), /^Waiting for node ip2, .*quorum unblock/);
  });

  test("a failed fencing is told until one succeeds, or it is forgotten", () => {
    const told = (isOk: boolean) => {
      const attempt = { target: "ip2", method: "reboot", client: "root", by: ["power"] } as const;
      const end = { isOk, reason: "power reported success, but ip2 is still running" };
      const records = [{ ...attempt, ...end, endedAtWallMs: 1, tookMs: 1 }];
      const state = { ...withDevice("ip1 ip2"), fencing: { open: null, records } };
      const { findings } = describeStatus(state, NOW);
      return findings.filter(({ code }) => code === "failed-fencing").map(({ text }) => text);
    };
    assert.deepEqual(told(true), []);
    assert.match(told(false).join(), /fence ip2 failed: power reported .*history cleanup/);
  });

  test("a fence device that is stopped takes nothing from clients", () => {
    assert.deepEqual(stakes(describeStatus(withDevice("ip1 ip2"), NOW)), ["stopped-device"]);
  });

  test("a resource that was deleted keeps no node from taking over", () => {
    const agent = serving();
    const problem = { severity: "blocks", problem: "port 80: taken", remedy: "" } as const;
    const readinessWith = (resource: string) => {
      const found = { resource, findings: [problem], facts: [] };
      const there = { inspection: { resources: [found] }, atWallMs: NOW };
      const state = { ...agent, inspections: { ...agent.inspections, there } };
      const { readiness } = describeStatus(state, NOW);
      return readiness.find(({ node }) => node === "ip2")?.state;
    };
    assert.deepEqual([readinessWith("web"), readinessWith("deleted")], ["notReady", "ready"]);
  });

  test("monitoring hears of it when every resource is disabled, and not of one", () => {
    const off: Primitive = { ...WEB, meta: { "target-role": "Stopped" } };
    const stopped = { ...serving().localHistory, resources: [] };
    const told = (resources: readonly Primitive[]): readonly string[] =>
      stakes(describeStatus({ ...serving({ resources }), localHistory: stopped }, NOW));
    assert.ok(told([off]).includes("switched-on"));
    assert.ok(!told([off, { ...WEB, id: "other" }]).includes("switched-on"));
  });

  for (const [name, changes, reason] of [
    ["maintenance-mode", { properties: maintenance }, /^maintenance-mode is on$/],
    ["stop-all-resources", { properties: stopAll }, /^stop-all-resources is on$/],
    ["fencing without a device", { properties: fencing }, /^fencing is on \(.*\) and there is no /],
  ] as const) {
    test(`no node is ready to take over with ${name}`, () => {
      const { readiness } = describeStatus(serving(changes), NOW);
      const standby = readiness.find(({ node }) => node === "ip2");
      assert.equal(standby?.state, "notReady");
      assert.match(standby?.reason ?? "", reason);
    });
  }

  test("a node is not ready for a resource that the cluster does not manage", () => {
    const unmanaged = { resources: [{ ...WEB, meta: { "is-managed": "false" } }] };
    const { readiness } = describeStatus(serving(unmanaged), NOW);
    const standby = readiness.find(({ node }) => node === "ip2");
    assert.equal(standby?.state, "notReady");
    assert.deepEqual(
      standby?.findings.map(({ resource, fix, lookAt }) => [resource, fix || lookAt]),
      [["web", "lbctl resource manage web"]],
    );
  });

  test("what a lost node may still run is in nobody's hands, and no command changes that", () => {
    const state = serving();
    assert.ok(state.ring !== null);
    const ring = { ...state.ring, hasPeer: false, reason: "tokenLost" } as const;
    const arbitration = { ...state.arbitration, peer: "lost", reason: "tokenLost" } as const;
    const { localHistory, peerHistory } = state;
    const held: AgentState = {
      ...state,
      ring,
      arbitration,
      localHistory: { ...localHistory, resources: [] },
      peerHistory: { ...peerHistory, resources: localHistory.resources },
    };
    const status = describeStatus(held, NOW);
    assert.deepEqual(status.resources[0]?.nodes, ["ip2"]);
    assert.deepEqual(stakes(status), ["peer-away"]);
    const [standby] = status.readiness;
    assert.deepEqual([standby?.node, standby?.state], ["ip1", "ready"]);
  });

  test("one matter is told once, whoever finds it", () => {
    const status = describeStatus(serving(withAttribute("standby", "ip2")), NOW);
    assert.deepEqual(stakes(status), ["node-standby"]);
  });

  test("both nodes in standby are no service at all", () => {
    const status = describeStatus(serving(withAttribute("standby", "ip1", "ip2")), NOW);
    assert.ok(stakes(status).includes("both-standby"));
  });

  test("neither is one of them in standby while the other one is off", () => {
    const state = serving(withAttribute("standby", "ip1"));
    const ring = { ring: { representative: 1, seq: 3 }, hasPeer: false, peerIncarnation: null };
    const status = describeStatus(
      {
        ...state,
        ring: { ...ring, reason: "tokenLost" },
        arbitration: { ...state.arbitration, peer: "gone", reason: "tokenLost" },
        localHistory: { ...state.localHistory, resources: [] },
      },
      NOW,
    );
    const found = status.findings.find(({ code }) => code === "both-standby");
    assert.match(found?.text ?? "", /^ip1 is in standby, and ip2 is offline: nothing runs/);
    assert.equal(found?.fix, "lbctl node unstandby ip1");
  });

  test("a node in standby that has never seen the other one does not say that nothing runs", () => {
    const state = serving(withAttribute("standby", "ip1"));
    const ring = { ring: { representative: 1, seq: 1 }, hasPeer: false, peerIncarnation: null };
    const status = describeStatus(
      {
        ...state,
        ring: { ...ring, reason: "started" },
        arbitration: { ...state.arbitration, peer: "lost", reason: "started" },
        localHistory: { ...state.localHistory, resources: [] },
      },
      NOW,
    );
    assert.equal(status.nodes.find(({ name }) => name === "ip2")?.state, "held");
    assert.ok(!stakes(status).includes("both-standby"));
  });

  test("a node that waits for the other one says how to go on, and not that votes lack", () => {
    const ring = { ring: { representative: 1, seq: 1 }, hasPeer: false, peerIncarnation: null };
    const status = describeStatus(
      { ...serving(), wereBothSeen: false, ring: { ...ring, reason: "started" } },
      NOW,
    );
    assert.ok(stakes(status).includes("waits-for-peer"));
    assert.ok(!stakes(status).includes("no-quorum"));
  });

  test("what a ban has left keeps the standby from taking over, and monitoring hears of it", () => {
    const status = describeStatus(serving({ constraints: [BAN] }), NOW);
    const standby = status.readiness.find(({ node }) => node === "ip2");
    assert.equal(standby?.findings[0]?.fix, "lbctl resource clear web");
    assert.deepEqual(stakes(status), ["standby-not-ready"]);
  });

  test("the same beside an address that runs where the resource may", () => {
    const address = { ...WEB, id: "ip" };
    const beside: Constraint = {
      kind: "colocation",
      id: "web-with-ip",
      resource: "web",
      withResource: "ip",
      score: 1_000_000,
    };
    const state = serving({ resources: [WEB, address], constraints: [beside] });
    const [web] = state.localHistory.resources;
    assert.ok(web !== undefined);
    const resources = [web, { ...web, resource: "ip" }];
    const both = { ...state, localHistory: { ...state.localHistory, resources } };
    assert.deepEqual(stakes(describeStatus(both, NOW)), []);
    const cib = { ...both.cib, constraints: [beside, BAN] };
    assert.deepEqual(stakes(describeStatus({ ...both, cib }, NOW)), ["standby-not-ready"]);
  });

  /** The problems and remedies of the standby. */
  function foundOnStandby(state: AgentState): readonly string[] {
    const standby = describeStatus(state, NOW).readiness.find(({ node }) => node === "ip2");
    return (standby?.findings ?? []).map(({ text, fix, lookAt }) => `${text} | ${fix || lookAt}`);
  }

  test("a node whose vote alone is no quorum is not ready, unless that is ignored", () => {
    const withPolicy = (policy: string): AgentState => {
      const state = serving({
        properties: { "stonith-enabled": "false", "no-quorum-policy": policy },
      });
      const { identity } = state;
      const quorum = { ...identity.config.quorum, isTwoNode: false };
      return { ...state, identity: { ...identity, config: { ...identity.config, quorum } } };
    };
    for (const policy of ["stop", "freeze"]) {
      assert.deepEqual(stakes(describeStatus(withPolicy(policy), NOW)), ["standby-not-ready"]);
      const says = /without ip1 it would stay stopped: .*quorum.* \| .* no-quorum-policy=ignore$/;
      assert.match(foundOnStandby(withPolicy(policy)).join(), says);
    }
    assert.deepEqual(foundOnStandby(withPolicy("ignore")), []);
  });

  test("a node that no constraint allows is not ready", () => {
    const properties = { "stonith-enabled": "false", "symmetric-cluster": "false" };
    const onlyHere = { ...BAN, id: "here", node: "ip1", score: 0 };
    const found = foundOnStandby(serving({ properties, constraints: [onlyHere] }));
    assert.match(found.join(), /^may not run there: .*symmetric-cluster/);
  });

  test("neither is one that runs what the resource must not run beside", () => {
    const apart = { id: "apart", resource: "web", withResource: "db", score: -1_000_000 };
    const constraints = [{ kind: "colocation", ...apart } as const];
    const state = serving({ resources: [WEB, { ...WEB, id: "db" }], constraints });
    const resources = [{ resource: "db", records: [STARTED], repairs: 0 }];
    const found = foundOnStandby({ ...state, peerHistory: { ...state.peerHistory, resources } });
    assert.match(found.join(), /without ip1 it would stay stopped: .*db.* \| .* --node-down ip1$/);
  });

  test("nor one that its health keeps resources from", () => {
    const properties = { "stonith-enabled": "false", "node-health-strategy": "migrate-on-red" };
    const state = serving({ properties });
    const peerHistory = { ...state.peerHistory, attributes: { "#health_disk": "red" } };
    assert.match(foundOnStandby({ ...state, peerHistory }).join(), /^may not run there: .*health/);
  });

  test("what a move has left is told, and is no reason for an alarm", () => {
    const left: Constraint = {
      kind: "location",
      id: "cli-prefer-web",
      resource: "web",
      node: "ip1",
      score: 1_000_000,
    };
    const status = describeStatus(serving({ constraints: [left] }), NOW);
    assert.deepEqual(stakes(status), []);
    assert.match(status.warnings[0] ?? "", /^Constraints left by move or ban still apply to 'web'/);
  });

  for (const [end, count] of [
    ["1960-01-01", 0],
    ["2999-01-01", 1],
  ] as const) {
    test(`a ban until ${end} gives ${count} warnings`, () => {
      const until = {
        kind: "date",
        operation: "lt",
        start: null,
        end,
        duration: null,
        spec: null,
      } as const;
      const rule = { kind: "rule", id: "r", combine: "and", conditions: [until] } as const;
      const ban: Constraint = {
        kind: "locationRules",
        id: "cli-ban-web-on-ip2",
        target: { kind: "resource", resource: "web" },
        nodes: { kind: "rules", rules: [{ rule, score: -1, role: null }] },
      };
      const { warnings } = describeStatus(serving({ constraints: [ban] }), NOW);
      assert.equal(warnings.filter((text) => text.includes("resource clear")).length, count);
    });
  }

  test("only the heartbeat may be blocked, so its port is named", () => {
    const state = serving();
    assert.ok(state.ring !== null);
    const ring = { ...state.ring, hasPeer: false, reason: "tokenLost" } as const;
    const arbitration = { ...state.arbitration, peer: "lost", reason: "tokenLost" } as const;
    const status = describeStatus({ ...state, ring, arbitration }, NOW);
    assert.match(status.warnings[0] ?? "", /firewall of ip1 for UDP 5405/);
    assert.equal(status.findings[0]?.summary, "offline node: ip2");
  });
});
