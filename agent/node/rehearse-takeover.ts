/**
 * Milliseconds count in a takeover, and a standby may not have seen one for months: its code would
 * be compiled just then. The core is pure, so the loss of the peer can be stepped through in
 * advance.
 */

import { type Instant, messageOf } from "../../base/index.ts";
import { type AgentState, isWorkUnderWay, stepAgent } from "../core/agent/index.ts";
import { resourcesNamedIn } from "../core/configuration/index.ts";
import {
  type AgentEffect,
  type NodeHistory,
  type Resource,
  withContents,
  withoutNumber,
} from "../core/model/index.ts";
import type { Driver } from "../driver/index.ts";
import { untilBeatMs } from "../shell/clock/index.ts";
import type { WriteLog } from "../shell/log/index.ts";

/** V8 discards compiled code that has not run for some minutes. */
const REHEARSE_EVERY_MS = 10_000;
/** The first one comes as soon as the pair is at rest: a host often fails just after the other. */
const FIRST_TRIED_EVERY_MS = 500;
/** More resources would run the same code, and block this process: 200 take a third of a second. */
const RESOURCES_MAX = 4;

/** Rehearses for as long as the process runs; a failure in a rehearsal is only logged. */
export function openRehearsals(driver: Driver, log: WriteLog): void {
  let everyMs = FIRST_TRIED_EVERY_MS;
  const rehearse = (): void => {
    try {
      const effects = rehearseTakeover(driver.state(), Math.floor(performance.now()));
      if (effects.length > 0) everyMs = REHEARSE_EVERY_MS;
    } catch (error) {
      // Even a broken invariant: it affects a throwaway state, not the state of this node.
      const reason = messageOf(error);
      log({ level: "error", event: "rehearsalFailed", fields: { reason } });
      everyMs = REHEARSE_EVERY_MS;
    }
    rehearseLater();
  };
  const rehearseLater = (): void => {
    setTimeout(rehearse, untilBeatMs(everyMs)).unref();
  };
  rehearseLater();
}

/** Steps through the end of the peer's agent as if it came now. The effects are for tests only. */
export function rehearseTakeover(state: AgentState, now: Instant): readonly AgentEffect[] {
  const { ring, identity } = state;
  if (ring?.hasPeer !== true || isWorkUnderWay(state)) return [];
  const report = {
    kind: "ringChanged",
    ring: { ...ring.ring, seq: ring.ring.seq + 1 },
    members: [identity.local.name],
    reason: "peerUnwell",
    peerIncarnation: null,
    hasPeerReleased: true,
  } as const;
  return stepAgent(withFewResources(state), { kind: "heartbeat", report }, now).effects;
}

/** Reduces the state to the first few resources, and the first few members of each group. */
function withFewResources(state: AgentState): AgentState {
  const { cib, localHistory, peerHistory } = state;
  const few = cib.resources.slice(0, RESOURCES_MAX).map((resource): Resource => {
    if (resource.kind !== "group") return resource;
    return { ...resource, members: resource.members.slice(0, RESOURCES_MAX) };
  });
  const ids = new Set(few.flatMap(withContents).map(({ id }) => id));
  if (ids.size === cib.resources.flatMap(withContents).length) return state;
  const constraints = cib.constraints.filter((constraint) =>
    resourcesNamedIn(constraint).every((id) => ids.has(id)),
  );
  const historyOf = (history: NodeHistory): NodeHistory => {
    const resources = history.resources.filter((one) => ids.has(withoutNumber(one.resource)));
    return { ...history, resources };
  };
  return {
    ...state,
    cib: { ...cib, resources: few, constraints },
    localHistory: historyOf(localHistory),
    peerHistory: historyOf(peerHistory),
  };
}
