/** Gives each request of a person or of the peer to its part. */

import { type Instant, oneLine } from "../../../../base/index.ts";
import { upgradeChanges } from "../../../../migrations/index.ts";
import { decidePresence } from "../../arbitration/index.ts";
import { clearFailures, forgetOperation } from "../../history/index.ts";
import { CLUSTER } from "../../journal/index.ts";
import {
  type Action,
  type AgentEffect,
  type ApiRequest,
  type Cib,
  type Command,
  fillChanges,
  type NameValues,
  renderProblem,
  WRITTEN_DEFAULTS,
} from "../../model/index.ts";
import { acceptAsideOrder } from "../aside/settle-asides.ts";
import { enqueueCommit } from "../changes/commit.ts";
import { forward, isOfNode, planChanges } from "../changes/plan-changes.ts";
import { beginReload } from "../changes/reload.ts";
import { beginCheck } from "../checks/check-now.ts";
import { askForFiles, beginQuery } from "../checks/open-queries.ts";
import { answerStatus } from "../checks/optional-parts.ts";
import { beginFileChange, refuseClusterFile } from "../checks/replace-cluster-file.ts";
import { beginTrial } from "../checks/try-monitor.ts";
import { abandonDrains } from "../drains/settle-drains.ts";
import { acceptDrillOrder } from "../drill/settle-drill.ts";
import { acceptFencingRequest, fenceForPlan } from "../fencing/fence-peer.ts";
import { resetThisHost } from "../fencing/reset-host.ts";
import { endLockOf, forgetOn } from "../operations/histories.ts";
import {
  beginOperation,
  cancelRecurring,
  changeHistory,
  endAction,
  forgetHere,
  noteActionEnd,
  setAttributes,
  shareAttributes,
} from "../operations/local-operations.ts";
import { beginStopping } from "../operations/stopping.ts";
import { isDraining } from "../queries/drains.ts";
import { isPartOff } from "../queries/failed-parts.ts";
import { hasPeer, isDcHere } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import type { Asker } from "../state/asker.ts";
import type { Purpose } from "../state/operations-part.ts";
import { unblockQuorum } from "../takeover/settle-quorum.ts";
import { answer } from "../updates/answer.ts";
import { inTurn, log, perform, withoutEffects } from "../updates/effects.ts";
import { planAgain } from "../updates/plan-updates.ts";
import { send } from "../updates/ring-updates.ts";

// Requests of clients: answered here, done here, or passed on to the DC.

/** Commands that concern the node on which they are given. */
const LOCAL_COMMANDS: readonly Command["kind"][] = [
  "endDrain",
  "orderBackends",
  "stopNode",
  "unblockQuorum",
  "setTransientAttributes",
  "useClusterFile",
];

/** No request of a client has this id. */
const TRIAL_ID = -1;
/** Of a refusal in the journal. A whole configuration can have hundreds of problems. */
const REASON_LENGTH_MAX = 300;

export function acceptRequest(
  state: AgentState,
  given: { readonly requestId: number; readonly request: ApiRequest },
  now: Instant,
): AgentStep {
  const asked = { ...given, request: withDefaults(given.request, state.cib) };
  const { requestId, request } = asked;
  const asker: Asker = { from: "here", requestId };
  if (request.kind === "getStatus") return answerStatus(state, asker, now);
  if (request.kind === "getCib") return answer(state, asker, { kind: "cib", cib: state.cib }, now);
  if (request.kind === "stepAside") return acceptAsideOrder(state, { requestId, ...request }, now);
  const refusal = refuseClusterFile(state, request);
  if (refusal !== null) return answer(state, asker, refusal, now);
  if (isForPeer(state, request)) return forward(state, asked, now);
  if (isForThisNode(state, request)) return serve(state, { asker, request }, now);
  return isDcHere(state) ? serve(state, { asker, request }, now) : forward(state, asked, now);
}

/**
 * Writes out the defaults that a change asks for, so that it has one meaning whichever node is the
 * DC. A dry run is left alone, because its result may be written into a file of the user's.
 */
function withDefaults(request: ApiRequest, { propertySets }: Cib): ApiRequest {
  if (request.kind !== "apply" || request.isDryRun) return request;
  return { ...request, changes: fillChanges(request.changes, WRITTEN_DEFAULTS, propertySets) };
}

/** Serves a request on this node: one of its own clients, or one that the peer passed on. */
export function serve(
  state: AgentState,
  asked: { readonly asker: Asker; readonly request: ApiRequest },
  now: Instant,
): AgentStep {
  const { asker, request } = asked;
  if (request.kind === "apply") {
    if (request.isDryRun) return answer(state, asker, planChanges(state, request, now), now);
    const { by, atWallMs, asked: how } = request;
    const changes =
      asker.from === "peer" ? upgradeChanges(request.changes, state.cib) : request.changes;
    const given = how === undefined ? {} : { asked: how };
    return enqueueCommit(state, { asker, changes, by, atWallMs, ...given }, now);
  }
  if (request.kind === "command") {
    return runLogged(state, { asker, request }, (next, to) =>
      runCommand(next, to, request.command, now),
    );
  }
  if (request.kind === "drill") {
    return acceptDrillOrder(state, asker, request.order, now);
  }
  if (request.kind === "readFiles") {
    return askForFiles(state, asker, request.names, now);
  }
  if (request.kind === "query") return beginQuery(state, asker, request.query, now);
  if (request.kind === "tryMonitor") {
    return beginTrial(state, asker, request.order, now);
  }
  if (request.kind === "fencing") {
    return runLogged(state, { asker, request }, (next, to) =>
      acceptFencingRequest(next, to, request, now),
    );
  }
  if (request.kind === "inspectNow") return beginCheck(state, asker, request.node, now);
  return answer(
    state,
    asker,
    { kind: "failed", text: `request ${request.kind}: not for the DC` },
    now,
  );
}

