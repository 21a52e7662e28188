import type { Instant, Obstacle } from "../../../../base/index.ts";
import { listAddresses } from "../queries/addresses-elsewhere.ts";
import { findNic } from "../queries/dead-nics.ts";
import { viewOf } from "../queries/effective-values.ts";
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
  return {
    hasAddressOnLo: listAddresses(viewOf(state, now)).some((one) => findNic(state, one) === "lo"),
    isOwnerHidden: isFound("owner-hidden"),
    lacksNft: isFound("nft-missing"),
  };
}
