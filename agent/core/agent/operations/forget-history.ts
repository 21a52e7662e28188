import { type Instant, sortedText } from "../../../../base/index.ts";
import { unknownResource } from "../../configuration/index.ts";
import { clearFailures, giveUpLeftActive, isFailure, releaseLocks } from "../../history/index.ts";
import {
  type NodeHistory,
  type ResourceHistory,
  type ResourceId,
  withoutNumber,
} from "../../model/index.ts";
import { expandResource } from "../queries/clone-instances.ts";
import { hasPeer } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import type { Asker } from "../state/asker.ts";
import { answer } from "../updates/answer.ts";
import { inTurn, withoutEffects } from "../updates/effects.ts";
import { planAgain } from "../updates/plan-updates.ts";
import { send } from "../updates/ring-updates.ts";
import { changeHistory, forgetHere } from "./local-operations.ts";
import { withPeerHistory } from "./peer-history.ts";

/** Removes resources from the histories: their failures only, or everything. */
interface Forgetting {
  readonly asker: Asker;
  readonly what: "failures" | "cleanup" | "refresh" | "restart";
  readonly resource: ResourceId | null;
  readonly node: string | null;
}

/** Forgets on the nodes that the request names, and answers with a line for each. */
export function forgetOn(state: AgentState, wanted: Forgetting, now: Instant): AgentStep {
  const { asker, what, resource, node } = wanted;
  const { local, peer } = state.identity;
  if (resource !== null && targetsOf(state, resource).length === 0) {
    const problems = [unknownResource(state.cib, resource)];
    return answer(state, { to: asker, now }, { kind: "refused", problems });
  }
  const isFor = (name: string): boolean => node === null || node === name;
  const cleaned = cleanedNotes(state, wanted);
  return inTurn(state, [
    (next) =>
      isFor(peer.name) ? forgetThere(next, { what, resource }, now) : withoutEffects(next),
    (next) => (isFor(local.name) ? forget(next, { what, resource }, now) : withoutEffects(next)),
    (next) => answer(next, { to: asker, now }, { kind: "done", notes: cleaned }),
  ]);
}

/** Forgets on this node what the DC or a client asked to forget. */
export function forget(
  state: AgentState,
  what: {
    readonly what: "failures" | "cleanup" | "refresh" | "restart";
    readonly resource: ResourceId | null;
  },
  now: Instant,
): AgentStep {
  const resources = targetsOf(state, what.resource);
  const parts = resources.map((resource) => (next: AgentState): AgentStep => {
    if (what.what === "failures") {
      const change = (history: NodeHistory) => clearFailures(history, resource);
      return changeHistory(next, resource, { change, now });
    }
    if (what.what === "restart") {
      const change = (history: NodeHistory) => markForRestart(history, resource);
      return changeHistory(next, resource, { change, now });
    }
    const isDue = what.what === "refresh" || hasFailed(next.localHistory, resource);
    return isDue ? forgetHere(next, resource, now) : withoutEffects(next);
  });
  return inTurn(state, [...parts, planAgain]);
}

/**
 * An absent peer is not asked. A refresh releases the resources that are locked to it
 * (shutdown-lock). A resource that was left active there is released only if it is named: people
 * run a general cleanup by habit, and that says nothing about what still runs there.
 */
function forgetThere(
  state: AgentState,
  wanted: Pick<Forgetting, "what" | "resource">,
  now: Instant,
): AgentStep {
  if (hasPeer(state)) return send(state, { kind: "forget", ...wanted }, now);
  if (wanted.what !== "refresh" && wanted.what !== "cleanup") return withoutEffects(state);
  const ids = targetsOf(state, wanted.resource);
  const unlocked =
    wanted.what === "refresh" ? ids.reduce(releaseLocks, state.peerHistory) : state.peerHistory;
  const peerHistory = wanted.resource === null ? unlocked : ids.reduce(giveUpLeftActive, unlocked);
  return planAgain(withPeerHistory(state, peerHistory));
}

/** The lines that pcs prints after a cleanup: one for each resource and node. */
function cleanedNotes(state: AgentState, wanted: Forgetting): readonly string[] {
  if (wanted.what !== "cleanup" && wanted.what !== "refresh") return [];
  const nodes = state.identity.config.nodes
    .map((entry) => entry.name)
    .filter((name) => wanted.node === null || wanted.node === name)
    .filter(
      (name) => name === state.identity.local.name || hasPeer(state) || isKept(state, wanted),
    );
  if (wanted.resource === null) return ["Cleaned up all resources on all nodes"];
  return targetsOf(state, wanted.resource).flatMap((id) =>
    nodes.map((name) => `Cleaned up ${id} on ${name}`),
  );
}

/** True when the request releases a resource that is kept for the absent peer. */
function isKept(state: AgentState, { what, resource }: Forgetting): boolean {
  const ids = targetsOf(state, resource);
  const isMeant = ({ resource: id, lockedSinceS, wasLeftActive }: ResourceHistory): boolean => {
    const isLocked = lockedSinceS !== undefined && what === "refresh";
    return ids.includes(id) && (isLocked || wasLeftActive === true);
  };
  return state.peerHistory.resources.some(isMeant);
}

function targetsOf(state: AgentState, resource: ResourceId | null): readonly ResourceId[] {
  const histories = [state.localHistory, state.peerHistory].flatMap((history) => history.resources);
  const known = histories.map((entry) => entry.resource);
  if (resource === null) return sortedText(new Set(known));
  const expanded = expandResource(state.cib, resource);
  if (expanded.length === 0) return known.includes(resource) ? [resource] : [];
  // Instances may have been left from a time when there were more, or when they differed.
  const left = known.filter((id) => id !== withoutNumber(id) && isOneOf(id, resource, expanded));
  return [...new Set([...expanded, ...left])];
}

/** True for an instance of what is asked for, when that is not an instance itself. */
function isOneOf(id: ResourceId, asked: ResourceId, expanded: readonly ResourceId[]): boolean {
  if (asked !== withoutNumber(asked)) return id === asked;
  return expanded.some((each) => withoutNumber(each) === withoutNumber(id));
}

function hasFailed(history: NodeHistory, resource: ResourceId): boolean {
  const hasCount = history.failcounts.some((entry) => entry.resource === resource);
  const entry = history.resources.find((found) => found.resource === resource);
  const isFailed = entry?.records.some(isFailure);
  return hasCount || isFailed === true;
}

/**
 * A start record whose digest no longer fits makes the scheduler restart the resource. The list of
 * parameters that need a restart is removed, because with it a reload might be enough.
 */
function markForRestart(history: NodeHistory, resource: ResourceId): NodeHistory {
  const resources = history.resources.map((entry) =>
    entry.resource === resource
      ? {
          ...entry,
          records: entry.records.map(({ restart: _, ...record }) => {
            return { ...record, digest: "restart" };
          }),
        }
      : entry,
  );
  return { ...history, resources };
}
