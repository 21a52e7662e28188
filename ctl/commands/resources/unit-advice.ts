/** How a server that runs as a plain unit, such as `systemd:haproxy`, gets its built-in agent. */
import type { ClusterStatus, ResourceStatus } from "../../../agent/core/model/index.ts";
import { findServer, findServerVariant } from "../../../base/index.ts";

/** The resources that run a known server through another class than `ocf`. */
export function listUnitServers({ resources }: Pick<ClusterStatus, "resources">) {
  return resources.filter(
    ({ agent, isOrphan }) => !isOrphan && !agent.startsWith("ocf:") && findServerVariant(agent),
  );
}

/** The lines of a refusal. `what`: the feature that needs the built-in agent. */
export function adviseAgent({ id, agent }: ResourceStatus, what: string): readonly string[] {
  const server = findServerVariant(agent);
  if (server === null) return [];
  const { provider, type, config } = server;
  const start = `${id} is ${agent}, and ${what} need the agent ocf:${provider}:${type}.`;
  const edit = `s/class="[a-z]*" type="[^"]*"/class="ocf" provider="${provider}" type="${type}"/`;
  // An instance or another build has files of its own, which only the operator knows.
  const parameters = findServer(agent) === null ? ` ${config[0]}=FILE` : "";
  const commands = [
    "lbctl property set maintenance-mode=true",
    `lbctl cib export | sed '/<primitive id="${id}"/${edit}' | lbctl cib import -`,
    `lbctl resource update ${id}${parameters} meta server-unit=true`,
    `lbctl resource refresh ${id} --wait`,
    "lbctl property set maintenance-mode=false",
  ];
  return [
    `${start} To change to it while the server keeps running:`,
    ...commands.map((line) => `  ${line}`),
  ];
}
