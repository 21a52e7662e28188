/** `lbctl cluster …`: sets up, starts, stops and removes the cluster on this host. */

import { setTimeout as sleep } from "node:timers/promises";
import type { Command } from "commander";
import { probeSocket } from "../../../proto/probe-socket.ts";
import { findAgent, noAgent } from "../../agent-client/find-agent.ts";
import { AgentEndedError, CtlError, failed, orError, unreachable } from "../../ctl-error.ts";
import { announceCommand } from "../../forecast/index.ts";
import {
  hasSystemd,
  hasUnit,
  isUnitActive,
  readAgentPid,
  startAgent,
  systemctl,
  waitForEnd,
} from "../../host/agent-process.ts";
import {
  hasCluster,
  notInCluster,
  removeClusterTexts,
  removeState,
} from "../../host/cluster-texts.ts";
import { renderStatusCluster } from "../../render/status/render-status.ts";
import type { Session } from "../../session.ts";
import { audienceOf } from "../asking/planning-session.ts";
import {
  addCommand,
  addFamily,
  FORMAT,
  IGNORED_FORCE,
  isGiven,
  type Options,
  PLAN,
  PLAN_FORMAT,
  printNotes,
  WAIT,
  YES,
} from "../command-kit.ts";
import { showPart } from "../status-commands.ts";
import { parseWait, waitUntilStable } from "../wait-until-stable.ts";
import { addAuthkeyCommands } from "./authkey-commands.ts";
import { setup } from "./found-cluster.ts";
import { importCluster } from "./import-cluster.ts";
import { join, printToken } from "./join-cluster.ts";
import { onNodes, onPeer, readConfigText } from "./on-nodes.ts";
import { addClusterReport } from "./report-commands.ts";

const STOP_LIMIT_MS = 600_000;
const PEER_WAIT_MS = 1500;
/** Errors of a socket that has no agent behind it. */
const GONE = ["ENOENT", "ECONNREFUSED"];
const REPLACE = ["--force", "replace the files of another cluster"] as const;
const ALL = ["--all", "on both nodes"] as const;
const BEGIN = [
  ["--start", "then start lb-agent on this host"],
  ["--enable", "also start lb-agent at boot"],
] as const;

export function addClusterCommands(program: Command, session: Session): void {
  const cluster = addFamily(program, {
    name: "cluster",
    summary: "set up, join, start and stop the cluster on this host",
  });
  addFoundingCommands(cluster, session);
  addCommand(cluster, {
    name: "start [NODE...]",
    summary: "start lb-agent, here or on these nodes",
    options: [
      ALL,
      ["--wait [seconds]", "wait until the cluster is stable (60 s, or --wait=SECONDS)"],
    ],
    run: (words, options) => {
      const here = (how: Options) => start(session, how);
      return onNodes(session, words, { verb: "start", options, here });
    },
  });
  addCommand(cluster, {
    name: "stop [NODE...]",
    summary: "move resources to the other node, leave the cluster, stop lb-agent",
    options: [
      ALL,
      IGNORED_FORCE,
      ["--wait [seconds]", "accepted; the command always waits until lb-agent has exited"],
      PLAN,
      YES,
      PLAN_FORMAT,
    ],
    run: (words, options) => {
      const here = (how: Options) => stop(session, how);
      return onNodes(session, words, { verb: "stop", options, here });
    },
  });
  addAuthkeyCommands(cluster, session);
  addClusterReport(cluster, session);
  addUnitCommands(cluster, session);
  addShowingCommands(cluster, session);
  addCommand(cluster, {
    name: "destroy",
    summary: "stop the cluster and permanently remove it from this host",
    options: [
      ["--force", "the same as --yes"],
      ALL,
      ["--yes", "do not ask for confirmation, even if resources would stop"],
    ],
    run: (_words, options) => destroy(session, options),
  });
}

