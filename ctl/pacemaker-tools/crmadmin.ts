import type { Session } from "../session.ts";
import {
  badUsage,
  COMMON_OPTIONS,
  type Given,
  notFound,
  renderUtcTime,
  type Tool,
} from "./tool.ts";

/** `crmadmin`: the designated controller, and the list of nodes. */
export const CRMADMIN: Tool = {
  name: "crmadmin",
  summary: "shows which node schedules, and the nodes",
  options: [
    { flags: "-D, --dc_lookup", means: "the designated controller" },
    { flags: "-N, --nodes [type]", means: "all nodes; of type all or cluster" },
    { flags: "-S, --status <node>", means: "the state of the controller on a node" },
    { flags: "-P, --pacemakerd", means: "whether the agent of this host runs" },
    { flags: "-B, --bash-export", means: "the nodes, as shell commands" },
    { flags: "-q, --quiet", means: "only the name or the state" },
    { flags: "-t, --timeout <time>", means: "accepted" },
    { flags: "-i, --ipc-name <name>", means: "accepted" },
    { flags: "--output-as <format>", instead: "text only; 'crm_mon --output-as=xml' has it all" },
    ...COMMON_OPTIONS,
  ],
  run: showController,
};

async function showController({ terminal, withAgent }: Session, given: Given): Promise<undefined> {
  const { nodes, dc, pending, nowWallMs } = await withAgent((agent) => agent.getStatus());
  const say = (long: string, short: string): void =>
    terminal.out(given.has("quiet") ? short : long);
  const asked = given.text("status");
  if (given.has("dc_lookup")) {
    if (dc === "") throw notFound("no designated controller: the nodes have not agreed on one yet");
    say(`Designated Controller is: ${dc}`, dc);
  } else if (given.has("nodes")) {
    for (const { name, id } of nodes) {
      if (given.has("bash-export")) terminal.out(`export ${name}=${id}`);
      else say(`cluster node: ${name} (${id})`, name);
    }
  } else if (asked !== undefined) {
    const node = nodes.find(({ name }) => name === asked);
    if (node === undefined) throw notFound(`${asked}: is not a node of this cluster`);
    if (!node.isOnline) throw notFound(`${asked}: is offline`);
    const atWork = pending.length > 0 ? "S_TRANSITION_ENGINE" : "S_IDLE";
    const state = asked === dc ? atWork : "S_NOT_DC";
    say(`Controller on ${asked} in state ${state}: ok`, state);
  } else if (given.has("pacemakerd")) {
    const at = renderUtcTime(nowWallMs);
    say(`Status of pacemakerd: 'Pacemaker is running' (last updated ${at})`, "running");
  } else throw badUsage("no command given; use --dc_lookup, --nodes, --status or --pacemakerd");
}