function isForThisNode(state: AgentState, request: ApiRequest): boolean {
  if (request.kind === "apply") return request.isDryRun;
  if (isOfNode(request)) return request.node === state.identity.local.name;
  if (request.kind === "fencing") return !isForPeer(state, request);
  return request.kind === "command" && LOCAL_COMMANDS.includes(request.command.kind);
}

/** True for a request that the peer has to serve, DC or not: its attributes, files and checks. */
function isForPeer(state: AgentState, request: ApiRequest): boolean {
  if (isOfNode(request)) return request.node === state.identity.peer.name;
  if (request.kind === "fencing") {
    // A node asks the other one to fence it.
    return (
      request.node === state.identity.local.name && hasPeer(state) && request.what !== "forget"
    );
  }
  if (request.kind !== "command" || !hasPeer(state)) return false;
  const { command } = request;
  // With no drain on the peer, this node can give the answer.
  if (command.kind === "endDrain" && !isDraining(state, command.node)) return false;
  const isOwn =
    command.kind === "endDrain" ||
    command.kind === "setTransientAttributes" ||
    command.kind === "useClusterFile";
  return isOwn && command.node === state.identity.peer.name;
}

// Runs the commands of operators on the node that is responsible for them.

function runCommand(state: AgentState, asker: Asker, command: Command, now: Instant): AgentStep {
  const done =
    (notes: readonly string[]) =>
    (next: AgentState): AgentStep =>
      answer(next, asker, { kind: "done", notes }, now);
  switch (command.kind) {
    case "cleanup":
    case "refresh":
      return forgetOn(state, { asker, what: command.kind, ...command }, now);
    case "failcountReset":
      return forgetOn(state, { ...command, asker, what: "failures" }, now);
    case "restartResource":
      return forgetOn(state, { node: null, ...command, asker, what: "restart" }, now);
    case "reloadResource":
      return beginReload(state, asker, command, now);
    case "setTransientAttributes":
      return setTransient(state, { asker, ...command }, now);
    case "useClusterFile":
      return beginFileChange(state, asker, command);
    case "endDrain":
      return done([])(command.node === state.identity.local.name ? abandonDrains(state) : state);
    case "orderBackends": {
      // The keeper of backends is outside of this state, and acts on the answer.
      const text = "backends take no orders: that part of the agent has failed, see lbctl status";
      return isPartOff(state, "backends")
        ? answer(state, asker, { kind: "failed", text }, now)
        : done([])(state);
    }
    case "unblockQuorum":
      return inTurn(unblockQuorum(state), [(next) => planAgain(next, "unblock"), done([])]);
    case "stopNode":
      return inTurn(state, [
        (next) =>
          command.isWholeCluster ? send(next, { kind: "stopNode" }, now) : withoutEffects(next),
        (next) => beginStopping(next, asker, now),
      ]);
  }
}

type Run = (state: AgentState, asker: Asker) => AgentStep;

/**
 * Logs a command as given or as refused, and runs it. Resource agents set attributes all the time,
 * so only an operator's are logged.
 */
function runLogged(
  state: AgentState,
  { asker, request }: { asker: Asker; request: ApiRequest & { kind: "command" | "fencing" } },
  run: Run,
): AgentStep {
  const { by, asked } = request;
  const what = request.kind === "fencing" ? `fence ${request.what}` : request.command.kind;
  const { command = "", terminal = "" } = asked ?? {};
  if (what === "setTransientAttributes" && terminal === "") return run(state, asker);
  if ("command" in request && "isTrial" in request.command && request.command.isTrial)
    return run(state, asker);
  const [fields, reason] = [{ what, by, command, terminal }, findRefusal(state, run)];
  const line =
    reason === null
      ? log("info", "commandGiven", fields)
      : log("info", "commandRefused", { ...fields, reason: oneLine(reason, REASON_LENGTH_MAX) });
  return inTurn(state, [(next) => perform(next, line), (next) => run(next, asker)]);
}

/**
 * Why a command would be refused at once; null: it would not. The step is tried for a local client
 * and then discarded, because a reply to the peer is encoded by the time that it is an effect.
 */
function findRefusal(state: AgentState, run: Run): string | null {
  for (const effect of run(state, { from: "here", requestId: TRIAL_ID }).effects) {
    if (effect.kind !== "reply" || effect.requestId !== TRIAL_ID) continue;
    if (effect.reply.kind === "failed") return effect.reply.text;
    if (effect.reply.kind === "refused") return effect.reply.problems.map(renderProblem).join("; ");
  }
  return null;
}

