/** Warns of a change that leaves options unable to keep their promise. */
import type { Instant } from "../../../../base/index.ts";
import { type ProtectionOptions, warnOfWeakProtection } from "../../arbitration/index.ts";
import type { Cib } from "../../model/index.ts";
import { listAddresses } from "../queries/addresses-elsewhere.ts";
import { viewOf } from "../queries/effective-values.ts";
import { hasFencing } from "../queries/fencing-due.ts";
import { listPathResources, traitsIn } from "../queries/network-paths.ts";
import { usesWatchdog } from "../queries/watchdog-wait.ts";
import type { AgentState } from "../state/agent-state.ts";

export function warnOfWeakOptions(state: AgentState, cib: Cib, now: Instant): readonly string[] {
  const [before, after] = [readOptions(state, now), readOptions({ ...state, cib }, now)];
  return warnOfWeakProtection({ before, after });
}

function readOptions(state: AgentState, now: Instant): ProtectionOptions {
  const addresses = listAddresses(viewOf(state, now));
  const traitsOf = traitsIn(state, now);
  const offSegment =
    addresses.length === 0
      ? listPathResources(state, now)
      : addresses.filter((one) => !traitsOf(one).isArpEvidence);
  return {
    usesWatchdog: usesWatchdog(state),
    hasFenceDevice: hasFencing(state.cib),
    hasEtcd: state.witness?.keepsRecords === true,
    offSegment: offSegment.map(({ id }) => id),
  };
}
