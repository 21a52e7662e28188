/** The differences between the nodes as the status shows them, with the commands that end them. */
import { identifyServer, type Remark, type SiteReport } from "../../../../base/index.ts";
import { adviseCopies, findChanged } from "../../inspection/index.ts";
import {
  type Difference,
  type DifferenceStatus,
  type DriftRemedy,
  type DriftStatus,
  listPrimitives,
} from "../../model/index.ts";
import { compareNodes, differenceKey } from "../queries/inspected.ts";
import type { AgentState } from "../state/agent-state.ts";
import { findPlaceholder } from "./describe-certificates.ts";

/** Most entries of each list. Its count is complete. */
const LISTED_MAX = 200;

export function describeDrift(state: AgentState): DriftStatus {
  const { here, there, sites } = state.inspections;
  const compared = compareNodes(state);
  const { differences = [], ignored = [], listed = [], uncompared = [] } = compared ?? {};
  return {
    comparedAtWallMs: compared && here && there ? Math.min(here.atWallMs, there.atWallMs) : 0,
    differences: differences.slice(0, LISTED_MAX).map((one) => describeDifference(state, one)),
    differenceCount: differences.length + (compared?.moreCount ?? 0),
    ignored: ignored.slice(0, LISTED_MAX),
    ignoredCount: ignored.length,
    listed: listed.slice(0, LISTED_MAX),
    listedCount: countAll(listed),
    uncompared: uncompared.slice(0, LISTED_MAX),
    uncomparedCount: countAll(uncompared),
    remedies: sites.flatMap((report) => listRemedies(state, report, differences)),
  };
}

function describeDifference(state: AgentState, one: Difference): DifferenceStatus {
  const { local, peer } = state.identity;
  const nodes = { here: [local.name], there: [peer.name], both: [local.name, peer.name] };
  const changed = findChanged(one);
  const seenAtMs = state.inspections.differsSince.get(differenceKey(one));
  const times = [...(one.files ?? []).map(({ sinceWallMs }) => sinceWallMs), seenAtMs ?? []].flat();
  return {
    kind: one.kind,
    name: one.name,
    resources: one.resources,
    sides: [
      { node: local.name, value: one.here },
      { node: peer.name, value: one.there },
    ],
    sinceWallMs: times.length === 0 ? 0 : Math.min(...times),
    ...(changed !== null && { changedOn: nodes[changed] }),
    ...(one.isOfSite && { isOfSite: true }),
  };
}

function listRemedies(
  state: AgentState,
  report: SiteReport,
  differences: readonly Difference[],
): readonly DriftRemedy[] {
  const { identity, inspections, cib } = state;
  const own = differences.filter(({ resources }) => resources.includes(report.resource));
  if (own.length === 0) return [];
  const nodes = { here: identity.local.name, there: identity.peer.name };
  const findingsOn = (side: "here" | "there") =>
    inspections[side]?.inspection.resources.find(({ resource }) => resource === report.resource)
      ?.findings ?? [];
  const countExpired = (side: "here" | "there"): number =>
    findingsOn(side).filter(({ code }) => code === "certificate-expired").length;
  const isBroken = (side: "here" | "there"): boolean =>
    findingsOn(side).some(({ severity }) => severity === "blocks") ||
    findPlaceholder(state, nodes[side], side === "here").length > 0 ||
    countExpired(side) > countExpired(side === "here" ? "there" : "here");
  const primitive = listPrimitives(cib).find(({ id }) => id === report.resource);
  return adviseCopies(own, {
    report,
    nodes,
    canDeploy:
      primitive !== undefined &&
      (primitive.agent.standard === "ocf" || identifyServer(primitive)?.kind === "unit"),
    broken: (["here", "there"] as const).filter(isBroken),
  });
}

function countAll(remarks: readonly Remark<string>[]): number {
  return remarks.reduce((sum, { count }) => sum + count, 0);
}
