/** The tools of corosync: votes, members and links. */
import { type ClusterStatus, RELEASE } from "../../agent/core/model/index.ts";
import { renderQuorum } from "../render/status/render-quorum.ts";
import type { Session } from "../session.ts";
import { badUsage, type Given, notFound, readStatus, type Tool } from "./tool.ts";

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

const FILES = "restart the agents one after the other: 'lbctl cluster stop' and 'start'";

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
