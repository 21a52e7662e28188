import { type ClusterStatus, RELEASE } from "../../agent/core/model/index.ts";
import { renderQuorum } from "../render/status/render-quorum.ts";
import type { Session } from "../session.ts";
import { type Given, readStatus, type Tool } from "./tool.ts";

const NOT_QUORATE = 2;
const MEMBERS = "Membership information";
const TITLES = /^( +Nodeid +Votes) Name$/;
const VOTES = "two nodes have two votes: 'lbctl quorum config'";

/** `corosync-quorumtool`: votes and members. */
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
  const text = renderQuorum(status);
  const shown = given.has("l") ? text.slice(text.indexOf(MEMBERS)) : text;
  const lines = shown.split("\n").map((line) => memberLine(status, given, line));
  session.terminal.out(lines.join("\n"));
  return given.has("l") || status.quorum.isQuorate ? 0 : NOT_QUORATE;
}

/** Adapts the header, member and node id lines to `-p`, `-i` and `-H`; other lines stay. */
function memberLine({ nodes }: ClusterStatus, given: Given, line: string): string {
  const isHex = given.has("H");
  const device = (word: string): string => (given.has("p") ? ` ${word.padStart(10)}` : "");
  if (TITLES.test(line)) return line.replace(TITLES, `$1${device("Qdevice")} Name`);
  const [, title, ownId = ""] = /^(Node ID: +)(\d+)$/.exec(line) ?? [];
  if (title !== undefined) return `${title}${isHex ? hexadecimal(ownId) : ownId}`;
  const [, id, votes = "", name = "", rest = ""] = /^ +(\d+) +(\d+) (\S+)(.*)$/.exec(line) ?? [];
  if (id === undefined) return line;
  const shownId = isHex ? hexadecimal(id) : id.padStart(10);
  const address = nodes.find((each) => each.name === name)?.addresses[0];
  const shownName = given.has("i") ? (address ?? name) : name;
  return `${shownId} ${votes.padStart(10)}${device("NR")} ${shownName}${rest}`;
}

function hexadecimal(id: string): string {
  return `0x${Number(id).toString(16).padStart(8, "0")}`;
}
