/** Runs the commands of operators on the node that is responsible for them. */
import type { Instant } from "../../../../base/index.ts";
import type { ApiRequest, Command, NameValues } from "../../model/index.ts";
import { tellAttributes } from "../alerts/tell-attributes.ts";
import { type Asker, answer } from "../asker.ts";
import { inTurn, log, perform, withoutEffects } from "../effects.ts";
import { forgetOn } from "../operations/forget-history.ts";
import { setAttributes, shareAttributes } from "../operations/node-attributes.ts";
import { beginStopping } from "../operations/stopping.ts";
import { planAgain } from "../plan/plan-again.ts";
import { send } from "../ring/send-message.ts";
import { unblockQuorum } from "../ring/settle-quorum.ts";
import type { AgentState, AgentStep } from "../state.ts";
import { beginReload } from "./reload.ts";

/** Carries out a command, and answers whoever gave it. */
export function runCommand(
  state: AgentState,
  asked: { readonly asker: Asker; readonly command: Command },
  now: Instant,
): AgentStep {
  const { asker } = asked;
  const done =
    (notes: readonly string[]) =>
    (next: AgentState): AgentStep =>
      answer(next, { to: asker, now }, { kind: "done", notes });
  const wanted = asked.command;
  switch (wanted.kind) {
    case "cleanup":
    case "refresh":
      return forgetOn(state, { asker, what: wanted.kind, ...wanted }, now);
    case "failcountReset":
      return forgetOn(state, { ...wanted, asker, what: "failures" }, now);
    case "restartResource":
      return forgetOn(state, { node: null, ...wanted, asker, what: "restart" }, now);
    case "reloadResource":
      return beginReload(state, { asker, resource: wanted.resource }, now);
    case "setTransientAttributes":
      return setTransient(state, { asker, ...wanted }, now);
    case "unblockQuorum":
      return inTurn(unblockQuorum(state), [planAgain, done([])]);
    case "stopNode":
      return inTurn(state, [
        (next) =>
          wanted.isWholeCluster ? send(next, { kind: "stopNode" }, now) : withoutEffects(next),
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
    return answer(state, { to: request.asker, now }, { kind: "failed", text });
  }
  const done = (next: AgentState): AgentStep =>
    answer(next, { to: request.asker, now }, { kind: "done", notes: [] });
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
