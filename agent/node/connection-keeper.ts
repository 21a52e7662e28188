/** Runs `stepConnections` of the core on the kernel's tables and a channel to the peer. */
import { messageOf, type ServedListener } from "../../base/index.ts";
import { HOLD_RULE_LASTS_MS, type Ruleset, renderHold } from "../../linux/nft/index.ts";
import type { ResourceAgent } from "../../resource-agents/contract.ts";
import { kernelForms } from "../../resource-agents/index.ts";
import {
  type AgentState,
  type ConnectionsEffect,
  type ConnectionsEvent,
  connectionsDeadline,
  hasMalformedChange,
  NO_CONNECTIONS,
  stepConnections,
} from "../core/agent/index.ts";
import {
  type MessagePacket,
  type OperationRequest,
  renderResourceAgentName,
} from "../core/model/index.ts";
import {
  type ConnectionCounts,
  isWorthListing,
  LISTED_MAX,
  listConnections,
  loadHold,
  tickle,
} from "../shell/client-connections.ts";
import { openClock, untilAborted } from "../shell/clock.ts";
import { type ActionPorts, queryContext } from "../shell/executor/index.ts";
import { countConnections } from "../shell/service-probes/index.ts";
import { SideChannel } from "./side-channel.ts";

const KERNEL = { holdAgainMs: HOLD_RULE_LASTS_MS / 3, listedMax: LISTED_MAX, kernelForms };
const FILES_MAX_MS = 15_000;
/** Rows in TIME_WAIT that cost about as much to read as it costs to start `ss`. */
const CLOSED_ROWS_MAX = 2000;

type Work = "hold" | "list" | "reset";

interface KeeperPorts extends ActionPorts {
  readonly findResourceAgent: (name: string) => Promise<ResourceAgent | null>;
  readonly state: () => AgentState | undefined;
  readonly send: (packet: MessagePacket) => void;
}

export class ConnectionKeeper {
  readonly channel: SideChannel;
  readonly #ports: KeeperPorts;
  readonly #clock = openClock(() => this.noteTurn());
  readonly #problems = new Map<Work, string>();
  #state = NO_CONNECTIONS;
  /** The kernel's counters at the last reading of the connections. */
  #counts: ConnectionCounts | null = null;
  #hasRule = false;
  #isClosed = false;

  constructor(ports: KeeperPorts) {
    this.#ports = ports;
    const deliver = (text: string): void => {
      if (hasMalformedChange(text)) this.channel.reportDropped("a line that names no connection");
      this.#step({ kind: "peerTold", text });
    };
    this.channel = new SideChannel("connections", { send: ports.send, log: ports.log, deliver });
  }

  /** Call it after each turn of the core. */
  noteTurn(): void {
    this.#step({ kind: "turn" });
  }

  /** Ends all work. The rule stays for the next agent, unless the node leaves. */
  async close(isLeaving: boolean): Promise<void> {
    this.#isClosed = true;
    // If the removal fails, the rule expires.
    if (isLeaving) await this.#load(null);
  }

  #step(event: ConnectionsEvent): void {
    const [agent, before] = [this.#ports.state(), this.#state];
    if (agent === undefined || this.#isClosed) return;
    this.channel.follow(agent.channel?.ends);
    // If the step throws, its event is lost, and so this part starts afresh.
    this.#state = NO_CONNECTIONS;
    const { state, effects } = stepConnections(before, event, {
      ...KERNEL,
      agent,
      now: this.#clock.now(),
    });
    this.#state = state;
    this.#clock.wakeAt(connectionsDeadline(state));
    for (const effect of effects) void this.#perform(effect).then((end) => end && this.#step(end));
  }

  async #perform(effect: ConnectionsEffect): Promise<ConnectionsEvent | null> {
    const failed = (work: Work) => (error: unknown) => this.#complain(work, messageOf(error));
    switch (effect.kind) {
      case "readListeners": {
        const listeners = await this.#readListeners(effect.orders).catch(failed("hold"));
        return { kind: "listenersRead", listeners: listeners ?? new Map() };
      }
      case "loadHold": {
        const load = async () => this.#load(effect.rule && renderHold(effect.rule));
        this.#complain("hold", await load().catch(messageOf));
        return { kind: "holdLoaded" };
      }
      case "list":
        return { kind: "listed", found: await this.#list(effect).catch(failed("list")) };
      case "tellPeer":
        return this.channel.send(effect.text) ? null : { kind: "notSent", text: effect.text };
      case "reset": {
        const problem = await tickle(effect.keys).catch(messageOf);
        this.#complain("reset", problem);
        if (problem === null && !effect.isRepeat) {
          this.#ports.log({
            level: "info",
            event: "connectionsReset",
            // Whether a client has got its packet is not known.
            fields: { count: effect.keys.length, outcome: "sent" },
          });
        }
        return { kind: "resetDone" };
      }
    }
  }

  /** A problem is logged once. */
  #complain(work: Work, problem: string | null): null {
    if (problem === null || problem === this.#problems.get(work)) return null;
    this.#problems.set(work, problem);
    this.#ports.log({ level: "warning", event: "connectionsUnkept", fields: { work, problem } });
    return null;
  }

  async #readListeners(orders: readonly OperationRequest[]) {
    const listeners = new Map<string, readonly ServedListener[]>();
    for (const order of orders) {
      const agent = await this.#ports.findResourceAgent(renderResourceAgentName(order.agent));
      if (agent?.describeServed === undefined) continue;
      const signal = AbortSignal.timeout(FILES_MAX_MS);
      const context = queryContext(order, this.#ports, signal);
      const served = await untilAborted(agent.describeServed(context), signal);
      if (served !== null) listeners.set(order.resource, served.listeners);
    }
    return listeners;
  }

  async #load(rules: Ruleset | null): Promise<string | null> {
    if (rules === null && !this.#hasRule) return null;
    this.#hasRule = rules !== null;
    return loadHold(rules);
  }

  async #list({ own, known, isSettled }: ConnectionsEffect & { readonly kind: "list" }) {
    const { opened, open, closed } = countConnections();
    const counts = { opened, open, atMs: this.#clock.now() };
    if (isSettled && this.#counts !== null && !isWorthListing(this.#counts, counts)) return null;
    this.#counts = counts;
    if (open === 0) return new Set<string>();
    return listConnections(own, known, closed > Math.max(CLOSED_ROWS_MAX, open));
  }
}
