/** How a server that runs as a plain unit, such as `systemd:haproxy`, gets its built-in agent. */
import type { ClusterStatus, ResourceStatus } from "../../../agent/core/model/index.ts";
import { assert, findBuiltInServer, identifyServer, overridePath } from "../../../base/index.ts";
import { refused } from "../../ctl-error.ts";
import type { Terminal } from "../../session.ts";

/** The resources that run a known server through another class than `ocf`. */
export function listUnitServers({ resources }: Pick<ClusterStatus, "resources">) {
  return resources.filter(
    (one) =>
      !one.isOrphan && !one.agent.startsWith("ocf:") && identifyServer(one)?.kind === "builtIn",
  );
}

/** Prints the commands, and returns the refusal. `what`: the feature that needs the agent. */
export function refuseUnit({ err }: Terminal, { id, agent }: ResourceStatus, what: string) {
  const server = identifyServer({ agent });
  assert(server?.kind === "builtIn", `agent ${agent}: not a server`);
  const { provider, type, config } = server.traits;
  const problem = `${id} is ${agent}, and ${what} need the agent ocf:${provider}:${type}`;
  const edit = `s/class="[a-z]*" type="[^"]*"/class="ocf" provider="${provider}" type="${type}"/`;
  // An instance or another build has files of its own, which only the operator knows.
  const parameters = findBuiltInServer(agent) === null ? ` ${config[0]}=FILE` : "";
  // The agent for units removes its drop-in only when it stops the unit.
  const unit = `${agent.replace(/^\w+:|\.service$/g, "")}.service`;
  const commands = [
    "lbctl property set maintenance-mode=true",
    `rm -f ${overridePath(unit)} && systemctl daemon-reload  # on each host that runs it`,
    `lbctl cib export | sed '/<primitive id="${id}"/${edit}' | lbctl cib import -`,
    `lbctl resource update ${id}${parameters} meta server-unit=true`,
    `lbctl resource refresh ${id} --wait`,
    "lbctl property set maintenance-mode=false",
  ];
  err(`To change the agent of ${id} while the server keeps running:`);
  for (const line of commands) err(`  ${line}`);
  return refused(problem);
}
