/** Findings about what clients get: the service watch, and slow servers. */

import type { Instant } from "../../../../base/index.ts";
import {
  type Aside,
  describeServiceCause,
  type Finding,
  findingOf,
  isPortClosed,
  lookAtServiceCause,
  type NodeName,
  type ResourceId,
  type ServiceCause,
  tellAside,
  type WatchedPath,
  withoutNumber,
} from "../../model/index.ts";
import {
  isWay,
  listAll,
  listBlindSpots,
  listFaults,
  listMaintained,
  mayUseOldAddress,
} from "../../service-watch/index.ts";
import { historyOf } from "../queries/active.ts";
import { isInForce } from "../queries/asides.ts";
import { listDiskWaits, listStarved } from "../queries/disk-waits.ts";
import { isForEveryNode } from "../queries/effective-values.ts";
import { isFailingThere, isWell } from "../queries/hanging-copies.ts";
import { findStartProblem } from "../queries/judge-clients.ts";
import { isServing } from "../queries/ownership.ts";
import { hasPeer } from "../queries/ring-members.ts";
import { judgeStandby } from "../queries/standby-verdict.ts";
import { watchMode } from "../queries/watched-service.ts";
import type { AgentState } from "../state/agent-state.ts";
import { explainClients, explainUnproven } from "./describe-clients.ts";
import { explainDrains } from "./describe-drains.ts";

// Findings of the service watch: one for a host, with the first of its causes.

/** A resource keeps failing if it has done so this often on each host, and this lately. */
const LOOP = { failures: 3, withinMs: 10_000 } as const;

/** Says what clients get, that the service has moved, and what cannot be probed. */
export function explainService(state: AgentState, now: Instant): readonly Finding[] {
  return [
    ...explainClients(state, now),
    ...explainUnproven(state, now),
    ...[true, false].flatMap((isHere) => explainMaintenance(state, isHere)),
    ...explainDiskWaits(state).filter(({ affects }) => affects === "service"),
    ...explainStarved(state),
    ...explainCrashLoops(state, now),
    ...explainDeparture(state),
    ...state.asides.filter(isInForce).map(explainAside),
    ...explainDrains(state, now),
    ...[true, false].flatMap((isHere) => explainBlindSpot(state, isHere)),
  ];
}

/** The reason why a standby would serve clients worse than the active host, if there is one. */
export function findServiceObstacle(state: AgentState, node: NodeName): readonly Finding[] {
  const isHere = node === state.identity.local.name;
  const { fault: probeState } = judgeStandby(state, isHere);
  // A server that cannot start has its own finding, with the file and the line.
  if (probeState === null || findStartProblem(state, probeState, isHere) !== "") return [];
  const resource = probeState.subject.resource || "network";
  const about = { node, resource, severity: "blocks" } as const;
  const text = describeServiceCause(probeState, node);
  const advice = adviseReload(state, probeState, isHere);
  const told =
    advice === null
      ? { text, lookAt: lookAtServiceCause(probeState) }
      : { text: `${text}. ${advice.reason}`, fix: `${advice.command} ${node}` };
  const code = isPortClosed(probeState) ? "port-closed" : "standby-cannot-serve";
  return [findingOf(code, { ...about, ...told })];
}

/** The reload or restart that is likely to end a fault; null: nothing suggests one. */
function adviseReload(state: AgentState, fault: ServiceCause, isHere: boolean) {
  const side = isHere ? "here" : "there";
  const { kind, resource } = fault.subject;
  const inspected = state.inspections[side]?.inspection.resources;
  const { findings = [] } =
    inspected?.find((one) => one.resource === withoutNumber(resource)) ?? {};
  // A reload of broken files would be refused.
  const blocking = findings.filter(({ severity }) => severity === "blocks");
  if (blocking.some(({ code }) => code !== "serves-old-certificate")) return null;
  const isOfServer = kind === "page" || (kind === "members" && fault.outcome === "failing");
  const unread = findings.find(({ code }) => code === "files-unread");
  if (isOfServer && unread)
    return { reason: "It has not loaded its changed files", command: unread.remedy };
  if (!mayUseOldAddress(fault, state.serviceWatch[side])) return null;
  const reason = "If a backend has a new address, it only needs a reload";
  return { reason, command: `lbctl resource reload ${withoutNumber(resource)}` };
}

