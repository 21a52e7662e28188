/** `crm_node`, `corosync-quorumtool` and `ccs`: the tools that tell of nodes. */

import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { type ClusterStatus, RELEASE } from "../../agent/core/model/index.ts";
import type { XmlTree } from "../cib-xml/index.ts";
import { readTextFile, refusedIn } from "../commands/asking/read-text-file.ts";
import { failed } from "../ctl-error.ts";
import { hasCluster, parseConfigText, requireLocalNode } from "../host/cluster-texts.ts";
import { renderQuorum } from "../render/status/render-quorum.ts";
import type { Session } from "../session.ts";
import {
  badUsage,
  COMMON_OPTIONS,
  type Given,
  nodeOfAgent,
  notFound,
  outputOf,
  readStatus,
  renderUtcTime,
  type Tool,
} from "./tool.ts";

// `crm_node` and `crmadmin`: the nodes and their designated controller.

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

// The tools of corosync: votes, members and links.

const NOT_QUORATE = 2;
const VOTES = "two nodes have two votes: 'lbctl quorum config'";

export const QUORUMTOOL: Tool = {
  name: "corosync-quorumtool",
  summary: "shows votes and members; exits with 2 without quorum",
  helpFlags: "-h",
  options: [
    { flags: "-s", means: "votes and members" },
    { flags: "-l", means: "only the members" },
    { flags: "-p", means: "machine-readable, with a column for the witness" },
    { flags: "-i", means: "addresses instead of names" },
    { flags: "-H", means: "node ids in hexadecimal" },
    { flags: "-a", means: "accepted: each node has one name" },
    { flags: "-o <order>", means: "accepted: members are in the order of their ids" },
    { flags: "-m", instead: "use 'watch lbctl quorum'" },
    { flags: "-e <votes>", instead: VOTES },
    { flags: "-v <votes>", instead: VOTES },
    { flags: "-n <id>", instead: VOTES },
    { flags: "-f", instead: "use 'lbctl quorum device remove'" },
    { flags: "-V", means: "show the release" },
  ],
  run: showQuorum,
};

async function showQuorum(session: Session, given: Given): Promise<number> {
  if (given.has("V")) {
    session.terminal.out(`Answered by lb-cluster ${RELEASE}`);
    return 0;
  }
  const status = await readStatus(session);
  const form = { isHex: given.has("H"), byAddress: given.has("i"), withDevice: given.has("p") };
  session.terminal.out(renderQuorum(status, { ...form, onlyMembers: given.has("l") }));
  return given.has("l") || status.quorum.isQuorate ? 0 : NOT_QUORATE;
}

const FILES = "restart the agents one after the other: 'systemctl restart lb-agent'";

export const CFGTOOL: Tool = {
  name: "corosync-cfgtool",
  summary: "shows the links between the nodes",
  helpFlags: "-h",
  options: [
    { flags: "-s", means: "the state of each link" },
    { flags: "-b", means: "with -s: brief output" },
    { flags: "-i <link>", means: "only the link with this number or local address, with -s" },
    { flags: "-n", means: "the links to the other node" },
    { flags: "-a <id>", means: "the addresses of a node" },
    { flags: "-R", instead: FILES },
    { flags: "-L", instead: "the agent reopens its log automatically" },
    { flags: "-k <id>", instead: "use 'lbctl stonith fence NODE'" },
    { flags: "-H", instead: "use 'lbctl cluster stop'" },
    { flags: "--force", instead: "use 'lbctl cluster stop'" },
  ],
  run: showLinks,
};

