/** `lbctl resource deploy`, `rollback` and `revisions`: the client of `lb-deploy`. */

import { once } from "node:events";
import { connect } from "node:net";
import { join } from "node:path";
import { createInterface } from "node:readline";
import {
  DEPLOY_SOCKET,
  type DeployNews,
  type DeployRequest,
  isUnmetNote,
  type LeftAlone,
  type PageRequest,
  type ShownPlan,
} from "../../../agent/core/deployment/index.ts";
import { coversPath, visibleLine } from "../../../base/index.ts";
import { badUsage, CtlError, failed, refused, unreachable } from "../../ctl-error.ts";
import { onSignals } from "../../host/own-process.ts";
import { optionalWord } from "../../parse/parse-values.ts";
import {
  isInputStop,
  renderCause,
  renderDeployPlan,
  renderDone,
  renderDoubts,
  renderDrafts,
  renderNote,
  renderOutside,
  renderPutBack,
  renderRevisions,
  renderStop,
  renderUnremoved,
  renderWayBack,
} from "../../render/render-deployment.ts";
import {
  hasLeftDifferences,
  renderLeft,
  renderStaying,
  renderUncompared,
  renderUnmet,
} from "../../render/render-left-alone.ts";
import { whoAsks } from "../../session.ts";
import { showProgress } from "../../terminal/progress.ts";
import { expectResources } from "../../unknown-name.ts";
import { type Call, isRoot } from "../call.ts";
import { type CommandSpec, FORMAT, PLAN_FORMAT } from "../command-kit.ts";
import { warnOfReload } from "../runtime-notices.ts";
import { DRAIN, parseDrain } from "../step-aside.ts";
import { followTransfer } from "../transfer-progress.ts";
import { inspectNodes, listPageWarnings } from "./agent-commands.ts";
import { FOLDER_OPTIONS, type FolderChoice, parseFolderChoice } from "./deploy-folder.ts";
import { markAttempt } from "./mark-attempt.ts";
import { findOnlyServer } from "./only-server.ts";
import {
  askForContent,
  type ContentChoice,
  parseContentChoice,
  WITH_CONTENT,
} from "./rollback-content.ts";
import { listUnitServers, refuseUnit } from "./unit-advice.ts";
import { listUnreadChanges } from "./unread-content.ts";

const PLANNING = "Reading the files of both hosts";

const OPTIONS = [
  ["--plan", "show the difference, and change nothing"],
  ["--full", "show all differences, also those of the content"],
  ["--yes", "do not ask; also accepts 404 for paths that the new files no longer name"],
  ["--check <url...>", "also compare this page: a path, or a URL for its site and port"],
  [
    "--force",
    "go on despite failing pages or backends, missing files, host-specific lines or wider access",
  ],
  ["--overwrite", "replace edits of the configuration on the other host; with --from, on both"],
  ["--restart", "restart the servers in turn, for a change that a reload does not apply"],
  ["--alone", "go on without the other host, which is offline; on the host with the virtual IP"],
  DRAIN,
  PLAN_FORMAT,
] as const;