/** Everything that the watch knows. A way to a host is probed by the other one. */
export function listWatched(state: AgentState): readonly WatchedPath[] {
  const { here, there } = state.serviceWatch;
  const all = [...listFaults(here, there), ...listFaults(there, here)];
  const faults = new Set(all.map(({ probeState }) => probeState));
  return [here, there].flatMap((view, side) =>
    [...listAll(view), ...view.findings].map((one) => {
      const { subject, outcome, detail } = one;
      const node = nameOf(state, (side === 0) !== isWay(one));
      return { node, subject, outcome, detail, isFault: faults.has(one) };
    }),
  );
}

/** True when the watch could tell on which host the service network is dead, and would move. */
export function isNetworkWatched(state: AgentState, now: Instant): boolean {
  const { here, there } = state.serviceWatch;
  const hasGateway = (view: typeof here): boolean =>
    listAll(view).some(
      ({ subject, outcome }) => subject.kind === "gateway" && outcome !== "noRoute",
    );
  return watchMode(state, now) === "move" && hasGateway(here) && hasGateway(there);
}

function explainMaintenance(state: AgentState, isHere: boolean): readonly Finding[] {
  const [page] = listMaintained(state.serviceWatch[isHere ? "here" : "there"]);
  if (page === undefined) return [];
  const node = nameOf(state, isHere);
  const summary = describeServiceCause(page, node);
  const text = `Planned: ${summary}. This does not move the service`;
  return [findingOf("service-degraded", { node, resource: page.subject.resource, summary, text })];
}

/** Between two crashes all looks well, and a server that is restarted is not probed. */
function explainCrashLoops(state: AgentState, now: Instant): readonly Finding[] {
  const [here = [], there = []] = [true, false].map((isHere) =>
    historyOf(state, isHere)
      .failcounts.filter(
        ({ count, operation }) => operation === "monitor" && count >= LOOP.failures,
      )
      .flatMap((one) => (now - one.lastFailureAt < LOOP.withinMs ? one.resource : [])),
  );
  return [...new Set(here.filter((id) => there.includes(id)))].map((resource) => {
    const text = `${resource} keeps failing on both nodes`;
    return findingOf("failed-resource", { resource, text, lookAt: `lbctl explain ${resource}` });
  });
}

/** Some causes show only while a host has the clients, so the last one is kept in sight. */
function explainDeparture(state: AgentState): readonly Finding[] {
  const { departure } = state.serviceWatch;
  if (departure === null) return [];
  const { node, cause, result, hold, futile } = departure;
  const lookAt = `on ${node}: ${lookAtServiceCause(cause)}`;
  if ((result === "same" || result === "worse") && (hold !== null || futile.length > 0)) {
    const summary = result === "same" ? "the last move did not help" : "the last move was undone";
    const more = futile.length > 0 ? ", so this fault will cause no further move" : "";
    const text = `A move did not help clients${more}: ${describeServiceCause(cause, "a host")}`;
    return [findingOf("move-did-not-help", { summary, text, lookAt: "lbctl timeline" })];
  }
  const { fault } = judgeStandby(state, node === state.identity.local.name);
  const isBroken = findStartProblem(state, cause, node === state.identity.local.name) !== "";
  if (hold !== "away" || fault !== null || isBroken) return [];
  const summary = `the service has left ${node}`;
  const text = `The service has left ${node}, because ${describeServiceCause(cause, node)}`;
  return [findingOf("service-moved", { node, summary, text, lookAt })];
}

function explainAside({ order: { node, cause }, phase, connections }: Aside): Finding {
  const summary = `${node} ${tellAside(cause)}`;
  const left = phase === "draining" ? `. Connections left: ${connections}` : "";
  return findingOf("stepped-aside", { node, summary, text: `${summary}${left}` });
}

function explainBlindSpot(state: AgentState, isHere: boolean): readonly Finding[] {
  const { here, there } = state.serviceWatch;
  const [spot] = isHere ? listBlindSpots(here, there) : listBlindSpots(there, here);
  if (spot === undefined) return [];
  const [node, other] = [nameOf(state, isHere), nameOf(state, !isHere)];
  const summary = `${node} cannot probe port ${spot.subject.port} of ${other}`;
  const text = `${summary}, so it would not notice if that port closed`;
  return [findingOf("cannot-ask", { node, summary, text, lookAt: `on ${node}: nft list ruleset` })];
}

function nameOf({ identity }: AgentState, isHere: boolean): NodeName {
  return (isHere ? identity.local : identity.peer).name;
}

/** The monitor of a server that hangs has failed by then. */
const JUDGED_AFTER_MS = 15_000;
/** Nodes report it every second, so a report that is not repeated for this long has expired. */
const TOLD_FOR_MS = 5000;

