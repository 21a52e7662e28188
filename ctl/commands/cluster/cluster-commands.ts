/** `lbctl cluster …`: sets up, starts, stops and removes the cluster on this host. */

import { setTimeout as sleep } from "node:timers/promises";
import { endGuard, findGuard } from "../../../proto/guard-files.ts";
import { probeSocket } from "../../../proto/sockets.ts";
import { findAgent, noAgent } from "../../agent-client/find-agent.ts";
import {
  AgentEndedError,
  CtlError,
  failed,
  orError,
  refused,
  unreachable,
} from "../../ctl-error.ts";
import { announceCommand } from "../../forecast/forecasting-agent.ts";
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
import { Call } from "../call.ts";
import {
  type CommandSpec,
  FORMAT,
  IGNORED_FORCE,
  PLAN,
  PLAN_FORMAT,
  WAIT,
  YES,
} from "../command-kit.ts";
import { showingDrains } from "../drain-progress.ts";
import { showPart } from "../status-commands.ts";
import { waitUntilStable } from "../wait-until-stable.ts";
import { AUTHKEY_COMMAND } from "./authkey-commands.ts";
import { setup } from "./found-cluster.ts";
import { importCluster } from "./import-cluster.ts";
import { join, printToken } from "./join-cluster.ts";
import { onNodes, onPeer, readConfigText } from "./on-nodes.ts";
import { CLUSTER_REPORT_COMMAND } from "./report-commands.ts";
import { updateConfig } from "./update-config.ts";

const STOP_LIMIT_MS = 600_000;
const PEER_WAIT_MS = 1500;
/** Errors of a socket that has no agent behind it. */
const GONE = ["ENOENT", "ECONNREFUSED"];
const REPLACE = ["--force", "replace the files of another cluster"] as const;
const ALL = ["--all", "on both nodes"] as const;
const ONLY_TEXT = ["--output-format <format>", "text: accepted for pcs compatibility"] as const;
const TIMING = [
  ["--profile <name>", "instant, fast, lan (the default), guest or vm: sets the token timeout"],
  ["--token <ms>", "token timeout in milliseconds"],
  ["--wait-for-all [flag]", "make a starting node wait for its peer indefinitely"],
  ["--quorum-timeout <ms>", "how long a node that starts alone waits; 0 for no wait"],
] as const;
const BEGIN = [
  ["--start", "then start lb-agent on this host"],
  ["--enable", "also start lb-agent at boot"],
] as const;

export const CLUSTER_COMMAND: CommandSpec = {
  name: "cluster",
  summary: "set up, join, start and stop the cluster on this host",
  commands: [
    {
      name: "setup NAME NODE [addr=ADDRESS]... NODE [addr=ADDRESS]...",
      summary: "write the files of a new cluster on this host",
      options: [
        ["--transport <name>", "udpu (unicast, the default) or udp (multicast)"],
        ["--port <n>", "UDP port for heartbeats; messages use the next port"],
        ...TIMING,
        REPLACE,
        ...BEGIN,
        ["--wait [seconds]", "with --start: wait until the cluster is stable (60 s)"],
      ],
      run: (call, words) => begin(call, () => setup(call, words)),
    },
    {
      name: "import FILE...",
      summary: "create a cluster from cman, corosync, Pacemaker or keepalived files",
      options: [
        ["--dry-run", "show what would happen to each item, and change nothing; needs no agent"],
        ["--map <pairs...>", "OLD=NEW: rename node OLD in the files to NEW"],
        ["--addr <pairs...>", "NODE=ADDRESS[,ADDRESS]: for a name that does not resolve"],
        ["--to <folder>", "write the two files to this folder, for use on other hosts"],
        ["--config-id <ids>", "THIS[,OTHER]: the hosts in keepalived's @ lines, if not by name"],
        ["--force", "replace the files of another cluster, or stop what serves"],
        WAIT,
      ],
      run: importCluster,
    },
    {
      name: "token",
      summary: "print the join secret that the other host joins with",
      run: printToken,
    },
    {
      name: "join -",
      summary: "read the join secret from standard input and write the same files here",
      options: [REPLACE, ...BEGIN],
      run: (call, words) => begin(call, () => join(call, words)),
    },
    {
      name: "start [NODE...]",
      summary: "start lb-agent, here or on these nodes",
      options: [
        ["--all", "on both nodes; the other one is reached with your own ssh"],
        ["--wait [seconds]", "wait until the cluster is stable (60 s, or --wait=SECONDS)"],
      ],
      progress: "Starting lb-agent",
      run: (call, words) => onNodes(call, words, "start", start),
    },
    {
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
      progress: "Moving the resources and stopping lb-agent",
      run: (call, words) => onNodes(call, words, "stop", stopAndAdvise),
    },
    AUTHKEY_COMMAND,
    CLUSTER_REPORT_COMMAND,
    ...(["enable", "disable"] as const).map(
      (verb): CommandSpec => ({
        name: `${verb} [NODE...]`,
        summary: `${verb === "enable" ? "start" : "do not start"} lb-agent at boot`,
        options: [ALL],
        run: (call, words) => onNodes(call, words, verb, (here) => setAtBoot(here, verb)),
      }),
    ),
    {
      name: "status",
      summary: "show the summary and the nodes",
      options: [FORMAT],
      run: showPart(renderStatusCluster),
    },
    {
      name: "config",
      summary: "show this host's cluster.yaml",
      aliases: ["show"],
      options: [ONLY_TEXT],
      run: showConfig,
      commands: [
        {
          name: "show",
          summary: "show this host's cluster.yaml",
          options: [ONLY_TEXT],
          run: showConfig,
        },
        {
          name: "update [totem token=MS] [quorum wait_for_all=FLAG]",
          summary: "change the timing on both hosts; without options, to that of this host's file",
          options: TIMING,
          run: updateConfig,
        },
      ],
    },
    {
      name: "leave",
      summary: "stop and disable lb-agent, give the servers back to systemd, and keep all files",
      progress: "Leaving the cluster",
      run: leave,
    },
    {
      name: "destroy",
      summary: "stop the cluster, permanently remove it from this host, and undo init or join",
      options: [
        ["--force", "as --yes, and go on although closed files become public"],
        ALL,
        ["--yes", "do not ask for confirmation, even if resources would stop"],
        ["--plan", "show what would be stopped, undone and removed, and change nothing"],
      ],
      progress: "Removing the cluster from this host",
      run: destroy,
    },
  ],
};

