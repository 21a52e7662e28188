/** Plans, steps, refusals and revisions of deployments, in words. */

import {
  type DeployNews,
  type DeployStop,
  isBeforePairing,
  type Revision,
  type ShownDraft,
  type ShownPlan,
  type StepNote,
  type StopCode,
  tellDraft,
  type Unseen,
} from "../../agent/core/deployment/index.ts";
import { coversPath, groupBy, shellWord, tellCommit, visibleLine } from "../../base/index.ts";
import { firstLines, renderChanges } from "./render-changes.ts";
import { LIMITS, renderFolderFault, renderLeftOut } from "./render-folder.ts";
import {
  hasLeftDifferences,
  renderInclude,
  renderLeft,
  renderLeftCode,
  renderStaying,
} from "./render-left-alone.ts";
import { renderOpening } from "./render-opening.ts";
import { renderWallTime } from "./wall-time.ts";

/** Changed files that the list of revisions names for each. */
const CHANGES_SHOWN = 5;

const UNSEEN_SHOWN = 10;
/** Paths that are named in one question. */
const DOUBTS_SHOWN = 10;
const LOCAL_URL = /^\w+:\/\/(?:localhost|127\.[\d.]+|\[::1\]):/;
/** Lines of one kind in a plan. */
const REMARKS_SHOWN = 5;

const INPUT_STOPS: readonly StopCode[] = [
  "notServer",
  "noRevision",
  "beforePairing",
  "noDraft",
  "badFolder",
  "badCheck",
  "tooLarge",
  "notAllowed",
  "notContent",
  "namesHost",
  "badSource",
  "gitFailed",
  "notAlone",
];

const ANSWERS: Readonly<Record<string, string>> = {
  ok: "a connection",
  refused: "a refused connection",
  noAnswer: "no connection",
  noName: "no address for its name",
  checkFailed: "a failed health check",
  noRoute: "no route",
  stalled: "no answer",
  cut: "a closed connection",
  expired: "an expired certificate",
  wrongName: "a certificate for another name",
};

/** Stops that `--force` overrules. */
const DOUBTFUL: readonly StopCode[] = [
  "badCertificate",
  "cannotLeave",
  "undefinedName",
  "doubledName",
  "memberDown",
  "pageBroken",
  "pageGone",
  "probeFailed",
];

