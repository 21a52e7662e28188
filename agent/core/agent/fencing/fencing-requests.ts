/** Requests of operators about fencing; they are served by the node that is not the target. */
import type { Instant } from "../../../../base/index.ts";
import type { ApiRequest } from "../../model/index.ts";
import { hasPeer } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import type { Asker } from "../state/asker.ts";
import { answer } from "../updates/answer.ts";
import { inTurn } from "../updates/effects.ts";
import { send } from "../updates/ring-updates.ts";
import { confirmByPerson, fenceForPerson } from "./fence-peer.ts";

/** Fences the peer, confirms that it is off, or clears the history of fencings. */
export function acceptFencingRequest(
  state: AgentState,
  asked: { readonly asker: Asker; readonly request: ApiRequest & { readonly kind: "fencing" } },
  now: Instant,
): AgentStep {
  const { asker, request } = asked;
  const { what, node, by: client } = request;
  const { peer, local } = state.identity;
  const fail = (text: string): AgentStep =>
    answer(state, { to: asker, now }, { kind: "failed", text });
  if (what === "forget") return forgetRecords(state, asker, now);
  const isOnline = node === local.name || (node === peer.name && hasPeer(state));
  if (what === "confirm" && isOnline) {
    return fail(`node "${node}" is online, so its resources must not be taken over`);
  }
  if (node !== peer.name) {
    const why =
      node === local.name ? "cannot fence itself, and the other node is offline" : "unknown";
    return fail(`node "${node}": ${why}`);
  }
  if (what !== "confirm") return fenceForPerson(state, { method: what, client, asker }, now);
  const notes = [`Node: ${node} confirmed fenced`];
  return inTurn(state, [
    (next) => confirmByPerson(next, client, now),
    (next) => answer(next, { to: asker, now }, { kind: "done", notes }),
  ]);
}

function forgetRecords(state: AgentState, asker: Asker, now: Instant): AgentStep {
  const fencing = { ...state.fencing, records: [] };
  return inTurn({ ...state, fencing }, [
    (next) => send(next, { kind: "fencings", records: [] }, now),
    (next) => answer(next, { to: asker, now }, { kind: "done", notes: [] }),
  ]);
}
