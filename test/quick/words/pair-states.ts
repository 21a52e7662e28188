/** The state of ip1's agent in a healthy pair, and the changes from which situations are made. */
import { type AgentState, initialAgent } from "../../../agent/core/agent/index.ts";
import {
  type Cib,
  type HostInspection,
  type NameValues,
  type NodeHistory,
  type OperationRecord,
  type Primitive,
  type ProbeState,
  type ResourceInspection,
  type RingReason,
  subjectKey,
  type WatchTarget,
} from "../../../agent/core/model/index.ts";
import { planOperation } from "../../../agent/core/scheduler/index.ts";
import { initialWitness, type Witness, witnessTimes } from "../../../agent/core/witness/index.ts";
import type { Obstacle } from "../../../base/index.ts";
import { EXAMPLE_ADDRESS } from "../../support/agent/example-address.ts";
import { EXAMPLE_HELLO } from "../../support/agent/example-hello.ts";
import { EXAMPLE_RECORD } from "../../support/agent/example-record.ts";
import { EXAMPLE_START } from "../../support/agent/example-start.ts";
import { EXAMPLE_NOW_MS } from "../../support/ctl/example-status.ts";

export const NOW = 200_000;

export type Edit = (state: AgentState) => AgentState;
type Side = "here" | "there";

const monitors = (id: string) => [
  { id: `${id}-monitor`, name: "monitor", intervalMs: 10_000, timeoutMs: null, options: {} },
];
export const VIP: Primitive = {
  ...EXAMPLE_ADDRESS,
  id: "virtual_ip",
  parameters: { ip: "192.0.2.10", nic: "eth0" },
  operations: monitors("virtual_ip"),
};
export const WEB: Primitive = {
  ...VIP,
  id: "webserver",
  agent: { ...VIP.agent, type: "apache" },
  parameters: {},
  operations: monitors("webserver"),
};

/** Both nodes are members and have been checked, and everything runs on ip1. */
export function healthyPair(): AgentState {
  const cib = { ...EXAMPLE_START.cib, resources: [VIP, WEB] };
  const agent = initialAgent({ ...EXAMPLE_START, cib }, 0, 0);
  const resources = [VIP, WEB].map(({ id: resource }) => {
    const record = (operation: "start" | "monitor", intervalMs: number) => {
      const digest = planOperation(cib, resource, "start")?.digest ?? "";
      const when = { changedAtWallMs: EXAMPLE_NOW_MS - 7_200_000, callId: 1 + intervalMs };
      return { ...EXAMPLE_RECORD, operation, intervalMs, digest, ...when };
    };
    return { resource, records: [record("start", 0), record("monitor", 10_000)], repairs: 0 };
  });
  const host = { stateFolder: "", logFolder: "", clusterFiles: "", names: [] };
  const known = (address: string) => ({
    inspection: { resources: [], host: { ...host, addresses: [address] } },
    atWallMs: EXAMPLE_NOW_MS,
  });
  const ring = { representative: 1, seq: 2 };
  return {
    ...agent,
    dc: "ip1",
    survey: "done",
    isPlanDue: false,
    wereBothSeen: true,
    wallAheadMs: EXAMPLE_NOW_MS - NOW,
    heartbeat: { ...agent.heartbeat, scheduling: "realtime", linksUp: [true] },
    ring: { ring, hasPeer: true, reason: "joined", peerIncarnation: "" },
    meeting: { ...agent.meeting, sentHello: EXAMPLE_HELLO, peerHello: EXAMPLE_HELLO },
    arbitration: { ...agent.arbitration, peer: "member" },
    cib: { ...cib, properties: { "stonith-enabled": "false", "service-watch": "move" } },
    localHistory: { ...agent.localHistory, resources },
    inspections: { ...agent.inspections, here: known("192.0.2.1"), there: known("192.0.2.2") },
  };
}

export function set(values: Partial<AgentState>): Edit {
  return (state) => ({ ...state, ...values });
}

/** Changes some members of one part of the state. */
export function within<Name extends keyof AgentState>(
  name: Name,
  values: Partial<NonNullable<AgentState[Name]>>,
): Edit {
  return (state) => ({ ...state, [name]: Object.assign({}, state[name], values) });
}

export function configured(values: Partial<Cib>): Edit {
  return within("cib", values);
}

export function property(values: NameValues): Edit {
  return (state) => configured({ properties: { ...state.cib.properties, ...values } })(state);
}

export function attribute(name: string, ...nodes: readonly string[]): Edit {
  return configured({ nodes: nodes.map((node) => ({ name: node, attributes: { [name]: "on" } })) });
}

/** ip2 is no member any more. `gone`: its resources may be taken over. */
export function alone(reason: RingReason, peer: "lost" | "gone"): Edit {
  return (state) =>
    [
      within("ring", { hasPeer: false, reason }),
      within("arbitration", { peer, reason, peerVoice: "silent", lostUntilAt: 0 }),
      within("inspections", { there: null }),
    ].reduce((next, edit) => edit(next), state);
}

