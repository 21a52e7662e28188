/** `lbctl status`, `config`, `quorum`: commands that show the cluster. */
import { existsSync } from "node:fs";
import type { Command } from "commander";
import type { ClusterStatus } from "../../agent/core/model/index.ts";
import { CtlError, EXIT, isUnreachable } from "../ctl-error.ts";
import {
  hasCluster,
  parseConfigText,
  readClusterConfig,
  readClusterTexts,
  requireAuthkeys,
} from "../host/cluster-texts.ts";
import { optionalWord } from "../parse/parse-values.ts";
import { renderConfig } from "../render/configuration/render-config.ts";
import { renderQuorum, renderQuorumConfig } from "../render/status/render-quorum.ts";
import {
  type DaemonState,
  renderStatus,
  renderStatusCluster,
  renderStatusNodes,
  renderStatusResources,
} from "../render/status/render-status.ts";
import { judgeStatus, renderVerdict } from "../render/status/render-verdict.ts";
import type { Session } from "../session.ts";
import { addConflictCommands } from "./cluster/conflict-commands.ts";
import { addDeviceCommands } from "./cluster/device-commands.ts";
import {
  addCommand,
  addFamily,
  doAndWait,
  FORMAT,
  IGNORED_FORCE,
  isGiven,
  isJson,
  isPlanned,
  type Options,
  printNotes,
  SHOW_SECRETS,
  type Shown,
  show,
  showParameters,
  WAIT,
} from "./command-kit.ts";
import { addHistoryCommands } from "./configuration/history-commands.ts";
import { followStatus } from "./follow-agent.ts";
import { parseWait, waitUntilStable } from "./wait-until-stable.ts";

const UNIT_LINK = "/etc/systemd/system/multi-user.target.wants/lb-agent.service";
/** Limit of `status wait` without a number, as with pcs. */
const WAIT_MAX_S = "3600";

/** Adds `status` and its parts. */
export function addStatusCommands(program: Command, session: Session): void {
  const full = ["--full", "also show hosts, links, counters, reasons and timing"] as const;
  const hide = ["--hide-inactive", "hide inactive resources"] as const;
  const follow = ["--follow", "show the status again whenever something changes"] as const;
  const whole = {
    options: [full, hide, follow, FORMAT],
    run: (_words: readonly string[], options: Options) => showStatus(session, options),
  };
  const status = addFamily(program, {
    name: "status",
    summary: "show the cluster as this node sees it",
    ...whole,
  });
  const part = (name: string, summary: string, render: (status: ClusterStatus) => string) =>
    addCommand(status, {
      name,
      summary,
      options: [follow, FORMAT],
      run: (_words, options) => showPart(session, options, render),
    });
  addCommand(status, { name: "status", summary: "the same as lbctl status", ...whole });
  part("resources", "show only the resources", renderStatusResources);
  part("nodes", "show the nodes by state", renderStatusNodes);
  part("cluster", "show the summary and the nodes", renderStatusCluster);
  part("quorum", "show votes and members", renderQuorum);
  addCommand(status, {
    name: "wait [SECONDS]",
    summary: "wait until nothing is under way; by default for at most an hour",
    run: (words) => {
      const limitMs = parseWait(optionalWord(words, "status wait [SECONDS]") ?? WAIT_MAX_S) ?? 0;
      return session.withAgent(async (agent) => void (await waitUntilStable(agent, limitMs)));
    },
  });
}

/** Shows one part of the status, as `status nodes` and `cluster status` do. */
export function showPart(
  session: Session,
  options: Options,
  render: (status: ClusterStatus) => string,
): Promise<void> {
  return showEach(session, options, (facts) => ({ facts, render }));
}

/** With `--follow`, `eventsKept` changes when `lbctl timeline` has something new. */
type ReadStatus = ClusterStatus & { readonly eventsKept?: number };

