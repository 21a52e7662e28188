/** Who is in the ring, and what the peer is able to do. */
import {
  canonicalJson,
  digestText,
  findNamedPath,
  type Instant,
  PATHS,
} from "../../../../base/index.ts";
import {
  type ApiReply,
  type Change,
  type Cib,
  type Finding,
  findingOf,
  joinNewer,
  listPrimitives,
  NEWER_PROPERTIES,
  splitNewer,
  splitProperties,
} from "../../model/index.ts";
import { decideQuorum, type Quorum } from "../../quorum/index.ts";
import { areStrangers, type Hello } from "../../replication/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import type { Identity } from "../state/identity.ts";
import type { RingChange, RingPart } from "../state/ring-part.ts";

// Who is in the ring, and how far the members have agreed.

export function hasPeer({ ring }: Pick<RingPart, "ring">): boolean {
  return ring?.hasPeer ?? false;
}

export function isRingOfTwo({ members }: RingChange): boolean {
  return members.length > 1;
}

/** True when this node schedules for the ring. */
export function isDcHere({
  dc,
  identity,
}: Pick<RingPart, "dc"> & { readonly identity: Identity }): boolean {
  return dc === identity.local.name;
}

/** True when both hellos are known and nothing of the meeting is left to wait for. */
export function isMeetingOver(part: Pick<RingPart, "ring" | "meeting">): boolean {
  if (!hasPeer(part)) return true;
  const { peerHello, sentHello, awaitsCib, awaitsDrop } = part.meeting;
  return peerHello !== null && sentHello !== null && !awaitsCib && !awaitsDrop;
}

/** Nodes with different cluster files do not take over from each other. */
export function hasOtherFiles({
  peerFacts,
  identity,
}: Pick<RingPart, "peerFacts"> & { readonly identity: Identity }): boolean {
  return peerFacts !== null && peerFacts.configHash !== identity.configHash;
}

/** True when the configurations of the two nodes have nothing in common but the key. */
export function isMeetingStranger({ identity, meeting }: AgentState): boolean {
  const { sentHello, peerHello } = meeting;
  if (sentHello === null || peerHello === null) return false;
  const here = { nodeId: identity.local.id, hello: sentHello };
  return areStrangers(here, { nodeId: identity.peer.id, hello: peerHello });
}

/**
 * True while its address suggests that this host is a copy of its node
 * (docs/develop/ownership.md#a-copy-of-a-host-is-not-the-host).
 */
export function mayBeCopy({ hasForeignAddress, wereBothSeen, wasUnblocked }: AgentState): boolean {
  return hasForeignAddress && !wereBothSeen && !wasUnblocked;
}

export function countVotes(state: AgentState, now: Instant): Quorum {
  const { config, startedAt } = state.identity;
  return decideQuorum(
    {
      config: config.quorum,
      votesPresent: hasPeer(state) ? 2 : 1,
      wereBothSeen: state.wereBothSeen,
      wasUnblocked: state.wasUnblocked,
      hasForeignAddress: state.hasForeignAddress,
      startedAt,
    },
    now,
  );
}

// The configuration while the peer runs an older release, as during an upgrade.

/** The newer members for a hello, because the stamp of a configuration leaves them out. */
export function describeNewer(cib: Cib): Required<Pick<Hello, "newer" | "properties">> {
  const { newer } = splitNewer(splitProperties(cib, NEWER_PROPERTIES).kept);
  const values = NEWER_PROPERTIES.map((name) => [name, cib.properties[name] ?? ""] as const);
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
  return NEWER_PROPERTIES.filter((name) => peerHello.properties?.[name] === undefined);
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

// A peer whose agent keeps crashing and restarting. Its resources keep running, but are never
// monitored for long enough to notice a failure. So they leave that node until its agent is stable.

/** This many ends within that time are not an accident. */
export const ENDS = 5;
const WITHIN_MS = 10_000;
/** Time without another end after which the node counts as steady again. */
const AVOIDED_FOR_MS = 60_000;

/** Time until which resources avoid the peer; null: they do not. */
export function avoidedUntil({ peerEnds }: Pick<AgentState, "peerEnds">): Instant | null {
  const [first = 0] = peerEnds;
  const last = peerEnds.at(-1);
  if (last === undefined || peerEnds.length < ENDS || last - first > WITHIN_MS) return null;
  return last + AVOIDED_FOR_MS;
}

export function explainUnsteadyPeer(state: AgentState): readonly Finding[] {
  if (avoidedUntil(state) === null || !hasPeer(state)) return [];
  const { name } = state.identity.peer;
  const summary = `the agent of ${name} keeps crashing`;
  const seconds = AVOIDED_FOR_MS / 1000;
  const text = `The agent of ${name} keeps crashing. Resources avoid it until it runs ${seconds} s`;
  return [
    findingOf("agent-unsteady", {
      node: name,
      summary,
      text,
      lookAt: `on ${name}: journalctl -u lb-agent`,
    }),
  ];
}

/** Above this number of resources, events and messages are handled in bursts and batches. */
const FEW_RESOURCES_MAX = 24;

/**
 * True when a move brings so many events that they share their work
 * (docs/develop/moves.md#many-addresses-move-together).
 */
export function hasManyResources({ localHistory }: AgentState): boolean {
  return localHistory.resources.length > FEW_RESOURCES_MAX;
}
