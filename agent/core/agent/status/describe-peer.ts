/** Findings about a peer that is lost, and the evidence for that. */

import type { Instant, Obstacle } from "../../../../base/index.ts";
import { findTrouble } from "../../messaging/index.ts";
import {
  type FencingRecord,
  type Finding,
  findingOf,
  inSentences,
  isLostBySilence,
  isPeerNeverMet,
  type NodeName,
  type Pause,
} from "../../model/index.ts";
import { historyOf, listActiveIds } from "../queries/active.ts";
import { listAddresses } from "../queries/addresses-elsewhere.ts";
import { findNic } from "../queries/dead-nics.ts";
import { listDeclinedMoves, MOVE_AGAIN_MS } from "../queries/declined-moves.ts";
import { viewOf } from "../queries/effective-values.ts";
import {
  listPathResources,
  listPathTroubles,
  PATH_ATTRIBUTES,
  traitsIn,
} from "../queries/network-paths.ts";
import type { AgentState } from "../state/agent-state.ts";
import { isPeerRefused } from "./describe-configuration.ts";
import { listCopyStarts } from "./describe-service.ts";

/** The fencing that has made a lost peer harmless; null: it is a member, or was not fenced. */
export function findPeerFencing({
  arbitration,
  fencing,
  identity,
}: AgentState): FencingRecord | null {
  const wasLost = isLostBySilence(arbitration) || isPeerNeverMet(arbitration);
  const isFenced = arbitration.peer === "gone" && wasLost;
  const last = fencing.records.find(({ target }) => target === identity.peer.name);
  return isFenced && last?.isOk === true ? last : null;
}

/**
 * Says why the peer is not a member, in a clause, and what to check, in a sentence. If packets get
 * lost in one direction only, it names that.
 */
export function explainLoss(state: AgentState): { readonly loss: string; readonly check?: string } {
  const { identity, ring, arbitration } = state;
  const [here, there] = [identity.local.name, identity.peer.name];
  const fenced = findPeerFencing(state);
  if (fenced !== null) {
    return { loss: `${there} was fenced by ${fenced.by.join(", ")} and has not come back` };
  }
  const firewall = (node: string) => `the firewall of ${node} for UDP ${identity.config.port}`;
  if (arbitration.peerVoice === "deaf") {
    const check = `Check ${firewall(there)}, its key, and the path from ${here} to ${there}`;
    return { loss: `${there} runs, but does not hear ${here}`, check };
  }
  const reason = ring?.reason ?? "started";
  const loss = {
    started: `${there} has not been seen since ${here} started`,
    joined: `${there} is not a member`,
    tokenLost: `${there} is lost: it has stopped answering`,
    goodbye: `${there} has left the cluster cleanly`,
    peerRestarted: `${there} has restarted its agent and is coming back`,
    peerUnwell: `lb-agent on ${there} has stopped responding`,
    agentAway: `lb-agent on ${here} has stalled, and has not met ${there} since`,
    peerTimedOut: `${there} has lost contact with ${here}`,
    evicted: `${there} has lost contact with ${here}`,
  }[reason];
  if (reason !== "tokenLost" && reason !== "started") return { loss };
  if (isPeerRefused(state)) return { loss: `${there} runs, but its packets are refused` };
  // Nodes that have met before agree about ports and addresses.
  const own = reason === "started" ? "power, network and cluster.yaml" : "power and network";
  return { loss, check: `Check the ${own} of ${there}, and ${firewall(here)}` };
}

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
    const history = historyOf(state, node === state.identity.local.name);
    const active = listActiveIds(history);
    if (active.includes(resource) !== isOwner) return [];
    const about = { node, resource };
    if (!isOwner)
      return findingOf("path-down", { ...about, affects: "failover", severity: "blocks", text });
    const isSure = kind === "down" || PATH_ATTRIBUTES.astray + resource in history.attributes;
    const summary = `clients of ${resource} ${isSure ? "do" : "may"} not reach ${node}`;
    const stake = isSure ? ({ affects: "service", severity: "blocks" } as const) : {};
    return findingOf(`path-${kind}`, { ...about, ...stake, summary, text: `${summary}: ${text}` });
  });
}

/** Findings about planned moves that were rolled back, and are put off. */
export function explainDeclinedMoves(state: AgentState): readonly Finding[] {
  return listDeclinedMoves(state).map(({ resource, source, target: node, reason }) => {
    const summary = `${resource} could not move to ${node}`;
    const text = inSentences(
      `${summary}: ${reason}`,
      `It stays on ${source}, even in standby`,
      `The move is tried again after ${MOVE_AGAIN_MS / 60_000} minutes, or after a cleanup`,
    );
    return findingOf("move-rolled-back", {
      node,
      resource,
      summary,
      text,
      fix: `lbctl resource cleanup ${resource}`,
    });
  });
}

/** An hour is long enough to be noticed, and short enough that a time of day needs no date. */
const SHOWN_FOR_MS = 3_600_000;

/** The last pause of each node, for as long as it is shown. */
export function explainPauses(state: AgentState, now: Instant): readonly Finding[] {
  const { pauses, identity } = state;
  const both = [
    { node: identity.local.name, last: pauses.here },
    { node: identity.peer.name, last: pauses.there },
  ];
  return both.flatMap(({ node, last }) =>
    last === null || now - last.at >= SHOWN_FOR_MS ? [] : [explainPause(node, last.pause)],
  );
}

function explainPause(node: NodeName, { gapMs, beganAt, isAgentAlone }: Pause): Finding {
  const seconds = `${Math.floor(gapMs / 1000)}.${Math.floor((gapMs % 1000) / 100)}`;
  const who = isAgentAlone ? `The agent of ${node}` : node;
  const text = `${who} was paused for ${seconds} s at ${beganAt}`;
  return findingOf("node-paused", { node, text });
}

/** Parts that the status does not show: messages and clocks change them all the time. */
const UNSHOWN: ReadonlySet<string> = new Set<keyof AgentState>([
  "channel",
  "forwarded",
  "nextId",
  "wallAheadMs",
]);

/** True when two states of one agent give the same status, apart from the time. */
export function looksTheSame(one: AgentState, other: AgentState): boolean {
  // A start under way becomes a finding by time alone.
  if (listCopyStarts(one).length > 0) return false;
  if (one === other) return true;
  if (troubleOf(one) !== troubleOf(other)) return false;
  const parts = new Map<string, unknown>(Object.entries(other));
  return Object.entries(one).every(([name, part]) => UNSHOWN.has(name) || parts.get(name) === part);
}

/** The one thing that the status shows of the channel. It changes with a packet that is sent. */
function troubleOf({ channel }: AgentState): string | null {
  return channel === null ? null : findTrouble(channel, channel.path.sentAt);
}