export const DEPLOY_COMMANDS: readonly CommandSpec[] = [
  {
    name: "deploy [ID]",
    summary:
      "copy this host's configuration of a server to the other host and reload both, the " +
      "standby first; rolls back if pages break",
    options: [
      ...FOLDER_OPTIONS,
      ...OPTIONS,
      ["--overwrite-content", "replace the other host's changes of the content too"],
    ],
    progress: PLANNING,
    beforeParsing: markAttempt,
    run: (call, words) => {
      const resource = optionalWord(words, "resource deploy [ID]");
      return begin(call, { kind: "deploy", resource, revision: null, ...parseFolderChoice(call) });
    },
  },
  {
    name: "revisions [ID]",
    summary: "list the deployments of a server: who, when, which files",
    options: [FORMAT],
    run: (call, words) => {
      const resource = optionalWord(words, "resource revisions [ID]");
      return begin(call, { kind: "list", resource, revision: null });
    },
  },
  {
    name: "rollback [ID] [REVISION]",
    summary:
      "take the configuration and release links back to an earlier revision, by default one " +
      "step further each time",
    options: [...OPTIONS, WITH_CONTENT],
    progress: PLANNING,
    run: (call, words) => {
      const choice = parseContentChoice(call);
      const usage = "resource rollback [ID] [REVISION] [--with-content [/PATH...]]";
      const { resource, revision } = parseWords(words, usage);
      return begin(call, { kind: "deploy", resource, revision: revision ?? 0, ...choice });
    },
  },
  {
    name: "draft [ID] [REVISION]",
    summary: "list the edits that deployments have taken back on this host, or bring one back",
    options: [
      ["--restore", "put the edit in place again, by default the last one; loads nothing"],
      ["--drop", "forget the edit"],
    ],
    run: (call, words) => {
      const [kind = "drafts", second] = (["restore", "drop"] as const).filter((one) =>
        call.has(one),
      );
      const usage = "resource draft [ID] [REVISION] [--restore | --drop]";
      if (second !== undefined) throw badUsage(usage);
      return begin(call, { kind, ...parseWords(words, usage) });
    },
  },
];

/** No id begins with a digit, so a word that does is the revision. */
function parseWords(words: readonly string[], usage: string) {
  const [resource, number, ...more] = /^\d/.test(words[0] ?? "") ? [undefined, ...words] : words;
  if (more.length > 0) throw badUsage(usage);
  return { resource, revision: parseRevision(number) };
}

function parseRevision(text: string | undefined): number | null {
  if (text === undefined) return null;
  if (/^[1-9]\d{0,8}$/.test(text)) return Number(text);
  throw refused(`revision ${visibleLine(text)}: expected a number of "resource revisions"`);
}

/** One request to `lb-deploy`, and what it has brought so far. */
interface Dialogue {
  readonly resource: string;
  /** The plan that the operator has agreed to before its new roots were included. */
  readonly agreed: ShownPlan | undefined;
  /** A plan with new roots, once the operator has agreed to it. */
  including?: ShownPlan;
  /** The content that the operator has added to a rollback when asked. */
  widened?: ContentChoice | null;
  /** True for a rollback with paths, which may replace what only one host has. */
  readonly hasPaths: boolean;
  /** The plan that is carried out. */
  plan?: ShownPlan;
  /** Ends the count of files in the progress line. */
  endTransfer?: () => void;
  /** The paths that stay as they are, although the command is about them. */
  readonly unmet: string[];
  /** Content that is too large for the plan to tell. */
  readonly unread: string[];
}

type Wanted = Pick<DeployRequest, "kind" | "resource" | "revision"> & ContentChoice & FolderChoice;

async function begin(
  call: Call,
  typed: Omit<Wanted, "resource"> & { readonly resource: string | undefined },
): Promise<void> {
  if (call.file !== undefined) throw refused("-f: deployments need the running cluster");
  return talk(call, {
    ...typed,
    resource: typed.resource ?? (await findOnlyServer(call)),
  });
}

/** New roots are included after the confirmation, and the deployment is then planned again. */
async function talk(call: Call, wanted: Wanted, agreed?: ShownPlan): Promise<void> {
  const hasPaths = Boolean(wanted.contentPaths?.length);
  const dialogue: Dialogue = { resource: wanted.resource, agreed, hasPaths, unmet: [], unread: [] };
  // The questions about content are asked once.
  if (wanted.withContent || hasPaths) dialogue.widened = null;
  await converse(call, wanted, dialogue);
  const { including, widened, plan } = dialogue;
  if (widened) return talk(call, { ...wanted, ...widened });
  if (plan?.restores && plan.replaces) call.terminal.out(renderWayBack(plan));
  for (const line of renderStaying(plan?.left.pages ?? [], wanted.resource))
    call.terminal.out(line);
  const unmet = await listUnmet(call, dialogue);
  if (unmet.length > 0) throw failed(renderUnmet(unmet));
  if (including === undefined) return;
  const words = [...including.left.included, ...(including.newRoots ?? []).map(({ word }) => word)];
  const parameters = { deploy_include: words.join(" ") };
  await call.change([
    { kind: "updateResource", id: including.resource, parameters, meta: {}, operations: [] },
  ]);
  call.terminal.out(visibleLine(`deploy_include is now: ${parameters.deploy_include}`));
  await talk(call, wanted, including);
}

