/**
 * Looks after the paths that need more than announcements, beside the operations, so that a slow
 * provider delays none. The owner compares where clients go and attracts them again; the standby
 * checks that it could. Both report to the core in attributes. On a plain segment nothing runs.
 */
import {
  InvariantError,
  messageOf,
  oneLine,
  type PathName,
  secretValues,
  withoutSecrets,
} from "../../base/index.ts";
import type { ClientPath, NetworkFacts, ResourceAgent } from "../../resource-agents/contract.ts";
import { asProviderPath } from "../../resource-agents/index.ts";
import {
  type AgentState,
  findGeneration,
  findImpliedPath,
  isWorkUnderWay,
  listTendedPaths,
  PATH_ATTRIBUTES,
  type PathRole,
  type TendedPath,
} from "../core/agent/index.ts";
import { renderResourceAgentName } from "../core/model/index.ts";
import { type ActionPorts, queryContext } from "../shell/executor/index.ts";

/** A provider gets this long to act on a call before the next one. */
const ATTRACT_GAP_MS = 5000;
/** A trouble is reported once this many looks in a row have found it, this long apart. */
const LOOKS_NEEDED = 3;
const DOUBT_MS = 500;
/** A host whose path went down under its clients is avoided for at least this long. */
const DOWN_LEAST_MS = 15_000;
/** The first look of a new owner: a call of the former one may still have been on its way. */
const ARRIVAL_MS = 2000;

/** The facts before the core runs. */
export const NO_NETWORK: NetworkFacts = { implied: "segment", generation: 0, peerIp: "" };

interface KeeperPorts extends ActionPorts {
  readonly findResourceAgent: (name: string) => Promise<ResourceAgent | null>;
  readonly state: () => AgentState | undefined;
}

interface Trouble {
  readonly kind: "down" | "unknown";
  readonly text: string;
}

/** One resource in one role and one ring. */
interface Tending {
  readonly key: string;
  readonly cancel: AbortController;
}

export class PathKeeper {
  readonly #ports: KeeperPorts;
  readonly #tendings = new Map<string, Tending>();
  readonly #reported = new Map<string, Trouble & { readonly untilMs: number }>();
  #tended: readonly TendedPath[] = [];
  #implied: PathName = "segment";
  #seen: AgentState | undefined;
  #isClosed = false;

  constructor(ports: KeeperPorts) {
    this.#ports = ports;
  }

