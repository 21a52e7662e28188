/**
 * Undoes a drill, whether or not a client still waits for it. A node stays in standby only while
 * its peer is a member, so it still takes over if the peer fails meanwhile.
 */
import type { Instant } from "../../../../base/index.ts";
import type { NodeHistory, ResourceId } from "../../model/index.ts";
import { forget } from "../operations/forget-history.ts";
import { setAttributes, shareAttributes } from "../operations/local-operations.ts";
import { hasSucceeded, isActive, listActive, newestRecordOf } from "../queries/active.ts";
import { isWorkUnderWay } from "../queries/inspected.ts";
import { hasPeer, isMeetingOver } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import type { StruckDrill, WatchedDrill } from "../state/drill-part.ts";
import { describeStatus } from "../status/describe-status.ts";
import { inTurn, log, perform, withoutEffects } from "../updates/effects.ts";

/** Longest wait for a node that can have its resources back: a host that crashed has to boot. */
export const RETURN_MAX_MS = 600_000;
/** Time for this node to stop everything: what the other one has begun to start stays there. */
export const AWAY_MAX_MS = 30_000;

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
export function goInto(state: AgentState, standby: "on" | "", now: Instant): AgentStep {
  return shareAttributes(setAttributes(state, { standby }), now);
}

/** Undoes what was done to this node. */
export function endStruck(state: AgentState, drill: StruckDrill, now: Instant): AgentStep {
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
  const endsAt = now + RETURN_MAX_MS;
  return withoutEffects({
    ...state,
    drill: { ...drill, staysFor, result, phase: "returning", endsAt },
  });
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
export function whyNotThere(state: AgentState, now: Instant): string {
  const { name } = state.identity.peer;
  if (!hasPeer(state) || !isMeetingOver(state)) return `${name} is away`;
  const found = describeStatus(state, now).readiness.find(({ node }) => node === name);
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