function addFoundingCommands(cluster: Command, session: Session): void {
  addCommand(cluster, {
    name: "setup NAME NODE [addr=ADDRESS]... NODE [addr=ADDRESS]...",
    summary: "write the files of a new cluster on this host",
    options: [
      ["--transport <name>", "udpu (unicast, the default) or udp (multicast)"],
      ["--profile <name>", "fast, lan (the default) or vm: sets the token timeout"],
      ["--token <ms>", "token timeout in milliseconds"],
      ["--port <n>", "UDP port for tokens; messages use the next port"],
      ["--wait-for-all [flag]", "make a starting node wait for its peer indefinitely"],
      ["--quorum-timeout <ms>", "how long a node that starts alone waits; 0 for no wait"],
      REPLACE,
      ...BEGIN,
    ],
    run: (words, options) => begin(session, options, () => setup(session, words, options)),
  });
  addCommand(cluster, {
    name: "import FILE...",
    summary: "create a cluster from cman, corosync and Pacemaker files",
    options: [
      ["--dry-run", "show what would happen to each item, and change nothing; needs no agent"],
      ["--map <pairs...>", "OLD=NEW: rename node OLD in the files to NEW"],
      ["--addr <pairs...>", "NODE=ADDRESS[,ADDRESS]: for a name that does not resolve"],
      ["--to <folder>", "write the two files to this folder, for use on other hosts"],
      REPLACE,
      WAIT,
    ],
    run: (words, options) => importCluster(session, words, options),
  });
  addCommand(cluster, {
    name: "token",
    summary: "print the secret line that the other host joins with",
    run: () => printToken(session),
  });
  addCommand(cluster, {
    name: "join -",
    summary: "read the secret line from standard input and write the same files here",
    options: [REPLACE, ...BEGIN],
    run: (words, options) => begin(session, options, () => join(session, words, options)),
  });
}

function addShowingCommands(cluster: Command, session: Session): void {
  addCommand(cluster, {
    name: "status",
    summary: "show the summary and the nodes",
    options: [FORMAT],
    run: (_words, options) => showPart(session, options, renderStatusCluster),
  });
  addCommand(cluster, {
    name: "config",
    summary: "show this host's cluster.yaml",
    aliases: ["show"],
    run: () => session.terminal.out(readConfigText(session).trimEnd()),
  });
}

function addUnitCommands(cluster: Command, session: Session): void {
  for (const verb of ["enable", "disable"] as const) {
    addCommand(cluster, {
      name: `${verb} [NODE...]`,
      summary: `${verb === "enable" ? "start" : "do not start"} lb-agent at boot`,
      options: [ALL],
      run: (words, options) => {
        const here = async (how: Options): Promise<void> => {
          requireSystemd(verb);
          await systemctl(verb);
          if (isGiven(how, "all")) await onPeer(session, verb);
        };
        return onNodes(session, words, { verb, options, here });
      },
    });
  }
}

function requireSystemd(verb: string): void {
  if (!hasSystemd()) throw failed(`this host does not run systemd: cannot ${verb} lb-agent`);
}

/** Writes the files of a cluster, and does what `--enable` and `--start` say. */
async function begin(
  session: Session,
  options: Options,
  write: () => Promise<void>,
): Promise<void> {
  const isEnabled = isGiven(options, "enable");
  if (isEnabled) requireSystemd("enable");
  await write();
  if (isEnabled) await systemctl("enable");
  if (isGiven(options, "start")) await start(session, {});
}

function requireRoot(what: string): void {
  if (process.getuid?.() !== 0) throw unreachable(`no permission to ${what}: run as root`);
}

async function start(session: Session, options: Options): Promise<void> {
  const { paths, terminal } = session;
  const waitMs = parseWait(options["wait"]);
  if (!hasCluster(paths.etc)) throw notInCluster(paths.etc);
  if ((await findAgent(paths.socket)).state === "answers") {
    terminal.out("lb-agent is already running");
  } else {
    requireRoot("start lb-agent");
    terminal.out("Starting Cluster...");
    await startAgent(paths, () => isUp(session));
  }
  if (isGiven(options, "all") && !(await hasPeerOnline(session))) await onPeer(session, "start");
  if (waitMs === null) return;
  await session.withAgent(async (agent) => {
    await waitUntilStable(agent, waitMs);
    terminal.out("The cluster is stable");
  });
}

