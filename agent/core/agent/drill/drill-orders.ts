/** Orders of `lbctl drill`: see `state/drill-part.ts`. */
import type { Instant } from "../../../../base/index.ts";
import {
  DRILL_LEASE_MS,
  type DrillOrder,
  type DrillProgress,
  type DrillScenario,
} from "../../model/index.ts";
import { isActive, listActive } from "../queries/active.ts";
import { hasPeer } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import type { Asker } from "../state/asker.ts";
import { answer } from "../updates/answer.ts";
import { inTurn, log, perform } from "../updates/effects.ts";
import { AWAY_MAX_MS, endStruck, goInto, RETURN_MAX_MS, whyNotThere } from "./settle-drill.ts";

/** Time for a killed server to be back. */
const KILLED_MAX_MS = 60_000;
/** On top of the time in which both nodes notice a cut: long enough to see what they do then. */
const CUT_EXTRA_MS = 5000;

export function acceptDrillOrder(
  state: AgentState,
  asker: Asker,
  order: DrillOrder,
  now: Instant,
): AgentStep {
  const tell = (progress: DrillProgress) => (next: AgentState) =>
    answer(next, asker, { kind: "done", notes: [progress] }, now);
  const { drill } = state;
  if (order.kind === "begin" || order.kind === "strike") {
    const problem = whyNot(state, order, now);
    if (problem !== "") return answer(state, asker, { kind: "failed", text: problem }, now);
    const begin = order.kind === "begin" ? beginWatching(order, now) : strike(order.scenario, now);
    return inTurn(state, [(next) => begin(next, order.id), tell("open")]);
  }
  if (drill?.id !== order.id) return tell("over")(state);
  if (order.kind === "forget") {
    return drill.phase === "struck"
      ? inTurn(state, [(next) => endStruck(next, drill, now), tell("over")])
      : tell("over")(state);
  }
  if (drill.phase !== "open") return tell("returning")(state);
  if (order.kind === "goOn") {
    return tell("open")({ ...state, drill: { ...drill, endsAt: now + DRILL_LEASE_MS } });
  }
  const ended = { ...drill, phase: "returning", endsAt: now + RETURN_MAX_MS } as const;
  return tell("returning")({ ...state, drill: { ...ended, result: order.result } });
}

/** Reason why a drill cannot begin here; "": it can. */
function whyNot(
  state: AgentState,
  order: DrillOrder & { readonly kind: "begin" | "strike" },
  now: Instant,
): string {
  const { drill, identity, localHistory, cib } = state;
  const { local, peer } = identity;
  if (drill !== null) return `a drill is already under way: ${drill.scenario}`;
  if (!hasPeer(state)) return `${peer.name} is away: there is nothing to test`;
  const active = listActive(localHistory, cib, now).map(({ resource }) => resource);
  if (order.kind === "begin" && active.length > 0) {
    return `${local.name} runs ${active.join(", ")}: a drill is measured from the passive node`;
  }
  if (order.kind === "begin") return "";
  if (active.length === 0) return `${local.name} runs nothing`;
  if (order.scenario === "agent-killed" && !identity.isSupervised) {
    return `nothing would start lb-agent on ${local.name} again: it does not run under systemd`;
  }
  return whyNotThere(state, now);
}

type Begin = (state: AgentState, id: string) => AgentStep;

function beginWatching(
  { scenario, by, promisedMs }: DrillOrder & { readonly kind: "begin" },
  now: Instant,
): Begin {
  const endsAt = now + DRILL_LEASE_MS;
  const rest = { had: [], phase: "open", staysFor: "", result: {} } as const;
  return (state, id) => {
    const node = state.identity.peer.name;
    const begun = log("info", "drillBegun", { drill: id, scenario, node, by, promisedMs });
    return perform({ ...state, drill: { id, scenario, endsAt, ...rest } }, begun);
  };
}

function strike(scenario: DrillScenario, now: Instant): Begin {
  return (state, id) => {
    const { cib, localHistory, identity } = state;
    // Servers may run on both nodes; only what runs here alone is given away.
    const running = localHistory.resources.filter(isActive);
    const had = scenario === "server-killed" ? running : listActive(localHistory, cib, now);
    const ids = had.map(({ resource }) => resource);
    const cutMs = 2 * identity.config.tokenTimeoutMs + CUT_EXTRA_MS;
    const blindMs = scenario === "heartbeat-cut" ? cutMs : KILLED_MAX_MS;
    const endsAt = now + (scenario === "switchover" ? AWAY_MAX_MS : blindMs);
    const struck = {
      ...state,
      drill: { id, scenario, endsAt, had: ids, phase: "struck" } as const,
    };
    const blow = (what: "servers" | "agent" | "host") =>
      perform(struck, { kind: "strike", what, resources: ids });
    const blows: Readonly<Record<DrillScenario, () => AgentStep>> = {
      switchover: () => goInto(struck, "on", now),
      "server-killed": () => blow("servers"),
      "agent-killed": () => blow("agent"),
      "heartbeat-cut": () => perform(struck, { kind: "muteTokens", forMs: cutMs }),
      "host-crash": () => blow("host"),
    };
    return blows[scenario]();
  };
}