/** The cause, and what to do. */
const STOPS: Readonly<Record<StopCode, (stop: DeployStop, id: string) => readonly string[]>> = {
  notServer: ({ subject }) => [
    `${subject} is not one server with valid parameters.`,
    "Expected the agent haproxy, nginx or apache, or a unit with the parameter ports.",
  ],
  noRevision: ({ subject }, id) => [
    `${id} has no ${subject === "" ? "earlier revision" : `revision ${subject}`}.`,
    `See: lbctl resource revisions ${id}`,
  ],
  beforePairing: ({ node, subject }) => [
    `Revision ${subject} has the files that ${node} had before it got the site.`,
    "If those are the site's own earlier files, add --force.",
  ],
  nothingToUndo: ({ node, subject, detail }, id) => [
    `The last deployment on ${node} changed nothing, so there is nothing to roll back.`,
    `To undo revision ${subject}, which is in force: lbctl resource rollback ${id} ${detail}`,
  ],
  badFolder: ({ subject }) => [
    `"${subject}" cannot be deployed.`,
    "Expected the full path of the server's own file or folder, and no link of another user.",
  ],
  badCheck: ({ subject }) => [`--check: the server has no HTTP listener on port ${subject}.`],
  tooLarge: ({ node, subject }) => [
    `${node} has more than ${LIMITS} to deploy, at "${subject}".`,
    "Leave some out with deploy_exclude.",
  ],
  notAllowed: ({ node, subject }) => [
    `${node} may not write "${subject}".`,
    "Expected a name in UTF-8, within the server's folders or deploy_include.",
  ],
  noOwner: ({ node, subject }) => [
    `${node} has no user or group "${subject}".`,
    "Create it there.",
  ],
  namesHost: ({ subject }) => [
    `"${subject}" names one host, by localpeer.`,
    "Move that line to a file of its own, and list it in deploy_exclude.",
  ],
  noDraft: ({ node, subject }, id) => [
    `${node} has no draft of ${id}${subject && ` from revision ${subject}`}.`,
  ],
  ownLine: ({ node, subject, detail }) => [
    `"${subject}" has a host-specific line (${detail}), and would be replaced on ${node}.`,
    "If clients use that address, write * instead.",
    "If the server finds the name itself, remove the line.",
    "Otherwise keep the line in a file that deploy_exclude names, or use a variable.",
  ],
  badCertificate: ({ subject, detail }) => [`Certificate "${subject}": ${detail}.`],
  undefinedName: ({ subject }) => [`The files use ${subject}, and do not define it.`],
  doubledName: ({ subject, detail }) => [
    `The files define ${subject} more than once, with other backends: ${detail}.`,
    "httpd would send its requests to all of them. Give each balancer its own name.",
  ],
  noFile: ({ node, subject }) => [
    `${node} has no "${subject}", which the new files need.`,
    "Create it there, or correct its name.",
  ],
  lacksFile: ({ node, subject, detail = "", copy }, id) => [
    `${node} lacks "${subject}", which the new files need.`,
    copy === undefined
      ? `To deploy it too: ${renderInclude(id, detail)}`
      : `deploy_include cannot name a path with a blank or a *, so copy it first: ${copy}`,
  ],
  lacksModule: ({ node, subject, detail }) => [
    `${node} lacks "${subject}".`,
    `Install ${detail ?? "that module"} on ${node} too.`,
  ],
  ownedFile: ({ node, subject, detail }) => [
    `${node} would go on reading "${subject}", because the package ${detail} owns it.`,
    "Install the package on both hosts, or remove the file from both.",
  ],
  leftOut: ({ node, subject, detail }, id) => [
    `"${subject}" has changed only on ${node}, and is not deployed.`,
    detail === undefined
      ? "Copy it first. For the command, see: lbctl drift --now"
      : `Run ${renderInclude(id, detail)}, then deploy on ${node}.`,
  ],
  otherEdit: ({ node, subject, detail, isBehind }) => [
    `This would undo an edit on ${node}: "${subject}"` +
      (detail === "1" ? "." : ` and ${Number(detail) - 1} more.`),
    `Make that edit here too, ${isBehind ? "" : `deploy from ${node}, `}` +
      "or add --overwrite to discard it.",
    "A file that each host makes for itself belongs in drift-ignore.",
  ],
  laterEdit: ({ node, subject, detail }) => [
    `This would undo an edit that was made on ${node} after the deployment: "${subject}"` +
      (detail === "1" ? "." : ` and ${Number(detail) - 1} more.`),
    "Add --overwrite to discard all later edits, or undo the change by hand and deploy that.",
  ],
  onlyContent: ({ staying = [] }, id) => [
    "The deployment has changed nothing that this rollback takes back.",
    ...renderStaying(staying, id),
  ],
  wouldOpen: renderOpening,
  accessUnknown: ({ node, subject }) => [
    `"${subject}" cannot be read to its end on ${node}, so files in it might become public.`,
    "To go on all the same, add --force.",
  ],
  notContent: ({ subject }, id) => [
    `--with-content "${subject}": expected a deployed path outside the configuration.`,
    `See: lbctl resource files ${id}`,
  ],
  behind: ({ node, subject }, id) => [
    `${node} has never had revision ${subject}, which is in force.`,
    `To get it: lbctl resource rollback ${id} ${subject}`,
  ],
  busy: ({ node, subject }) => [
    subject === "" ? `Another deployment is under way on ${node}.` : `Not now: ${subject}.`,
    "Try again after it.",
  ],
  folderEdit: ({ node, subject, detail }) => [
    `This would undo an edit on ${node}: "${subject}"` +
      (detail === "1" ? "." : ` and ${Number(detail) - 1} more.`),
    "Make that edit in the folder too, or add --overwrite to discard it.",
  ],
  badSource: renderFolderFault,
  gitFailed: ({ subject, detail = "" }) => [
    `--from: Git cannot read "${subject}" ${detail.replace(/\.$/, "")}.`,
    "A checkout needs the program git, and an owner who can read all of it.",
  ],
  cannotStage: ({ node }) => [
    `${node} cannot test files outside of its live folders.`,
    "That needs the kernel module overlay, and no other mount inside the server's folders.",
    `Allow the module in /etc/modprobe.d and run "modprobe overlay" on ${node}, ` +
      "or edit the files in place and deploy without --from.",
  ],
  oldPeer: ({ node, subject }) => [
    `${node} runs a release that does not have ${subject}.`,
    "Upgrade it first.",
  ],
  peerAway: ({ node, detail }) => [
    `${node} is offline, and a deployment needs both hosts.`,
    ...(detail === undefined ? [] : ["To go on without it, add --alone."]),
  ],
  notAlone: ({ node }) => [`--alone: ${node} is online.`, "Leave the option out."],
  notServing: ({ node }) => [
    `--alone: ${node} does not have the virtual IP.`,
    "Run the command on the host that has it.",
  ],
  changed: ({ node }) => [`The files on ${node} have changed meanwhile.`, "Run the command again."],
  diskFull: ({ node, subject }) => [`A disk of ${node} is full${subject && `, at "${subject}"`}.`],
  failed: ({ node, subject }) => [`On ${node}: ${subject}.`],
  testFailed: ({ node, subject }) => [`The test on ${node} fails: ${subject}.`],
  loadFailed: ({ node, subject, detail }) => [
    subject === ""
      ? `The server on ${node} ${detail ? `failed: ${detail}` : "did not start"}.`
      : `${subject}.`,
    ...(subject === "" ? [] : ["If the files are right and need a restart, add --restart."]),
  ],
  cannotLeave: ({ node, subject }) => [
    `${node} cannot move the virtual IP to the other host: ${subject}.`,
  ],
  noName: ({ node, subject }) => [
    `${node} cannot resolve ${subject}.`,
    "Add it to /etc/hosts or DNS on both hosts, then repeat the command.",
  ],
  memberDown: (stop) => [renderWorse(stop)],
  pageBroken: (stop) => [renderWorse(stop)],
  pageGone: (stop) => [renderWorse(stop)],
  noProbe: ({ node, subject }) => [
    `${node} cannot run probe_command ${subject}.`,
    "Install the program there, or correct the parameter.",
  ],
  probeFailed: ({ node, subject }) => [
    `probe_command fails with the new files on ${node}: ${subject}.`,
  ],
  peerLost: ({ node }) => [`Contact with ${node} was lost.`],
  interrupted: ({ node }) => [`The deployment was interrupted on ${node}.`],
  cancelled: () => ["The command was cancelled."],
};

