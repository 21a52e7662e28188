/** The orders of a drill, and their end. */
import type { Instant } from "../../../../base/index.ts";
import {
  DRILL_LEASE_MS,
  type DrillOrder,
  type DrillProgress,
  type DrillScenario,
  type NodeHistory,
  type ResourceId,
} from "../../model/index.ts";
import { forget } from "../operations/histories.ts";
import { setAttributes, shareAttributes } from "../operations/local-operations.ts";
import { hasSucceeded, isActive, listActive, newestRecordOf } from "../queries/active.ts";
import { isWorkUnderWay } from "../queries/inspected.ts";
import { hasPeer, isMeetingOver } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import type { Asker } from "../state/asker.ts";
import type { StruckDrill, WatchedDrill } from "../state/drill-part.ts";
import { findReadiness } from "../status/describe-status.ts";
import { answer } from "../updates/answer.ts";
import { inTurn, log, perform, withoutEffects } from "../updates/effects.ts";

// Undoes a drill, whether or not a client still waits for it. A node stays in standby only while
// its peer is a member, so it still takes over if the peer fails meanwhile.

/** Longest wait for a node that can have its resources back: a host that crashed has to boot. */
const RETURN_MAX_MS = 600_000;
/** Time for this node to stop everything: what the other one has begun to start stays there. */
const AWAY_MAX_MS = 30_000;

export function settleDrill(state: AgentState, now: Instant): AgentStep {
  const { drill } = state;
  if (drill === null) return withoutEffects(state);
  switch (drill.phase) {
    case "struck": {
      const isDone = drill.scenario === "switchover" && hasEnded(state, drill.had);
      return isDone || now >= drill.endsAt ? endStruck(state, drill, now) : withoutEffects(state);
    }
    case "open":
      return settleOpen(state, drill, now);
    case "returning":
      return settleReturning(state, drill, now);
    case "away": {
      const isDone = hasEnded(state, drill.had) || now >= drill.endsAt;
      if (!isDone) return withoutEffects(state);
      return inTurn(state, [(next) => goInto(next, "", now), (next) => finish(next, drill)]);
    }
  }
}

/** Puts this node into standby, or takes it out again, until its agent restarts. */
function goInto(state: AgentState, standby: "on" | "", now: Instant): AgentStep {
  return shareAttributes(setAttributes(state, { standby }), now);
}

/** Undoes what was done to this node. */
function endStruck(state: AgentState, drill: StruckDrill, now: Instant): AgentStep {
  const over = { ...state, drill: null };
  if (drill.scenario === "switchover") return goInto(over, "", now);
  if (drill.scenario !== "server-killed") return withoutEffects(over);
  // A server that has not come back is a real failure, and stays one.
  const isBack = (id: ResourceId): boolean =>
    [state.localHistory, state.peerHistory].some((history) => runsIn(history, id));
  const parts = drill.had
    .filter(isBack)
    .map((resource) => (next: AgentState) => forget(next, { what: "cleanup", resource }, now));
  return inTurn(over, parts);
}

function settleOpen(state: AgentState, drill: WatchedDrill, now: Instant): AgentStep {
  // These drills remove no node. If the peer is lost it has really failed, and nothing goes back.
  const isQuiet = drill.scenario === "switchover" || drill.scenario === "server-killed";
  const failed = isQuiet && !hasPeer(state) ? `${state.identity.peer.name} was lost` : "";
  const staysFor = drill.staysFor || failed;
  if (now < drill.endsAt) {
    return withoutEffects(
      staysFor === drill.staysFor ? state : { ...state, drill: { ...drill, staysFor } },
    );
  }
  const result = { problem: "lbctl ended before the drill was over" };
  return beginReturn(state, { ...drill, staysFor, result }, now);
}

/** A cut of the heartbeat ends with the drill. */
function beginReturn(state: AgentState, drill: WatchedDrill, now: Instant): AgentStep {
  const returning = { ...drill, phase: "returning", endsAt: now + RETURN_MAX_MS } as const;
  const next = { ...state, drill: returning };
  const isCut = drill.scenario === "heartbeat-cut";
  return isCut ? perform(next, { kind: "muteTokens", forMs: 0 }) : withoutEffects(next);
}

