/** Connects the prober of addresses and neighbours to the agent's state. */

import { waitMs } from "../../resource-agents/index.ts";
import type { ProbeTarget } from "../core/model/index.ts";
import type { AddressProber } from "../ports/index.ts";
import { openProber } from "../shell/address-prober.ts";
import {
  KnownNeighbours,
  type LinkQueries,
  type OpenAddressTable,
} from "../shell/addresses/index.ts";
import { canonicalIp } from "../shell/hints/index.ts";
import { readDefaultRoute } from "../shell/service-probes/index.ts";
import { type NodeParts, post } from "./node-parts.ts";

export function openAddressProber(
  parts: NodeParts,
  addresses: OpenAddressTable,
  link: LinkQueries,
): AddressProber {
  const state = () => parts.driver?.state();
  const listAddresses = (): readonly ProbeTarget[] =>
    (state()?.ownership.local ?? []).flatMap(({ ip, nic }) => (ip ? { ip, nic: nic ?? "" } : []));
  const peerMacs = () => state()?.inspections.peerMacs ?? [];
  const isCalm = () => state()?.ring?.hasPeer === true && state()?.arbitration.isProbing === false;
  const isServing = () =>
    (state()?.ownership.local ?? []).some((one) => one.ip !== null && one.state !== "released");
  const neighbours = new KnownNeighbours({
    ...link.table,
    gateways: (nic) =>
      [readDefaultRoute(4), readDefaultRoute(6)].flatMap((route) =>
        route?.nic === nic && route.ip !== "" ? route.ip : [],
      ),
    ofCluster: () => {
      const ips = [
        ...(state()?.identity.peer.addresses ?? []),
        ...listAddresses().map(({ ip }) => ip),
      ];
      return [...peerMacs(), ...ips.map(canonicalIp)];
    },
    isServing,
    isCalm,
    wait: waitMs,
    now: () => performance.now(),
  });
  return openProber({
    addresses,
    ask: link.askAgain,
    neighbours,
    // Without its hardware addresses, the peer itself could be taken for a neighbour.
    listSurveyed: () => (isCalm() && peerMacs().length > 0 ? listAddresses() : []),
    isServing,
    onProbed: (event) => post(parts, event),
  });
}