const UNSEEN: Readonly<Record<Unseen["why"], string>> = {
  login: "access is refused",
  limit: "rate limit",
  action: "looks like an action",
  eject: "a failed probe could eject backends",
  uneven: "its answers vary",
  failing: "failed before too",
  unasked: "could not be probed",
  tcp: "TCP backend",
  udp: "UDP backend",
};

const NOTES: Readonly<Record<StepNote["code"], (value: string) => string>> = {
  sent: () => "has received the revision",
  tested: () => "the files are in place, and pass the test",
  loaded: (how) => how || "reloaded",
  restarted: () => "restarted",
  complains: (errors) => `the server logs: ${errors}`,
  compared: (count) => `pages compared before and after: ${count}`,
  unasked: (count) => `pages that could not be compared here: ${count}`,
  portsOpen: () => "its ports are open; it has no page, so no answer was compared",
  probed: () => "probe_command has passed",
  draining: (count) => `connections left: ${count}`,
  handedOver: () => "has taken the address, and serves the clients",
  stays: (why) => `keeps the address: ${why}`,
  restored: () => "rolled back to its previous files",
  kept: (folder) => `the files that were replaced are ${renderPutBack([folder], " there")}`,
  skipped: (path) => `not replaced, because it has changed meanwhile: ${path}`,
  packaged: (path) => `not removed, because a package owns it. Remove it there by hand: ${path}`,
  stuck: (why) => `has its previous files again, but could not load them: ${why}`,
};

