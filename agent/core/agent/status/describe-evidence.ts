import type { Instant, Obstacle } from "../../../../base/index.ts";
import { type Finding, findingOf } from "../../model/index.ts";
import { historyOf, listActiveIds } from "../queries/active.ts";
import { listAddresses } from "../queries/addresses-elsewhere.ts";
import { findNic } from "../queries/dead-nics.ts";
import { viewOf } from "../queries/effective-values.ts";
import { listPathResources, listPathTroubles, traitsIn } from "../queries/network-paths.ts";
import type { AgentState } from "../state/agent-state.ts";

/** What keeps the nodes from asking for an address, or from hearing who holds it. */
export function networkCoverage(state: AgentState, now: Instant) {
  const { here, there } = state.inspections;
  const isFound = (wanted: Obstacle["code"]): boolean =>
    [here, there].some((known) =>
      known?.inspection.resources.some(({ findings }) =>
        findings.some(({ code }) => code === wanted),
      ),
    );
  const addresses = listAddresses(viewOf(state, now));
  const traitsOf = traitsIn(state, now);
  const settleMs = addresses.map((one) => {
    const given = /^\d+$/.exec(one.parameters["settle_time"] ?? "");
    const usual = traitsOf(one).settleMs;
    return given === null || usual === 0 ? usual : 1000 * Number(given[0]);
  });
  const lacksLease = addresses.length === 0 && listPathResources(state, now).length > 0;
  return {
    lacksArp: lacksLease || addresses.some((one) => !traitsOf(one).isArpEvidence),
    hasAddressOnLo: addresses.some(
      (one) => findNic(state, one) === "lo" && traitsOf(one).settleMs === 0,
    ),
    lacksLease,
    settleMs: Math.max(0, ...settleMs),
    isOwnerHidden: isFound("owner-hidden"),
    lacksNft: isFound("nft-missing"),
  };
}

/** What the nodes report of their paths: those that have the resource, or those that do not. */
export function explainPaths(state: AgentState, isOwner: boolean): readonly Finding[] {
  return listPathTroubles(state).flatMap(({ node, resource, kind, text }) => {
    const active = listActiveIds(historyOf(state, node === state.identity.local.name));
    if (active.includes(resource) !== isOwner) return [];
    const about = { node, resource };
    if (!isOwner)
      return findingOf("path-down", { ...about, affects: "failover", severity: "blocks", text });
    const summary = `clients of ${resource} ${kind === "down" ? "do" : "may"} not reach ${node}`;
    return findingOf(`path-${kind}`, { ...about, summary, text: `${summary}: ${text}` });
  });
}
