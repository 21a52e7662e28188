import type { Session } from "../session.ts";
import { badUsage, COMMON_OPTIONS, type Given, nodeOfAgent, notFound, type Tool } from "./tool.ts";

/** `crm_node`: names and numbers of the nodes. */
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
