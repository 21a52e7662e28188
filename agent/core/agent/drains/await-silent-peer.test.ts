// Each obstacle of the early takeover, put into the state of a standby that has none.

import assert from "node:assert/strict";
import { suite, suiteSetup, test } from "mocha";
import {
  type Edit,
  property,
  WATCHDOGS,
  within,
  witness,
} from "../../../../test/quick/words/pair-states.ts";
import { findOwner, settleGuests } from "../../../../test/sim/guest-pair.ts";
import { otherSide } from "../../../../test/sim/world/network.ts";
import {
  aheadAttributeOf,
  type EarlyTakeoverObstacle,
  type Inspection,
  type Primitive,
  type ResourceInspection,
} from "../../model/index.ts";
import { type AgentState, describeStatus } from "../index.ts";
import { findPatience } from "../queries/early-takeover.ts";
import { awaitSilentPeer } from "./await-silent-peer.ts";

/** Changes the last inspection of the standby (`here`) or of the owner (`there`). */
function inspected(side: "here" | "there", change: (one: Inspection) => Partial<Inspection>): Edit {
  return (state) => {
    const known = state.inspections[side] ?? assert.fail("not inspected");
    const inspection = { ...known.inspection, ...change(known.inspection) };
    return within("inspections", { [side]: { ...known, inspection } })(state);
  };
}

function found(side: "here" | "there", id: string, more: Partial<ResourceInspection>): Edit {
  return inspected(side, ({ resources }) => ({
    resources: resources.map((one) => (one.resource === id ? { ...one, ...more } : one)),
  }));
}

function configured(id: string, change: (one: Primitive) => Partial<Primitive>): Edit {
  const edit = (one: Primitive) => (one.id === id ? { ...one, ...change(one) } : one);
  return (state) => {
    const resources = state.cib.resources.map((one) => {
      if (one.kind === "primitive") return edit(one);
      const isOfPrimitive = one.kind === "clone" && one.child.kind === "primitive";
      return isOfPrimitive ? { ...one, child: edit(one.child) } : one;
    });
    return within("cib", { resources })(state);
  };
}

function both(first: Edit, second: Edit): Edit {
  return (state) => second(first(state));
}

function reported(more: Partial<AgentState["drains"]["there"]>): Edit {
  return (state) => within("drains", { there: { ...state.drains.there, ...more } })(state);
}

const DUMMY = { standard: "ocf", provider: "heartbeat", type: "Dummy" } as const;
const PROBLEM = { problem: "it fails", remedy: "" };
const MAP = { name: "/m", label: "map /m", state: "saved", digest: "1" } as const;
const PORTS = { listening: [], stopped: [], used: [], haveMostClients: false };
const SITE = { differences: [], moreCount: 0, listed: [], uncompared: [], places: [], folder: "" };
const HOST = { stateFolder: "", logFolder: "", names: [], addresses: [] };