/** For content that the plan has not read, a fresh comparison tells if this host has changes. */
async function listUnmet(call: Call, dialogue: Dialogue): Promise<readonly string[]> {
  const { unmet, unread } = dialogue;
  if (call.isPlanned() || unmet.length + unread.length === 0) return [];
  if (await isOfJoin(call)) return [];
  if (unread.length === 0) return unmet;
  const changed = await listUnreadChanges(dialogue, {
    compare: () => call.withAgent((agent) => inspectNodes(agent, call.terminal)),
    getStatus: () => call.getStatus(),
    onSlow: () => call.terminal.err("Waiting for the comparison of the content..."),
  });
  if (changed === null && unmet.length === 0) throw failed(renderUncompared(unread));
  return [...unmet, ...(changed ?? [])];
}

/** A join compares files and pages by itself afterwards, and reports the differences. */
async function isOfJoin(call: Call): Promise<boolean> {
  if (!call.has("overwrite")) return false;
  const { listHolds } = await import("../../init/await-join.ts");
  return listHolds(await call.getCib()).length > 0;
}

async function converse(call: Call, wanted: Wanted, dialogue: Dialogue) {
  const request: DeployRequest = {
    ...wanted,
    checks: call.texts("check").map(parseCheck),
    drainMs: parseDrain(call.text("drain")),
    isForced: call.has("force"),
    isRestart: call.has("restart"),
    overwrites: call.has("overwrite"),
    overwritesContent: call.has("overwriteContent"),
    isAlone: call.has("alone"),
    isPlanOnly: call.isPlanned(),
    isFull: call.has("full"),
    mayInclude: dialogue.agreed === undefined,
    isAgreed: call.has("yes") && !call.isPlanned(),
    by: whoAsks(),
  };
  if (!isRoot()) throw unreachable("only root may deploy and list revisions: they include keys");
  const resources = expectResources(await call.getStatus(), [request.resource]);
  const [unit] = resources.length === 1 ? listUnitServers({ resources }) : [];
  if (unit !== undefined) throw refuseUnit(call.terminal, unit, "deployments");
  const socket = connect(join(call.paths.run, DEPLOY_SOCKET));
  const ending: { signal?: NodeJS.Signals; forget?: () => void } = {};
  // The first signal waits for the hosts to go back, so that it can say where the edit is.
  const cancel = (signal: NodeJS.Signals): void => {
    ending.signal = signal;
    ending.forget?.();
    socket.write("cancel\n");
  };
  try {
    await once(socket, "connect").catch(() => {
      throw unreachable("lb-agent on this host takes no deployments. Restart it to deploy.");
    });
    // An error ends the lines, which is reported below.
    socket.on("error", () => {}).write(`${JSON.stringify(request)}\n`);
    const lines = createInterface({ input: socket }).on("error", () => lines.close());
    for await (const line of lines) {
      const news: DeployNews = JSON.parse(line);
      // A question is ended by Ctrl-C as everywhere, and the next command tells the rest.
      if (news.kind === "doubt") ending.forget?.();
      dialogue.endTransfer?.();
      const answer = await take(call, news, dialogue);
      if (answer === true) ending.forget = onSignals(["SIGINT", "SIGTERM"], cancel);
      if (answer === "end") return await warnOfPages(call, news);
      if (answer !== null) socket.write(`${answer}\n`);
    }
  } catch (error) {
    if (ending.signal === undefined || !(error instanceof CtlError)) throw error;
    call.terminal.err(`Error: ${error.message}`);
    return void process.kill(process.pid, ending.signal);
  } finally {
    dialogue.endTransfer?.();
    ending.forget?.();
    socket.destroy();
  }
  throw failed(
    "lb-deploy or lb-agent on this host has ended. The hosts settle on one revision by " +
      `themselves. To see which: lbctl resource revisions ${request.resource}`,
  );
}

