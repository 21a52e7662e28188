import { join } from "node:path";
import type { AddressTable } from "../../resource-agents/contract.ts";
import { runCommand } from "../../resource-agents/index.ts";
import type { AgentStart } from "../core/agent/index.ts";
import type { ResourceAgentCatalogue } from "../shell/api/index.ts";
import type { EventLog } from "../shell/log/index.ts";
import { type OpenRequests, openAttributeWriter } from "../shell/requests/index.ts";

/** The parts of a node that operations are given. */
export interface OperationSurroundings {
  readonly settings: {
    readonly start: AgentStart;
    readonly log: EventLog;
    readonly runFolder: string;
    readonly programFolder: string;
  };
  readonly addresses: AddressTable;
  readonly agents: ResourceAgentCatalogue;
  readonly requests: OpenRequests;
  /** Hardware addresses of the other node; empty until it has reported them. */
  readonly peerMacs: () => readonly string[];
}

/** The parts of this host that an agent may use, and the way to find agents. */
export function operationPorts(given: OperationSurroundings) {
  const { settings, addresses, agents, requests, peerMacs } = given;
  const { config, localNode } = settings.start;
  return {
    addresses,
    runCommand,
    findResourceAgent: async (name: string) => {
      const agent = await agents.find(name);
      return typeof agent === "string" ? null : agent;
    },
    log: settings.log.write,
    runFolder: settings.runFolder,
    node: localNode,
    peer: config.nodes.find(({ name }) => name !== localNode)?.name ?? "",
    toolsFolder: join(settings.programFolder, "attribute-tools"),
    writeAttributes: openAttributeWriter(requests.handle, localNode),
    peerMacs,
  };
}
