/** `crm_node` and `crmadmin`: the nodes and their designated controller. */
import type { Session } from "../session.ts";
import {
  badUsage,
  COMMON_OPTIONS,
  type Given,
  nodeOfAgent,
  notFound,
  renderUtcTime,
  type Tool,
} from "./tool.ts";

export const CRM_NODE: Tool = {
  name: "crm_node",
  summary: "shows names and ids of the nodes",
  options: [
    { flags: "-n, --name", means: "the name of this node" },
    { flags: "-i, --cluster-id", means: "the id of this node" },
    { flags: "-l, --list", means: "all nodes" },
    { flags: "-p, --partition", means: "the nodes in this node's partition" },
    { flags: "-q, --quorum", means: "1 with quorum, 0 without" },
    { flags: "-N, --name-for-id <id>", means: "the name of the node with this id" },
    { flags: "-R, --remove <name>", instead: "a cluster has two nodes; both stay" },
    { flags: "-f, --force", means: "accepted" },
    { flags: "-Q, --quiet", means: "accepted" },
    ...COMMON_OPTIONS,
  ],
  run: showNode,
};

async function showNode({ terminal, withAgent }: Session, given: Given): Promise<undefined> {
  // Resource agents get the answer from the environment, which works even while the cluster starts.
  const named = nodeOfAgent();
  if (given.has("name") && named !== "") {
    terminal.out(named);
    return;
  }
  const { nodes, localNode, quorum } = await withAgent((agent) => agent.getStatus());
  const members = nodes.filter(({ isOnline }) => isOnline);
  const id = given.text("name-for-id");
  if (given.has("name")) terminal.out(localNode);
  else if (given.has("cluster-id")) {
    terminal.out(String(nodes.find(({ name }) => name === localNode)?.id ?? ""));
  } else if (given.has("list")) {
    for (const node of nodes) {
      terminal.out(`${node.id} ${node.name} ${node.isOnline ? "member" : "lost"}`);
    }
  } else if (given.has("partition")) terminal.out(members.map(({ name }) => name).join(" "));
  else if (given.has("quorum")) terminal.out(quorum.isQuorate ? "1" : "0");
  else if (id !== undefined) {
    const found = nodes.find((node) => String(node.id) === id);
    if (found === undefined) throw notFound(`there is no node with id ${id}`);
    terminal.out(found.name);
  } else throw badUsage("no command given; use --name, --list, --partition or --quorum");
}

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
