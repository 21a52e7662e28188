/**
 * Agents that are not built in, by standard: OCF executables, systemd units, init scripts and fence
 * agents of this host.
 */

import { existsSync } from "node:fs";
import { mayBeServerUnit } from "../../base/index.ts";
import type { ResourceAgent, ResourceAgentMetadata } from "../contract.ts";
import { findFenceAgent } from "./fence/describe-agent.ts";
import { deviceAgent } from "./fence/device-agent.ts";
import {
  type ExternalResourceAgent,
  OCF_ROOT_DEFAULT,
  type ResourceAgentFolders,
  type RunResourceAgentCommand,
  unavailable,
} from "./load-result.ts";
import { INIT_FOLDER_DEFAULT, isScriptName, loadLsbScript } from "./lsb-script.ts";
import { loadOcfAgent } from "./ocf-agent.ts";
import { isUnitName, SYSTEMD_RUNS, showUnit, systemdAgent } from "./systemd-unit.ts";
import { unitServerAgent } from "./unit-server/index.ts";

export { type FenceRequest, fenceNode } from "./fence/device-agent.ts";
export { listExternalResourceAgents } from "./list-agents.ts";
export type {
  ResourceAgentFolders,
  RunResourceAgentCommand,
} from "./load-result.ts";

/**
 * Loads the agent of a name such as `ocf:heartbeat:Filesystem`, `systemd:haproxy`, `lsb:haproxy` or
 * `service:haproxy` (a systemd unit where systemd runs and has one, else an init script). An OCF
 * agent is asked for its metadata; never rejects. Names that could lead out of the folders are
 * refused.
 */
export async function loadExternalResourceAgent(
  name: string,
  run: RunResourceAgentCommand,
  folders: ResourceAgentFolders = {},
): Promise<ExternalResourceAgent> {
  const { ocfRoot = OCF_ROOT_DEFAULT, initFolder = INIT_FOLDER_DEFAULT } = folders;
  const [standard = "", ...parts] = name.split(":");
  const rest = parts.join(":");
  if (standard === "systemd") {
    const template = /^(.+@)(?:\.|$)/.exec(rest)?.[1];
    if (template !== undefined) {
      return unavailable(`a template, expected an instance such as ${template}1`);
    }
    if (isUnitName(rest))
      return { kind: "loaded", agent: findUnitServerAgent(name) ?? systemdAgent(rest) };
  }
  if (standard === "lsb" && isScriptName(rest)) {
    return loadLsbScript(rest, { folder: initFolder, standard });
  }
  if (standard === "service" && isUnitName(rest)) return loadService(rest, run, initFolder);
  if (standard === "stonith") {
    const agent = await findFenceAgent(rest, run, folders.fenceFolder);
    return typeof agent === "string"
      ? unavailable(agent)
      : { kind: "loaded", agent: deviceAgent(agent) };
  }
  const [provider = "", type = ""] = parts;
  const isPlain = [provider, type].every((part) => /^[A-Za-z0-9_][A-Za-z0-9_.-]*$/.test(part));
  if (standard === "ocf" && isPlain && parts.length === 2) {
    return loadOcfAgent({ provider, type, root: ocfRoot }, run);
  }
  const expected = "expected ocf:PROVIDER:TYPE, systemd:UNIT, lsb:SCRIPT or service:NAME";
  return unavailable(`not supported, ${expected}`);
}

/** The agent of a name such as `systemd:worker`, if that unit may be a server. */
export function findUnitServerAgent(name: string): ResourceAgent | null {
  const [standard = "", type = ""] = name.split(/:(.*)/);
  return isUnitName(type) && mayBeServerUnit({ standard, type }) ? unitServerAgent(type) : null;
}

/** The metadata of any agent, fence agents included, or a one-line reason why there is none. */
export async function describeExternalResourceAgent(
  name: string,
  run: RunResourceAgentCommand,
  folders: ResourceAgentFolders = {},
): Promise<ResourceAgentMetadata | string> {
  const loaded = await loadExternalResourceAgent(name, run, folders);
  if (loaded.kind === "unavailable") return loaded.reason;
  const { metadata } = loaded.agent;
  if (metadata.standard !== "systemd") return metadata;
  const state = await showUnit({ run }, unitOf(metadata.type));
  if (state.kind === "unknown") return state.reason;
  return state.load === "loaded" ? metadata : `${state.load}, expected loaded`;
}

async function loadService(
  name: string,
  run: RunResourceAgentCommand,
  initFolder: string,
): Promise<ExternalResourceAgent> {
  if (existsSync(SYSTEMD_RUNS)) {
    const state = await showUnit({ run }, unitOf(name));
    if (state.kind === "unit" && state.load === "loaded") {
      return { kind: "loaded", agent: systemdAgent(name, "service") };
    }
  }
  return isScriptName(name)
    ? loadLsbScript(name, { folder: initFolder, standard: "service" })
    : unavailable("no systemd unit of this name");
}

function unitOf(name: string): string {
  return name.includes(".") ? name : `${name}.service`;
}