/** True for a mistake in the command or in the resource, as opposed to a failure. */
export function isInputStop({ code }: DeployStop): boolean {
  return INPUT_STOPS.includes(code);
}

/** True for the refusal to make closed files public. */
export function isOfAccess({ code }: DeployStop): boolean {
  return code === "wouldOpen" || code === "accessUnknown";
}

/** The cause of a stop in one sentence. */
export function renderCause(stop: DeployStop, id: string): string {
  return visibleLine(wordsOf(stop, id)[0] ?? "");
}

/** One line: the cause, the state of the hosts, and what to do. */
export function renderStop(news: DeployNews & { kind: "stopped" }, id: string) {
  const { stop, revision, edit, code } = news;
  const [cause = "", ...advice] = wordsOf(stop, id);
  const mayForce = DOUBTFUL.includes(stop.code) && advice.length === 0;
  const next = mayForce ? ["To deploy anyway, add --force."] : advice;
  const end = {
    none: [
      revision === 0 ? "Nothing was changed." : `Revision ${revision} was taken back.`,
      ...next,
    ],
    inPlace: ["Nothing was deployed, and your edit is still in place.", ...next],
    takenBack: [`Revision ${revision} was taken back, with your edit.`, renderRestore(id)],
  }[edit];
  const left = code === undefined ? [] : [renderLeftCode(code.paths, code.revision, id)];
  return visibleLine([cause, ...end, ...left].join(" "));
}

/** The same for a command that has stopped before it changed anything. */
export function renderRefusal(stop: DeployStop, id = ""): string {
  return renderStop({ kind: "stopped", stop, revision: 0, edit: "none" }, id);
}

/** The drafts of a host, each with the command that brings it back. */
export function renderDrafts(drafts: readonly ShownDraft[], id: string): readonly string[] {
  return drafts.map((draft) => {
    const which = draft === drafts.at(-1) ? id : `${id} ${draft.revision}`;
    return visibleLine(`${tellDraft(draft)}. ${renderRestore(which)} (or --drop)`);
  });
}

/** The end of a sentence about copies, with the command that brings them back on their host. */
export function renderPutBack(folders: readonly string[], where = ""): string {
  const command = ["lbctl resource put-back", ...folders.map(shellWord)].join(" ");
  return `kept. To bring them back${where}: ${command}`;
}

/** The command that undoes a rollback on both hosts. */
export function renderWayBack({ resource, replaces, changes, changeCount }: ShownPlan): string {
  const hasContent = changes.length < changeCount || changes.some(({ isContent }) => isContent);
  const option = hasContent ? " --with-content" : "";
  return `To undo this rollback: lbctl resource rollback ${resource} ${replaces}${option}`;
}

function renderRestore(which: string): string {
  return `To edit it again: lbctl resource draft ${which} --restore`;
}

function wordsOf(stop: DeployStop, id: string): readonly string[] {
  // A server's own words may end with a full stop.
  const subject = stop.code === "testFailed" ? stop.subject.replace(/\.+$/, "") : stop.subject;
  return STOPS[stop.code]({ ...stop, subject }, id);
}

/** An HTTP status, or what came instead of one. */
export function renderAnswer(answer: string): string {
  return ANSWERS[answer] ?? answer;
}

/** A page or a backend that answers worse than before. */
export function renderWorse({ code, node, subject, answers = ["", ""] }: DeployStop): string {
  const [before, after] = answers.map(renderAnswer);
  const doubt = answers[1] === "refused" ? " The server may also have been stopped meanwhile." : "";
  return visibleLine(
    code === "memberDown"
      ? `The new backend ${subject} gives ${node} ${after}.`
      : `${subject} gave ${before}, and gives ${after} with the new files on ${node}.${doubt}`,
  );
}

