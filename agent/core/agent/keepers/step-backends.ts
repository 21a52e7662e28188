/**
 * Carries the maintenance of backends over moves, reloads and crashes. Each running server is read
 * regularly and around its operations. The orders are stored, and shared with the peer.
 */
import { findBuiltInServer, isSameContent, type Step } from "../../../../base/index.ts";
import {
  addOrders,
  type BackendLook,
  type BackendOrder,
  backendOf,
  followBackends,
  mergeOrders,
  noteBackends,
  type SeenWorker,
} from "../../deployment/index.ts";
import {
  type Cib,
  listPrimitives,
  type OperationRequest,
  type PartFailure,
  type ResourceId,
  type ResourceNote,
  readProperty,
} from "../../model/index.ts";
import { propertiesOf } from "../queries/effective-values.ts";
import { failureOf } from "../queries/failed-parts.ts";
import { isWorkUnderWay, restingResources } from "../queries/inspected.ts";
import { watchMode } from "../queries/watched-service.ts";
import type { AgentState } from "../state/agent-state.ts";

/**
 * `out`: while a backend is ordered out, which a reload from outside would end. `socket`: for a
 * server that operators change at its socket. `other`: each reading may be a line in a log.
 */
const READ_EVERY_MS = { out: 250, socket: 1000, other: 5000 } as const;
/**
 * A server with many backends, or one that hangs, gets a pause of this many times its answer. One
 * that reloads answers slowly too, just before it forgets which backends are out.
 */
const PAUSE_TIMES = { out: 2, usual: 10 } as const;

/** The stored part of the state: the orders, and the last reading of each resource. */
export interface StoredBackends {
  readonly orders: readonly BackendOrder[];
  readonly seen: Readonly<Record<ResourceId, SeenWorker>>;
}

interface Backends extends StoredBackends {
  /** The last refusal of each server; "": none. */
  readonly problems: ReadonlyMap<ResourceId, string>;
  readonly cib: Cib | null;
  /** The time between two readings while no backend is out; null: there is no server. */
  readonly everyMs: number | null;
  readonly isBusy: boolean;
  readonly failure: PartFailure | null;
}

/** The events. `turn` comes after each turn of the agent. */
export type BackendsEvent =
  | { readonly kind: "turn" | "peerMet" }
  | { readonly kind: "peerTold"; readonly orders: readonly BackendOrder[] }
  | { readonly kind: "ordered"; readonly orders: readonly Omit<BackendOrder, "count" | "node">[] }
  | {
      readonly kind: "read";
      readonly resource: ResourceId;
      readonly found: BackendLook["found"];
    }
  | {
      readonly kind: "modesSet";
      readonly resource: ResourceId;
      readonly done: readonly BackendOrder[];
      readonly problem: string;
    }
  | { readonly kind: "allRead"; readonly tookMs: number };

/** The effects. A `readAll` replaces one that has not begun. */
export type BackendsEffect =
  | { readonly kind: "readAll"; readonly afterMs: number }
  | { readonly kind: "setModes" | "tellPeer"; readonly orders: readonly BackendOrder[] }
  | { readonly kind: "store" | "notesChanged" };

type BackendsStep = Step<Backends, BackendsEffect>;

/** The state of an agent that has stored nothing. */
export const NO_BACKENDS: Backends = {
  orders: [],
  seen: {},
  problems: new Map(),
  cib: null,
  everyMs: null,
  isBusy: false,
  failure: null,
};

/** Advances the care for backends by one event. */
export function stepBackends(
  state: Backends,
  event: BackendsEvent,
  agent: AgentState,
): BackendsStep {
  const { orders, seen } = state;
  switch (event.kind) {
    case "turn":
      return follow(state, agent);
    case "peerMet":
      return { state, effects: orders.length === 0 ? [] : [{ kind: "tellPeer", orders }] };
    case "peerTold":
      return keep(state, { orders: mergeOrders(orders, event.orders), seen }, readAll(state, 0));
    case "ordered": {
      const next = addOrders(orders, event.orders, agent.identity.local.name);
      return keep(state, { orders: next, seen }, readAll(state, 0));
    }
    case "read": {
      const { resource, found } = event;
      const next = followBackends(orders, {
        resource,
        node: agent.identity.local.name,
        seen: seen[resource],
        found,
      });
      const stored = {
        orders: next.orders,
        seen: { ...seen, [resource]: { worker: found.worker, modes: found.modes } },
      };
      return keep(state, stored, [{ kind: "setModes", orders: next.due }]);
    }
    case "modesSet":
      return noteModes(state, event);
    case "allRead": {
      const isOut = Object.values(seen).some(({ modes }) =>
        Object.values(modes).some((mode) => mode !== "ready"),
      );
      const everyMs = isOut ? READ_EVERY_MS.out : (state.everyMs ?? 0);
      const pauseMs = event.tookMs * PAUSE_TIMES[isOut ? "out" : "usual"];
      return { state, effects: readAll(state, Math.max(everyMs, pauseMs)) };
    }
  }
}