async function showLinks(session: Session, given: Given): Promise<undefined> {
  const status = await readStatus(session);
  const id = given.text("a");
  if (id !== undefined) {
    const node = status.nodes.find((each) => String(each.id) === id);
    if (node === undefined) throw notFound(`there is no node with id ${id}`);
    session.terminal.out(node.addresses.join(" "));
    return;
  }
  if (!given.has("s") && !given.has("n")) throw badUsage("no command given; use -s, -n or -a");
  const local = status.nodes.find(({ name }) => name === status.localNode);
  const title = `Local node ID ${local?.id ?? 0}, transport ${status.transport}`;
  const lines = given.has("n") ? linksToPeer(status) : linkStates(status, given);
  session.terminal.out([title, ...lines].join("\n"));
}

function linkStates(status: ClusterStatus, given: Given): readonly string[] {
  const only = given.text("i");
  return status.links
    .filter(
      ({ link, localAddress }) =>
        only === undefined || only === String(link) || only === localAddress,
    )
    .flatMap(({ link, localAddress, isUp }) => {
      const states = status.nodes.map(({ id, name }) => {
        const state = name === status.localNode ? "localhost" : isUp ? "connected" : "disconnected";
        return { id, state };
      });
      const inShort = states.map(({ state }) => (state === "localhost" ? "n" : isUp ? "3" : "1"));
      return [
        `LINK ID ${link} udp`,
        `\taddr\t= ${localAddress}`,
        ...(given.has("b")
          ? [`\tstatus\t= ${inShort.join("")}`]
          : [
              "\tstatus:",
              ...states.map(({ id, state }) => `\t\tnodeid:${String(id).padStart(11)}:\t${state}`),
            ]),
      ];
    });
}

function linksToPeer({ nodes, localNode, links }: ClusterStatus): readonly string[] {
  const peer = nodes.find(({ name }) => name !== localNode);
  if (peer === undefined) return [];
  const isReachable = links.some(({ isUp }) => isUp);
  return [
    `nodeid: ${peer.id} ${isReachable ? "reachable" : "unreachable"}`,
    ...links.map(
      ({ link, localAddress, peerAddress, isUp }) =>
        `   LINK: ${link} udp (${localAddress}->${peerAddress}) enabled ` +
        `${isUp ? "" : "dis"}connected`,
    ),
  ];
}

// `ccs`: writes the cluster.conf of cman, from which the first start makes the cluster.

const CLUSTER_CONF = "/etc/cluster/cluster.conf";
const CMAN_SETTINGS = "/etc/sysconfig/cman";
const FOR_PACEMAKER = "accepted: fencing needs no redirection";

export const CCS: Tool = {
  name: "ccs",
  summary: "writes cman's cluster.conf",
  helpFlags: "--help",
  options: [
    { flags: "-f, --file <file>", means: `the file; by default ${CLUSTER_CONF}` },
    { flags: "--createcluster <name>", means: "begin the file" },
    { flags: "-i, --ignore", means: "with --createcluster: replace the file" },
    { flags: "--addnode <node>", means: "add one of the two nodes" },
    { flags: "--setcman <options...>", means: "set NAME=VALUE, such as two_node=1" },
    { flags: "--addfencedev <words...>", means: `${FOR_PACEMAKER}; only with agent=fence_pcmk` },
    { flags: "--addmethod <words...>", means: FOR_PACEMAKER },
    { flags: "--addfenceinst <words...>", means: FOR_PACEMAKER },
    { flags: "--prepare", means: "make the cluster from the file, as 'service cman start' does" },
    { flags: "-h, --host <host>", instead: "run ccs on each host, with -f" },
  ],
  run: async (session, given) => {
    const file = given.text("file") ?? CLUSTER_CONF;
    if (given.has("prepare")) return prepare(session, file);
    if (["createcluster", "addnode", "setcman"].some((name) => given.has(name))) {
      return editFile(session, file, given);
    }
    if (given.has("addfencedev") && !given.args.includes("agent=fence_pcmk")) {
      throw badUsage("--addfencedev: create fence devices with 'pcs stonith create'");
    }
    if (["addfencedev", "addmethod", "addfenceinst"].some((name) => given.has(name))) return;
    throw badUsage("no command given; see ccs --help");
  },
};