/** The pages that an operator is asked about, with one line for each path and change. */
export function renderDoubts(pages: readonly DeployStop[]): readonly string[] {
  const keyOf = ({ subject, node, answers }: DeployStop): string =>
    `${node} ${answers} ${subject.replace(/^\w+:\/\/[^/]*(?=\/.)/, "")}`;
  const lines = [...groupBy(pages, keyOf).values()].flatMap((all) => {
    // Clients do not use the names and ports of status pages.
    const shown = all.find(({ subject }) => !LOCAL_URL.test(subject)) ?? all[0];
    const others = all.length - 1;
    const more = others === 1 ? "1 other name or port" : `${others} other names or ports`;
    return shown ? renderWorse(shown) + (others > 0 ? ` So does that path at ${more}.` : "") : [];
  });
  const more = lines.length - DOUBTS_SHOWN;
  return more > 0
    ? [...lines.slice(0, DOUBTS_SHOWN), `The same holds for ${more} more pages.`]
    : lines;
}

/** The end of a deployment. `without`: the host that is offline. */
export function renderDone(news: DeployNews & { kind: "done" }, id: string, without?: string) {
  const head = `Revision ${news.revision} of ${id}`;
  const unseen = renderUnseen("Not compared", news.unseen);
  const restart = `If a reload does not apply this change: lbctl resource deploy ${id} --restart`;
  if (without !== undefined) {
    return [
      `${head} is in force on this host.`,
      ...(news.isOnlyReloaded ? [`${restart} --alone`] : []),
      ...unseen,
      `When ${without} is back, it gets no planned move until you run here: ` +
        `lbctl resource deploy ${id}`,
    ].join("\n");
  }
  return news.isOnlyReloaded
    ? [`${head} is on both hosts, and both servers were reloaded. ${restart}`, ...unseen].join("\n")
    : [`${head} is in force on both hosts.`, ...unseen].join(" ");
}

/** The files that stay although they are not deployed, and the parts of a folder that are not. */
export function renderUnremoved(
  {
    owned = [],
    unpruned = [],
    leftOut = [],
  }: Partial<Pick<ShownPlan, "owned" | "unpruned" | "leftOut">>,
  isFull: boolean,
): readonly string[] {
  return [
    owned.map(
      ({ node, path, by }) => `Not removed on ${node}, because the package ${by} owns it: ${path}`,
    ),
    unpruned.map((path) => `No longer in the folder, and stays without --prune: ${path}`),
    renderLeftOut(leftOut, isFull),
  ].flatMap((lines) => (isFull ? lines : firstLines(lines, REMARKS_SHOWN)));
}

/** One step, after the name of its host. */
export function renderNote({ code, node, value }: StepNote): string {
  return visibleLine(`${node}: ${NOTES[code](value)}`);
}

/** The difference, and all that the operator should know before agreeing. */
export function renderDeployPlan(plan: ShownPlan, isFull = false): string {
  const { resource, revision, restores, changeCount, nodes } = plan;
  const [first, second] = nodes;
  const order = plan.without
    ? `on ${first} alone, because ${plan.without} is offline`
    : `first on ${first}, then on ${second}`;
  const back = restores === 0 ? "" : `, with the files of revision ${restores}`;
  const untried = plan.without ? "There is no standby" : `The server does not run on ${first}`;
  const brief = (lines: readonly string[]) => (isFull ? lines : firstLines(lines, REMARKS_SHOWN));
  return [
    `Revision ${revision} of ${resource}${back}: ${order}.`,
    ...renderChanges(plan, isFull),
    ...(changeCount === 0 && !plan.newRoots && !hasLeftDifferences(plan.left) && !plan.without
      ? ["  No file differs between the hosts."]
      : []),
    ...brief(
      plan.replaced.map(
        ({ node, path }) => `Overwrites a manual edit on ${node} (a copy is kept): ${path}`,
      ),
    ),
    ...(plan.hasUncommittedChanges
      ? ["The checkout has uncommitted changes, which are deployed."]
      : []),
    ...renderUnremoved(plan, isFull),
    ...brief(plan.unread.map(({ node, path }) => `The server on ${node} has not read ${path}`)),
    ...(plan.withdrawnBy === 0
      ? []
      : [`Revision ${restores} was withdrawn by revision ${plan.withdrawnBy}. This restores it.`]),
    ...brief(listStayingOutside(plan).map(renderOutside)),
    ...renderLeft(plan.left, resource, isFull, restores !== 0),
    ...renderUnseen("Cannot be compared", plan.unseen),
    ...renderDrafts(plan.drafts, resource),
    renderMethod(plan),
    ...(plan.move === "stop" ? ["Without allow-migrate=true, that move drops connections."] : []),
    ...(plan.isTried
      ? []
      : [
          `${untried}, so only files and new backends are tested first.`,
          `Pages are compared on ${second ?? first}, after the change is live.`,
        ]),
  ].join("\n");
}

