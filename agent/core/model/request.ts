/** Requests to the agent, with the orders to step aside and those of drills. */

import { parseJson } from "../../../base/index.ts";
import type { Asked, Change, Command } from "./configuration/change.ts";
import type { Cib } from "./configuration/cib.ts";
import type { ResourceAgentName } from "./configuration/resource.ts";
import {
  COUNT,
  choice,
  hasShape,
  INTEGER,
  kind,
  type NameValues,
  object,
  oneOf,
  TEXT,
  VALUES,
  type ValueOf,
} from "./configuration/shape.ts";
import type { FencingRequest } from "./fence-order.ts";
import type { NodeName, Problem, ResourceId } from "./names.ts";
import type { NodeQuery } from "./node-query.ts";
import type { ShownFile } from "./status/inspection.ts";
import type { ClusterStatus } from "./status/status.ts";
import type { Decision, OperationRequest, SchedulerInput } from "./transition.ts";

/** Requests of the API to the agent. `by` names who asked, for people: `root via lbctl on ip1`. */
export type ApiRequest =
  | { readonly kind: "getStatus" }
  | { readonly kind: "getCib" }
  /** The texts of files that should be the same on both nodes, as `node` has them. */
  | { readonly kind: "readFiles"; readonly node: NodeName; readonly names: readonly string[] }
  /** Answered by `node` itself, with a `QueryReply`. */
  | { readonly kind: "query"; readonly node: NodeName; readonly query: NodeQuery }
  /** Check now what resources need on `node`; answered by `done` when the check has finished. */
  | { readonly kind: "inspectNow"; readonly node: NodeName }
  /** One step of a failover drill; answered by `done`, with a `DrillProgress` as note. */
  | { readonly kind: "drill"; readonly node: NodeName; readonly order: DrillOrder }
  /** Answered by `aside` once the order is settled, or after a second with its progress. */
  | { readonly kind: "stepAside"; readonly order: AsideOrder }
  /** Carried out by the other node: a node cannot fence itself. */
  | {
      readonly kind: "fencing";
      readonly node: NodeName;
      readonly what: FencingRequest;
      readonly by: string;
      readonly asked?: Asked;
    }
  /**
   * Run this monitor once on `node`; answered by `done`, with a note if it fails. With
   * `validate-all` the note says what keeps the resource from starting there.
   */
  | { readonly kind: "tryMonitor"; readonly node: NodeName; readonly order: OperationRequest }
  | {
      readonly kind: "apply";
      readonly changes: readonly Change[];
      /**
       * Validate and say what would happen; change nothing. Without changes it reports the current
       * plan. The node that is asked answers from its own knowledge.
       */
      readonly isDryRun: boolean;
      readonly by: string;
      readonly atWallMs: number;
      /** Left out by clients other than commands. */
      readonly asked?: Asked;
    }
  | {
      readonly kind: "command";
      readonly command: Command;
      readonly by: string;
      readonly atWallMs: number;
      /** Left out by resource agents. */
      readonly asked?: Asked;
    };

/** Expected downtime of running resources, estimated from their last operations. */
export interface Absence {
  readonly ms: number;
  /** False: one of the operations has never run, so the real downtime is longer. */
  readonly isWhole: boolean;
}

/**
 * Facts that separate the effects of changes from what happens without them. `anyway` and `absence`
 * are for other clients of the API: `lbctl` simulates the change by itself.
 */
export interface Forecast {
  /** Decisions that would be carried out without the changes too. */
  readonly anyway: readonly Decision[];
  /** Null: nothing that runs is stopped and started again. */
  readonly absence: Absence | null;
  /** Monitors that begin or change for resources that already run. */
  readonly trials?: readonly MonitorTrial[];
  /** Starts of resources that now run on another node, as `validate-all` orders. */
  readonly arrivals?: readonly MonitorTrial[];
  /** Resources that become a clone, or whose number of instances changes. */
  readonly clones?: readonly ClonedResource[];
}

/** A resource in a clone, as its agent is called for the first instance. */
export interface ClonedResource {
  readonly resource: ResourceId;
  readonly agent: ResourceAgentName;
  readonly parameters: NameValues;
  /** Facts of the clone, `CRM_meta_…`. */
  readonly meta: NameValues;
}

/** A monitor that can be tried before it counts. */
export interface MonitorTrial {
  readonly node: NodeName;
  readonly order: OperationRequest;
  /** True: the resource is restarted first, and a plain monitor that fails now may pass then. */
  readonly isRestarted?: boolean;
}

/** The agent's answer to one request. */
export type ApiReply =
  | { readonly kind: "status"; readonly status: ClusterStatus }
  | { readonly kind: "cib"; readonly cib: Cib }
  | {
      readonly kind: "applied";
      readonly cibVersion: string;
      /** Lines for the person: additions, dependent removals, warnings. */
      readonly notes: readonly string[];
      /** Nodes that have the change on disk; one name when the peer is away. */
      readonly savedOn: readonly NodeName[];
      /** With a dry run: the decisions that would be carried out. */
      readonly decisions: readonly Decision[];
      /** With a dry run: the input of those decisions, with wall-clock times for all instants. */
      readonly input?: SchedulerInput;
      /** With a dry run of changes: their effect on running resources. */
      readonly forecast?: Forecast;
    }
  | { readonly kind: "done"; readonly notes: readonly string[] }
  | { readonly kind: "files"; readonly files: readonly ShownFile[] }
  /** The answer to a query, from `packResult`. The core passes it on unread. */
  | { readonly kind: "answered"; readonly packedJson: string }
  | { readonly kind: "aside"; readonly progress: AsideProgress }
  /** A mistake of the person: nothing was changed. */
  | { readonly kind: "refused"; readonly problems: readonly Problem[] }
  /**
   * The cluster could not do it: no DC yet, disk full, the peer was lost meanwhile. One clear line.
   */
  | { readonly kind: "failed"; readonly text: string };