/** Shows one piece of news, and gives the answer to a question. */
async function take(
  call: Call,
  news: DeployNews,
  dialogue: Dialogue,
): Promise<boolean | "end" | null> {
  const [{ terminal }, id] = [call, dialogue.resource];
  switch (news.kind) {
    case "list": {
      const revisions = news.list.revisions.map(
        ({ files, id: _id, undefinedNames, content, pages, brought, configCount, ...rest }) => {
          const { carried, editedAtMs, ...shown } = rest;
          return shown;
        },
      );
      call.show(
        { resource: news.resource, inForce: news.list.inForce, revisions },
        renderRevisions,
      );
      return "end";
    }
    case "compared":
      return "end";
    case "drafts":
      terminal.out(renderDrafts(news.drafts, id).join("\n") || `This host has no draft of ${id}.`);
      return "end";
    case "restored":
      if (news.kept !== "") terminal.out(`Later changes are ${renderPutBack([news.kept])}`);
      terminal.out(
        `The edit of revision ${news.draft.revision} is in place again, and not loaded.`,
      );
      return "end";
    case "dropped":
      terminal.out(`The draft of revision ${news.draft.revision} is dropped.`);
      return "end";
    case "same":
      showSame(call, news, id);
      noteLeft(dialogue, news.left);
      return "end";
    case "plan":
      return takePlan(call, news.plan, dialogue);
    case "note":
      if (news.note.code !== "kept" || !isUndoneByRollback(dialogue))
        terminal.out(renderNote(news.note));
      if (isUnmetNote(news.note)) dialogue.unmet.push(news.note.value);
      showProgress("Testing, reloading and comparing pages");
      return null;
    case "doubt": {
      for (const line of renderDoubts(news.pages)) terminal.out(line);
      if (call.has("yes") && news.areRemoved)
        terminal.out("That is accepted, because the new files no longer name those paths.");
      if (call.has("yes")) return news.areRemoved;
      return (await terminal.ask?.("Is that intended? [y/N] ")) === true;
    }
    case "overruled":
      terminal.err(`Warning: ${renderCause(news.stop, id)}`);
      return null;
    case "retrying":
      terminal.err(`Warning: ${renderCause(news.stop, id)} Trying again.`);
      return null;
    case "done":
      terminal.out(renderDone(news, id, dialogue.plan?.without));
      return "end";
    case "stopped":
      if (await isWidened(call, news.stop.staying, dialogue)) return "end";
      throw (isInputStop(news.stop) ? refused : failed)(renderStop(news, id));
  }
}

async function takePlan(call: Call, plan: ShownPlan, dialogue: Dialogue): Promise<true | "end"> {
  const { terminal } = call;
  if (await isWidened(call, plan.left.pages, dialogue)) return "end";
  if (dialogue.agreed === undefined || !isCovered(plan, dialogue.agreed)) {
    call.show({ ...plan, hasChange: true }, (shown) => renderDeployPlan(shown, call.has("full")));
    for (const line of await call.withAgent((agent) => warnOfReload(agent, plan)))
      terminal.err(line);
    if (call.isPlanned()) return "end";
    if (!call.has("yes") && !(await terminal.ask?.("Deploy? [y/N] "))) {
      throw refused(
        `nothing was changed${terminal.ask ? "" : "; to deploy without a prompt, add --yes"}`,
      );
    }
  }
  if (plan.newRoots !== undefined) {
    dialogue.including = plan;
    return "end";
  }
  noteLeft(dialogue, plan.left);
  dialogue.plan = plan;
  dialogue.endTransfer = followTransfer(call.paths.run, "Copying the files");
  return true;
}

