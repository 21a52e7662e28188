/** Which servers run in systemd units, and what a stop of such a unit by others means. */
import { findServer, type Instant } from "../../../../base/index.ts";
import { readBoolean } from "../../configuration/index.ts";
import { type Change, type ResourceId, withoutNumber } from "../../model/index.ts";
import { describePresent } from "../../scheduler/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { schedulerInput } from "./ask-scheduler.ts";
import { runsEverywhere } from "./clone-instances.ts";
import { metaOf, propertiesOf } from "./effective-values.ts";

/** True when the resource's server belongs in a systemd unit, on a host that has systemd. */
export function belongsInUnit(state: AgentState, id: ResourceId, now: Instant): boolean {
  const byDefault = readBoolean(propertiesOf(state, now), "server-units", false);
  return readBoolean(metaOf(state, id, now), "server-unit", byDefault);
}

/** In a cluster that has not decided on `server-units`, a new server still gets its unit. */
export function withServerUnits(
  { cib, meeting }: AgentState,
  changes: readonly Change[],
): readonly Change[] {
  const { peerHello } = meeting;
  const isPeerOlder = peerHello !== null && peerHello.properties?.["server-units"] === undefined;
  if (isPeerOlder || cib.properties["server-units"] !== undefined) return changes;
  return changes.map((change) =>
    change.kind === "createResource" && findServer(change.agent.type) !== null
      ? { ...change, meta: { "server-unit": "true", ...change.meta } }
      : change,
  );
}

/**
 * `aside`: the other host has a copy, and gets the addresses first. `inPlace`: a move would
 * interrupt clients for longer than the restart. Null: the cluster leaves the resource alone.
 */
export function planUnitStop(
  state: AgentState,
  id: ResourceId,
  now: Instant,
): "aside" | "inPlace" | null {
  const { name } = state.identity.local;
  const found = describePresent(schedulerInput(state, now)).find(
    ({ resource, activeOn }) => resource === id && activeOn.includes(name),
  );
  if (found === undefined || found.unmanagedOn.includes(name)) return null;
  return runsEverywhere(state.cib, withoutNumber(id)) ? "aside" : "inPlace";
}
