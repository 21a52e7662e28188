/** Runs `stepPaths` of the core on the paths of real resource agents. */
import {
  messageOf,
  oneLine,
  type PathName,
  secretValues,
  withoutSecrets,
} from "../../base/index.ts";
import type {
  ClientPath,
  NetworkFacts,
  PathLook,
  ResourceAgent,
} from "../../resource-agents/contract.ts";
import { asProviderPath } from "../../resource-agents/index.ts";
import {
  type AgentState,
  findGeneration,
  findImpliedPath,
  listProviderPaths,
  NO_PATHS,
  type PathAnswer,
  type PathCall,
  type PathEffect,
  pathsDeadline,
  stepPaths,
} from "../core/agent/index.ts";
import { type Cib, type ResourceId, renderResourceAgentName } from "../core/model/index.ts";
import { openClock } from "../shell/clock.ts";
import { type ActionPorts, queryContext } from "../shell/executor/index.ts";

const PROBLEM_MAX_CHARACTERS = 300;

/** The facts before the core runs. */
export const NO_NETWORK: NetworkFacts = { implied: "segment", generation: 0, peerIp: "" };

interface KeeperPorts extends ActionPorts {
  readonly findResourceAgent: (name: string) => Promise<ResourceAgent | null>;
  readonly state: () => AgentState | undefined;
}

/** What operations need to know of the paths in a configuration. */
interface Configured {
  readonly cib: Cib;
  readonly implied: PathName;
  readonly providers: readonly ResourceId[];
}

export class PathKeeper {
  readonly #ports: KeeperPorts;
  readonly #clock = openClock(() => this.#step(null));
  readonly #calls = new Map<number, AbortController>();
  #paths = NO_PATHS;
  #configured: Configured | null = null;
  #isClosed = false;

  constructor(ports: KeeperPorts) {
    this.#ports = ports;
  }

  /** Call it after each turn of the core. */
  noteTurn(): void {
    this.#step(null);
  }

  /** The facts for resource agents. */
  network(): NetworkFacts {
    const state = this.#ports.state();
    if (state === undefined) return NO_NETWORK;
    const peerIp = state.identity.peer.addresses[0] ?? "";
    return {
      implied: this.#readConfigured(state).implied,
      generation: findGeneration(state),
      peerIp,
    };
  }

  /** The same agent; where it moves an address at a provider, an error there stops nothing. */
  wrap(agent: ResourceAgent): ResourceAgent {
    if (agent.pathOf !== undefined) return agent;
    return asProviderPath(agent, (id) => {
      const state = this.#ports.state();
      return state !== undefined && this.#readConfigured(state).providers.includes(id);
    });
  }

  close(): void {
    this.#isClosed = true;
    for (const call of this.#calls.values()) call.abort();
  }

  /** Not part of the state of the checks: those are optional, and a failover needs this. */
  #readConfigured(state: AgentState): Configured {
    if (this.#configured?.cib === state.cib) return this.#configured;
    const now = this.#clock.now();
    this.#configured = {
      cib: state.cib,
      implied: findImpliedPath(state, now),
      providers: listProviderPaths(state, now),
    };
    return this.#configured;
  }

  #step(answer: PathAnswer | null): void {
    const agent = this.#ports.state();
    if (agent === undefined || this.#isClosed) return;
    const { state, effects } = stepPaths(this.#paths, answer, agent, this.#clock.now());
    this.#paths = state;
    this.#clock.wakeAt(pathsDeadline(state));
    for (const effect of effects) this.#perform(effect);
  }

  #perform(effect: PathEffect): void {
    if (effect.kind === "cancel") this.#calls.get(effect.id)?.abort();
    else if (effect.kind === "call") void this.#call(effect);
    // Later, because this may be the end of a turn of the core.
    else setImmediate(() => void this.#ports.writeAttributes?.(effect.values));
  }

  async #call(call: PathCall): Promise<void> {
    const cancel = new AbortController();
    this.#calls.set(call.id, cancel);
    const answer = await this.#ask(call, cancel.signal).finally(() => this.#calls.delete(call.id));
    this.#step(answer);
  }

  async #ask({ id, order, method }: PathCall, signal: AbortSignal): Promise<PathAnswer | null> {
    const agent = await this.#ports.findResourceAgent(renderResourceAgentName(order.agent));
    const context = queryContext(order, { ...this.#ports, network: () => this.network() }, signal);
    const path = agent && this.wrap(agent).pathOf?.(context);
    if (!path || signal.aborted) return null;
    const found = await callPath(path, method).catch(
      (error: unknown): PathLook => ({ to: "unknown", problem: messageOf(error) }),
    );
    const secrets = secretValues(order.parameters, agent.metadata.parameters);
    const text = found.to === "here" ? "" : withoutSecrets(found.problem, secrets);
    const problem = oneLine(text, PROBLEM_MAX_CHARACTERS);
    return { id, to: found.to, problem, everyMs: path.everyMs, isLocal: path.isLocal === true };
  }
}

async function callPath(path: ClientPath, method: PathCall["method"]): Promise<PathLook> {
  if (method === "whereTo") return path.whereTo();
  const problem = await path[method]?.();
  return typeof problem === "string" ? { to: "blocked", problem } : { to: "here" };
}