  /** Call it after each turn of the core. */
  noteTurn(): void {
    const [before, state] = [this.#seen, this.#ports.state()];
    if (state === undefined || this.#isClosed) return;
    this.#seen = state;
    const inputs = ["localHistory", "peerHistory", "ring", "survey", "isDropping"] as const;
    const isSame = this.#tended.length === 0 || inputs.every((at) => before?.[at] === state[at]);
    if (before?.cib === state.cib && isSame) return;
    const now = Date.now() - state.wallAheadMs;
    this.#implied = findImpliedPath(state, now);
    this.#tended = listTendedPaths(state, now);
    for (const [id, { cancel }] of this.#tendings) {
      if (this.#tended.some(({ order }) => order.resource === id)) continue;
      cancel.abort();
      this.#tendings.delete(id);
      const last = this.#reported.get(id);
      if (last !== undefined) this.#reported.set(id, { ...last, untilMs: 0 });
      setImmediate(() => this.#report(id, null, 0));
    }
    for (const one of this.#tended) this.#follow(one, state);
  }

  /** The facts for resource agents. */
  network(): NetworkFacts {
    const state = this.#ports.state();
    if (state === undefined) return NO_NETWORK;
    const generation = findGeneration(state);
    return { implied: this.#implied, generation, peerIp: state.identity.peer.addresses[0] ?? "" };
  }

  /** The same agent; where it moves an address at a provider, an error there stops nothing. */
  wrap(agent: ResourceAgent): ResourceAgent {
    if (agent.pathOf !== undefined) return agent;
    return asProviderPath(agent, (id) => this.#tended.some(({ order }) => order.resource === id));
  }

  close(): void {
    this.#isClosed = true;
    for (const { cancel } of this.#tendings.values()) cancel.abort();
  }

  /** A new ring starts it over, so that the owner compares after every heal. */
  #follow(tended: TendedPath, { ring }: AgentState): void {
    const { order, role } = tended;
    const key = `${role} ${ring?.ring.seq} ${order.digest}`;
    const before = this.#tendings.get(order.resource);
    if (before?.key === key) return;
    before?.cancel.abort();
    const cancel = new AbortController();
    this.#tendings.set(order.resource, { key, cancel });
    if (role === "moving") return;
    this.#tend(tended, cancel.signal).catch((error: unknown) => {
      const fields = { resource: order.resource, line: messageOf(error) };
      this.#ports.log({ level: "error", event: "agentSaid", fields });
    });
  }

  async #tend({ order, role, ranksOwners }: TendedPath, cancel: AbortSignal): Promise<void> {
    const found = await this.#ports.findResourceAgent(renderResourceAgentName(order.agent));
    const agent = found && this.wrap(found);
    const ports = { ...this.#ports, network: () => this.network() };
    const context = queryContext(order, ports, cancel);
    let attractAtMs = 0;
    const attract = async (path: ClientPath): Promise<string | null> => {
      const isDue = role === "owner" && performance.now() >= attractAtMs;
      if (cancel.aborted || !(isDue || path.isLocal)) return null;
      const failure = await path.attract();
      if (failure === null) attractAtMs = performance.now() + ATTRACT_GAP_MS;
      return failure;
    };
    const secrets = secretValues(order.parameters, agent?.metadata.parameters ?? []);
    for (let troubles = 0, looks = 0; !cancel.aborted; looks += 1) {
      const path = agent?.pathOf?.(context);
      if (!path) return;
      if (role === "leaving") return path.release?.();
      const trouble = await look(path, role, attract).catch((error: unknown): Trouble => {
        if (error instanceof InvariantError) throw error;
        return { kind: "unknown", text: messageOf(error) };
      });
      if (cancel.aborted) return;
      troubles = trouble === null ? 0 : troubles + 1;
      if (ranksOwners && role !== "standby") this.#reportGeneration();
      if (troubles === 0 || troubles >= LOOKS_NEEDED) {
        const text = oneLine(withoutSecrets(trouble?.text ?? "", secrets), 300);
        const leastMs = role === "owner" && trouble?.kind === "down" ? DOWN_LEAST_MS : 0;
        this.#report(order.resource, trouble && { ...trouble, text }, leastMs);
      }
      const usualMs = role === "standby" ? path.everyMs.standby : path.everyMs.owner;
      const soonMs = looks === 0 && role === "owner" ? ARRIVAL_MS : usualMs;
      await context.wait(Math.min(usualMs, troubles > 0 ? DOUBT_MS * 2 ** (troubles - 1) : soonMs));
    }
  }

  /** The first reason stays while the trouble lasts: each change makes the cluster plan again. */
  #report(id: string, trouble: Trouble | null, leastMs: number): void {
    const before = this.#reported.get(id);
    if (before?.kind === trouble?.kind || performance.now() < (before?.untilMs ?? 0)) return;
    if (trouble === null) this.#reported.delete(id);
    else this.#reported.set(id, { ...trouble, untilMs: performance.now() + leastMs });
    const values = (["down", "unknown"] as const).map((kind) => {
      return [PATH_ATTRIBUTES[kind] + id, trouble?.kind === kind ? trouble.text : ""];
    });
    void this.#ports.writeAttributes?.(Object.fromEntries(values));
  }

  #reportGeneration(): void {
    const state = this.#ports.state();
    if (state === undefined || isWorkUnderWay(state)) return;
    const [name, value] = [PATH_ATTRIBUTES.generation, String(findGeneration(state))];
    if (state.localHistory.attributes[name] === value) return;
    void this.#ports.writeAttributes?.({ [name]: value });
  }
}

async function look(
  path: ClientPath,
  role: PathRole,
  attract: (path: ClientPath) => Promise<string | null>,
): Promise<Trouble | null> {
  if (role === "standby") {
    const text = await path.check();
    return text === null ? null : { kind: "down", text };
  }
  const found = await path.whereTo();
  if (found.to === "here") return null;
  if (found.to === "blocked") return { kind: "down", text: found.problem };
  const failure = found.to === "elsewhere" ? await attract(path) : null;
  // A provider that refuses this host would most likely refuse the other one too.
  return {
    kind: failure !== null && path.isLocal ? "down" : "unknown",
    text: failure ?? found.problem,
  };
}
