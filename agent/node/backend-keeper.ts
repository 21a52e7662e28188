/**
 * Carries the maintenance of backends over moves, reloads and crashes: looks at each running server
 * once a second and around its operations, keeps the orders on disk, and shares them with the peer.
 */
import { readFileSync } from "node:fs";
import { rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { findServer, messageOf } from "../../base/index.ts";
import type {
  ResourceAgent,
  ResourceAgentAction,
  ResourceAgentContext,
} from "../../resource-agents/contract.ts";
import { type AgentState, isWorkUnderWay, restingResources } from "../core/agent/index.ts";
import {
  type BackendOrder,
  followBackends,
  mergeOrders,
  noteBackends,
  type SeenWorker,
} from "../core/deployment/index.ts";
import {
  listPrimitives,
  type ResourceNote,
  renderResourceAgentName,
  withoutNumber,
} from "../core/model/index.ts";
import { withinMs } from "../shell/clock.ts";
import { type ActionPorts, queryContext } from "../shell/executor/index.ts";

const FILE = "backend-orders.json";
const LOOK_EVERY_MS = 1000;
/** A server with many backends, or one that hangs, gets a pause of this many times its answer. */
const PAUSE_TIMES = 10;
const LOOK_MAX_MS = 2000;
/** Longest delay of a stop or a reload for a last look. */
const LAST_LOOK_MS = 250;

interface KeeperPorts extends ActionPorts {
  readonly node: string;
  readonly stateFolder: string;
  readonly findResourceAgent: (name: string) => Promise<ResourceAgent | null>;
  readonly state: () => AgentState | undefined;
  readonly tellPeer: (orders: readonly BackendOrder[]) => void;
  /** The notes for the status have changed. */
  readonly onChange: () => void;
}

/** What the file has: the orders, and the last look at each resource. */
interface Kept {
  readonly orders: readonly BackendOrder[];
  readonly seen: Readonly<Record<string, SeenWorker>>;
}

export class BackendKeeper {
  readonly #ports: KeeperPorts;
  #kept: Kept;
  readonly #problems = new Map<string, string>();
  /** Looks follow one another, and so do writes. */
  #looks: Promise<void> = Promise.resolve();
  #writes: Promise<void> = Promise.resolve();
  #timer: NodeJS.Timeout | undefined;
  #last: { readonly cib: unknown; readonly hasServer: boolean; readonly isBusy: boolean } | null =
    null;

  constructor(ports: KeeperPorts) {
    this.#ports = ports;
    this.#kept = readKept(join(ports.stateFolder, FILE));
  }

  /** Call it after each turn of the core. A plan that begins may move the clients: look at once. */
  noteTurn(): void {
    const state = this.#ports.state();
    if (state === undefined) return;
    const [last, { cib }] = [this.#last, state];
    const hasServer = last?.cib === cib ? last.hasServer : listPrimitives(cib).some(takesOrders);
    const isBusy = hasServer && isWorkUnderWay(state);
    this.#last = { cib, hasServer, isBusy };
    if (hasServer && (last?.cib !== cib || last.isBusy !== isBusy)) this.#lookIn(0);
  }

  /** Sends the orders to a peer that may not have them. */
  share(): void {
    if (this.#kept.orders.length > 0) this.#ports.tellPeer(this.#kept.orders);
  }

  /** Takes in the peer's orders. */
  merge(theirs: readonly BackendOrder[]): void {
    this.#keep({ ...this.#kept, orders: mergeOrders(this.#kept.orders, theirs) });
    this.#lookIn(0);
  }

  listNotes(resource: string): readonly ResourceNote[] {
    const { orders, seen } = this.#kept;
    const isKnown = ({ name }: BackendOrder) => name in (seen[resource]?.modes ?? { [name]: "" });
    const own = orders.filter((one) => one.resource === resource && isKnown(one));
    return noteBackends(own, this.#problems.get(resource) ?? "");
  }

  /** The same agent, whose operations end only when the new worker follows the orders. */
  wrap(agent: ResourceAgent): ResourceAgent {
    if (agent.backends === undefined) return agent;
    const around =
      (act: ResourceAgentAction): ResourceAgentAction =>
      async (context) => {
        const look = (maxMs: number) =>
          withinMs(this.#look(agent, { ...context, timeoutMs: LOOK_MAX_MS }), maxMs);
        if (context.followsHang !== true) await look(LAST_LOOK_MS);
        const result = await act(context);
        if (this.#kept.orders.length > 0) await look(LOOK_MAX_MS);
        return result;
      };
    const reload = agent.reloadService && { reloadService: around(agent.reloadService) };
    return { ...agent, start: around(agent.start), stop: around(agent.stop), ...reload };
  }

  #lookIn(ms: number): void {
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => void this.#lookAtAll(), ms).unref();
  }

  async #lookAtAll(): Promise<void> {
    const [state, timer, beganAtMs] = [this.#ports.state(), this.#timer, performance.now()];
    if (state === undefined || this.#last?.hasServer !== true) return;
    for (const order of (restingResources(state, Date.now(), "others") ?? []).filter(takesOrders)) {
      const agent = await this.#ports.findResourceAgent(renderResourceAgentName(order.agent));
      const signal = AbortSignal.timeout(4 * LOOK_MAX_MS);
      const context = queryContext({ ...order, timeoutMs: LOOK_MAX_MS }, this.#ports, signal);
      if (agent !== null) await this.#look(agent, context);
    }
    const pauseMs = Math.max(LOOK_EVERY_MS, (performance.now() - beganAtMs) * PAUSE_TIMES);
    if (this.#timer === timer) this.#lookIn(pauseMs);
  }

  #look({ backends }: ResourceAgent, context: ResourceAgentContext): Promise<void> {
    const resource = withoutNumber(context.resource);
    const look = async (): Promise<void> => {
      const found = (await backends?.read(context)) ?? null;
      if (backends === undefined || found === null) return;
      const facts = { resource, node: this.#ports.node, seen: this.#kept.seen[resource], found };
      const { orders, due } = followBackends(this.#kept.orders, facts);
      const see = (modes: SeenWorker["modes"], all = this.#kept.orders): void =>
        this.#keep({
          orders: all,
          seen: { ...this.#kept.seen, [resource]: { worker: found.worker, modes } },
        });
      see(found.modes, orders);
      const [modes, before] = [{ ...found.modes }, this.#problems.get(resource)];
      this.#problems.delete(resource);
      for (const { name, mode } of due) {
        const problem = await backends.set(context, name, mode);
        if (problem === null) modes[name] = mode;
        else this.#problems.set(resource, problem);
      }
      see(modes);
      if (before !== this.#problems.get(resource)) this.#ports.onChange();
    };
    this.#looks = this.#looks.then(look).catch((error) => this.#complain(error));
    return this.#looks;
  }

  #keep(next: Kept): void {
    if (isDeepStrictEqual(next, this.#kept)) return;
    const isNews = !isDeepStrictEqual(next.orders, this.#kept.orders);
    this.#kept = next;
    if (isNews) this.share();
    if (next.orders.length === 0) return;
    this.#ports.onChange();
    const path = join(this.#ports.stateFolder, FILE);
    const write = async (): Promise<void> => {
      await writeFile(`${path}.new`, JSON.stringify(this.#kept), { flush: true });
      await rename(`${path}.new`, path);
    };
    this.#writes = this.#writes.then(write).catch((error) => this.#complain(error));
  }

  #complain(error: unknown): void {
    const fields = { resource: "", reason: `maintenance of backends: ${messageOf(error)}` };
    this.#ports.log({ level: "warning", event: "watchRefused", fields });
  }
}

function takesOrders({ agent }: { readonly agent: { readonly type: string } }): boolean {
  return findServer(agent.type)?.hasBackendOrders === true;
}

function readKept(path: string): Kept {
  try {
    const { orders, seen }: Kept = JSON.parse(readFileSync(path, "utf8"));
    return { orders: mergeOrders(orders, []), seen: { ...seen } };
  } catch {
    return { orders: [], seen: {} }; // The peer has the same orders, and sends them.
  }
}
