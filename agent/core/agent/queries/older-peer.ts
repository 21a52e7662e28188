/** The configuration while the peer runs an older release, as during an upgrade. */

import { canonicalJson, digestText, findNamedPath, PATHS } from "../../../../base/index.ts";
import {
  type ApiReply,
  type Change,
  type Cib,
  joinNewer,
  listPrimitives,
  NEWER_PROPERTIES,
  splitNewer,
  splitProperties,
} from "../../model/index.ts";
import type { Hello } from "../../replication/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { hasPeer, isMeetingStranger } from "./ring-members.ts";

const NEWER_NAMES = Object.keys(NEWER_PROPERTIES);

/** The newer members for a hello, because the stamp of a configuration leaves them out. */
export function describeNewer(cib: Cib): Required<Pick<Hello, "newer" | "properties">> {
  const { newer } = splitNewer(splitProperties(cib, NEWER_NAMES).kept);
  const values = NEWER_NAMES.map((name) => [name, cib.properties[name] ?? ""] as const);
  return { newer: digestText(canonicalJson(newer)), properties: Object.fromEntries(values) };
}

/** True when the newer members are the same on both nodes, as far as both know them. */
export function hasSameNewer(own: Hello, peer: Hello): boolean {
  const properties = Object.entries(own.properties ?? {});
  return (
    (peer.newer ?? own.newer) === own.newer &&
    properties.every(([name, value]) => (peer.properties?.[name] ?? value) === value)
  );
}

export function cibForPeer(state: AgentState, cib: Cib): Cib {
  if (!knowsAlerts(state)) return splitNewer(cib).known;
  return splitProperties(cib, listUnknownProperties(state)).kept;
}

/** The configuration that the peer has sent, plus the members that its release cannot store. */
export function cibFromPeer(state: AgentState, cib: Cib): Cib {
  // A node that joins an existing cluster must not bring the properties of a new one with it.
  const isJoining = state.cib.version.epoch === 0 || isMeetingStranger(state);
  const own = splitProperties(state.cib, isJoining ? [] : listUnknownProperties(state));
  if (!knowsAlerts(state)) {
    return joinNewer(cib, { ...splitNewer(state.cib).newer, properties: own.properties });
  }
  return { ...cib, properties: { ...cib.properties, ...own.properties } };
}

/** The refusal of changes that the peer could not take part in; null: it can. */
export function refuseForPeer(state: AgentState, changes: readonly Change[]): ApiReply | null {
  if (!hasPeer(state)) return null;
  const { name } = state.identity.peer;
  const refusal = (what: string, pronoun: string): ApiReply => {
    const text = `${what}: ${name} runs a release without ${pronoun}; update it first`;
    return { kind: "failed", text };
  };
  if (!knowsAlerts(state) && changes.some(hasAlerts)) {
    return refusal("alerts and descriptions of resources", "them");
  }
  const { peerHello } = state.meeting;
  if (peerHello !== null && peerHello.knowsPaths !== true && changes.some(namesPath)) {
    return refusal("parameter network", "it");
  }
  const named = changes.flatMap(listProperties);
  const unknown = listUnknownProperties(state).find((one) => named.includes(one));
  return unknown === undefined ? null : refusal(`property ${unknown}`, "it");
}

/** Before the peer's hello nothing is sent, so any answer will do. */
function knowsAlerts({ meeting }: AgentState): boolean {
  return meeting.peerHello === null || meeting.peerHello.newer !== undefined;
}

function listUnknownProperties({ meeting: { peerHello } }: AgentState): readonly string[] {
  if (peerHello === null) return [];
  return NEWER_NAMES.filter((name) => peerHello.properties?.[name] === undefined);
}

function namesPath(change: Change): boolean {
  const all = change.kind === "replaceConfiguration" ? listPrimitives(change.cib) : [change];
  return all.some((one) => {
    const path = "parameters" in one ? findNamedPath(one.parameters ?? {}) : null;
    return !PATHS[path ?? "segment"].isArpEvidence;
  });
}

function hasAlerts(change: Change): boolean {
  if (change.kind !== "replaceConfiguration") return /Alerts?$|Recipients?$/.test(change.kind);
  const { newer } = splitNewer(change.cib);
  return newer?.alerts !== undefined || newer?.descriptions !== undefined;
}

function listProperties(change: Change): readonly string[] {
  if (change.kind === "replaceConfiguration") return Object.keys(change.cib.properties);
  return change.kind === "setProperties" ? Object.keys(change.values) : [];
}
