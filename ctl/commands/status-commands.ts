/** `lbctl status`: the cluster as this node sees it. */

import { existsSync } from "node:fs";
import { parseDuration } from "../../agent/core/configuration/index.ts";
import type { ClusterStatus } from "../../agent/core/model/index.ts";
import { visibleLine } from "../../base/index.ts";
import { CtlError, EXIT, isUnreachable, NoAccessError, refused } from "../ctl-error.ts";
import {
  hasCluster,
  parseConfigText,
  readClusterTexts,
  requireAuthkeys,
} from "../host/cluster-texts.ts";
import { optionalWord } from "../parse/parse-values.ts";
import { PROGRAM } from "../program-name.ts";
import { backendsSection } from "../render/render-backends.ts";
import { renderQuorum } from "../render/status/render-quorum.ts";
import {
  type DaemonState,
  renderBrief,
  renderStatus,
  renderStatusCluster,
  renderStatusNodes,
  renderStatusResources,
} from "../render/status/render-status.ts";
import { judgeStatus } from "../render/status/render-verdict.ts";
import type { Session } from "../session.ts";
import { readKnown } from "./backends/read-backends.ts";
import type { Call, Render } from "./call.ts";
import { type CommandSpec, FORMAT, type Run } from "./command-kit.ts";
import { followStatus, parseWait, waitUntilStable } from "./wait-until-stable.ts";

const UNIT_LINK = "/etc/systemd/system/multi-user.target.wants/lb-agent.service";
/** Limit of `status wait` without a number, as with pcs. */
const WAIT_MAX_S = "3600";

const FOLLOW = ["--follow", "show the status again whenever something changes"] as const;
const WHOLE = [
  ["--full", "also show hosts, backends, links, counters, reasons and timing"],
  ["--brief", "show only the first lines, and what is wrong"],
  ["--hide-inactive", "hide inactive resources"],
  FOLLOW,
  FORMAT,
] as const;

export const STATUS_COMMAND: CommandSpec = {
  name: "status",
  summary: "show the cluster as this node sees it",
  options: WHOLE,
  run: showStatus,
  commands: [
    { name: "status", summary: "the same as lbctl status", options: WHOLE, run: showStatus },
    part("resources", "show only the resources", renderStatusResources),
    part("nodes", "show the nodes by state", renderStatusNodes),
    part("cluster", "show the summary and the nodes", renderStatusCluster),
    part("quorum", "show votes and members", renderQuorum),
    {
      name: "wait [SECONDS]",
      summary: "wait until nothing is under way; by default for at most an hour",
      run: (call, words) => {
        const word = optionalWord(words, "status wait [SECONDS]") ?? WAIT_MAX_S;
        // pcs also takes a unit, as in `5min`.
        const limitMs =
          (/\d[a-z]+$/.test(word) ? parseDuration(word) : null) ?? parseWait(word) ?? 0;
        return call.withAgent(async (agent) => void (await waitUntilStable(agent, limitMs)));
      },
    },
  ],
};

function part(name: string, summary: string, render: Render<ClusterStatus>): CommandSpec {
  return { name, summary, options: [FOLLOW, FORMAT], run: showPart(render) };
}

/** Shows one part of the status, as `status nodes` and `cluster status` do. */
export function showPart(render: Render<ClusterStatus>): Run {
  return (call) => showEach(call, (status) => status, render);
}

/** With `--follow`, `eventsKept` changes when `lbctl timeline` has something new. */
type ReadStatus = ClusterStatus & { readonly eventsKept?: number };

/** Shows the status through `present`; with `--follow` again after each change, until Ctrl-C. */
async function showEach<Facts>(
  call: Call,
  present: (status: ReadStatus) => Facts,
  render: Render<Facts>,
): Promise<void> {
  if (!call.has("follow")) return call.show(present(await call.getStatus()), render);
  const showNext = (status: ClusterStatus, eventsKept: number): void => {
    call.show(present({ ...status, eventsKept }), render, { isOneOfMany: true });
    if (!call.isJson()) call.terminal.out("");
  };
  return followStatus(call, async () => showNext, { endsWithAgent: call.isJson() });
}

async function showStatus(call: Call): Promise<void> {
  const isFull = call.has("full");
  const isBrief = call.has("brief");
  if (isFull && isBrief) throw refused("--brief and --full: expected only one of them");
  const hidesInactive = call.has("hideInactive");
  const daemon: DaemonState = { isActive: true, isEnabled: existsSync(UNIT_LINK) };
  // Only JSON has it, and loading the data of locales takes a seventh of the command's time.
  const timeZone = call.isJson() ? Intl.DateTimeFormat().resolvedOptions().timeZone : "";
  const present = (status: ReadStatus) => {
    const verdictParts = judgeStatus(status);
    return {
      ...status,
      verdict: verdictParts.state,
      verdictParts,
      rating: verdictParts.rating,
      timeZone,
    };
  };
  const show = async (): Promise<void> => {
    const hasBackends = isFull && !call.has("follow") && !call.isJson();
    const backends = hasBackends ? await describeBackends(call) : [];
    const options = { isFull, daemon, hidesInactive, backends, isPcs: PROGRAM === "pcs" };
    return showEach(call, present, isBrief ? renderBrief : (all) => renderStatus(all, options));
  };
  await show().catch(async (error: unknown) => {
    if (!isUnreachable(error) || error instanceof NoAccessError) throw error;
    throw new CtlError(EXIT.unreachable, ...error.lines, ...(await findFileProblems(call)));
  });
}

/** By what the agents know already: a status asks no server and no backend. */
function describeBackends(call: Call): Promise<readonly string[]> {
  return call.withAgent(async (agent) => {
    const list = await readKnown(agent, await agent.getStatus());
    if (list === null) return ["Backends: no answer in time; see lbctl backend"];
    return backendsSection(list).map((line) => visibleLine(line));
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
