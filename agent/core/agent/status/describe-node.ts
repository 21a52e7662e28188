/** This node in one line, for the supervisor that started it. */

import type { Instant } from "../../../../base/index.ts";
import { readBoolean } from "../../configuration/index.ts";
import { isPeerNeverMet, type ResourceId } from "../../model/index.ts";
import { listActiveIds, sortLeft } from "../queries/active.ts";
import { drainReportOf } from "../queries/drains.ts";
import { nodeAttributes } from "../queries/effective-values.ts";
import { countVotes, hasPeer, isMeetingOver } from "../queries/ring-members.ts";
import type { AgentState } from "../state/agent-state.ts";
import { describeLeft } from "./describe-drains.ts";
import { explainLoss } from "./describe-peer.ts";

/** A start that takes longer counts as over, so that whoever waits for it sees what holds it up. */
const START_MAX_MS = 30_000;

/**
 * True once the survey is done, and this node has either met its peer or not heard it for a token
 * timeout. A stalled meeting also ends the wait, and so does `START_MAX_MS`.
 */
export function isSettled(state: AgentState, now: Instant): boolean {
  const { config, startedAt } = state.identity;
  if (state.ring === null) return false;
  const ageMs = now - startedAt;
  if (ageMs >= START_MAX_MS) return true;
  if (state.survey !== "done") return false;
  if (hasPeer(state)) return isMeetingOver(state) || state.meeting.problem !== null;
  return !isPeerNeverMet(state.ring) || ageMs >= config.tokenTimeoutMs;
}

/**
 * Says what this node is doing and with whom, such as `member with ip2, runs virtual_ip webserver`.
 */
export function describeNode(state: AgentState, now: Instant): string {
  if (state.stopping !== null) return describeLeave(state, now);
  const peer = state.identity.peer.name;
  if (!isSettled(state, now)) return describeStart(state);
  const own = describeOwn(state);
  if (!hasPeer(state)) {
    if (countVotes(state, now).isWaiting) return `waiting for ${peer} before anything is started`;
    return `alone, ${own}: ${explainLoss(state).loss}`;
  }
  const { problem } = state.meeting;
  if (!isMeetingOver(state) && problem !== null) return `no agreement with ${peer}: ${problem}`;
  return `member with ${peer}, ${own}`;
}

function describeStart(state: AgentState): string {
  const peer = state.identity.peer.name;
  if (state.survey !== "done") return "starting: probing the resources of this node";
  return hasPeer(state) ? `starting: agreeing with ${peer}` : `starting: listening for ${peer}`;
}

function describeOwn(state: AgentState): string {
  const active = listActiveIds(state.localHistory);
  const attributes = nodeAttributes(state, state.identity.local.name);
  if (active.length > 0) return `runs ${active.join(" ")}`;
  return readBoolean(attributes, "standby", false) ? "in standby" : "runs nothing";
}

/** One line about a leave, for the supervisor: how it goes, or how it went. */
function describeLeave(state: AgentState, now: Instant): string {
  const { stopping } = state;
  const peer = state.identity.peer.name;
  if (stopping === null) return "";
  const drain = drainReportOf(state, state.identity.local.name);
  if (drain.draining.length > 0) return `stopping: draining, ${describeLeft(drain, now)}`;
  if (!stopping.hasLeft)
    return `stopping: ${nameSome(stopping.had, "what runs here")} has to leave first`;
  const { moved, stopped, stayed } = sortLeft(state);
  const parts = [
    moved === "" ? "" : `${moved} moved to ${peer}`,
    stopped === "" ? "" : `${stopped} stopped here`,
    stayed === "" ? "" : `${stayed} left running, not managed`,
  ].filter((part) => part !== "");
  const what = parts.length === 0 ? "nothing ran here" : parts.join("; ");
  return `left the cluster cleanly after ${stopping.tookMs} ms: ${what}`;
}

function nameSome(ids: readonly ResourceId[], none: string): string {
  return ids.length === 0 ? none : ids.join(" ");
}