export const STOPPED: Edit = within("localHistory", { resources: [] });

/** Everything runs on ip2. */
export const PASSIVE: Edit = (state) =>
  STOPPED(within("peerHistory", { resources: state.localHistory.resources })(state));

/** One resource runs on ip2, where the configuration leaves it. */
export function onPeer(id: string): Edit {
  return (state) => {
    const all = state.localHistory.resources;
    return [
      within("localHistory", { resources: all.filter(({ resource }) => resource !== id) }),
      within("peerHistory", { resources: all.filter(({ resource }) => resource === id) }),
      configured({ resourceDefaults: { "resource-stickiness": "100" } }),
    ].reduce((next, edit) => edit(next), state);
  };
}

/** ip1 also has the address `second_ip`. */
export const SECOND_ADDRESS: Edit = (state) => {
  const second = { ...VIP, id: "second_ip", parameters: { ip: "192.0.2.11", nic: "eth0" } };
  const cib = { ...state.cib, resources: [...state.cib.resources, second] };
  const digest = planOperation(cib, second.id, "start")?.digest ?? "";
  const { resources } = state.localHistory;
  const records = (resources[0]?.records ?? []).map((one) => ({ ...one, digest }));
  const entry = { resource: second.id, records, repairs: 0 };
  return within("localHistory", { resources: [...resources, entry] })({ ...state, cib });
};

/** The last operation of the web server on ip1. */
export function ended(result: Partial<OperationRecord>): Edit {
  const change = (one: NodeHistory["resources"][number]) => {
    const [start = EXAMPLE_RECORD, monitor = EXAMPLE_RECORD] = one.records;
    return one.resource === WEB.id ? { ...one, records: [start, { ...monitor, ...result }] } : one;
  };
  return (state) =>
    within("localHistory", { resources: state.localHistory.resources.map(change) })(state);
}

/** What a node has found about its host, and about the web server. */
export function inspected(
  side: Side,
  host: Partial<HostInspection>,
  web: Partial<ResourceInspection> = {},
): Edit {
  return (state) => {
    const before = state.inspections[side]?.inspection.host;
    const resources = [{ resource: WEB.id, findings: [], facts: [], ...web }];
    const inspection = { resources, ...(before && { host: { ...before, ...host } }) };
    return within("inspections", { [side]: { inspection, atWallMs: EXAMPLE_NOW_MS } })(state);
  };
}

export function obstacles(side: Side, ...findings: readonly Obstacle[]): Edit {
  return inspected(side, {}, { findings });
}

/** What the service watch of each node has seen of one subject. */
export function watched(
  about: Pick<WatchTarget, "kind"> & Partial<WatchTarget>,
  seen: { readonly [Name in Side]?: ProbeState["outcome"] },
  detail = "",
  impact: ProbeState["impact"] = "most",
): Edit {
  const subject = { resource: WEB.id, name: "/", port: 80, ...about };
  const times = { goodAt: null, provenAt: 0, heardAt: 0 };
  const known = {
    subject,
    detail,
    impact,
    certainty: "proven",
    wasBetter: true,
    ...times,
  } as const;
  return (state) => {
    const add = (side: Side) => {
      const outcome = seen[side];
      const view = { ...state.serviceWatch[side], clients: null };
      if (outcome === undefined) return view;
      const one = { ...known, outcome, sinceAt: 0 };
      return subject.kind === "answers"
        ? { ...view, findings: [...view.findings, one] }
        : { ...view, probeStates: new Map(view.probeStates).set(subjectKey(subject), one) };
    };
    return within("serviceWatch", { here: add("here"), there: add("there") })(state);
  };
}

export function witness(values: Partial<Witness>): Edit {
  const names = { node: "ip1", peer: "ip2", keepsRecords: true };
  const initial = initialWitness(names, witnessTimes(1000), 0);
  return set({ witness: { ...initial, peerSeenAt: NOW, ...values } });
}

/** Fencing is on, with a device for these nodes. */
export function fenced(nodes: string): Edit {
  const agent = { standard: "stonith", provider: null, type: "fence_ipmilan" } as const;
  const device = { ...WEB, id: "power", agent, parameters: { pcmk_host_list: nodes } };
  const resources = [VIP, WEB, { ...device, operations: [] }];
  return (state) => property({ "stonith-enabled": "true" })(configured({ resources })(state));
}

/** The hosts reset themselves. */
export const WATCHDOGS: Edit = (state) => {
  const config = {
    ...state.identity.config,
    watchdog: { device: "/dev/watchdog", timeoutMs: 5000 },
  };
  const facts = { timeoutMs: 5000, problem: "" };
  return [
    within("identity", { config }),
    within("selfFencing", { here: facts, there: facts }),
    property({ "stonith-enabled": "true", "stonith-watchdog-timeout": "-1" }),
  ].reduce((next, edit) => edit(next), state);
};
