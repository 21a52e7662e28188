/** Requests of clients: answered here, done here, or passed on to the DC. */

import type { Instant } from "../../../../base/index.ts";
import type { ApiRequest, Command } from "../../model/index.ts";
import { acceptAsideOrder } from "../aside/settle-asides.ts";
import { enqueueCommit } from "../changes/commit.ts";
import { refuseUnconfirmed } from "../changes/confirmation.ts";
import { forward, isOfNode } from "../changes/forwarded-requests.ts";
import { planChanges } from "../changes/plan-changes.ts";
import { beginCheck } from "../checks/check-now.ts";
import { refuseClusterFile } from "../checks/file-change.ts";
import { askForFiles } from "../checks/inspect.ts";
import { beginTrial } from "../checks/try-monitor.ts";
import { acceptDrillOrder } from "../drill/drill-orders.ts";
import { acceptFencingRequest } from "../fencing/fence-peer.ts";
import { refuseForPeer } from "../queries/older-peer.ts";
import { hasPeer, isDcHere } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import type { Asker } from "../state/asker.ts";
import { describeStatus } from "../status/describe-status.ts";
import { answer } from "../updates/answer.ts";
import { inTurn } from "../updates/effects.ts";
import { logCommand, runCommand } from "./commands.ts";

/** Commands that concern the node on which they are given. */
const LOCAL_COMMANDS: readonly Command["kind"][] = [
  "stopNode",
  "unblockQuorum",
  "setTransientAttributes",
  "useClusterFile",
];

export function acceptRequest(
  state: AgentState,
  asked: { readonly requestId: number; readonly request: ApiRequest },
  now: Instant,
): AgentStep {
  const { requestId, request } = asked;
  const asker: Asker = { from: "here", requestId };
  if (request.kind === "getStatus") {
    return answer(state, asker, { kind: "status", status: describeStatus(state, now) }, now);
  }
  if (request.kind === "getCib") return answer(state, asker, { kind: "cib", cib: state.cib }, now);
  if (request.kind === "stepAside") return acceptAsideOrder(state, { requestId, ...request }, now);
  const unknown =
    request.kind === "apply"
      ? (refuseForPeer(state, request.changes) ?? refuseUnconfirmed(state, request.changes))
      : refuseClusterFile(state, request);
  if (unknown !== null) return answer(state, asker, unknown, now);
  if (request.kind === "apply" && request.isDryRun) {
    return answer(state, asker, planChanges(state, request, now), now);
  }
  if (isForPeer(state, request)) return forward(state, asked, now);
  if (isForThisNode(state, request)) return serve(state, { asker, request }, now);
  return isDcHere(state) ? serve(state, { asker, request }, now) : forward(state, asked, now);
}

/** Serves a request on this node: one of its own clients, or one that the peer passed on. */
export function serve(
  state: AgentState,
  asked: { readonly asker: Asker; readonly request: ApiRequest },
  now: Instant,
): AgentStep {
  const { asker, request } = asked;
  if (request.kind === "apply") {
    // A peer of an older release passes these on too.
    if (request.isDryRun) return answer(state, asker, planChanges(state, request, now), now);
    const { changes, by, atWallMs, asked: how } = request;
    const given = how === undefined ? {} : { asked: how };
    return enqueueCommit(state, { asker, changes, by, atWallMs, ...given }, now);
  }
  if (request.kind === "command") {
    return inTurn(state, [
      (next) => logCommand(next, request),
      (next) => runCommand(next, asker, request.command, now),
    ]);
  }
  if (request.kind === "drill") {
    return acceptDrillOrder(state, asker, request.order, now);
  }
  if (request.kind === "readFiles") {
    return askForFiles(state, asker, request.names, now);
  }
  if (request.kind === "tryMonitor") {
    return beginTrial(state, asker, request.order, now);
  }
  if (request.kind === "fencing") {
    return inTurn(state, [
      (next) => logCommand(next, request),
      (next) => acceptFencingRequest(next, asker, request, now),
    ]);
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
  const isOwn = command.kind === "setTransientAttributes" || command.kind === "useClusterFile";
  return isOwn && command.node === state.identity.peer.name;
}
