/** Answers the queries of `lbctl` and of the peer. */
import { findBuiltInServer, messageOf } from "../../base/index.ts";
import type { ResourceAgent } from "../../resource-agents/contract.ts";
import { listAllRuntime } from "../../resource-agents/reload-losses.ts";
import {
  type AgentState,
  findDrillObstacle,
  listRuntimeChanges,
  restingResources,
} from "../core/agent/index.ts";
import {
  type NodeQuery,
  type QueryAnswer,
  type QueryKind,
  type QueryResult,
  renderResourceAgentName,
  withoutNumber,
} from "../core/model/index.ts";
import { type ActionPorts, queryContext } from "../shell/executor/index.ts";
import { ANSWER_MAX_BYTES } from "../wire/index.ts";
import type { BackendKeeper } from "./backend-keeper.ts";
import type { OpenEvents } from "./open-events.ts";

/** `node standby` waits for the answer, and a server that hangs must not hold it up. */
const QUERY_MAX_MS = 2000;
/** Least time between two inspections for the sake of a difference. */
const RECHECK_MS = 10_000;

interface QueryPorts extends ActionPorts {
  readonly findResourceAgent: (name: string) => Promise<ResourceAgent | null>;
  readonly state: () => AgentState | undefined;
  readonly backends: () => BackendKeeper | null;
  readonly events: Pick<OpenEvents, "record" | "tellEarlier">;
}

const ANSWERERS: {
  readonly [Kind in QueryKind]: (
    ports: QueryPorts,
    query: NodeQuery<Kind>,
  ) => Promise<QueryAnswer<Kind>>;
} = {
  runtime: async (ports) => {
    const servers = [];
    for (const { resource, agent, context } of await listServers(ports))
      servers.push({ resource, items: await listAllRuntime(agent, context, "warning") });
    return servers;
  },
  runtimeEntries: async (ports, { resource, item }) => {
    const server = (await listServers(ports)).find((one) => one.resource === resource);
    return (await server?.agent.runtime?.readEntries?.(server.context, item)) ?? null;
  },
  backends: async (ports, query) => ports.backends()?.list(query) ?? [],
  backendChecks: async (ports, query) => ports.backends()?.check(query) ?? [],
  drillObstacle: async (ports, { scenario }) => {
    const state = ports.state();
    return state === undefined ? "" : findDrillObstacle(state, scenario);
  },
  summary: ({ events }, query) => events.record.summary(query),
  totals: ({ events }) => events.record.totals(),
  peerEvents: ({ events }, { after }) => events.tellEarlier(after),
};

/** Answers a query. Never rejects. */
export async function answerQuery(ports: QueryPorts, query: NodeQuery): Promise<QueryResult> {
  try {
    const json = JSON.stringify(await findAnswer(ports, query.kind, query));
    const bytes = Buffer.byteLength(JSON.stringify(json));
    if (bytes <= ANSWER_MAX_BYTES) return { kind: "found", json };
    return { kind: "failed", text: `${bytes} bytes, expected at most ${ANSWER_MAX_BYTES}` };
  } catch (error) {
    return { kind: "failed", text: messageOf(error) };
  }
}

function findAnswer<Kind extends QueryKind>(ports: QueryPorts, kind: Kind, query: NodeQuery<Kind>) {
  return ANSWERERS[kind](ports, query);
}

async function listServers(ports: QueryPorts) {
  const state = ports.state();
  const orders = (state && restingResources(state, Date.now(), "others")) ?? [];
  const signal = AbortSignal.timeout(QUERY_MAX_MS);
  const servers = [];
  for (const order of orders.filter(({ agent }) => findBuiltInServer(agent.type) !== null)) {
    const agent = await ports.findResourceAgent(renderResourceAgentName(order.agent));
    const context = queryContext(order, ports, signal);
    if (agent !== null) servers.push({ resource: withoutNumber(order.resource), agent, context });
  }
  return servers;
}

/**
 * Makes a counter that grows when a new runtime difference appears. The inspector takes that for an
 * occasion, so both nodes confirm or clear the difference within seconds.
 */
export function openRuntimeNews(): (state: AgentState) => number {
  let known = "";
  let count = 0;
  let nextAtMs = 0;
  return (state) => {
    if (performance.now() < nextAtMs) return count;
    const names = listRuntimeChanges(state)
      .map(({ name }) => name)
      .join();
    if (names !== known && names !== "") {
      count += 1;
      nextAtMs = performance.now() + RECHECK_MS;
    }
    known = names;
    return count;
  };
}
