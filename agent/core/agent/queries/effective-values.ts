/**
 * Values of the configuration as the scheduler reads them: with templates, parents, defaults and
 * rules. The plain members of a resource are not enough: an address whose `ip` comes from one of
 * those would not be asked for before a takeover.
 */

import type { Instant } from "../../../../base/index.ts";
import { readBoolean, readScore } from "../../configuration/index.ts";
import {
  INFINITY_SCORE,
  type NameValues,
  type NodeName,
  type ResourceId,
} from "../../model/index.ts";
import { metaAt, propertiesAt, type Viewpoint } from "../../scheduler/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { findPrimitive } from "./clone-instances.ts";

/** The configuration as it applies to a node, by default this one. */
export function viewOf(
  state: AgentState,
  now: Instant,
  node: NodeName = state.identity.local.name,
): Viewpoint {
  const { cib, dc, identity, localHistory, peerHistory, wallAheadMs } = state;
  const { attributes: transient } = node === identity.local.name ? localHistory : peerHistory;
  return { cib, node, isDc: dc === node, transient, wallMs: now + wallAheadMs };
}

/** The same for this node, for a caller that has the wall clock only. */
export function viewAt(state: AgentState, wallMs: number): Viewpoint {
  return viewOf(state, wallMs - state.wallAheadMs);
}

export function propertiesOf({ cib, wallAheadMs }: AgentState, now: Instant): NameValues {
  return propertiesAt(cib, now + wallAheadMs);
}

/** True when the property `auto-recovery` is on. */
export function isAutoRecovering(state: AgentState, now: Instant): boolean {
  return readBoolean(propertiesOf(state, now), "auto-recovery", false);
}

/** The meta attributes that apply now to a primitive, or to an instance of it. */
export function metaOf({ cib, wallAheadMs }: AgentState, id: ResourceId, now: Instant): NameValues {
  return metaAt(cib, findPrimitive(cib, id)?.id ?? id, now + wallAheadMs);
}

/** Number of failures that ban a resource from a node; 0 and infinity: no number does. */
export function migrationThreshold(state: AgentState, id: ResourceId, now: Instant): number {
  return readScore(metaOf(state, id, now), "migration-threshold", INFINITY_SCORE);
}

/** The attributes of a node: transient ones take precedence over configured ones. */
export function nodeAttributes(state: AgentState, name: NodeName): NameValues {
  const { localHistory, peerHistory, identity, cib } = state;
  const history = name === identity.local.name ? localHistory : peerHistory;
  const configured = cib.nodes.find((node) => node.name === name)?.attributes ?? {};
  return { ...configured, ...history.attributes };
}
