/** What is to be inspected, and what the inspections of both nodes show. */

import { findBuiltInServer, isSupportAgent, rememberRecent } from "../../../../base/index.ts";
import { listDevices } from "../../fencing/index.ts";
import {
  type ComparedHosts,
  type Comparison,
  compareHosts,
  listUnusedEntries,
} from "../../inspection/index.ts";
import {
  type Cib,
  type Difference,
  isAddressAgent,
  listPrimitives,
  type OperationRequest,
  type Primitive,
  type ResourceId,
  readProperty,
  withoutNumber,
} from "../../model/index.ts";
import { planOperationOn, type Viewpoint } from "../../scheduler/index.ts";
import { isWalkBusy } from "../../transition/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { isActive } from "./active.ts";
import { viewAt } from "./effective-values.ts";
import { isPartOff } from "./failed-parts.ts";
import { hasManyResources, hasPeer } from "./ring-members.ts";
import { withRuntimeDifferences } from "./runtime-differences.ts";

/** Most differing files that are watched. Whoever fixes more than these will touch one of them. */
const FILES_WATCHED = 16;

/** True while operations, a transition or the survey are under way. */
export function isWorkUnderWay(state: AgentState): boolean {
  const isRunning = [...state.orders.values()].some(({ order }) => order.intervalMs === 0);
  const isWalking = state.walk !== null && isWalkBusy(state.walk);
  return isRunning || isWalking || state.survey !== "done";
}

/** The same, and also between this node's steps of a large move, while the peer takes its own. */
export function isMoveUnderWay(state: AgentState): boolean {
  if (isWorkUnderWay(state)) return true;
  if (!hasManyResources(state) || !hasPeer(state)) return false;
  return state.peerHistory.resources.some(({ records }) =>
    records.some(({ outcome }) => outcome.kind === "pending"),
  );
}

/** The resources to inspect now; null: this node is too busy. */
export function inspectedResources(
  state: AgentState,
  wallMs: number,
): readonly OperationRequest[] | null {
  if (isWorkUnderWay(state)) return null;
  // A disabled fence device is left alone: logins that fail can lock its account.
  const devices = new Set(listDevices(state.cib).map(({ id }) => id));
  return listProbes(viewAt(state, wallMs), listPrimitives(state.cib)).filter(
    ({ resource, agent }) => agent.standard !== "stonith" || devices.has(withoutNumber(resource)),
  );
}

/**
 * The addresses, or the other resources, without an operation under way on this node; null: the
 * survey has not ended yet.
 */
export function restingResources(
  state: AgentState,
  wallMs: number,
  which: "addresses" | "others",
): readonly OperationRequest[] | null {
  if (state.survey !== "done") return null;
  const running = [...state.orders.values()].filter(({ order }) => order.intervalMs === 0);
  const busy = new Set(running.map(({ order }) => withoutNumber(order.resource)));
  const wanted = listPrimitives(state.cib).filter(
    ({ id, agent }) => !busy.has(id) && isAddressAgent(agent) === (which === "addresses"),
  );
  return listProbes(viewAt(state, wallMs), wanted);
}

/** A probe of each resource, also while this node is busy. */
export function listResourceProbes(state: AgentState, wallMs: number): readonly OperationRequest[] {
  return listProbes(viewAt(state, wallMs), listPrimitives(state.cib));
}

/**
 * True when the cluster itself runs a service on one node only, which may be the application behind
 * a server. Its socket is then missing on the other node on purpose. A unit may be that application
 * even if it is a server itself, so only the built-in servers are left out.
 */
export function mayRunApplication({ cib }: AgentState): boolean {
  return listPrimitives({ ...cib, resources: cib.resources.filter(({ kind }) => kind !== "clone") })
    .filter(({ agent }) => agent.standard !== "stonith" && !isAddressAgent(agent))
    .some(({ agent }) => findBuiltInServer(agent.type) === null && !isSupportAgent(agent.type));
}

/** The servers whose files the peer can compare with this node's. */
export function listComparedServers({ inspections }: AgentState): readonly ResourceId[] {
  const { resources = [] } = inspections.there?.inspection ?? {};
  return resources.flatMap(({ resource, hasSite }) => (hasSite ? resource : []));
}

function listProbes(view: Viewpoint, primitives: readonly Primitive[]): OperationRequest[] {
  return primitives.flatMap(({ id }) => planOperationOn(view, id, "probe") ?? []);
}

/**
 * True when the cluster knows of no active copy on this node. A copy that runs here anyway was
 * started by somebody else.
 */
export function isStoppedHere({ localHistory }: AgentState, id: ResourceId): boolean {
  return !localHistory.resources.some(
    (entry) => withoutNumber(entry.resource) === id && isActive(entry),
  );
}

/** Compares the two nodes; null: one of them is not known yet. */
export function compareNodes(state: AgentState): Comparison | null {
  const { here, there, sites } = state.inspections;
  if (here === null || there === null || isPartOff(state, "drift")) return null;
  const declared = readProperty(state.cib.properties, "drift-ignore");
  const { comparison } = compareOnce({
    here: here.inspection,
    there: there.inspection,
    sites,
    declared,
  });
  return withRuntimeDifferences(state, comparison);
}

/** Each status asks for the comparison, which changes only with an inspection. */
const compareOnce = rememberRecent(
  1,
  (input: ComparedHosts) => ({
    input,
    comparison: compareHosts(input),
  }),
  (known, input) =>
    (["here", "there", "sites", "declared"] as const).every(
      (part) => known.input[part] === input[part],
    ),
);

/**
 * A warning about entries of `drift-ignore` that are new and match nothing that is compared now.
 */
export function warnOfUnusedEntries(state: AgentState, next: Cib): readonly string[] {
  const declared = readProperty(next.properties, "drift-ignore");
  const { here, there } = state.inspections;
  const known = [here, there].flatMap((one) => (one === null ? [] : [one.inspection]));
  const before = readProperty(state.cib.properties, "drift-ignore");
  if (known.length === 0 || declared === before) return [];
  const places = state.inspections.sites.flatMap((one) => one.places);
  const unused = listUnusedEntries(known, declared, places);
  if (unused.length === 0) return [];
  const names = unused.map((entry) => `"${entry}"`).join(", ");
  const verb = unused.length === 1 ? "matches" : "match";
  return [`Warning: drift-ignore: ${names} ${verb} nothing that is compared now`];
}

export function differenceKey({ kind, name }: Pick<Difference, "kind" | "name">): string {
  return `${kind} ${name}`;
}

/**
 * The first files that differ between the nodes. They are watched, because somebody may be fixing
 * them. Content is left out: it may change every second.
 */
export function listDifferingFiles(state: AgentState): readonly string[] {
  if (state.inspections.differsSince.size === 0) return [];
  const { differences = [] } = compareNodes(state) ?? {};
  const names = differences.flatMap(({ name, isOfSite }) => (isOfSite ? [] : name));
  return names.filter((name) => name.startsWith("/")).slice(0, FILES_WATCHED);
}