const CAUSES: Readonly<Record<EarlyTakeoverObstacle, Readonly<Record<string, Edit>>>> = {
  protected: { "a witness": witness({}), watchdogs: WATCHDOGS },
  "more-moves": { "another resource": configured("ip", () => ({ agent: DUMMY })) },
  "no-segment": {
    routing: configured("ip", ({ parameters }) => ({
      parameters: { ...parameters, network: "routed" },
    })),
  },
  "other-server": { "no built-in server": configured("copy", () => ({ agent: DUMMY })) },
  "short-drain": { "a drain of 119 s": property({ "drain-timeout": "119s" }) },
  "no-peer": { "a meeting under way": within("meeting", { peerHello: null }) },
  "peer-cannot": {
    "an older release": (state) => {
      const { survivesEarlyTakeover: _, ...peerHello } = state.meeting.peerHello ?? assert.fail();
      return within("meeting", { peerHello })(state);
    },
  },
  unmanaged: {
    "an unmanaged server": configured("copy", () => ({ meta: { "is-managed": "false" } })),
  },
  "not-ready": {
    "a failed check": found("here", "copy", { findings: [{ ...PROBLEM, severity: "blocks" }] }),
    "a stopped server": within("localHistory", { resources: [] }),
  },
  data: {
    uploads: within("inspections", { sites: [{ ...SITE, resource: "copy", hasData: true }] }),
  },
  udp: { QUIC: found("there", "copy", { hasUdp: true }) },
  transparent: { "a transparent proxy": found("there", "copy", { isTransparent: true }) },
  "no-own-mac": {
    "a shared MAC address": both(
      found("here", "ip", { link: { nic: "eth0", mac: "02:00:00:00:00:09" } }),
      found("there", "ip", { link: { nic: "eth0", mac: "02:00:00:00:00:09" } }),
    ),
  },
  "no-forwarding": {
    "a failed drain here": within("drains", { problem: "it fails" }),
    "a failed drain there": reported({ problem: "it fails" }),
    "a failed self-test": inspected("here", () => ({
      host: { ...HOST, selfTest: [{ mechanism: "handover", outcome: "fails", problem: "" }] },
    })),
  },
  filtered: {
    "a failed trial": inspected("there", () => ({ trials: [{ resource: "ip", arrives: false }] })),
  },
  untried: { "no trial": inspected("there", () => ({ trials: [] })) },
  costly: {
    "a stick table": found("there", "copy", {
      findings: [{ ...PROBLEM, severity: "warns", isCostOfMove: true }],
    }),
    "a runtime change": both(
      found("here", "copy", { runtime: [MAP] }),
      found("there", "copy", { runtime: [{ ...MAP, state: "changed", digest: "2" }] }),
    ),
    "a missing port": both(
      inspected("here", () => ({ ports: PORTS })),
      inspected("there", () => ({
        ports: { ...PORTS, used: [{ ip: "192.0.2.10", port: 25, program: "" }] },
      })),
    ),
    "a missing revision": within("peerHistory", {
      attributes: { [aheadAttributeOf("copy")]: "2" },
    }),
  },
  draining: { "a drain": reported({ draining: ["ip"] }) },
};

suite("the obstacles of an early takeover", () => {
  let [standby, now]: [AgentState | undefined, number] = [undefined, 0];
  suiteSetup(() => {
    const sim = settleGuests("nothing");
    const host = sim.hosts[otherSide(findOwner(sim).side)];
    [standby, now] = [host.agent?.state(), host.clockMs()];
  });

  /** What the status says, and what the standby does when the owner falls silent. */
  const judge = (edit: Edit) => {
    const before = standby ?? assert.fail("no standby");
    const state = edit(before);
    const silent = within("arbitration", { isProbing: true, isLinkProven: true, suspectedAt: now });
    return {
      obstacle: describeStatus(state, now).earlyTakeover?.obstacle,
      forwards: awaitSilentPeer(silent(state), now).effects.length > 0,
      waitsLonger: findPatience({ ...state, isPeerPatient: true }, before, now).isWaitExtended,
    };
  };

  const HARMLESS: Readonly<Record<string, Edit>> = {
    "a calm pair": (state) => state,
    "another warning": found("here", "copy", { findings: [{ ...PROBLEM, severity: "warns" }] }),
    "a drain that was not forwarded": reported({ problem: "it ends", wasUnforwarded: true }),
  };
  for (const [name, edit] of Object.entries(HARMLESS)) {
    test(`none: ${name}`, () =>
      assert.deepEqual(judge(edit), { obstacle: "", forwards: true, waitsLonger: false }));
  }

  for (const [obstacle, causes] of Object.entries(CAUSES)) {
    const waitsLonger = obstacle === "costly" || obstacle === "draining";
    for (const [name, edit] of Object.entries(causes)) {
      test(`${obstacle}: ${name}`, () =>
        assert.deepEqual(judge(edit), { obstacle, forwards: false, waitsLonger }));
    }
  }
});