/** True if another rollback brings back all that this one replaces, so that it needs no copies. */
function isUndoneByRollback({ plan, hasPaths }: Dialogue): boolean {
  return Boolean(plan?.restores && plan.replaces) && plan?.replaced.length === 0 && !hasPaths;
}

/** True if the operator wants more content to go back. The rollback is then planned again. */
async function isWidened(call: Call, staying: LeftAlone["pages"] = [], dialogue: Dialogue) {
  if (dialogue.widened === undefined) dialogue.widened = await askForContent(call, staying);
  return dialogue.widened !== null;
}

/** An `lb-deploy` that has outlived an upgrade sends no `left`. */
function noteLeft({ unmet, unread }: Dialogue, left: LeftAlone | undefined): void {
  unmet.push(...(left?.unmet ?? []));
  unread.push(...(left?.unread ?? []));
}

/** True if a plan does no more than an earlier one has said, with its new roots. */
function isCovered(plan: ShownPlan, agreed: ShownPlan): boolean {
  const isOld = ({ path, isContent }: ShownPlan["changes"][number]): boolean =>
    !isContent && !agreed.newRoots?.some(({ word }) => coversPath(word, path));
  const [one, other] = [plan, agreed].map(({ changes, replaced, needsRestart, move, left }) =>
    JSON.stringify([changes.filter(isOld), replaced, needsRestart, move, left.unmet]),
  );
  return one === other;
}

/** The same files may still give other pages, if an application has code outside of them. */
async function warnOfPages(call: Call, news: DeployNews): Promise<void> {
  const { kind } = news;
  if ((kind !== "done" && kind !== "same") || call.isPlanned() || call.has("alone")) return;
  if (await isOfJoin(call)) return;
  showProgress("Comparing the pages of both hosts");
  const { compareOwnPages } = await import("../../doctor/check-sites.ts");
  const which = kind === "done" && news.hasStaticSites ? "differingPages" : "ownPages";
  const { untried, urls } = await compareOwnPages(call.paths, await call.getStatus(), which);
  // On a busy host the status may still have pages that differed before the deployment.
  const warnings = urls.length === 0 ? [] : listPageWarnings(await call.getStatus());
  for (const line of [...untried, ...warnings]) call.terminal.err(line);
}

function showSame(call: Call, news: DeployNews & { kind: "same" }, id: string): void {
  const { revision, outside, drafts, data, left, owned, unpruned, leftOut, without } = news;
  const holders = without === undefined ? "both hosts have" : "this host has";
  const same = hasLeftDifferences(left)
    ? `Nothing was copied, and the content of ${id} still differs between the hosts.`
    : `Nothing to deploy: ${holders} revision ${revision} of ${id}.`;
  const facts = {
    resource: id,
    revision,
    changes: [],
    changeCount: 0,
    hasChange: false,
    ...{ owned, unpruned, leftOut, without },
    outside,
    drafts,
    data,
    left,
  };
  const lines = [
    same,
    ...renderUnremoved(news, call.has("full")),
    ...outside.map(renderOutside),
    ...renderLeft(left, id, call.has("full")),
    ...renderDrafts(drafts, id),
  ];
  call.show(facts, () => lines.join("\n"));
}

/** The URL only chooses among this pair's own listeners: nothing else is ever asked. */
function parseCheck(text: string): PageRequest {
  if (/^\/[!-~]*$/.test(text)) return { port: null, site: null, path: text };
  const url = /^https?:\/\//.test(text) && URL.canParse(text) ? new URL(text) : null;
  if (url === null) {
    throw refused(`--check ${visibleLine(text)}: expected a path or a URL, such as /health`);
  }
  const port = Number(url.port || (url.protocol === "https:" ? 443 : 80));
  return { port, site: url.hostname, path: `${url.pathname}${url.search}` };
}