/** The servers that `readAll` reads. */
export function listBackendServers(agent: AgentState, wallMs: number): readonly OperationRequest[] {
  return (restingResources(agent, wallMs, "others") ?? []).filter(
    ({ agent }) => findBuiltInServer(agent.type) !== null,
  );
}

/** The notes for the status about the backends that a server has. */
export function listBackendNotes(
  { orders, seen, problems }: Backends,
  resource: ResourceId,
): readonly ResourceNote[] {
  const problem = problems.get(resource) ?? "";
  const known = new Set(Object.keys(seen[resource]?.modes ?? {}).map(backendOf));
  const isKnown = ({ name }: BackendOrder) =>
    known.has(name) || !(resource in seen) || problem !== "";
  const own = orders.filter((one) => one.resource === resource && isKnown(one));
  return noteBackends(own, problem);
}

/** True if a reload of this server would send requests to a backend that is disabled now. */
export function hasDisabledBackends({ seen }: Backends, resource: ResourceId): boolean {
  return Object.values(seen[resource]?.modes ?? {}).includes("maint");
}

/** The words of `service-watch-skip`; null: the watch is off, so no backend is tried. */
export function listUntriedBackends(agent: AgentState, wallMs: number): readonly string[] | null {
  const now = wallMs - agent.wallAheadMs;
  if (watchMode(agent, now) === "off") return null;
  return readProperty(propertiesOf(agent, now), "service-watch-skip");
}

/**
 * Reads the servers at once when a plan begins, which may move the clients, and after an exception,
 * which may have ended the regular readings.
 */
function follow(state: Backends, agent: AgentState): BackendsStep {
  const { cib } = agent;
  const everyMs = state.cib === cib ? state.everyMs : findPause(cib);
  const isBusy = everyMs !== null && isWorkUnderWay(agent);
  const failure = failureOf(agent, "backends");
  const isSame = state.cib === cib && state.isBusy === isBusy && state.failure === failure;
  if (isSame) return { state, effects: [] };
  const next = { ...state, cib, everyMs, isBusy, failure };
  return { state: next, effects: readAll(next, 0) };
}

function readAll({ everyMs }: Backends, afterMs: number): readonly BackendsEffect[] {
  return everyMs !== null ? [{ kind: "readAll", afterMs }] : [];
}

/** Modes that this agent has set must not be taken for an operator's at the next reading. */
function noteModes(
  state: Backends,
  { resource, done, problem }: BackendsEvent & { readonly kind: "modesSet" },
): BackendsStep {
  const { orders, seen, problems } = state;
  const { worker = "", modes = {} } = seen[resource] ?? {};
  const given = new Map(done.map(({ name, mode }) => [name, mode]));
  const set = Object.fromEntries(
    (done.length === 0 ? [] : Object.entries(modes)).map(([key, mode]) => [
      key,
      given.get(backendOf(key)) ?? mode,
    ]),
  );
  return keep(
    { ...state, problems: new Map(problems).set(resource, problem) },
    {
      orders,
      seen: done.length === 0 ? seen : { ...seen, [resource]: { worker, modes: set } },
    },
    problem === (problems.get(resource) ?? "") ? [] : [{ kind: "notesChanged" }],
  );
}

function keep(
  before: Backends,
  next: StoredBackends,
  more: readonly BackendsEffect[],
): BackendsStep {
  const state = { ...before, ...next };
  const { orders, seen } = next;
  if (orders.length === 0) return { state, effects: more };
  const isNews = differs(orders, before.orders);
  if (!isNews && !differs(seen, before.seen)) return { state, effects: more };
  const told: readonly BackendsEffect[] = isNews ? [{ kind: "tellPeer", orders }] : [];
  return { state, effects: [...told, { kind: "notesChanged" }, { kind: "store" }, ...more] };
}

function differs(one: object, other: object): boolean {
  return !isSameContent(one, other);
}

function findPause(cib: Cib): number | null {
  const servers = listPrimitives(cib).flatMap(({ agent }) => findBuiltInServer(agent.type) ?? []);
  if (servers.length === 0) return null;
  return READ_EVERY_MS[servers.some(({ hasRuntimeApi }) => hasRuntimeApi) ? "socket" : "other"];
}
