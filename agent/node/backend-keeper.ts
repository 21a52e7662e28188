/** Runs `stepBackends` of the core on real servers, stores its orders, and lists the backends. */
import { rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { findBuiltInServer, isSameContent, messageOf, parseJson } from "../../base/index.ts";
import { readText } from "../../linux/host-checks/index.ts";
import {
  loadTable,
  nftOf,
  RELOAD_TABLE,
  removeTable,
  renderReloadPause,
} from "../../linux/nft/index.ts";
import { openBackendOrders } from "../../migrations/index.ts";
import type { BackendReading } from "../../resource-agents/backend-states.ts";
import type {
  ResourceAgent,
  ResourceAgentAction,
  ResourceAgentContext,
} from "../../resource-agents/contract.ts";
import {
  type AgentState,
  type BackendsEffect,
  type BackendsEvent,
  hasDisabledBackends,
  listBackendNotes,
  listBackendServers,
  listUntriedBackends,
  NO_BACKENDS,
  stepBackends,
} from "../core/agent/index.ts";
import {
  type BackendOrder,
  listDownBackends,
  mergeOrders,
  modesOrdered,
  noteDownBackends,
} from "../core/deployment/index.ts";
import {
  type BackendsDepth,
  type CheckedBackend,
  type Command,
  type NodeQuery,
  type ResourceNote,
  renderResourceAgentName,
  type ServerBackends,
  withoutNumber,
} from "../core/model/index.ts";
import { withinMs } from "../shell/clock.ts";
import { type ActionPorts, queryContext } from "../shell/executor/index.ts";
import { BackendHealth } from "./backend-health.ts";
import { addAddresses, addTraffic } from "./backend-traffic.ts";
import { listBrought } from "./brought-files.ts";
import { checkBackend } from "./check-backend.ts";

const FILE = "backend-orders.json";
const LOOK_MAX_MS = 2000;
/** Longest delay of a stop or a reload for a last look. */
const LAST_LOOK_MS = 250;
/** Least time between two rounds of connections to single backends. */
const ROUND_MS = 9000;
/** The status shows a backend as down after so many failed connections in a row. */
const FAILURES_LEAST = 2;
/** A listing waits this long for its connections. */
const TRY_MAX_MS = 1500;

/** A server that has no operation under way. */
interface Server {
  readonly resource: string;
  readonly agent: ResourceAgent;
  readonly context: ResourceAgentContext;
}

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
  /** Resolves to the reason why the last write has failed, or to null. */
  #writes: Promise<string | null> = Promise.resolve(null);
  #timer: NodeJS.Timeout | undefined;
  /** By resource, for the files that its server has loaded. */
  readonly #health = new Map<string, { generation: string; health: BackendHealth }>();
  #downNotes = new Map<string, readonly ResourceNote[]>();
  /** The backends that the last round has found down, by resource. */
  #lastDown = new Map<string, readonly string[]>();
  #roundAtMs = 0;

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

  /** Takes an operator's orders. Null once they are on the disk; otherwise the reason. */
  async order({ kind: _, names, ...given }: Command & { readonly kind: "orderBackends" }) {
    if (this.#isRefused) return `${FILE} is from a later release, so no order can be stored`;
    this.#step({ kind: "ordered", orders: names.map((name) => ({ ...given, name })) });
    const problem = await this.#writes;
    return problem && `the order holds, but this host could not store it: ${problem}`;
  }

  /** The backends of each server. One that is being started or reloaded is left out. */
  async list({ depth, names }: NodeQuery<"backends">): Promise<readonly ServerBackends[]> {
    const describe = async (server: Server): Promise<ServerBackends> => {
      const { resource, agent } = server;
      const { listed, groups, isRunning } = await this.#describe(server, depth);
      const countsConnections = depth === "tried" || names !== undefined;
      const wanted = names === undefined ? null : new Set(names);
      const reasons = this.#state.orders.flatMap((one) =>
        one.resource === resource && one.reason ? [[one.name, one.reason]] : [],
      );
      const files = groups.flatMap(({ members }) => members.flatMap(({ place }) => place ?? []));
      return {
        ...{ resource, isRunning, server: findBuiltInServer(agent.metadata.type)?.name ?? "" },
        ...(listed?.setup && { setup: listed.setup }),
        groups: countsConnections ? await addTraffic(groups, listed, wanted) : groups,
        countsConnections,
        orders: Object.fromEntries(modesOrdered(this.#state.orders, resource)),
        reasons: Object.fromEntries(reasons),
        broughtFiles:
          depth === "known" ? [] : listBrought(this.#ports.stateFolder, resource, files),
        problem: this.#state.problems.get(resource) ?? "",
      };
    };
    // An order that is listed has been written.
    await withinMs(this.#writes, LOOK_MAX_MS);
    return Promise.all((await this.#listServers()).map(describe));
  }

  /** Checks the health of these backends now. */
  async check({ names, check }: NodeQuery<"backendChecks">): Promise<readonly CheckedBackend[]> {
    const checkOf = async (server: Server) => {
      const { listed, groups } = await this.#describe(server, "read");
      const all = groups.flatMap(({ members }) =>
        members.filter((one) => names.includes(one.name)),
      );
      const { resource } = server;
      return Promise.all(
        all.map(async (one) => ({
          resource,
          name: one.name,
          ...(await checkBackend(one, listed, check)),
        })),
      );
    };
    return (await Promise.all((await this.#listServers()).map(checkOf))).flat();
  }

  async #describe(server: Server, depth: BackendsDepth) {
    const { agent, context } = server;
    if (depth !== "known") await withinMs(this.#look(agent, context, "list"), LOOK_MAX_MS);
    const { health, isRunning } = await this.#findHealth(server);
    const listed = (await agent.listBackends?.(context, depth !== "known")) ?? null;
    if (depth === "tried") await withinMs(health.tryDue(listed, "list"), TRY_MAX_MS);
    const groups = health.describe(listed, depth === "tried" ? 1 : FAILURES_LEAST);
    return { listed, isRunning, groups: depth === "known" ? groups : await addAddresses(groups) };
  }

  listNotes(resource: string): readonly ResourceNote[] {
    return [...listBackendNotes(this.#state, resource), ...(this.#downNotes.get(resource) ?? [])];
  }

  /** The same agent, whose operations end only when the new worker follows the orders. */
  wrap(agent: ResourceAgent): ResourceAgent {
    if (agent.backends === undefined) return agent;
    const around =
      (act: ResourceAgentAction): ResourceAgentAction =>
      async (context) => {
        const look = (maxMs: number) =>
          withinMs(this.#look(agent, { ...context, timeoutMs: LOOK_MAX_MS }, "change"), maxMs);
        if (context.followsHang !== true) await look(LAST_LOOK_MS);
        let isPaused = false;
        const beforeReload = async (): Promise<void> => {
          isPaused = await this.#pauseClients(agent, context);
        };
        try {
          const result = await act({ ...context, beforeReload });
          if (this.#state.orders.length > 0) await look(LOOK_MAX_MS);
          // The first look may have met a former worker.
          if (isPaused) await look(LOOK_MAX_MS);
          return result;
        } finally {
          if (isPaused) await removeTable(nftOf(context), RELOAD_TABLE);
        }
      };
    const reload = agent.reloadService && { reloadService: around(agent.reloadService) };
    return { ...agent, start: around(agent.start), stop: around(agent.stop), ...reload };
  }

  /**
   * A new worker uses every backend until it is told otherwise, so new connections wait meanwhile.
   * Without nft the reload goes on all the same. True if they wait.
   */
  async #pauseClients(agent: ResourceAgent, context: ResourceAgentContext): Promise<boolean> {
    if (!hasDisabledBackends(this.#state, withoutNumber(context.resource))) return false;
    const ports = (await agent.describeServed?.(context))?.listeners.map(({ port }) => port) ?? [];
    if (ports.length === 0) return false;
    const problem = await loadTable(nftOf(context), renderReloadPause(ports));
    if (problem !== null) this.#complain(problem);
    return problem === null;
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
      const cause = event.kind === "allRead" ? "routine" : "change";
      this.#timer = setTimeout(() => void this.#readAll(cause), effect.afterMs).unref();
    }
    return effects;
  }

  async #readAll(cause: BackendReading["cause"]): Promise<void> {
    const [timer, beganAtMs] = [this.#timer, performance.now()];
    try {
      const servers = await this.#listServers();
      for (const { agent, context } of servers) await this.#look(agent, context, cause);
      if (cause === "routine" && beganAtMs >= this.#roundAtMs) void this.#tryBackends(servers);
    } catch (error) {
      this.#complain(error);
    }
    const tookMs = Math.ceil(performance.now() - beganAtMs);
    if (this.#timer === timer) this.#step({ kind: "allRead", tookMs });
  }

  async #listServers(): Promise<readonly Server[]> {
    const state = this.#ports.state();
    const servers: Server[] = [];
    for (const order of state === undefined ? [] : listBackendServers(state, Date.now())) {
      const agent = await this.#ports.findResourceAgent(renderResourceAgentName(order.agent));
      const signal = AbortSignal.timeout(4 * LOOK_MAX_MS);
      const context = queryContext({ ...order, timeoutMs: LOOK_MAX_MS }, this.#ports, signal);
      if (agent !== null) servers.push({ resource: withoutNumber(order.resource), agent, context });
    }
    return servers;
  }

  /** One round. Each host connects, because a firewall or a route may differ between them. */
  async #tryBackends(servers: readonly Server[]): Promise<void> {
    this.#roundAtMs = Number.POSITIVE_INFINITY;
    const beganAtMs = performance.now();
    const notes = new Map<string, readonly ResourceNote[]>();
    const found = new Map<string, readonly string[]>();
    try {
      const state = this.#ports.state();
      const skipped = state === undefined ? null : listUntriedBackends(state, Date.now());
      for (const server of servers) {
        const { agent, context } = server;
        if (!(await agent.describeLoaded?.(context))) continue;
        const listed = (await agent.listBackends?.(context)) ?? null;
        // The results of this host's own connections are out of date once it makes none.
        const health =
          skipped === null ? new BackendHealth(null) : (await this.#findHealth(server)).health;
        if (skipped !== null) await health.tryDue(listed, "routine", skipped);
        const down = listDownBackends(health.describe(listed, 1));
        found.set(server.resource, down);
        // One round may be a restart, or a whole group whose backends fail one after the other.
        const before = new Set(this.#lastDown.get(server.resource));
        const lasting = down.filter((name) => before.has(name));
        if (lasting.length > 0) notes.set(server.resource, noteDownBackends(lasting));
      }
    } catch (error) {
      this.#complain(error);
    }
    this.#roundAtMs = beganAtMs + ROUND_MS;
    if (!isSameContent([...notes], [...this.#downNotes])) this.#ports.onChange();
    this.#downNotes = notes;
    this.#lastDown = found;
  }

  /** The files are read again only with the server, so that an edit alone changes nothing. */
  async #findHealth({ resource, agent, context }: Server) {
    const { generation = "" } = (await agent.describeLoaded?.(context)) ?? {};
    const isRunning = generation !== "";
    const known = this.#health.get(resource);
    if (isRunning && known?.generation === generation) return { ...known, isRunning };
    const health = new BackendHealth(
      (await agent.describeServed?.(context)) ?? null,
      known?.health,
    );
    this.#health.set(resource, { generation, health });
    return { health, isRunning };
  }

  #look(
    { backends }: ResourceAgent,
    context: ResourceAgentContext,
    cause: BackendReading["cause"],
  ): Promise<void> {
    const resource = withoutNumber(context.resource);
    const look = async (): Promise<void> => {
      const ordered = modesOrdered(this.#state.orders, resource);
      const found = (await backends?.read(context, { ordered, cause })) ?? null;
      if (backends === undefined || found === null) return;
      const effects = this.#step({ kind: "read", resource, found });
      const done: BackendOrder[] = [];
      let { problem = "" } = found;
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
    const write = async (): Promise<null> => {
      const { orders, seen } = this.#state;
      await writeFile(`${path}.new`, JSON.stringify({ format: 1, orders, seen }), { flush: true });
      await rename(`${path}.new`, path);
      return null;
    };
    this.#writes = this.#writes.then(write).catch((error) => {
      this.#complain(error);
      return messageOf(error);
    });
  }

  #complain(error: unknown): void {
    const fields = { resource: "", reason: `maintenance of backends: ${messageOf(error)}` };
    this.#ports.log({ level: "warning", event: "watchRefused", fields });
  }
}
