import type { AsideOrder, AsideProgress } from "./aside.ts";
import type { Change, Command } from "./configuration/change.ts";
import type { Cib } from "./configuration/cib.ts";
import type { ResourceAgentName } from "./configuration/resource.ts";
import type { NameValues } from "./configuration/shape.ts";
import type { Asked } from "./configuration/unshared-change.ts";
import type { DrillOrder } from "./drill.ts";
import type { FencingRequest } from "./fence-order.ts";
import type { NodeName, Problem, ResourceId } from "./names.ts";
import type { ShownFile } from "./status/inspection.ts";
import type { ClusterStatus } from "./status/status.ts";
import type { Decision, OperationRequest, SchedulerInput } from "./transition.ts";

/** Requests of the API to the agent. `by` names who asked, for people: `root via lbctl on ip1`. */
export type ApiRequest =
  | { readonly kind: "getStatus" }
  | { readonly kind: "getCib" }
  /** The texts of files that should be the same on both nodes, as `node` has them. */
  | { readonly kind: "readFiles"; readonly node: NodeName; readonly names: readonly string[] }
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
      /** Left out by older releases. */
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
      /** Left out by older releases, and by clients other than commands. */
      readonly asked?: Asked;
    }
  | {
      readonly kind: "command";
      readonly command: Command;
      readonly by: string;
      readonly atWallMs: number;
      /** Left out by older releases, and by resource agents. */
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
  | { readonly kind: "aside"; readonly progress: AsideProgress }
  /** A mistake of the person: nothing was changed. */
  | { readonly kind: "refused"; readonly problems: readonly Problem[] }
  /**
   * The cluster could not do it: no DC yet, disk full, the peer was lost meanwhile. One clear line.
   */
  | { readonly kind: "failed"; readonly text: string };
