/** Connects the comparison of the servers' files with the core, the agents and the peer. */

import { existsSync } from "node:fs";
import { hostname } from "node:os";
import { join } from "node:path";
import type { SiteReport } from "../../base/index.ts";
import type { ResourceAgent } from "../../resource-agents/contract.ts";
import { describeSite, listSharedMounts, type ScanInput, SiteComparer } from "../../site/index.ts";
import {
  type AgentState,
  holdsAddress,
  isWorkUnderWay,
  listComparedServers,
  listResourceProbes,
} from "../core/agent/index.ts";
import { OPEN_DEPLOYMENT, REVISIONS_FOLDER } from "../core/deployment/index.ts";
import {
  listClusterMounts,
  type MessagePacket,
  readProperty,
  renderResourceAgentName,
  splitDriftEntries,
  withoutNumber,
} from "../core/model/index.ts";
import { type ActionPorts, queryContext } from "../shell/executor/index.ts";
import { SideChannel } from "./side-channel.ts";

const DESCRIBING_MAX_MS = 30_000;

interface KeeperPorts extends ActionPorts {
  readonly findResourceAgent: (name: string) => Promise<ResourceAgent | null>;
  readonly stateFolder: string;
  readonly programFolder: string;
  readonly state: () => AgentState;
  readonly send: (packet: MessagePacket) => void;
  readonly onCompared: (reports: readonly SiteReport[]) => void;
}

export class SiteKeeper {
  readonly channel: SideChannel;
  readonly #ports: KeeperPorts;
  readonly #comparer: SiteComparer;
  #seen: Pick<AgentState, "inspections" | "cib"> | null = null;
  /** Changes with the servers, the active host, and the differences that inspections have found. */
  #news = "";

  constructor(ports: KeeperPorts) {
    const { state, stateFolder, programFolder, send, onCompared } = ports;
    // A job that outlived the agent could write to a state folder that is being removed.
    const ended = new AbortController();
    const { signal } = ended;
    process.once("exit", () => ended.abort());
    this.#ports = ports;
    const deliver = (text: string): void => this.#comparer.take(text);
    this.channel = new SideChannel("sites", { send, log: ports.log, deliver });
    const isDeploying = () => existsSync(join(stateFolder, REVISIONS_FOLDER, OPEN_DEPLOYMENT));
    this.#comparer = new SiteComparer({
      ...{ stateFolder, onCompared },
      program: [process.execPath, join(programFolder, "lb-site.cjs")],
      run: (command, args, options) => ports.runCommand(command, args, { ...options, signal }),
      describe: (resource) => this.#describe(resource),
      listServers: () => listComparedServers(state()),
      isDeploying,
      isBusy: () => isWorkUnderWay(state()) || isDeploying(),
      send: (text) => this.channel.send(text),
      onDropped: (problem) => this.channel.reportDropped(problem),
      listServing: () => listServing(state()),
      wallMs: () => Date.now(),
    });
  }

  /** Call it after each turn of the core. Inspections set the pace, so it needs no timer. */
  noteTurn(): void {
    const state = this.#ports.state();
    const { inspections, cib } = state;
    if (this.channel.follow(state.channel?.ends)) this.#comparer.noteNewRing();
    // A change of the configuration is followed by an inspection, once the cluster is stable.
    if (inspections !== this.#seen?.inspections) {
      const servers = [...listComparedServers(state), ...listServing(state)];
      const news = [...servers, ...inspections.differsSince.keys()].join();
      if (news !== this.#news || cib !== this.#seen?.cib) this.#comparer.noteChange();
      else if (inspections.here !== this.#seen.inspections.here) this.#comparer.compareIfDue();
      [this.#seen, this.#news] = [{ inspections, cib }, news];
    }
    this.#comparer.noteTurn();
  }

  compareNow(): Promise<void> {
    return this.#comparer.compareNow();
  }

  restartsInPlace(resource: string): Promise<boolean> {
    return this.#comparer.restartsInPlace(withoutNumber(resource));
  }

  async #describe(resource: string): Promise<ScanInput | null> {
    const state = this.#ports.state();
    const orders = listResourceProbes(state, Date.now());
    const order = orders.find((one) => one.resource === resource);
    if (order === undefined) return null;
    const agent = await this.#ports.findResourceAgent(renderResourceAgentName(order.agent));
    if (agent === null) return null;
    const context = queryContext(order, this.#ports, AbortSignal.timeout(DESCRIBING_MAX_MS));
    const source = await describeSite(agent, context, {
      ignored: splitDriftEntries(readProperty(state.cib.properties, "drift-ignore")),
      clusterMounts: listClusterMounts(orders),
    });
    const { local, peer } = state.identity;
    const nodes = [local, peer].flatMap(({ name, addresses }) => [name, ...addresses]);
    const hostNames = [...nodes, hostname(), ...hostname().split(".", 1)];
    return source && { source, hostNames, mounts: listSharedMounts() };
  }
}

function listServing(state: AgentState) {
  return (["here", "there"] as const).filter((side) => holdsAddress(state, side === "here"));
}
