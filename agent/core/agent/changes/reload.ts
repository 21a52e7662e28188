/**
 * A reload on request, led by the DC. First every node checks the configuration that it would read.
 * Then the nodes reload one after the other. The serving node comes last, and is skipped if the
 * other one has failed.
 *
 *   none ──asked──▶ checking on each node ──all passed──▶ reloading on a node ──done──▶ …
 *                        └─one failed: nothing is reloaded        │            ──▶ answered
 *                                   failed, or the membership changed: the rest is left as it is
 *
 * Without the check first, a configuration that is broken on one node alone would be noticed only
 * after the other has reloaded, and the two would serve differently.
 *
 * Neither step is recorded in the history. After a failed reload the resource keeps running with
 * its old configuration, and a recorded failure would stop it.
 */

import { compareText, type Instant } from "../../../../base/index.ts";
import { unknownResource } from "../../configuration/index.ts";
import {
  type NodeName,
  type Problem,
  type ResourceHistory,
  type ResourceId,
  withoutNumber,
} from "../../model/index.ts";
import { planOperationOn } from "../../scheduler/index.ts";
import { beginOperation } from "../operations/local-operations.ts";
import { isActive, isPromoted, listActive } from "../queries/active.ts";
import { expandResource, viewOf } from "../queries/effective-values.ts";
import { hasPeer } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import type { Asker } from "../state/asker.ts";
import type { OpenReload, ReloadStep } from "../state/changes-part.ts";
import { answer } from "../updates/answer.ts";
import { inTurn, takeId, withoutEffects } from "../updates/effects.ts";
import { send } from "../updates/ring-updates.ts";

/** The operation by which a resource agent checks its configuration without touching what runs. */
const CHECK = "validate-all";
const MEMBERSHIP_CHANGED = "the membership changed in the meantime";

export function beginReload(
  state: AgentState,
  asker: Asker,
  { resource, node }: { readonly resource: ResourceId; readonly node?: NodeName },
  now: Instant,
): AgentStep {
  const say = (text: string): AgentStep => answer(state, asker, { kind: "failed", text }, now);
  const problem = refuse(state, resource);
  if (problem !== null) {
    return answer(state, asker, { kind: "refused", problems: [problem] }, now);
  }
  if (state.reload !== null) {
    return say(`resource "${state.reload.resource}" is being reloaded: try again after that`);
  }
  const places = listPlaces(state, resource).filter((one) => one.node === (node ?? one.node));
  const steps = planSteps(state, places, now);
  if (steps.length === 0) return say(`resource "${resource}" runs on no node: nothing to reload`);
  const { id: transitionId, taken } = takeId(state);
  const reload: OpenReload = {
    asker,
    resource,
    transitionId,
    ring: state.ring,
    steps,
    begun: 0,
    ended: [],
  };
  return settleReload({ ...taken, reload }, now);
}

export function settleReload(state: AgentState, now: Instant): AgentStep {
  const { reload } = state;
  if (reload === null) return withoutEffects(state);
  if (reload.ring !== state.ring) return finish(state, reload, now);
  const hasFailed = reload.ended.some(({ isOk }) => !isOk);
  if (reload.ended.length < reload.begun) return withoutEffects(state);
  const step = reload.steps[reload.begun];
  // All nodes are checked, even after one has failed: whoever fixes it needs to know about all of
  // them.
  const mustEnd = hasFailed && step?.order.operation !== CHECK;
  if (mustEnd || step === undefined) return finish(state, reload, now);
  const begun = { ...state, reload: { ...reload, begun: reload.begun + 1 } };
  return inTurn(begun, [
    (next) => beginStep(next, step, reload, now),
    (next) => settleReload(next, now),
  ]);
}

function beginStep(
  state: AgentState,
  step: ReloadStep,
  reload: OpenReload,
  now: Instant,
): AgentStep {
  const { transitionId, begun } = reload;
  const task = { kind: "operation", order: step.order } as const;
  const action = { id: begun, node: step.node, task, after: [] };
  const purpose = { kind: "action", transitionId, actionId: begun, from: "here" } as const;
  return step.node === state.identity.local.name
    ? beginOperation(state, step.order, purpose, now)
    : send(state, { kind: "action", transitionId, action }, now);
}

