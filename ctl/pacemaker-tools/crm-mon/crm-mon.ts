import { constants, readFileSync, writeFileSync } from "node:fs";
import { resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { parseDuration } from "../../../agent/core/configuration/index.ts";
import { orderEvents, readFacts } from "../../../agent/core/journal/index.ts";
import type { ClusterEvent, NameValues } from "../../../agent/core/model/index.ts";
import { escapeXml, hideSecrets } from "../../../base/index.ts";
import { type AgentClient, readEvents } from "../../agent-client/connect.ts";
import { type XmlTree, xml } from "../../cib-xml/xml-document.ts";
import { CtlError } from "../../ctl-error.ts";
import { mayAccess, runToEnd, startNode } from "../../host/own-process.ts";
import { renderMonLine } from "../../render/status/render-mon.ts";
import type { Session } from "../../session.ts";
import { inLines } from "../../shown-facts.ts";
import { treeText } from "../cibadmin.ts";
import {
  badUsage,
  COMMON_OPTIONS,
  type Given,
  PACEMAKER_RELEASE,
  runAsWords,
  STATUS,
  statusOf,
  type Tool,
} from "../tool.ts";
import { chooseView, formatOf, type MonView } from "./mon-view.ts";

/** Exit statuses of `crm_mon -s`, as monitoring systems read them. */
const NAGIOS = { warning: 1, critical: 2 } as const;

/** The version of the schema that the XML follows. */
const API_VERSION = "2.25";

/** The file name that stands for standard output. */
const STANDARD_OUTPUT = "-";

const FORMATS: readonly string[] = ["console", "text", "html", "xml"];
/** Options that `lbctl mon` has too. */
const LIVE_OPTIONS: readonly string[] = [
  "inactive",
  "operations",
  "failcounts",
  "group-by-node",
  "show-node-attributes",
  "timing-details",
];
/** Interval at which a browser reloads a page that is kept up to date. */
const REFRESH_MS = 5000;

export const CRM_MON: Tool = {
  name: "crm_mon",
  summary: "shows the status of the cluster",
  helpFlags: "-?, --help",
  options: [
    {
      flags: "-1, --one-shot",
      means: "show the status once; otherwise as `lbctl mon`, with -r -o -f -n -A -t",
    },
    { flags: "-r, --inactive", means: "also show inactive resources" },
    { flags: "-o, --operations", means: "also show the operation history" },
    { flags: "-t, --timing-details", means: "also show when operations ran" },
    { flags: "-f, --failcounts", means: "also show failcounts" },
    { flags: "-A, --show-node-attributes", means: "also show node attributes" },
    { flags: "-m, --fence-history [level]", means: "also show the whole fencing history" },
    {
      flags: "-L, --neg-locations [prefix]",
      means: "also show bans, or only those whose ids have this prefix",
    },
    { flags: "-n, --group-by-node", means: "show resources below their nodes" },
    { flags: "-R, --show-detail", means: "show node ids, and each instance of a clone" },
    { flags: "-b, --brief", means: "count resources instead of listing them" },
    { flags: "-D, --hide-headers", means: "leave the summary out" },
    {
      flags: "-s, --simple-status",
      means: "one line; exits with 1 for a warning, 2 without agent",
    },
    { flags: "-I, --include <sections>", means: "also show these parts; `list` lists them" },
    { flags: "-U, --exclude <sections>", means: "leave these parts out" },
    { flags: "--node <name>", means: "show only this node" },
    { flags: "--resource <id>", means: "show only this resource, group or clone" },
    { flags: "--output-as <format>", means: "console, text, html or xml" },
    { flags: "--output-to <file>", means: "write to this file; `-` is standard output" },
    { flags: "-X, --as-xml", means: "XML in its older form, with the element crm_mon" },
    { flags: "-h, --as-html <file>", means: "write an HTML page to this file" },
    { flags: "-w, --web-cgi", means: "an HTML page, preceded by a CGI header" },
    { flags: "--html-cgi", means: "the same, with --output-as=html" },
    { flags: "--html-title <title>", means: "the title of that page" },
    { flags: "-N, --disable-ncurses", means: "accepted: text is always plain" },
    { flags: "--text-fancy", means: "accepted: text always has headings" },
    {
      flags: "-i, --interval <time>",
      means:
        "how often browsers reload the page written by `-d`; otherwise changes are shown at once",
    },
    { flags: "-j, --pending", means: "accepted" },
    { flags: "-Q, --quiet", means: "accepted" },
    { flags: "-c, --tickets", means: "accepted: there are no tickets" },
    { flags: "-d, --daemonize", means: "run in the background, with --output-to or -E" },
    { flags: "-p, --pid-file <file>", means: "with -d: write the pid to this file" },
    { flags: "-E, --external-agent <file>", means: "call this program for each operation" },
    { flags: "-e, --external-recipient <name>", means: "with -E: pass it this recipient" },
    { flags: "-W, --watch-fencing", means: "with -E: also call it for each fencing" },
    { flags: "--html-stylesheet <uri>", instead: "the page has no styles" },
    ...COMMON_OPTIONS,
  ],
  run: showMon,
};

async function showMon(session: Session, given: Given): Promise<number | undefined> {
  const format = formatOf(given);
  if (!FORMATS.includes(format)) {
    throw badUsage(`--output-as=${format}: must be console, text, html or xml`);
  }
  const isOnce = ["one-shot", "simple-status"].some((name) => given.has(name));
  if (!isOnce && given.has("daemonize")) return goOnInBackground(session, given);
  const isText = format === "console" || format === "text";
  if (isOnce || given.has("output-to") || !isText) return showNow(session, given);
  const options = LIVE_OPTIONS.filter((name) => given.has(name)).map((name) => `--${name}`);
  const end = new AbortController();
  const program = eventProgram(given, session);
  const calls = program === undefined ? null : followChanges(session, program, end.signal);
  const status = await runAsWords(["mon", ...options], session).finally(() => end.abort());
  await calls;
  return status;
}

/** Keeps the page up to date, and calls the program for each event, until it is stopped. */
async function goOnInBackground(session: Session, given: Given): Promise<number> {
  const hasFile = outputFile(given) !== STANDARD_OUTPUT;
  const program = eventProgram(given, session);
  if (!hasFile && program === undefined) {
    throw badUsage("--daemonize: --output-to or --external-agent is missing");
  }
  const keepPage = async (): Promise<void> => {
    try {
      await showNow(session, given);
    } catch (error) {
      if (!(error instanceof CtlError)) throw error;
      writeText(session, given, error.lines.join("\n"));
    }
  };
  if (!isInBackground()) {
    // Write errors are reported now, while the user can still see them.
    if (hasFile) await keepPage();
    startInBackground(given.text("pid-file"));
    return STATUS.ok;
  }
  const page = { take: keepPage, lose: keepPage };
  const followers = [...(hasFile ? [page] : []), ...(program === undefined ? [] : [program])];
  const { signal } = new AbortController();
  await Promise.all(followers.map((each) => followChanges(session, each, signal)));
  return STATUS.ok;
}

async function showNow(session: Session, given: Given): Promise<number> {
  try {
    return await session.withAgent(async (agent) => {
      const [status, cib] = await Promise.all([agent.getStatus(), agent.getCib()]);
      // Passwords are hidden, and texts that others wrote become one line each.
      return showOnce(session, chooseView(inLines(hideSecrets(status)), inLines(cib), given));
    });
  } catch (error) {
    const isAway = error instanceof CtlError && statusOf(error.exitCode) === STATUS.unreachable;
    if (!isAway) throw error;
    return showNoAgent(session, given, error.lines);
  }
}

async function showOnce(session: Session, view: MonView): Promise<number> {
  const { given } = view;
  const format = formatOf(given);
  if (given.has("simple-status")) {
    const { line, isOk } = renderMonLine(view.whole);
    session.terminal.out(line);
    return isOk ? STATUS.ok : NAGIOS.warning;
  }
  if (format === "xml") {
    const { writeMon } = await import("./mon-xml.ts");
    printXml(session, given, writeMon(view), STATUS.ok);
    return STATUS.ok;
  }
  const { renderMonText } = await import("./mon-view.ts");
  writeText(session, given, renderMonText(view));
  return STATUS.ok;
}

/** Reports an unreachable agent with the text and exit status that programs look for. */
function showNoAgent(session: Session, given: Given, lines: readonly string[]): number {
  const text = `Connection to cluster failed: ${lines.join("; ")}`;
  if (given.has("simple-status")) {
    session.terminal.out(`CLUSTER CRIT: ${text}`);
    return NAGIOS.critical;
  }
  if (formatOf(given) === "xml" && !given.has("as-xml")) {
    printXml(session, given, [], STATUS.unreachable);
    session.terminal.err(`crm_mon: ${text}`);
    return STATUS.unreachable;
  }
  throw new CtlError(STATUS.unreachable, text);
}

function printXml(session: Session, given: Given, parts: readonly XmlTree[], code: number): void {
  const message = code === STATUS.ok ? "OK" : "Not connected";
  const request = ["crm_mon", ...given.args].join(" ");
  const result = xml("status", { code, message });
  const root = given.has("as-xml")
    ? xml("crm_mon", { version: PACEMAKER_RELEASE }, parts)
    : xml("pacemaker-result", { "api-version": API_VERSION, request }, [...parts, result]);
  write(session, given, treeText(root));
}

/** Writes text as it is, or as an HTML page if that was asked for. */
function writeText(session: Session, given: Given, text: string): void {
  write(session, given, formatOf(given) === "html" ? htmlPage(text, given) : text);
}

function outputFile(given: Given): string {
  return given.text("as-html") ?? given.text("output-to") ?? STANDARD_OUTPUT;
}

function write({ terminal }: Session, given: Given, text: string): void {
  const file = outputFile(given);
  if (file === STANDARD_OUTPUT) terminal.data(text);
  else writeFileSync(file, `${text}\n`);
}

function htmlPage(text: string, given: Given): string {
  const title = given.text("html-title") ?? "Cluster Status";
  const hasHeader = given.has("web-cgi") || given.has("html-cgi");
  const seconds = Math.ceil((parseDuration(given.text("interval") ?? "") ?? REFRESH_MS) / 1000);
  const refresh = given.has("daemonize") ? `<meta http-equiv="refresh" content="${seconds}">` : "";
  return [
    ...(hasHeader ? ["Content-Type: text/html", ""] : []),
    "<!DOCTYPE html>",
    '<html lang="en">',
    `<head><meta charset="utf-8">${refresh}<title>${escapeXml(title)}</title></head>`,
    "<body>",
    `<pre>${escapeXml(text)}</pre>`,
    "</body>",
    "</html>",
  ].join("\n");
}

// `crm_mon -d`: a process that outlives the command, and its pid file.

/** Environment variable of the background process: its start time in wall-clock milliseconds. */
const MARK = "LBCTL_IN_BACKGROUND";

function isInBackground(): boolean {
  return process.env[MARK] !== undefined;
}

/** The time at which the command was typed, also in its background process. */
function startedAtMs(): number {
  return Number(process.env[MARK] ?? Date.now());
}

/**
 * Starts this command line again as a detached process named crm_mon, the name that Pacemaker's
 * ClusterMon agent looks for. Throws `CtlError` if the pid file names a running crm_mon.
 */
function startInBackground(pidFile: string | undefined): void {
  const other = pidFile === undefined ? null : readRunning(pidFile);
  if (other !== null) {
    throw new CtlError(STATUS.error, `already running [pid ${other} in ${pidFile}]`);
  }
  const child = startNode(process.argv.slice(1), {
    argv0: "crm_mon",
    env: { ...process.env, [MARK]: String(startedAtMs()) },
  });
  if (pidFile !== undefined) writeFileSync(pidFile, `${child.pid}\n`);
}

/** The pid in the file, if it belongs to a running crm_mon. */
function readRunning(pidFile: string): number | null {
  try {
    const pid = Number(readFileSync(pidFile, "utf8"));
    return readFileSync(`/proc/${pid}/cmdline`, "utf8").startsWith("crm_mon") ? pid : null;
  } catch {
    return null; // There is no such file, or no such process.
  }
}

// `crm_mon -E`: a program that is called for each operation, and for each fencing if asked for.

/** The next event waits until the program has ended; one that hangs is killed. */
const TIMEOUT_MS = 30_000;

/** Values passed to the program in `CRM_notify_…` variables. */
const VARIABLES = ["node", "rsc", "task", "desc", "rc", "target_rc", "status", "recipient"];

/**
 * A follower that calls the `--external-agent` for each new event; undefined without the option.
 */
function eventProgram(given: Given, { terminal }: Session): Follower | undefined {
  const file = given.text("external-agent");
  if (file === undefined) return undefined;
  const path = resolve(file);
  if (!mayAccess(path, constants.X_OK)) {
    throw badUsage(`--external-agent ${file}: must be a program that can be run`);
  }
  const recipient = given.text("external-recipient");
  const lastIds = new Map<string, string>();
  const sinceMs = startedAtMs();
  return {
    async take(agent) {
      for (const event of await readNews(agent, sinceMs, lastIds)) {
        const facts = factsOf(event, given.has("watch-fencing"));
        if (facts === null) continue;
        const values = { ...facts, ...(recipient === undefined ? {} : { recipient }) };
        // Its output would spoil a page that is redrawn repeatedly.
        await callProgram(path, values, terminal.isDrawable === true ? "ignore" : "inherit");
      }
    },
  };
}

/** Events of both nodes since a moment, each read once: `lastIds` has the last one of each node. */
async function readNews(agent: AgentClient, sinceMs: number, lastIds: Map<string, string>) {
  const { nodes } = await agent.getStatus();
  const lists = nodes.map(async ({ name: node }) => {
    const after = lastIds.get(node) ?? "";
    const events = await readEvents(agent, { node, sinceMs, after });
    lastIds.set(node, events.at(-1)?.id ?? after);
    return events;
  });
  return orderEvents(await Promise.all(lists));
}

function factsOf(event: ClusterEvent, withFencing: boolean): NameValues | null {
  const [alert] = readFacts(inLines(event), { nodes: [], members: [] });
  if (alert?.subject === "resources") return alert.facts;
  if (alert?.subject !== "fencing" || !withFencing) return null;
  // For a fencing, Pacemaker passes the node that requested it; the description names the target.
  return { ...alert.facts, node: event.node, target_rc: "0", status: "0" };
}

function callProgram(
  path: string,
  values: NameValues,
  output: "ignore" | "inherit",
): Promise<void> {
  const names = VARIABLES.filter((name) => values[name] !== undefined);
  const variables = names.map((name) => [`CRM_notify_${name}`, values[name]]);
  return runToEnd(path, [], {
    env: { ...process.env, ...Object.fromEntries(variables) },
    stdio: ["ignore", output, output],
    timeout: TIMEOUT_MS,
    killSignal: "SIGKILL",
  }).then(() => {});
}

/** Time between two attempts to reach an agent that is gone. */
const RETRY_MS = 1_000;

export interface Follower {
  /** Called at first, and after each change; never twice at once. */
  take(agent: AgentClient): Promise<void>;
  /** Called when the agent has ended. */
  lose?(): Promise<void>;
}

/** Follows the cluster until `signal` is aborted, and waits for an agent that is gone. */
async function followChanges(
  session: Session,
  follower: Follower,
  signal: AbortSignal,
): Promise<void> {
  while (!signal.aborted) {
    try {
      await session.withAgent((agent) => followAgent(agent, follower, signal));
    } catch (error) {
      if (!(error instanceof CtlError)) throw error;
    }
    if (!signal.aborted) await follower.lose?.();
    await sleep(RETRY_MS, undefined, { signal }).catch(() => {});
  }
}

async function followAgent(
  agent: AgentClient,
  follower: Follower,
  signal: AbortSignal,
): Promise<void> {
  let isWaiting = false;
  let last = Promise.resolve();
  await agent.watchStatus(() => {
    if (isWaiting) return;
    isWaiting = true;
    last = last.then(async () => {
      isWaiting = false;
      try {
        await follower.take(agent);
      } catch (error) {
        // The watch notices an agent that has ended.
        if (!(error instanceof CtlError)) throw error;
      }
    });
  }, signal);
  await last;
}
