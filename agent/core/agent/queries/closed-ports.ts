/**
 * Ports of servers that are closed on one node and open on the other. Then the firewalls differ,
 * and clients would notice before any monitor does. A port that is closed on both counts as
 * intended.
 */

import {
  type ClientsWay,
  type Finding,
  findingOf,
  type NodeHistory,
  type NodeName,
} from "../../model/index.ts";
import { listPrimitivesFor } from "../../scheduler/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { isServing } from "./active.ts";
import { viewAt } from "./effective-values.ts";
import { hasPeer } from "./ring-members.ts";

/**
 * The addresses with which to test the peer's ports. Null: the peer is absent, has not reported its
 * addresses, or has a slow server. The kernel drops connections when a queue is full, as a firewall
 * does.
 */
export function wayToPeer(state: AgentState, wallMs: number): ClientsWay | null {
  const peerAddresses = state.inspections.there?.inspection.host?.addresses;
  if (peerAddresses === undefined || !hasPeer(state)) return null;
  if (state.slowServers.some(({ isHere }) => !isHere)) return null;
  const serviceAddresses = listPrimitivesFor(viewAt(state, wallMs)).flatMap(
    ({ parameters }) => parameters["ip"] ?? [],
  );
  return { peerAddresses, serviceAddresses };
}

/** Names each port that is closed on one node only. */
export function explainClosedPorts(state: AgentState): readonly Finding[] {
  const { inspections, identity, localHistory, peerHistory } = state;
  const here = inspections.here?.inspection.closedPorts;
  const there = inspections.there?.inspection.closedPorts;
  if (here === undefined || there === undefined || !hasPeer(state)) return [];
  const [local, peer] = [identity.local.name, identity.peer.name];
  const tell = (
    ports: readonly number[],
    node: NodeName,
    { from, history }: { readonly from: NodeName; readonly history: NodeHistory },
  ): readonly Finding[] =>
    ports.map((port) => {
      const isHit = isServing(state, history);
      const clients = isHit ? "clients may not reach" : "clients would not reach";
      const closed = `port ${port} of ${node} accepts nothing from ${from}`;
      return findingOf(isHit ? "clients-shut-out" : "port-closed", {
        node,
        summary: `port ${port} of ${node} is closed`,
        text: `${closed}, and that of ${from} is open: ${clients} the service on ${node}`,
        lookAt: `on ${node}: nft list ruleset`,
      });
    });
  return [
    ...tell(
      here.filter((port) => !there.includes(port)),
      peer,
      { from: local, history: peerHistory },
    ),
    ...tell(
      there.filter((port) => !here.includes(port)),
      local,
      { from: peer, history: localHistory },
    ),
  ];
}