function renderMethod(plan: ShownPlan): string {
  const {
    needsRestart,
    isOfCertificates,
    move,
    nodes: [first],
  } = plan;
  if (needsRestart && plan.isInPlace && move === "none") {
    return "The server has data, so it is restarted in place, and its open connections are closed.";
  }
  if (needsRestart) {
    return move !== "none"
      ? "This change needs a restart. The virtual IP moves to the other host before each restart."
      : "This change needs a restart, which closes the server's open connections.";
  }
  if (plan.without && !isOfCertificates) return "The server is reloaded gracefully.";
  if (isOfCertificates && move === "none")
    return "HAProxy gets the certificate through its socket, or else by a graceful reload.";
  return move !== "none"
    ? `The servers are reloaded. The virtual IPs of ${first} move away while it tests the change.`
    : "The servers are reloaded gracefully. The virtual IP does not move.";
}

/** One sentence with the pages and backends that a deployment does not see; none if it sees all. */
export function renderUnseen(head: string, unseen: readonly Unseen[]): readonly string[] {
  const named = unseen
    .slice(0, UNSEEN_SHOWN)
    .map(({ subject, why }) => `${subject} (${UNSEEN[why]})`);
  const more = unseen.length > named.length ? `, and ${unseen.length - named.length} more` : "";
  return named.length === 0 ? [] : [visibleLine(`${head}: ${named.join(", ")}${more}.`)];
}

/** The differing files outside of the deployed folders that the plan does not offer to include. */
function listStayingOutside({ outside, newRoots = [] }: ShownPlan): readonly string[] {
  return outside.filter((path) => !newRoots.some(({ word }) => coversPath(word, path)));
}

/** A file that the server reads, and that no deployment copies. */
export function renderOutside(path: string): string {
  return `Differs between the hosts, but is not in deploy_include: ${path}`;
}

/** The revisions, newest first. */
export function renderRevisions(list: {
  readonly resource: string;
  readonly inForce: number;
  readonly revisions: readonly Omit<Revision, "files" | "id">[];
}): string {
  if (list.revisions.length === 0) return `${list.resource} has never been deployed.`;
  const lines = list.revisions.toReversed().flatMap((one) => {
    const { number, state, node, by, restores, changes, changeCount, commit } = one;
    const shown = number === list.inForce ? "in force" : state;
    const when = isBeforePairing(one) ? ", before it got the site" : "";
    const who = state === "found" ? `on ${node}${when}` : by;
    const back = restores === 0 ? "" : `, back to ${restores}`;
    const named = changes.slice(0, CHANGES_SHOWN).map(({ how, path }) => `${how.padEnd(8)}${path}`);
    const more = named.length > 0 ? changeCount - named.length : 0;
    return [
      [String(number).padStart(3), shown.padEnd(8), renderWallTime(one.atWallMs), who + back].join(
        "  ",
      ),
      ...(commit
        ? [`     ${tellCommit(commit.id, commit.subject, commit.hasUncommittedChanges)}`]
        : []),
      ...[...named, ...(more > 0 ? [`and ${more} more`] : [])].map((line) => `     ${line}`),
    ];
  });
  return lines.join("\n");
}