function finish(state: AgentState, reload: OpenReload, now: Instant): AgentStep {
  const { asker, steps, ended, resource } = reload;
  const over = { ...state, reload: null };
  if (ended.length === steps.length && ended.every(({ isOk }) => isOk)) {
    const notes = listNotes(reload);
    return answer(over, asker, { kind: "done", notes }, now);
  }
  const isChecking = steps[reload.begun - 1]?.order.operation === CHECK;
  const words = isChecking ? explainCheck(reload) : explainReload(reload);
  const text = `reload of "${resource}" ${words}`;
  return answer(over, asker, { kind: "failed", text }, now);
}

/** Explains why the check failed, and names the nodes that passed it. */
function explainCheck({ steps, ended }: OpenReload): string {
  const nodesOf = (isWanted: boolean): readonly string[] =>
    ended.flatMap(({ isOk }, index) => (isOk === isWanted ? (steps[index]?.node ?? []) : []));
  const problems = ended.flatMap(({ isOk, reason }, index) =>
    isOk ? [] : [`on ${steps[index]?.node ?? ""}: ${reason || "the check failed"}`],
  );
  const why = problems.length === 0 ? [MEMBERSHIP_CHANGED] : problems;
  const passed = [...new Set(nodesOf(true))];
  const rest = passed.length === 0 ? "" : `; ${passed.join(", ")} passed the check`;
  return `not started, nothing was reloaded: ${why.join("; ")}${rest}`;
}

function explainReload(reload: OpenReload): string {
  const { steps, ended } = reload;
  const notes = listNotes(reload);
  const [failed] = ended.filter(({ isOk }) => !isOk);
  const reloads = steps.filter(({ order }) => order.operation !== CHECK);
  const at = reloads[notes.length]?.node ?? "";
  const why =
    failed === undefined
      ? `${MEMBERSHIP_CHANGED}: its result is unknown`
      : failed.reason || "failed";
  const left = [...new Set(reloads.slice(notes.length + 1).map(({ node }) => node))];
  const rest = left.length === 0 ? "" : `; not reloaded on ${left.join(", ")}`;
  const before = notes.length === 0 ? "" : `; before that: ${notes.join(", ")}`;
  return `on ${at}: ${why}${rest}${before}`;
}

function listNotes({ steps, ended }: OpenReload): readonly string[] {
  return ended.flatMap(({ isOk }, index) => {
    const { node, order } = steps[index] ?? {};
    return isOk && order?.operation !== CHECK ? [`Reloaded ${order?.resource} on ${node}`] : [];
  });
}

function refuse(state: AgentState, resource: ResourceId): Problem | null {
  const bases = new Set(expandResource(state.cib, resource).map(withoutNumber));
  const path = `resource "${resource}"`;
  if (bases.size === 1) return null;
  return bases.size === 0
    ? unknownResource(state.cib, resource)
    : {
        code: "bad-resource",
        path,
        found: "is a group",
        expected: `one of its members: ${[...bases].join(", ")}`,
      };
}

interface Place {
  readonly node: NodeName;
  readonly resource: ResourceId;
}

/**
 * Lists the nodes where it runs: unpromoted before promoted, then nodes that hold less before those
 * that hold more.
 */
function listPlaces(state: AgentState, resource: ResourceId): readonly Place[] {
  const ids = new Set(expandResource(state.cib, resource));
  const { localHistory, peerHistory, cib } = state;
  const histories = hasPeer(state) ? [localHistory, peerHistory] : [localHistory];
  const places = histories.flatMap((history) => {
    const own = history.resources.filter((entry) => ids.has(entry.resource) && isActive(entry));
    const held = listActive(history, cib, 0).filter((each) => !ids.has(each.resource));
    return own.map((entry) => ({ node: history.node, entry, held: held.length }));
  });
  const rank = ({ entry }: { readonly entry: ResourceHistory }): number =>
    isPromoted(entry) ? 1 : 0;
  return places
    .toSorted((a, b) => rank(a) - rank(b) || a.held - b.held || compareText(a.node, b.node))
    .map(({ node, entry }) => ({ node, resource: entry.resource }));
}

/** The checks on all nodes, then the reloads. */
function planSteps(
  state: AgentState,
  places: readonly Place[],
  now: Instant,
): readonly ReloadStep[] {
  return ([CHECK, "reload"] as const).flatMap((what) =>
    places.flatMap(({ node, resource }): readonly ReloadStep[] => {
      const order = planOperationOn(viewOf(state, now, node), withoutNumber(resource), what);
      return order === null ? [] : [{ node, order: { ...order, resource, onFail: "ignore" } }];
    }),
  );
}