function setTransient(
  state: AgentState,
  request: { readonly asker: Asker; readonly node: string; readonly values: NameValues },
  now: Instant,
): AgentStep {
  const { local } = state.identity;
  if (request.node !== local.name) {
    const text = `attributes of ${request.node}: set them on that node; this is ${local.name}`;
    return answer(state, request.asker, { kind: "failed", text }, now);
  }
  const done = (next: AgentState): AgentStep =>
    answer(next, request.asker, { kind: "done", notes: [] }, now);
  // Resource agents repeat the same values: only a change needs a new plan.
  const { attributes } = state.localHistory;
  const isKnown = Object.entries(request.values).every(
    ([name, value]) => (attributes[name] ?? "") === value,
  );
  if (isKnown) return done(state);
  return inTurn(setAttributes(state, request.values), [
    (next) => perform(next, ...tellAttributes(state, request.values)),
    (next) => shareAttributes(next, now),
    done,
  ]);
}

/**
 * Events of attributes of this node that are about to change. Resource agents set them all the
 * time: only those that an alert asks for are kept.
 */
function tellAttributes(state: AgentState, values: NameValues): readonly AgentEffect[] {
  const asking = (state.cib.alerts ?? []).filter(({ select }) => select?.includes("attributes"));
  const { attributes } = state.localHistory;
  return Object.entries(values)
    .filter(([name, value]) => (attributes[name] ?? "") !== value)
    .filter(([name]) => asking.some((alert) => alert.attributes?.includes(name) ?? true))
    .map(([name, value]) => log("info", "attributeChanged", { name, value }));
}

// Gives each action of a transition to the part, or the node, that carries it out.

export interface TaskContext {
  readonly transitionId: number;
  readonly from: "here" | "peer";
  readonly now: Instant;
}

/**
 * True for an action of this node. A node is always fenced by the other one, even if it is the DC,
 * and unfences itself. A point has nothing to do, and mostly no node.
 */
export function isCarriedOutHere({ identity }: AgentState, { node, task }: Action): boolean {
  if (task.kind === "point") return true;
  const isHere = node === identity.local.name;
  return task.kind === "fence" && task.method !== "on" ? !isHere : isHere;
}

/** Begins an action on this node; what is not an operation is done at once. */
export function runTask(state: AgentState, action: Action, context: TaskContext): AgentStep {
  const { task } = action;
  const { transitionId, from, now } = context;
  const purpose: Purpose = { kind: "action", transitionId, actionId: action.id, from };
  const done =
    (isOk: boolean) =>
    (next: AgentState): AgentStep =>
      endAction(next, purpose, { isOk, now });
  switch (task.kind) {
    case "operation":
      return beginOperation(state, task.order, purpose, now);
    case "cancel": {
      const matches = (order: { operation: string; intervalMs: number }): boolean =>
        order.operation === task.operation && order.intervalMs === task.intervalMs;
      return inTurn(state, [
        (next) => cancelRecurring(next, task.resource, matches, now),
        (next) => forgetRecord(next, task, now),
        done(true),
      ]);
    }
    case "clearFailcount": {
      return inTurn(state, [
        (next) => changeHistory(next, task.resource, clearFailures, now),
        done(true),
      ]);
    }
    case "deleteHistory":
      return inTurn(state, [(next) => forgetHere(next, task.resource, now), done(true)]);
    case "fence":
      return fenceForPlan(state, { task, node: action.node }, purpose, now);
    case "shutdown": // The node that leaves decides by itself when it has nothing left.
    case "point":
      return done(true)(state);
  }
}

function forgetRecord(
  state: AgentState,
  task: { readonly resource: string; readonly operation: string; readonly intervalMs: number },
  now: Instant,
): AgentStep {
  const change = (history: AgentState["localHistory"]) =>
    forgetOperation(history, task.resource, task);
  return changeHistory(state, task.resource, change, now);
}

/** Begins an action of this DC's walk, on the node that has to carry it out. */
export function beginAction(state: AgentState, action: Action, now: Instant): AgentStep {
  const transitionId = state.walk?.transitionId ?? 0;
  if (action.task.kind === "deleteHistory" && action.task.isByDc === true) {
    const ended = endLockOf(state, { node: action.node, resource: action.task.resource });
    return noteActionEnd(ended, { transitionId, actionId: action.id, isOk: true });
  }
  if (isCarriedOutHere(state, action)) {
    return runTask(state, action, { transitionId, from: "here", now });
  }
  // Without the peer nothing can fence this node, so the action waits. If the peer may take over
  // meanwhile, this host resets itself by its watchdog.
  if (!hasPeer(state)) {
    const isOwn = action.node === state.identity.local.name;
    const isHeld = decidePresence(state.arbitration) === "held";
    return isOwn && isHeld ? resetThisHost(state, CLUSTER) : withoutEffects(state);
  }
  return send(state, { kind: "action", transitionId, action }, now);
}