/** True once the agent has finished starting. If it exits meanwhile, the caller reports why. */
async function isUp(session: Session): Promise<boolean> {
  const status = await orError(session.withAgent((agent) => agent.getStatus()));
  return !(status instanceof CtlError || status.isStarting);
}

/** The peer may just be joining: it gets a moment before ssh is tried. */
async function hasPeerOnline(session: Session): Promise<boolean> {
  return session.withAgent(async (agent) => {
    const end = Date.now() + PEER_WAIT_MS;
    for (;;) {
      const { nodes } = await agent.getStatus();
      if (nodes.every(({ isOnline }) => isOnline)) return true;
      if (Date.now() > end) return false;
      await sleep(100);
    }
  });
}

async function stop(session: Session, options: Options): Promise<void> {
  const { paths, terminal } = session;
  const isWholeCluster = isGiven(options, "all");
  if (isGiven(options, "plan")) return askToStop(session, isWholeCluster);
  const isByUnit = isUnitActive();
  const { state } = await findAgent(paths.socket);
  if (state !== "answers" && !isByUnit) {
    if (!GONE.includes(state)) throw noAgent(paths, state);
    const pid = readAgentPid(paths);
    if (pid !== null) throw unreachable(`lb-agent (process ${pid}) is running but does not answer`);
    terminal.out("lb-agent is not running");
    return;
  }
  // A stop by systemd sends no request to the agent, so its effects are announced here.
  if (isByUnit && !isWholeCluster && state === "answers")
    await announceStop(session, false, options);
  terminal.out("Stopping Cluster...");
  const pid = readAgentPid(paths);
  // Systemd would restart an agent that exits on its own, so the unit is stopped instead, which has
  // the same effect on the agent. Only a stop of the whole cluster needs the command, to reach the
  // peer.
  if (!isByUnit || isWholeCluster) await askToStop(session, isWholeCluster);
  if (isByUnit) await systemctl("stop");
  if (pid !== null) await waitForEnd(pid, STOP_LIMIT_MS);
}

async function announceStop(
  session: Session,
  isWholeCluster: boolean,
  options: Options,
): Promise<void> {
  const command = { kind: "stopNode", isWholeCluster } as const;
  await session.withAgent((agent) => announceCommand(agent, command, audienceOf(session, options)));
}

async function askToStop(session: Session, isWholeCluster: boolean): Promise<void> {
  try {
    const command = { kind: "stopNode", isWholeCluster } as const;
    printNotes(session, await session.withAgent((agent) => agent.runCommand(command)));
  } catch (error) {
    // An agent that ends while it is asked has done what it was asked for.
    if (!(error instanceof AgentEndedError)) throw error;
  }
}

async function destroy(session: Session, options: Options): Promise<void> {
  const { paths, terminal } = session;
  requireRoot("destroy the cluster");
  const isAgreed = isGiven(options, "yes");
  const question = "This permanently removes the cluster from this host. Continue? [y/N] ";
  if (!isAgreed && terminal.ask !== undefined && !(await terminal.ask(question))) {
    throw failed("not done: nothing was removed");
  }
  const isAnswering = (await probeSocket(paths.socket)) === "answers";
  const isForAll = isGiven(options, "all");
  if (isForAll) {
    if (isAnswering) await announceStop(session, true, options);
    await onPeer(session, "destroy");
  }
  // With `--all` the peer is already gone and the stop was announced: no further question.
  const how = isForAll ? { all: true } : isAgreed ? { yes: true } : {};
  if (isAnswering || isUnitActive()) await stop(session, how);
  if (hasUnit()) await systemctl("disable");
  terminal.out("Removing all cluster configuration files...");
  removeClusterTexts(paths.etc);
  removeState(paths.lib);
}
