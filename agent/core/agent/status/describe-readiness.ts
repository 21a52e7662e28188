/** Tells people and programs whether the nodes could take over now, and whether they differ. */

import type { Instant } from "../../../../base/index.ts";
import { describeAbsence, isUnmanagedByOperator } from "../../inspection/index.ts";
import {
  type ClusterStatus,
  type DriftStatus,
  type Finding,
  findingOf,
  findingOfObstacle,
  listPrimitives,
  type NodeStatus,
  type ReadinessStatus,
  type ResourceStatus,
  type Transition,
  withoutNumber,
} from "../../model/index.ts";
import { listDeadNics } from "../queries/dead-nics.ts";
import { compareNodes, differenceKey } from "../queries/inspected.ts";
import { hasClients } from "../queries/watched-service.ts";
import type { AgentState } from "../state/agent-state.ts";
import type { KnownInspection } from "../state/checks-part.ts";
import { explainPaths } from "./describe-evidence.ts";
import { whyNotFenced, whyNothingStarts } from "./describe-fencing.ts";
import { findWatchdogTrouble } from "./describe-self-fencing.ts";
import { findServiceObstacle, renderAge } from "./describe-service.ts";
import { listSlow } from "./describe-slow.ts";
import { findWitnessTrouble } from "./describe-witness.ts";
import { findForbidden } from "./find-forbidden.ts";

/** A node inspects itself every half minute; a result older than this no longer counts. */
const STALE_AFTER_MS = 120_000;
/** Differences that a status lists: more of them mean another installation, not drift. */
const DIFFERENCES_MAX = 200;

/** The part of a status that tells where things run, and the plan that it was made with. */
interface Places extends Pick<ClusterStatus, "nodes" | "resources"> {
  readonly plan: Transition;
}

/** One entry for each node; none while there is nothing to run. */
export function describeReadiness(
  state: AgentState,
  { nodes, resources, plan }: Places,
  now: Instant,
): readonly ReadinessStatus[] {
  const devices = listPrimitives(state.cib).filter(({ agent }) => agent.standard === "stonith");
  const withoutPlace = new Set(devices.map(({ id }) => id));
  const wanted = resources.filter(
    ({ id, isDisabled, isOrphan }) => !isDisabled && !isOrphan && !withoutPlace.has(id),
  );
  if (wanted.length === 0) return [];
  return nodes.map((node) => {
    const missing = wanted.filter((one) => !one.nodes.includes(node.name));
    const loose = missing.filter((one) => isUnmanagedByOperator(one, nodes));
    return describeNode(state, { node, missing, loose, plan }, now);
  });
}

/** A node, and the wanted resources that do not run there. */
interface Standby {
  readonly node: NodeStatus;
  readonly missing: readonly ResourceStatus[];
  /** Those of them that are unmanaged or in maintenance. */
  readonly loose: readonly ResourceStatus[];
  readonly plan: Transition;
}

function describeNode(state: AgentState, standby: Standby, now: Instant): ReadinessStatus {
  const { node, missing, plan } = standby;
  const ids = new Set(missing.map(({ id }) => withoutNumber(id)));
  const { name } = node;
  const isHere = name === state.identity.local.name;
  const known = isHere ? state.inspections.here : state.inspections.there;
  const isActive = missing.length === 0;
  const [dead] = isHere ? listDeadNics(state, now) : [];
  const link = dead === undefined ? null : `its own link ${dead.nic} is down`;
  const hold = isActive ? null : (whyNothingStarts(state, now) ?? whyNotFenced(state, name, now));
  const absence = describeAbsence(node);
  const ownReason = absence === null ? link : `the node is ${absence}`;
  const whyNever = ownReason ?? hold?.reason ?? null;
  const kept =
    whyNever === null
      ? [
          ...findUnmanaged(standby),
          ...findBlocked(standby),
          ...findForbidden(state, { node: name, ids, plan }, now),
        ]
      : [];
  const slow = isActive
    ? []
    : [
        ...explainPaths(state, false).filter((one) => one.node === name),
        ...findSlow(state, name, now),
        ...findWitnessTrouble(state, name, now),
        ...findWatchdogTrouble(state, name),
      ];
  const served = isActive || hasClients(state, isHere) ? [] : findServiceObstacle(state, name);
  const obstacles = known === null ? [] : listObstacles(state, name, known);
  // The watch has judged the names, by comparing the nodes.
  const others = obstacles.filter(({ code }) => code !== "unknown-names" || served.length === 0);
  const findings = [...kept, ...served, ...slow, ...others];
  const reason = whyNever ?? whyUnknown(known, now + state.wallAheadMs);
  const isBlocked = findings.some(({ severity }) => severity === "blocks");
  const found = isActive ? "active" : isBlocked || whyNever !== null ? "notReady" : "ready";
  const isUnknown = whyNever === null && reason !== null && kept.length === 0;
  return {
    node: name,
    state: isUnknown && !isActive ? "unknown" : found,
    reason: reason ?? "",
    reasonCode: ownReason === null ? (hold?.code ?? "") : "",
    checkedAtWallMs: known?.atWallMs ?? 0,
    findings,
  };
}