function settleReturning(state: AgentState, drill: WatchedDrill, now: Instant): AgentStep {
  const { localHistory, peerHistory, cib } = state;
  const isPeerAway = peerHistory.attributes["standby"] !== undefined;
  const isLate = now >= drill.endsAt;
  if (!isLate && (isWorkUnderWay(state) || (hasPeer(state) && isPeerAway)))
    return withoutEffects(state);
  const had = listActive(localHistory, cib, now).map(({ resource }) => resource);
  if (had.length === 0 || drill.staysFor !== "") return finish(state, drill);
  if (isLate) {
    const staysFor = `${state.identity.peer.name} was not ready in time`;
    return finish(state, { ...drill, staysFor });
  }
  if (whyNotThere(state, now) !== "") return withoutEffects(state);
  const away = { ...drill, had, phase: "away", endsAt: now + AWAY_MAX_MS } as const;
  return goInto({ ...state, drill: away }, "on", now);
}

/** Reason why the other node would not start at once what runs here; "": it would. */
function whyNotThere(state: AgentState, now: Instant): string {
  const { name } = state.identity.peer;
  if (!hasPeer(state) || !isMeetingOver(state)) return `${name} is away`;
  const found = findReadiness(state, name, now);
  if (found?.state === "ready") return "";
  const [first] = found?.findings.filter(({ severity }) => severity === "blocks") ?? [];
  const why = first === undefined ? "" : `${first.resource}: ${first.text}`;
  return `${name} is not ready to take over: ${found?.reason || why || "there is nothing to run"}`;
}

/** True when the other node runs all of this, cannot start it, or is gone. */
function hasEnded(state: AgentState, had: readonly ResourceId[]): boolean {
  if (!hasPeer(state)) return true;
  const last = had.map((id) => newestRecordOf(state.peerHistory, id));
  const isStart = (record: (typeof last)[number]) =>
    record !== null && record.operation !== "stop" && record.outcome.kind !== "pending";
  const started = last.filter(isStart);
  const isFailed = started.some((record) => record?.operation === "start" && !hasSucceeded(record));
  return (
    isFailed || (started.length === had.length && had.every((id) => runsIn(state.peerHistory, id)))
  );
}

function runsIn({ resources }: NodeHistory, id: ResourceId): boolean {
  return resources.some((entry) => entry.resource === id && isActive(entry));
}

function finish(state: AgentState, { id, scenario, staysFor, result }: WatchedDrill): AgentStep {
  const stays = staysFor === "" ? {} : { staysFor };
  const ended = log("info", "drillEnded", { drill: id, scenario, ...stays, ...result });
  return perform({ ...state, drill: null }, ended);
}

// Orders of `lbctl drill`: see `state/drill-part.ts`.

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
  // The measuring node cuts the heartbeat itself, because no order reaches its peer during the cut.
  if (order.kind === "strike" && order.scenario === "heartbeat-cut" && drill?.id === order.id) {
    return inTurn(state, [cutHeartbeat, tell("open")]);
  }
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
  const ended = { ...drill, result: order.result };
  return inTurn(state, [(next) => beginReturn(next, ended, now), tell("returning")]);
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
  return findDrillObstacle(state, order.scenario) || whyNotThere(state, now);
}

/** The reason against a drill that only the node to be struck knows; "": there is none. */
export function findDrillObstacle({ identity }: AgentState, scenario: string): string {
  if (scenario !== "agent-killed" || identity.isSupervised) return "";
  const { name } = identity.local;
  return `nothing would start lb-agent on ${name} again: it does not run under systemd`;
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
    const { cib, localHistory } = state;
    // Servers may run on both nodes; only what runs here alone is given away.
    const running = localHistory.resources.filter(isActive);
    const had = scenario === "server-killed" ? running : listActive(localHistory, cib, now);
    const ids = had.map(({ resource }) => resource);
    const blindMs = scenario === "heartbeat-cut" ? cutMsOf(state) : KILLED_MAX_MS;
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
      "heartbeat-cut": () => cutHeartbeat(struck),
      "host-crash": () => blow("host"),
    };
    return blows[scenario]();
  };
}

function cutHeartbeat(state: AgentState): AgentStep {
  return perform(state, { kind: "muteTokens", forMs: cutMsOf(state) });
}

function cutMsOf({ identity }: AgentState): number {
  return 2 * identity.config.tokenTimeoutMs + CUT_EXTRA_MS;
}