async function editFile(session: Session, file: string, given: Given): Promise<undefined> {
  const { parseXml, renderXml, xml } = await import("../cib-xml/index.ts");
  if (hasCluster(session.paths.etc)) {
    throw failed(
      `this host is in a cluster, and ${file} is no longer read; see 'pcs cluster config'`,
    );
  }
  const name = given.text("createcluster");
  let root = xml("cluster", { name, config_version: 1 });
  if (name === undefined) {
    const parsed = parseXml(readTextFile(file));
    if (parsed.kind === "refused") throw refusedIn(file, parsed.problems);
    if (parsed.comments > 0) throw failed(`${file}: its comments would be lost; edit it by hand`);
    root = parsed.root;
  } else if (existsSync(file) && !given.has("ignore"))
    throw failed(`${file} exists; -i replaces it`);
  const childNamed = (child: string): XmlTree =>
    root.children.find((each) => each.name === child) ?? xml(child, {});
  const nodes = [...childNamed("clusternodes").children];
  const node = given.text("addnode");
  if (node !== undefined) {
    if (nodes.some(({ attributes }) => attributes["name"] === node)) {
      throw failed(`node ${node} is already in ${file}`);
    }
    if (nodes.length >= 2) throw failed(`node ${node}: a cluster has exactly two nodes`);
    nodes.push(xml("clusternode", { name: node, nodeid: nodes.length + 1 }));
  }
  const old = childNamed("cman");
  // The file is read only once, so it is too late to switch to unicast when multicast has failed.
  const settings = given.has("setcman") ? readPairs(given) : old.attributes;
  const cman = { ...old, attributes: { transport: "udpu", ...settings } };
  const others = root.children.filter((each) => !["clusternodes", "cman"].includes(each.name));
  const written = renderXml({
    ...root,
    children: [xml("clusternodes", {}, nodes), cman, ...others],
  });
  if (written.kind === "refused") throw refusedIn(file, written.problems);
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, written.text);
  const [first, second] = nodes.map(({ attributes }) => String(attributes["name"]));
  if (node !== undefined && first !== undefined && second !== undefined) {
    session.terminal.out(renderKeyStep(first, second).join("\n"));
  }
}

function readPairs({ options }: Given): XmlTree["attributes"] {
  const words = options.flatMap(([name, value]) => (name === "setcman" ? [value] : []));
  return Object.fromEntries(
    words.map((word) => {
      const [, name, value] = /^([a-z_]+)=(.*)$/.exec(word) ?? [];
      if (name === undefined) throw badUsage(`--setcman ${word}: must be NAME=VALUE`);
      return [name, value];
    }),
  );
}

/** Only the first node makes a key: with one each, the hosts would be two clusters. */
async function prepare(session: Session, file: string): Promise<undefined> {
  if (hasCluster(session.paths.etc)) return;
  const hasSettings =
    existsSync(CMAN_SETTINGS) && /^\w+=/m.test(readFileSync(CMAN_SETTINGS, "utf8"));
  const words = ["cluster", "import", file, ...(hasSettings ? [CMAN_SETTINGS] : [])];
  const plan = await outputOf([...words, "--dry-run", "--output-format=json"], session);
  const config = await parseConfigText(JSON.parse(plan).clusterFile);
  const { name } = requireLocalNode(config);
  const [first = "", second = ""] = config.nodes.map((each) => each.name);
  if (name !== first) throw failed(...renderKeyStep(first, second));
  await outputOf(words, session);
  session.terminal.out(renderKeyStep(first, second).join("\n"));
}

function renderKeyStep(first: string, second: string): readonly string[] {
  return [
    `One step is new: ${second} needs the key that "service cman start" makes on ${first}.`,
    `Run this on ${second}, before "service cman start" there:`,
    `  ssh ${first} pcs cluster token | pcs cluster join -`,
  ];
}
