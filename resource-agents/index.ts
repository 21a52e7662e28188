/**
 * The resource agents: built-in ones by name, any other OCF agent or systemd unit by loading it.
 */

import { runCommand } from "../linux/child-process.ts";
import { APACHE_AGENT } from "./apache/index.ts";
import type { ResourceAgent } from "./contract.ts";
import { HEARTBEAT_DUMMY_AGENT, PACEMAKER_DUMMY_AGENT } from "./dummy/index.ts";
import {
  findUnitServerAgent,
  type ResourceAgentFolders,
  type RunResourceAgentCommand,
} from "./external/index.ts";
import { HAPROXY_AGENT } from "./haproxy/index.ts";
import { HEALTH_CPU_AGENT } from "./healthcpu/index.ts";
import { API_ADDRESS } from "./ipaddr2/api-address.ts";
import { IPADDR2_AGENT } from "./ipaddr2/index.ts";
import { type KnownResourceAgents, openKnownResourceAgents } from "./known-agents.ts";
import { MAILTO_AGENT } from "./mailto/index.ts";
import { NGINX_AGENT } from "./nginx/index.ts";
import { NOTIFY_AGENT } from "./notify/index.ts";
import { PING_AGENT } from "./ping/index.ts";
import { ROUTE_AGENT } from "./route/index.ts";
import { SYS_INFO_AGENT } from "./sysinfo/index.ts";
import { TRACK_AGENT } from "./track/index.ts";

export {
  type FenceRequest,
  fenceNode,
  loadExternalResourceAgent,
  type ResourceAgentFolders,
} from "./external/index.ts";
export {
  kernelForms,
  parseKernelPlace,
  readConnectionTable,
} from "./ipaddr2/connections.ts";
export { takeRoutineRequest } from "./ipaddr2/routine-requests.ts";
export {
  isResourceAgentStandard,
  type KnownResourceAgents,
  metadataName,
  nearestName,
  nearestResourceAgent,
  type ResourceAgentSummary,
} from "./known-agents.ts";
export { renderMetadataXml } from "./metadata-xml.ts";
export { asProviderPath } from "./provider-path.ts";

const AGENTS: readonly ResourceAgent[] = [
  IPADDR2_AGENT,
  APACHE_AGENT,
  NGINX_AGENT,
  HAPROXY_AGENT,
  HEARTBEAT_DUMMY_AGENT,
  PACEMAKER_DUMMY_AGENT,
  PING_AGENT,
  SYS_INFO_AGENT,
  HEALTH_CPU_AGENT,
  MAILTO_AGENT,
  TRACK_AGENT,
  NOTIFY_AGENT,
  ROUTE_AGENT,
  API_ADDRESS,
];

/** The built-in agent of a full name such as `ocf:heartbeat:IPaddr2`, or null. Case matters. */
export function findBuiltInResourceAgent(standardProviderType: string): ResourceAgent | null {
  return AGENTS.find((agent) => resourceAgentName(agent) === standardProviderType) ?? null;
}

/** The agent of a full name whose resources may be servers with known files, or null. */
export function findServerAgent(name: string): ResourceAgent | null {
  return findBuiltInResourceAgent(name) ?? findUnitServerAgent(name);
}

/** All built-in agents, in a fixed order. */
export function listBuiltInResourceAgents(): readonly ResourceAgent[] {
  return AGENTS;
}

/**
 * All agents of this release and of this host, of every standard. `run` runs the executables that
 * are asked for their metadata.
 */
export function knownResourceAgents(
  folders: ResourceAgentFolders = {},
  run: RunResourceAgentCommand = runCommand,
): KnownResourceAgents {
  return openKnownResourceAgents({ builtIn: AGENTS, run, folders });
}

/** The full name of an agent, such as `ocf:heartbeat:IPaddr2`. */
export function resourceAgentName({ metadata }: ResourceAgent): string {
  return `${metadata.standard}:${metadata.provider}:${metadata.type}`;
}