/** A copy on the standby that does not answer could not serve clients. */
function findSlow(state: AgentState, node: string, now: Instant): readonly Finding[] {
  return listSlow(state, now)
    .filter((slow) => slow.node === node)
    .map(({ resource, forMs }) => {
      const text = `connections to it have waited for ${Math.round(forMs / 1000)} s`;
      return findingOf("slow-server", { node, resource, affects: "failover", text });
    });
}

/** Unmanaged resources are not started elsewhere when their node is lost. */
function findUnmanaged({ node, loose }: Standby): readonly Finding[] {
  return loose.map(({ id, isInMaintenance }) =>
    findingOf("unmanaged-resource", {
      node: node.name,
      resource: withoutNumber(id),
      severity: "blocks",
      text: `${isInMaintenance ? "in maintenance" : "unmanaged"}, so it would not start there`,
      fix: isInMaintenance ? "" : `lbctl resource manage ${withoutNumber(id)}`,
    }),
  );
}

function findBlocked({ node, missing }: Standby): readonly Finding[] {
  return missing
    .filter(({ isBlocked }) => isBlocked)
    .map(({ id }) =>
      findingOf("blocked-resource", {
        node: node.name,
        resource: withoutNumber(id),
        severity: "blocks",
        text: "blocked, so it would not start there",
        fix: `lbctl resource cleanup ${withoutNumber(id)}`,
      }),
    );
}

/** The last inspection may include resources that were deleted since. */
function listObstacles(
  { cib }: AgentState,
  node: string,
  { inspection }: KnownInspection,
): readonly Finding[] {
  const ids = new Set(listPrimitives(cib).map(({ id }) => id));
  return inspection.resources
    .filter(({ resource }) => ids.has(resource))
    .flatMap(({ resource, findings }) =>
      findings.map((one) => findingOfObstacle(node, resource, one)),
    );
}

function whyUnknown(known: KnownInspection | null, wallMs: number): string | null {
  if (known === null) return "not checked yet";
  const ageMs = wallMs - known.atWallMs;
  return ageMs > STALE_AFTER_MS ? `last checked ${renderAge(ageMs)} ago` : null;
}

export function describeDrift(state: AgentState): DriftStatus {
  const { here, there, differsSince } = state.inspections;
  const { differences, ignored } = compareNodes(state) ?? { differences: [], ignored: [] };
  const { local, peer } = state.identity;
  return {
    comparedAtWallMs: here === null || there === null ? 0 : Math.min(here.atWallMs, there.atWallMs),
    differences: differences.slice(0, DIFFERENCES_MAX).map((one) => ({
      kind: one.kind,
      name: one.name,
      resources: one.resources,
      sides: [
        { node: local.name, value: one.here },
        { node: peer.name, value: one.there },
      ],
      sinceWallMs: differsSince.get(differenceKey(one)) ?? 0,
    })),
    differenceCount: differences.length,
    ignored: ignored.slice(0, DIFFERENCES_MAX),
    ignoredCount: ignored.length,
  };
}