function showConfig(call: Call): void {
  const format = call.text("outputFormat") ?? "text";
  if (format !== "text")
    throw refused(`--output-format ${format}: expected text; programs can read cluster.yaml`);
  call.terminal.out(readConfigText(call).trimEnd());
}

async function setAtBoot(call: Call, verb: "enable" | "disable"): Promise<void> {
  requireSystemd(verb);
  await systemctl(verb);
  if (call.has("all")) await onPeer(call, verb);
}

function requireSystemd(verb: string): void {
  if (!hasSystemd()) throw failed(`this host does not run systemd: cannot ${verb} lb-agent`);
}

/** Writes the files of a cluster, and does what `--enable` and `--start` say. */
async function begin(call: Call, write: () => Promise<void>): Promise<void> {
  const isEnabled = call.has("enable");
  if (call.waitMs() !== null && !call.has("start")) throw refused("--wait: needs --start too");
  if (isEnabled) requireSystemd("enable");
  await write();
  if (isEnabled) await systemctl("enable");
  if (call.has("start")) await start(new Call(call, { wait: call.options["wait"] }));
}

function requireRoot(what: string): void {
  if (process.getuid?.() !== 0) throw unreachable(`no permission to ${what}: run as root`);
}

async function start(call: Call): Promise<void> {
  const { paths, terminal } = call;
  const waitMs = call.waitMs();
  if (!hasCluster(paths.etc)) throw notInCluster(paths.etc);
  if ((await findAgent(paths.socket)).state === "answers") {
    terminal.out("lb-agent is already running");
  } else {
    requireRoot("start lb-agent");
    terminal.out("Starting Cluster...");
    await startAgent(paths, () => isUp(call));
  }
  if (call.has("all") && !(await hasPeerOnline(call))) {
    const error = await orError(onPeer(call, "start"));
    if (error instanceof CtlError)
      throw failed(`lb-agent runs here, and waits for the other host. ${error.message}`);
  }
  if (waitMs === null) return;
  await call.withAgent(async (agent) => {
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

/** The agents pass a stop on to each other, but only ssh reaches a host whose agent has stopped. */
async function stopAndAdvise(call: Call): Promise<void> {
  await stop(call);
  if (call.has("all") && !call.has("plan"))
    call.terminal.out('To start again, run "lbctl cluster start" on each host; --all needs ssh');
}

async function stop(call: Call): Promise<void> {
  const { paths, terminal } = call;
  const isWholeCluster = call.has("all");
  if (call.has("plan")) return askToStop(call, isWholeCluster);
  const isByUnit = isUnitActive();
  const { state } = await findAgent(paths.socket);
  if (state !== "answers" && !isByUnit) {
    if (!GONE.includes(state)) throw noAgent(paths, state);
    const pid = readAgentPid(paths);
    if (pid !== null) throw unreachable(`lb-agent (process ${pid}) is running but does not answer`);
    terminal.out("lb-agent is not running");
    return stopGuard(call);
  }
  // A stop by systemd sends no request to the agent, so its effects are announced here.
  if (isByUnit && !isWholeCluster && state === "answers") await announceStop(call, false);
  terminal.out("Stopping Cluster...");
  const pid = readAgentPid(paths);
  // Systemd would restart an agent that exits on its own, so the unit is stopped instead, which has
  // the same effect on the agent. Only a stop of the whole cluster needs the command, to reach the
  // peer.
  if (!isByUnit || isWholeCluster) await askToStop(call, isWholeCluster);
  if (isByUnit) await systemctl("stop");
  if (pid !== null) await waitForEnd(pid, STOP_LIMIT_MS);
  await stopGuard(call);
}

/** Ends a heartbeat process that has outlived its agent. */
async function stopGuard({ paths, terminal }: Call): Promise<void> {
  if (findGuard(paths.run) === null) return;
  requireRoot("stop lb-heartbeat");
  await endGuard(paths.run, "SIGTERM");
  terminal.out("Stopped lb-heartbeat and removed its addresses; servers were left running");
}

async function announceStop(call: Call, isWholeCluster: boolean): Promise<void> {
  const command = { kind: "stopNode", isWholeCluster } as const;
  await call.withAgent((agent) => announceCommand(agent, command, audienceOf(call)));
}

async function askToStop(call: Call, isWholeCluster: boolean): Promise<void> {
  try {
    const command = { kind: "stopNode", isWholeCluster } as const;
    call.printNotes(
      await call.withAgent((agent) =>
        showingDrains(agent, call.terminal, agent.runCommand(command)),
      ),
    );
  } catch (error) {
    // An agent that ends while it is asked has done what it was asked for.
    if (!(error instanceof AgentEndedError)) throw error;
  }
}

/** The removal of the package runs this, so it asks nothing. */
async function leave(call: Call): Promise<void> {
  requireRoot("leave the cluster");
  if (!hasCluster(call.paths.etc)) throw notInCluster(call.paths.etc);
  const prepared = await import("../../init/undo-init.ts");
  await prepared.keepSiteIfLast(call);
  const { lines, kept } = await prepared.foreseeLeaving(call);
  const stopHere = () => stop(new Call(call, { yes: true }));
  const isAnswering = (await probeSocket(call.paths.socket)) === "answers";
  const error = await orError(
    isAnswering ? prepared.stopKeepingServers(call, stopHere) : stopHere(),
  );
  if (error instanceof CtlError) {
    // The servers are due back even from an agent that hangs.
    if (!hasUnit()) throw error;
    await systemctl("stop");
  }
  await prepared.returnAddresses(call, kept);
  await prepared.stopWaiting(call.paths);
  await prepared.returnServers(call);
  if (hasUnit()) await systemctl("disable");
  for (const line of lines) call.terminal.out(line);
}

async function destroy(call: Call): Promise<void> {
  const { paths, terminal } = call;
  requireRoot("destroy the cluster");
  const prepared = await import("../../init/undo-init.ts");
  if (!call.has("force")) await prepared.checkLeaving(call);
  if (call.has("plan")) {
    const { lines } = await prepared.foreseeLeaving(call);
    const removal = `remove the cluster's files from ${paths.etc} and ${paths.lib}`;
    const keeping = `keep replaced files of the site in ${paths.lib}/${prepared.REMOVED_FOLDER}`;
    const steps = [
      "stop and disable lb-agent",
      ...(await prepared.describeUndo(call)),
      keeping,
      removal,
    ];
    const title = `Plan for this host${call.has("all") ? ", after the other one" : ""}:`;
    terminal.out([title, ...steps.map((step) => `  ${step}`), ...lines].join("\n"));
    return;
  }
  const isAgreed = call.has("yes") || call.has("force");
  const question = "This permanently removes the cluster from this host. Continue? [y/N] ";
  if (!isAgreed && terminal.ask !== undefined && !(await terminal.ask(question))) {
    throw failed("not done: nothing was removed");
  }
  const isAnswering = (await probeSocket(paths.socket)) === "answers";
  await prepared.keepSiteIfLast(call);
  const { kept } = await prepared.foreseeLeaving(call);
  const isForAll = call.has("all");
  if (isForAll) {
    if (isAnswering) await announceStop(call, true);
    await onPeer(call, call.has("force") ? "destroy --force" : "destroy");
  }
  // With `--all` the peer is already gone and the stop was announced: no further question.
  const how = isForAll ? { all: true } : isAgreed ? { yes: true } : {};
  const stopHere = () => stop(new Call(call, how));
  if (isAnswering) await prepared.stopKeepingServers(call, stopHere);
  else if (isUnitActive()) await stopHere();
  else await stopGuard(call);
  await prepared.returnAddresses(call, kept);
  for (const { ip } of kept) terminal.out(prepared.describeKept(ip));
  await prepared.stopWaiting(paths);
  if (hasUnit()) await systemctl("disable");
  terminal.out("Removing all cluster configuration files...");
  removeClusterTexts(paths.etc);
  await prepared.undoInit(call);
  prepared.saveKeptFiles(call);
  removeState(paths.lib, (name) => name === prepared.REMOVED_FOLDER);
}
