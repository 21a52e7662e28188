/** Runs `stepBackends` of the core on the sockets of real servers, and stores its orders. */
import { rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { messageOf, parseJson } from "../../base/index.ts";
import { readText } from "../../linux/host-checks/index.ts";
import { openBackendOrders } from "../../migrations/index.ts";
import type {
  ResourceAgent,
  ResourceAgentAction,
  ResourceAgentContext,
} from "../../resource-agents/contract.ts";
import {
  type AgentState,
  type BackendsEffect,
  type BackendsEvent,
  listBackendNotes,
  listBackendServers,
  NO_BACKENDS,
  stepBackends,
} from "../core/agent/index.ts";
import { type BackendOrder, mergeOrders } from "../core/deployment/index.ts";
import { type ResourceNote, renderResourceAgentName, withoutNumber } from "../core/model/index.ts";
import { withinMs } from "../shell/clock.ts";
import { type ActionPorts, queryContext } from "../shell/executor/index.ts";

const FILE = "backend-orders.json";
const LOOK_MAX_MS = 2000;
/** Longest delay of a stop or a reload for a last look. */
const LAST_LOOK_MS = 250;

interface KeeperPorts extends ActionPorts {
  readonly stateFolder: string;
  readonly findResourceAgent: (name: string) => Promise<ResourceAgent | null>;
  readonly state: () => AgentState | undefined;
  readonly tellPeer: (orders: readonly BackendOrder[]) => void;
  /** The notes for the status have changed. */
  readonly onChange: () => void;
}

export class BackendKeeper {
  readonly #ports: KeeperPorts;
  /** True if the file has a newer format, and so must not be written. */
  readonly #isRefused: boolean;
  #state = NO_BACKENDS;
  /** Looks follow one another, and so do writes. */
  #looks: Promise<void> = Promise.resolve();
  #writes: Promise<void> = Promise.resolve();
  #timer: NodeJS.Timeout | undefined;

  constructor(ports: KeeperPorts) {
    this.#ports = ports;
    const path = join(ports.stateFolder, FILE);
    const opened = openBackendOrders(path, parseJson(readText(path)));
    this.#isRefused = opened.kind === "newer";
    if (opened.kind === "newer")
      ports.log({ level: "warning", event: "storeRefused", fields: { problem: opened.problem } });
    // Without a usable file, the peer has the same orders and sends them.
    if (opened.kind !== "opened") return;
    const { orders, seen } = opened.value;
    this.#state = { ...NO_BACKENDS, orders: mergeOrders(orders, []), seen };
  }

  /** Call it after each turn of the core. */
  noteTurn(): void {
    this.#step({ kind: "turn" });
  }

  /** Sends the orders to a peer that may not have them. */
  share(): void {
    this.#step({ kind: "peerMet" });
  }

  /** Takes in the peer's orders. */
  merge(orders: readonly BackendOrder[]): void {
    this.#step({ kind: "peerTold", orders });
  }

  listNotes(resource: string): readonly ResourceNote[] {
    return listBackendNotes(this.#state, resource);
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
        if (this.#state.orders.length > 0) await look(LOOK_MAX_MS);
        return result;
      };
    const reload = agent.reloadService && { reloadService: around(agent.reloadService) };
    return { ...agent, start: around(agent.start), stop: around(agent.stop), ...reload };
  }

  /** Performs all effects but `setModes`, which needs the server that the caller has read. */
  #step(event: BackendsEvent): readonly BackendsEffect[] {
    const agent = this.#ports.state();
    if (agent === undefined) return [];
    const { state, effects } = stepBackends(this.#state, event, agent);
    this.#state = state;
    for (const effect of effects) {
      if (effect.kind === "tellPeer") this.#ports.tellPeer(effect.orders);
      if (effect.kind === "notesChanged") this.#ports.onChange();
      if (effect.kind === "store") this.#store();
      if (effect.kind !== "readAll") continue;
      clearTimeout(this.#timer);
      this.#timer = setTimeout(() => void this.#readAll(), effect.afterMs).unref();
    }
    return effects;
  }

  async #readAll(): Promise<void> {
    const [timer, beganAtMs] = [this.#timer, performance.now()];
    await this.#lookAtAll().catch((error) => this.#complain(error));
    const tookMs = Math.ceil(performance.now() - beganAtMs);
    if (this.#timer === timer) this.#step({ kind: "allRead", tookMs });
  }

  async #lookAtAll(): Promise<void> {
    const state = this.#ports.state();
    for (const order of state === undefined ? [] : listBackendServers(state, Date.now())) {
      const agent = await this.#ports.findResourceAgent(renderResourceAgentName(order.agent));
      const signal = AbortSignal.timeout(4 * LOOK_MAX_MS);
      const context = queryContext({ ...order, timeoutMs: LOOK_MAX_MS }, this.#ports, signal);
      if (agent !== null) await this.#look(agent, context);
    }
  }

  #look({ backends }: ResourceAgent, context: ResourceAgentContext): Promise<void> {
    const resource = withoutNumber(context.resource);
    const look = async (): Promise<void> => {
      const found = (await backends?.read(context)) ?? null;
      if (backends === undefined || found === null) return;
      const effects = this.#step({ kind: "read", resource, found });
      const done: BackendOrder[] = [];
      let problem = "";
      for (const order of effects.flatMap((one) => (one.kind === "setModes" ? one.orders : []))) {
        const refusal = await backends.set(context, order.name, order.mode);
        if (refusal === null) done.push(order);
        else problem = refusal;
      }
      this.#step({ kind: "modesSet", resource, done, problem });
    };
    this.#looks = this.#looks.then(look).catch((error) => this.#complain(error));
    return this.#looks;
  }

  #store(): void {
    if (this.#isRefused) return;
    const path = join(this.#ports.stateFolder, FILE);
    const write = async (): Promise<void> => {
      const { orders, seen } = this.#state;
      await writeFile(`${path}.new`, JSON.stringify({ format: 1, orders, seen }), { flush: true });
      await rename(`${path}.new`, path);
    };
    this.#writes = this.#writes.then(write).catch((error) => this.#complain(error));
  }

  #complain(error: unknown): void {
    const fields = { resource: "", reason: `maintenance of backends: ${messageOf(error)}` };
    this.#ports.log({ level: "warning", event: "watchRefused", fields });
  }
}