/** A start of a server that has not ended by then is worth a warning. */
const SLOW_START_MS = 5000;

/** Slow servers of both nodes as of now, except those whose cause is known. */
export function listSlow(
  state: AgentState,
  now: Instant,
): readonly { readonly resource: ResourceId; readonly node: NodeName; readonly forMs: number }[] {
  const { slowServers, identity } = state;
  const waits = [...listDiskWaits(state), ...listStarved(state)];
  return slowServers
    .filter(
      (slow) => !waits.some((one) => one.resource === slow.resource && one.isHere === slow.isHere),
    )
    .filter((slow) => slow.isConfirmed && !slow.isBeingStopped && now - slow.toldAt < TOLD_FOR_MS)
    .map(({ resource, isHere, forMs, toldAt }) => {
      const { name: node } = isHere ? identity.local : identity.peer;
      return { resource, node, forMs: forMs + (now - toldAt) };
    });
}

export function explainSlow(state: AgentState, now: Instant): readonly Finding[] {
  return listSlow(state, now).map(({ resource, node, forMs }) => {
    const history = historyOf(state, node === state.identity.local.name);
    const isBusy = forMs >= JUDGED_AFTER_MS && !isFailingThere(history, resource);
    const waited = `Connections have waited for ${Math.round(forMs / 1000)} s`;
    const what = isBusy
      ? `has more clients than it can serve. ${waited}`
      : `is busy or hangs. ${waited}. A health check is running`;
    return findingOf("slow-server", {
      node,
      resource,
      summary: `slow to answer: ${resource} on ${node}`,
      text: `${resource} on ${node} ${what}`,
      ...(isBusy ? { lookAt: `on ${node}: its limit of connections, and its load` } : {}),
    });
  });
}

/** Servers that wait for a disk. One on the standby only endangers the failover. */
export function explainDiskWaits(state: AgentState): readonly Finding[] {
  return listDiskWaits(state).map(({ resource, isHere }) => {
    const node = nameOf(state, isHere);
    const about = { node, resource, severity: "blocks", lookAt: `on ${node}: dmesg` } as const;
    if (isForEveryNode(state.cib, resource) && isServing(state, isHere ? "peer" : "local")) {
      const text = `${resource} waits for its disk, and gives no answer`;
      return findingOf("waits-for-disk", { ...about, affects: "failover", text, lookAt: "dmesg" });
    }
    const summary = `${resource} on ${node} waits for its disk`;
    const text = `Clients are not served: ${summary}. It will go on when the disk is back`;
    return findingOf("clients-not-served", { ...about, summary, text });
  });
}

/** Servers that starve where clients come. On the standby they are only degraded. */
function explainStarved(state: AgentState): readonly Finding[] {
  return listStarved(state)
    .filter(({ isHere }) => isServing(state, isHere ? "local" : "peer"))
    .map(({ resource, isHere }) => {
      const node = nameOf(state, isHere);
      const summary = `${resource} on ${node} takes no connections`;
      const text = `Clients are not served: ${summary}. Its host lacks file descriptors or memory`;
      const lookAt = `on ${node}: journalctl -u lb-agent`;
      const about = { node, resource, severity: "blocks", lookAt } as const;
      return findingOf("clients-not-served", { ...about, summary, text });
    });
}

/** Starts under way of copies whose twin on the other node works. */
export function listCopyStarts(
  state: AgentState,
): readonly { readonly resource: ResourceId; readonly node: NodeName; readonly at: Instant }[] {
  return [true, false].flatMap((isHere) => {
    const { node, resources } = historyOf(state, isHere);
    const copies = resources.filter(({ resource }) => isForEveryNode(state.cib, resource));
    return copies.flatMap(({ resource, records }) => {
      const start = records.find(({ operation }) => operation === "start");
      if (start?.outcome.kind !== "pending") return [];
      return isWell(historyOf(state, !isHere), resource)
        ? [{ resource, node, at: start.changedAt }]
        : [];
    });
  });
}

/** The plan has passed such a start by, so nothing else shows that its node cannot serve. */
export function explainSlowStarts(state: AgentState, now: Instant): readonly Finding[] {
  if (!hasPeer(state)) return [];
  return listCopyStarts(state)
    .filter(({ at }) => now - at >= SLOW_START_MS)
    .map(({ resource, node }) =>
      findingOf("slow-start", {
        node,
        resource,
        summary: `slow start: ${resource} on ${node}`,
        text: `The start of ${resource} on ${node} is slow or hangs, so ${node} cannot serve`,
        lookAt: `on ${node}: the log of ${resource}`,
      }),
    );
}
