/** When the servers of a host that drains are asked to close their pooled connections. */
import { findBuiltInServer, type Instant, type PoolState } from "../../../../base/index.ts";
import { readBoolean } from "../../configuration/index.ts";
import type { DrainOrder } from "../../model/index.ts";
import { asideOf } from "../queries/asides.ts";
import { drainEndsAt, listHeldIds } from "../queries/drains.ts";
import { findPrimitive, isForEveryNode, nodeAttributes } from "../queries/effective-values.ts";
import { planUnitStop } from "../queries/servers.ts";
import type { AgentState } from "../state/agent-state.ts";

/** Plain requests end within this time, and need no reload. */
const POOLS_AFTER_MS = 1000;
/**
 * After a pause, a connection looks idle while its client waits to send a request again. Linux
 * doubles that wait each time, so this leaves room for one more lost attempt after 3 s of silence.
 */
const BACKOFF_MS = 11_000;

/** The order for the servers whose turn it is; null: there is none. */
export function planPoolReloads(
  state: AgentState,
  now: Instant,
): Extract<DrainOrder, { readonly what: "closePools" }> | null {
  const times = findTimes(state);
  if (times === null || now < times.firstAt) return null;
  const { name } = state.identity.local;
  const endsAnyway =
    asideOf(state, name) !== null || readBoolean(nodeAttributes(state, name), "standby", false);
  const leftMs = times.endsAt - now;
  const isDue = (pool: PoolState | undefined): boolean =>
    pool === undefined ||
    (pool.kind === "later" && leftMs <= pool.leadMs) ||
    // A server that is about to stop has less to lose.
    (pool.kind === "kept" && endsAnyway && !pool.endsAnyway);
  const servers = listHeldIds(state, "local").filter(
    (id) =>
      findBuiltInServer(findPrimitive(state.cib, id)?.agent.type ?? "") !== null &&
      isForEveryNode(state.cib, id) &&
      isDue(state.drains.pools.find(({ server }) => server === id)) &&
      planUnitStop(state, id, now) === "aside",
  );
  return servers.length === 0 ? null : { what: "closePools", servers, endsAnyway, leftMs };
}

/** The times at which a server's turn may come. */
export function listPoolTimes(state: AgentState): readonly Instant[] {
  const times = findTimes(state);
  if (times === null) return [];
  return [times.firstAt, ...state.drains.pools.map(({ leadMs }) => times.endsAt - leadMs)];
}

/** A reload concerns all addresses, so the latest start and the latest deadline count. */
function findTimes(state: AgentState) {
  const running = state.drains.draining.filter(({ phase }) => phase === "running");
  if (!running.some(({ closesPools }) => closesPools)) return null;
  return {
    firstAt: Math.max(
      ...running.map((one) =>
        one.followsTakeover ? one.stalledAt + BACKOFF_MS : one.beganAt + POOLS_AFTER_MS,
      ),
    ),
    endsAt: Math.max(...running.map((one) => drainEndsAt(state, one))),
  };
}
