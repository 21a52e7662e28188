/** `lbctl drill`: tries a failover on the pair, measures what clients notice, shows past ones. */
import { DURATION_MAX_MS, parseDuration } from "../../agent/core/configuration/index.ts";
import { listDrills, listFailovers } from "../../agent/core/journal/index.ts";
import { DRILL_SCENARIOS } from "../../agent/core/model/index.ts";
import { readHistory } from "../agent-client/connect.ts";
import { CtlError, EXIT, refused } from "../ctl-error.ts";
import type { DrillPlan } from "../drill/run-drill.ts";
import { ENDING_SIGNALS, onSignals } from "../host/own-process.ts";
import { oneWord } from "../parse/parse-values.ts";
import { renderReadable } from "../render/wall-time.ts";
import { endWhenUnread } from "../terminal/end-unread.ts";
import type { Call } from "./call.ts";
import { type CommandSpec, FORMAT } from "./command-kit.ts";
import { parseMoment } from "./timeline-commands.ts";

const INTERVAL_DEFAULT = "5ms";
const INTERVAL_BOUNDS_MS = [1, 60_000] as const;
const PROBE_BOUNDS_MS = [1, DURATION_MAX_MS] as const;

export const DRILL_COMMAND: CommandSpec = {
  name: "drill",
  summary: "test a failover, measure its effect on clients, and list past ones",
  commands: [
    {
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
      run: run,
    },
    {
      name: "history",
      summary: "show past drills and real failovers, and how long clients were without service",
      options: [
        ["--since <time>", "start time: 30d or 2026-12-23; by default 90d"],
        ["--all", "also the outages that commands have caused"],
        FORMAT,
      ],
      run: showPast,
    },
    {
      name: "probe URL",
      summary:
        "request a page repeatedly, from any machine, and report when it was not served; exits " +
        `with ${EXIT.amiss} if a request was lost`,
      options: [
        ["--interval <time>", `time between two requests, with its unit (${INTERVAL_DEFAULT})`],
        ["--for <time>", "stop after this time, such as 1m; by default run until Ctrl-C"],
        FORMAT,
      ],
      run: probe,
    },
  ],
};

async function run(call: Call, words: readonly string[]): Promise<void> {
  const name = oneWord(words, "drill run SCENARIO");
  const scenario = DRILL_SCENARIOS.find((known) => known === name);
  if (scenario === undefined) {
    throw refused(`scenario '${name}': expected one of ${DRILL_SCENARIOS.join(", ")}`);
  }
  const page = call.text("url");
  const request = {
    scenario,
    url: page === undefined ? null : parsePage("--url", page),
    resets: call.text("reset") ?? null,
    isIfPassive: call.has("ifPassive"),
    showPlan: call.isPlanned()
      ? (plan: DrillPlan, text: string) => call.show(plan, () => text)
      : null,
    isAgreed: call.has("yes"),
    tell: call.isJson() ? call.terminal.err : call.terminal.out,
  };
  const { tryFailover } = await import("../drill/try-failover.ts");
  const report = await call.withAgent((agent) => tryFailover(call, agent, request));
  if (report === null) return;
  const { renderReport } = await import("../drill/render-drill.ts");
  call.show(report, renderReport);
  if (!report.isKept) throw new CtlError(EXIT.amiss);
}

function showPast(call: Call): Promise<void> {
  const now = Date.now();
  const given = call.text("since") ?? "90d";
  const sinceMs = parseMoment("--since", given, now);
  return call.withAgent(async (agent) => {
    const { events, outages } = await readHistory(agent, sinceMs);
    const { joinPast, renderPast } = await import("../drill/render-drill.ts");
    const past = joinPast(listDrills(events), listFailovers(events, outages));
    call.show(call.has("all") ? past : past.filter(({ kind }) => kind !== "asked"), renderPast);
  });
}

async function probe(call: Call, words: readonly string[]): Promise<void> {
  const url = parsePage("URL", oneWord(words, "drill probe URL"));
  const interval = call.text("interval") ?? INTERVAL_DEFAULT;
  const intervalMs = parseTime("--interval", interval, INTERVAL_BOUNDS_MS);
  const given = call.text("for");
  const forMs = given === undefined ? null : parseTime("--for", given, PROBE_BOUNDS_MS);
  // With JSON, progress goes to standard error: a person may watch while a program waits.
  const tell = call.isJson() ? call.terminal.err : call.terminal.out;
  const { probePage, renderProbe, shownPage } = await import("../drill/probe-page.ts");
  const until = forMs === null ? "; Ctrl-C ends it" : "";
  tell(`Requesting ${shownPage(url)} every ${renderReadable(intervalMs)}${until}`);
  endWhenUnread();

  const summary = await probePage({ url, intervalMs, tell }, untilInterrupted(forMs));
  call.show(summary, renderProbe);
  if (summary.lostRequests > 0) throw new CtlError(EXIT.amiss);
}

/** Resolves at Ctrl-C, when the terminal is gone, or after this time. */
function untilInterrupted(forMs: number | null): Promise<void> {
  return new Promise((resolve) => {
    const timer = forMs === null ? undefined : setTimeout(resolve, forMs);
    onSignals(ENDING_SIGNALS, () => {
      clearTimeout(timer);
      resolve();
    });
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
