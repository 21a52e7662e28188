/** Findings of the service watch: one for a host, with the first of its causes. */

import type { Instant } from "../../../../base/index.ts";
import {
  type Aside,
  describeServiceCause,
  type Finding,
  findingOf,
  isPortClosed,
  lookAtServiceCause,
  type NodeName,
  tellAside,
  type WatchedPath,
} from "../../model/index.ts";
import { isWay, listBlindSpots, listFaults } from "../../service-watch/index.ts";
import { isInForce } from "../queries/asides.ts";
import { hasClients, listServiceFaults, watchMode } from "../queries/watched-service.ts";
import type { AgentState } from "../state/agent-state.ts";

/** Says that clients are not served, that the service has moved, and what cannot be asked. */
export function explainService(state: AgentState, now: Instant): readonly Finding[] {
  return [
    ...[true, false].flatMap((isHere) => explainUnserved(state, isHere, now)),
    ...explainDeparture(state),
    ...state.asides.filter(isInForce).map(explainAside),
    ...[true, false].flatMap((isHere) => explainBlindSpot(state, isHere)),
  ];
}

/** The reason why a standby would not serve clients, if there is one. */
export function findServiceObstacle(state: AgentState, node: NodeName): readonly Finding[] {
  const [fault] = listServiceFaults(state, node === state.identity.local.name);
  if (fault === undefined) return [];
  const { standing } = fault;
  const resource = standing.subject.resource || "network";
  const about = { node, resource, severity: "blocks" } as const;
  const told = { text: describeServiceCause(standing, node), lookAt: lookAtServiceCause(standing) };
  const code = isPortClosed(standing) ? "port-closed" : "standby-cannot-serve";
  return [findingOf(code, { ...about, ...told })];
}

/** Everything that the watch knows. A way to a host is asked by the other one. */
export function listWatched(state: AgentState): readonly WatchedPath[] {
  const { here, there } = state.serviceWatch;
  const all = [...listFaults(here, there), ...listFaults(there, here)];
  const faults = new Set(all.map(({ standing }) => standing));
  return [here, there].flatMap((view, side) =>
    [...view.values()].map((one) => {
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
    [...view.values()].some(
      ({ subject, outcome }) => subject.kind === "gateway" && outcome !== "noRoute",
    );
  return watchMode(state, now) === "move" && hasGateway(here) && hasGateway(there);
}

function explainUnserved(state: AgentState, isHere: boolean, now: Instant): readonly Finding[] {
  const faults = hasClients(state, isHere) ? listServiceFaults(state, isHere) : [];
  const [first] = faults;
  if (first === undefined) return [];
  const { standing, isShared } = first;
  const node = nameOf(state, isHere);
  const cause = describeServiceCause(standing, isShared ? "both hosts" : node);
  // When neither host reaches the other, clients may still reach one of them.
  const isUnsure = isShared && isWay(standing);
  const age = renderAge(now - Math.min(...faults.map((one) => one.standing.sinceAt)));
  const wouldMove = watchMode(state, now) === "warn" && faults.some(({ isProven }) => isProven);
  return [
    findingOf(isPortClosed(standing) ? "clients-shut-out" : "clients-not-served", {
      node,
      resource: standing.subject.resource,
      severity: isUnsure ? "warns" : "blocks",
      summary: cause,
      text: `Clients ${isUnsure ? "may not be" : "are not"} served: ${cause} (began ${age} ago)`,
      fix: wouldMove ? "lbctl property set service-watch=move" : "",
      lookAt: `on ${node}: ${lookAtServiceCause(standing)}`,
    }),
  ];
}

/** Some causes show only while a host has the clients, so the last one is kept in sight. */
function explainDeparture(state: AgentState): readonly Finding[] {
  const { departure } = state.serviceWatch;
  if (departure?.hold !== "away") return [];
  const { node, cause } = departure;
  if (listServiceFaults(state, node === state.identity.local.name).length > 0) return [];
  const summary = `the service has left ${node}`;
  const text = `The service has left ${node}, because ${describeServiceCause(cause, node)}`;
  const lookAt = `on ${node}: ${lookAtServiceCause(cause)}`;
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
  const summary = `${node} cannot ask port ${spot.subject.port} of ${other}`;
  const text = `${summary}, so it would not notice if that port closed`;
  return [findingOf("cannot-ask", { node, summary, text, lookAt: `on ${node}: nft list ruleset` })];
}

function nameOf({ identity }: AgentState, isHere: boolean): NodeName {
  return (isHere ? identity.local : identity.peer).name;
}

export function renderAge(ms: number): string {
  const seconds = Math.round(ms / 1000);
  return seconds < 120 ? `${seconds} s` : `${Math.round(seconds / 60)} min`;
}