/** Shows the status through `present`; with `--follow` again after each change, until Ctrl-C. */
function showEach<Facts>(
  session: Session,
  options: Options,
  present: (status: ReadStatus) => Shown<Facts>,
): Promise<void> {
  if (!isGiven(options, "follow")) {
    return session.withAgent(async (agent) => {
      show(session, options, present(await agent.getStatus()));
    });
  }
  const showNext = (status: ClusterStatus, eventsKept: number): void => {
    show(session, options, { ...present({ ...status, eventsKept }), isOneOfMany: true });
    if (!isJson(options)) session.terminal.out("");
  };
  return followStatus(session, async () => showNext, { endsWithAgent: isJson(options) });
}

async function showStatus(session: Session, options: Options): Promise<void> {
  const isFull = isGiven(options, "full");
  const hidesInactive = isGiven(options, "hideInactive");
  const daemon: DaemonState = { isActive: true, isEnabled: existsSync(UNIT_LINK) };
  const { timeZone } = Intl.DateTimeFormat().resolvedOptions();
  const shown = showEach(session, options, (status) => ({
    facts: {
      ...status,
      verdict: renderVerdict(status).text,
      verdictParts: judgeStatus(status),
      timeZone,
    },
    render: (all: ClusterStatus) => renderStatus(all, { isFull, daemon, hidesInactive }),
  }));
  await shown.catch(async (error: unknown) => {
    if (!isUnreachable(error)) throw error;
    throw new CtlError(EXIT.unreachable, ...error.lines, ...(await findFileProblems(session)));
  });
}

/** Problems in this host's cluster files, if readable, that keep the agent from starting. */
async function findFileProblems({ paths }: Session): Promise<readonly string[]> {
  if (!hasCluster(paths.etc)) return [];
  try {
    const { config, authkey } = readClusterTexts(paths.etc);
    await parseConfigText(config);
    requireAuthkeys(authkey);
    return [];
  } catch (error) {
    return error instanceof CtlError ? error.lines : [];
  }
}

/** Adds `quorum` and its commands. */
export function addQuorumCommands(program: Command, session: Session): void {
  const run = (_words: readonly string[], options: Options) =>
    showPart(session, options, renderQuorum);
  const quorum = addFamily(program, {
    name: "quorum",
    summary: "show votes, manage the witness, or continue without the other node",
    options: [FORMAT],
    run,
  });
  addCommand(quorum, { name: "status", summary: "show votes and members", options: [FORMAT], run });
  addCommand(quorum, {
    name: "config",
    summary: "show the quorum settings in this host's cluster.yaml",
    options: [FORMAT],
    run: async (_words, options) => {
      const { quorum: votes, witness } = await readClusterConfig(session.paths.etc);
      const facts = witness === undefined ? votes : { ...votes, witness };
      show(session, options, { facts, render: renderQuorumConfig });
    },
  });
  addDeviceCommands(quorum, session);
  addCommand(quorum, {
    name: "unblock",
    summary: "continue without a node that you know is off; do not wait for it, or for the witness",
    options: [IGNORED_FORCE, WAIT],
    run: (_words, options) =>
      session.withAgent(async (agent) => {
        const act = async (): Promise<void> => {
          const { nodes } = await agent.getStatus();
          if (nodes.every(({ isOnline }) => isOnline) && !isPlanned(options)) {
            session.terminal.out("Nothing was waiting: both nodes are online");
            return;
          }
          printNotes(session, await agent.runCommand({ kind: "unblockQuorum" }));
          session.terminal.out("Waiting for nodes canceled");
        };
        await doAndWait(session, agent, options, act);
      }),
  });
}

/** Adds `config`. */
export function addConfigCommand(program: Command, session: Session): void {
  const run = (_words: readonly string[], options: Options): Promise<void> =>
    session.withAgent(async (agent) => {
      const [status, cib] = await Promise.all([agent.getStatus(), agent.getCib()]);
      const { clusterName, release } = status;
      await showParameters(session, options, {
        facts: { clusterName, release, ...cib },
        render: (facts) => renderConfig(facts, status),
      });
    });
  const options = [SHOW_SECRETS, FORMAT];
  const config = addFamily(program, {
    name: "config",
    summary: "show the whole configuration",
    options,
    run,
  });
  addCommand(config, { name: "show", summary: "the same as lbctl config", options, run });
  addHistoryCommands(config, session);
  addConflictCommands(config, session);
}
