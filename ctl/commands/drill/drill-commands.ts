/** `lbctl drill`: tries a failover on the pair, measures what clients notice, shows past ones. */
import type { Command } from "commander";
import { DURATION_MAX_MS, parseDuration } from "../../../agent/core/configuration/index.ts";
import { listDrills, listFailovers } from "../../../agent/core/journal/index.ts";
import { DRILL_SCENARIOS } from "../../../agent/core/model/index.ts";
import { readHistory } from "../../agent-client/read-history.ts";
import { CtlError, EXIT, refused } from "../../ctl-error.ts";
import type { DrillPlan } from "../../drill/plan-drill.ts";
import { oneWord } from "../../parse/parse-values.ts";
import { renderReadable } from "../../render/wall-time.ts";
import type { Session } from "../../session.ts";
import { endWhenUnread } from "../../terminal/end-unread.ts";
import {
  addCommand,
  addFamily,
  FORMAT,
  isGiven,
  isJson,
  isPlanned,
  type Options,
  optionText,
  show,
} from "../command-kit.ts";
import { parseMoment } from "../history/parse-moment.ts";

const INTERVAL_DEFAULT = "5ms";
const INTERVAL_BOUNDS_MS = [1, 60_000] as const;
const PROBE_BOUNDS_MS = [1, DURATION_MAX_MS] as const;

export function addDrillCommands(program: Command, session: Session): void {
  const drill = addFamily(program, {
    name: "drill",
    summary: "test a failover, measure its effect on clients, and list past ones",
  });
  addCommand(drill, {
    name: `run ${DRILL_SCENARIOS.join("|")}`,
    summary:
      "cause a failure on the active node, measure from the passive one, then undo it; exits " +
      `with ${EXIT.amiss} if clients were without service for longer than promised`,
    options: [
      ["--url <page>", "the page to request; by default the first address of the cluster"],
      ["--reset <node>", "with host-crash: the node that may be reset"],
      ["--if-passive", "do nothing on the active node; useful for a timer on both hosts"],
      ["--plan", "say what would happen, and do nothing"],
      ["--yes", "do not ask"],
      FORMAT,
    ],
    run: (words, options) => run(session, words, options),
  });
  addCommand(drill, {
    name: "history",
    summary: "show past drills and real failovers, and how long clients were without service",
    options: [["--since <time>", "start time: 30d or 2026-12-23; by default 90d"], FORMAT],
    run: (_words, options) => showPast(session, options),
  });
  addCommand(drill, {
    name: "probe URL",
    summary:
      "request a page repeatedly, from any machine, and report when it was not served; exits " +
      `with ${EXIT.amiss} if a request was lost`,
    options: [
      ["--interval <time>", `time between two requests, with its unit (${INTERVAL_DEFAULT})`],
      ["--for <time>", "stop after this time, such as 1m; by default run until Ctrl-C"],
      FORMAT,
    ],
    run: (words, options) => probe(session, words, options),
  });
}

async function run(session: Session, words: readonly string[], options: Options): Promise<void> {
  const name = oneWord(words, "drill run SCENARIO");
  const scenario = DRILL_SCENARIOS.find((known) => known === name);
  if (scenario === undefined) {
    throw refused(`scenario '${name}': expected one of ${DRILL_SCENARIOS.join(", ")}`);
  }
  const page = optionText(options, "url");
  const request = {
    scenario,
    url: page === undefined ? null : parsePage("--url", page),
    resets: optionText(options, "reset") ?? null,
    isIfPassive: isGiven(options, "ifPassive"),
    showPlan: isPlanned(options)
      ? (plan: DrillPlan, text: string) =>
          show(session, options, { facts: plan, render: () => text })
      : null,
    isAgreed: isGiven(options, "yes"),
    tell: isJson(options) ? session.terminal.err : session.terminal.out,
  };
  const { tryFailover } = await import("../../drill/try-failover.ts");
  const report = await session.withAgent((agent) => tryFailover(session, agent, request));
  if (report === null) return;
  const { renderReport } = await import("../../drill/render-drill.ts");
  show(session, options, { facts: report, render: renderReport });
  if (!report.isKept) throw new CtlError(EXIT.amiss);
}

function showPast(session: Session, options: Options): Promise<void> {
  const now = Date.now();
  const given = optionText(options, "since") ?? "90d";
  const sinceMs = parseMoment("--since", given, now);
  return session.withAgent(async (agent) => {
    const { events, outages } = await readHistory(agent, sinceMs);
    const { joinPast, renderPast } = await import("../../drill/render-drill.ts");
    const facts = joinPast(listDrills(events), listFailovers(events, outages));
    show(session, options, { facts, render: renderPast });
  });
}

async function probe(session: Session, words: readonly string[], options: Options): Promise<void> {
  const url = parsePage("URL", oneWord(words, "drill probe URL"));
  const interval = optionText(options, "interval") ?? INTERVAL_DEFAULT;
  const intervalMs = parseTime("--interval", interval, INTERVAL_BOUNDS_MS);
  const given = optionText(options, "for");
  const forMs = given === undefined ? null : parseTime("--for", given, PROBE_BOUNDS_MS);
  // With JSON, progress goes to standard error: a person may watch while a program waits.
  const tell = isJson(options) ? session.terminal.err : session.terminal.out;
  const { probePage, shownPage } = await import("../../drill/probe-page.ts");
  const until = forMs === null ? "; Ctrl-C ends it" : "";
  tell(`Requesting ${shownPage(url)} every ${renderReadable(intervalMs)}${until}`);
  endWhenUnread();
  const { renderProbe } = await import("../../drill/render-probe.ts");
  const summary = await probePage({ url, intervalMs, tell }, untilInterrupted(forMs));
  show(session, options, { facts: summary, render: renderProbe });
  if (summary.lostRequests > 0) throw new CtlError(EXIT.amiss);
}

/** Resolves at Ctrl-C, when the terminal is gone, or after this time. */
function untilInterrupted(forMs: number | null): Promise<void> {
  return new Promise((resolve) => {
    const timer = forMs === null ? undefined : setTimeout(resolve, forMs);
    for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) {
      process.once(signal, () => {
        clearTimeout(timer);
        resolve();
      });
    }
  });
}

/** An HTTP or HTTPS URL; throws for anything else. */
function parsePage(name: string, text: string): URL {
  const url = URL.canParse(text) ? new URL(text) : null;
  if (url !== null && ["http:", "https:"].includes(url.protocol)) return url;
  throw refused(`${name} '${text}': expected a URL, such as http://192.0.2.10/`);
}

function parseTime(
  option: string,
  text: string,
  [minMs, maxMs]: readonly [number, number],
): number {
  const ms = parseDuration(text);
  if (ms !== null && ms >= minMs && ms <= maxMs) return ms;
  throw refused(`${option} '${text}': expected a time from ${minMs} ms to ${maxMs / 1000} s`);
}
