/** Runs the commands of operators on the node that is responsible for them. */

import type { Instant } from "../../../../base/index.ts";
import type { AgentEffect, ApiRequest, Command, NameValues } from "../../model/index.ts";
import { beginReload } from "../changes/reload.ts";
import { beginFileChange } from "../checks/file-change.ts";
import { forgetOn } from "../operations/forget-history.ts";
import { setAttributes, shareAttributes } from "../operations/local-operations.ts";
import { beginStopping } from "../operations/stopping.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import type { Asker } from "../state/asker.ts";
import { unblockQuorum } from "../takeover/peer-lost.ts";
import { answer } from "../updates/answer.ts";
import { inTurn, log, perform, withoutEffects } from "../updates/effects.ts";
import { planAgain } from "../updates/plan-updates.ts";
import { send } from "../updates/ring-updates.ts";

export function runCommand(
  state: AgentState,
  asker: Asker,
  command: Command,
  now: Instant,
): AgentStep {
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
    case "unblockQuorum":
      return inTurn(unblockQuorum(state), [planAgain, done([])]);
    case "stopNode":
      return inTurn(state, [
        (next) =>
          command.isWholeCluster ? send(next, { kind: "stopNode" }, now) : withoutEffects(next),
        (next) => beginStopping(next, asker, now),
      ]);
  }
}

/**
 * Logs a command. Resource agents set attributes all the time, so only an operator's are logged.
 */
export function logCommand(
  state: AgentState,
  request: ApiRequest & { readonly kind: "command" | "fencing" },
): AgentStep {
  const { by, asked } = request;
  const what = request.kind === "fencing" ? `fence ${request.what}` : request.command.kind;
  const { command = "", terminal = "" } = asked ?? {};
  if (what === "setTransientAttributes" && terminal === "") return withoutEffects(state);
  if ("command" in request && "isTrial" in request.command && request.command.isTrial)
    return withoutEffects(state);
  return perform(state, log("info", "commandGiven", { what, by, command, terminal }));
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