/** The reply to a query. */
export type QueryReply = Extract<ApiReply, { readonly kind: "answered" | "failed" }>;

// Orders by which a host steps aside: for a while the addresses prefer the other one.

/** What a host steps aside for, in words. */
const ASIDE_CAUSES = {
  "unit-restart": "a restart of its server by systemd",
  deployment: "a deployment",
  "rolling-restart": "a rolling restart",
  standby: "standby",
} as const;

/** Longest `forMs` and `waitMs` of an order; more is cut. */
export const ASIDE_MAX_MS = 600_000;
/** Longest time for which connections may finish; more is cut. */
export const DRAIN_MAX_MS = 3_600_000;

/** The members of an order. */
export const ASIDE_ORDER_MEMBERS = {
  // An order with a known id renews or ends that one, so it may be repeated at any time.
  id: TEXT,
  node: TEXT,
  cause: choice(["unit-restart", "deployment", "rolling-restart", "standby"]),
  by: TEXT,
  // Time for which the node stays aside after the last order; 0 ends it.
  forMs: COUNT,
  // Longest wait for a peer that has stepped aside itself.
  waitMs: COUNT,
  // Time for which the node keeps the connections that it has.
  drainMs: COUNT,
};

/** The shape of orders. */
export const ASIDE_ORDER = object(ASIDE_ORDER_MEMBERS);

/** Asks that a node gives its addresses to the other one, and does not get them back meanwhile. */
export type AsideOrder = ValueOf<typeof ASIDE_ORDER>;

/** The members of an answer. */
export const ASIDE_PROGRESS_MEMBERS = {
  phase: choice(["waiting", "leaving", "draining", "aside", "refused", "over"]),
  // Why it waits, or was refused. Once it is aside, `cannot-drain` says that connections were cut.
  reason: choice([
    "",
    "peer-away",
    "peer-not-ready",
    "peer-aside",
    "address-stays",
    "cannot-drain",
    "too-many",
  ]),
  // The same for people.
  text: TEXT,
  // While it drains: those that are left. Afterwards: those that were cut.
  connections: COUNT,
};

/** The shape of the answers. */
export const ASIDE_PROGRESS = object(ASIDE_PROGRESS_MEMBERS);

/** How far an order has got. */
export type AsideProgress = ValueOf<typeof ASIDE_PROGRESS>;

/** True when the asker has nothing more to wait for. */
export function isAsideSettled({ phase }: Pick<AsideProgress, "phase">): boolean {
  return phase === "aside" || phase === "refused" || phase === "over";
}

/** `steps aside for a deployment`. A newer release may have more causes. */
export function tellAside(cause: string): string {
  const [, words = cause] = Object.entries(ASIDE_CAUSES).find(([code]) => code === cause) ?? [];
  return `steps aside for ${words}`;
}

/** An order as the cluster has it. In messages its times count from the moment of sending. */
export interface Aside extends AsideProgress {
  readonly order: AsideOrder;
  /** The beginning of its phase; in a drain, of the move. */
  readonly sinceAt: number;
  /** The last time that it was ordered. */
  readonly askedAt: number;
}

// Orders with which `lbctl drill` tries a failover on a pair in production.

/** Everything that can be done to the node that serves. */
export const DRILL_SCENARIOS = [
  "switchover",
  "server-killed",
  "agent-killed",
  "heartbeat-cut",
  "host-crash",
] as const;

/** One of `DRILL_SCENARIOS`. */
export type DrillScenario = (typeof DRILL_SCENARIOS)[number];

/**
 * Time without a message from `lbctl` after which a drill ends by itself. Messages come each
 * second; this leaves room for a busy host.
 */
export const DRILL_LEASE_MS = 10_000;

const ID = { id: TEXT };
const SCENARIO = { scenario: choice(DRILL_SCENARIOS) };

/** The shape of the orders of a drill. */
export const DRILL_ORDER = oneOf(
  // To the passive node, which measures: the drill begins.
  kind("begin", { ...ID, ...SCENARIO, by: TEXT, promisedMs: INTEGER }),
  // To the passive node: the drill goes on.
  kind("goOn", ID),
  // To the passive node: move the resources back, and keep the measurements.
  kind("end", { ...ID, result: VALUES }),
  // To the node that serves: cause the failure.
  kind("strike", { ...ID, ...SCENARIO }),
  // To the node that was struck: forget the failures that the drill caused.
  kind("forget", ID),
);

/** One order of a drill; all orders of a drill carry its id. */
export type DrillOrder = ValueOf<typeof DRILL_ORDER>;

/** Progress of a drill, from the node that measures: `returning` while resources move back. */
export type DrillProgress = "open" | "returning" | "over";

/** Parses an order from JSON; null: it is invalid, or from a newer release. */
export function parseDrillOrder(text: string): DrillOrder | null {
  const order = parseJson(text);
  return hasShape(DRILL_ORDER, order) ? order : null;
}
