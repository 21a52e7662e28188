/** `lbctl timeline`, and the answers of `lbctl explain` about the past. */
import { setTimeout as sleep } from "node:timers/promises";
import {
  countClientLosses,
  findCauses,
  findDrill,
  findFailover,
  isCommand,
  isQuickRepair,
  listClientLosses,
  listFailovers,
  type Period,
} from "../../agent/core/journal/index.ts";
import { askNode } from "../agent-client/ask-node.ts";
import { type History, readHistory } from "../agent-client/connect.ts";
import { refused } from "../ctl-error.ts";
import { pageOf } from "../render/shown-line.ts";
import { inLines } from "../shown-facts.ts";
import { endWhenUnread } from "../terminal/end-unread.ts";
import type { Call } from "./call.ts";
import { type CommandSpec, FORMAT } from "./command-kit.ts";
import { followAgent } from "./wait-until-stable.ts";

const DAY_MS = 86_400_000;
/** Time between two polls with `--follow`. */
const FOLLOW_EVERY_MS = 1000;
/** Ever longer periods that are searched for an outage. */
const SEARCHED_DAYS = [1, 31, 1000];
/** Extra time read before a period, because the cause of an outage may precede it. */
const AROUND_MS = 3_600_000;

/** Options that exclude each other. */
const CLASHES = [
  ["follow", "until"],
  ["follow", "summary"],
  ["full", "summary"],
] as const;

export const TIMELINE_COMMAND: CommandSpec = {
  name: "timeline",
  summary: "show what happened on both nodes, why, and how long clients were without service",
  options: [
    ["--since <time>", "start time: 1h, 10:41 or '2026-12-23 10:41'; by default the last day"],
    ["--until <time>", "end time, in the same forms; by default now"],
    ["--summary", "show the share of time in which clients were served, and each outage"],
    ["--follow", "keep showing new events"],
    ["--full", "show every event in full detail"],
    FORMAT,
  ],
  run: showTimeline,
};

async function showTimeline(call: Call): Promise<void> {
  const clash = CLASHES.find((pair) => pair.every((name) => call.has(name)));
  if (clash !== undefined) throw refused(`--${clash[0]} cannot be used with --${clash[1]}`);
  const period = parsePeriod(call);
  if (call.has("summary")) return showSummary(call, period);
  const { fromWallMs: sinceMs, untilWallMs } = period;
  const showNews = await openNews(call, untilWallMs);
  if (!call.has("follow")) {
    return call.withAgent(async (agent) => showNews(await readHistory(agent, sinceMs)));
  }
  endWhenUnread();
  return followAgent(call, async (agent, answered) => {
    for (;;) {
      showNews(await readHistory(agent, sinceMs));
      answered();
      await sleep(FOLLOW_EVERY_MS);
    }
  });
}

/** The end is infinite without `--until`. */
function parsePeriod(call: Call): Period {
  const [since, until, now] = [call.text("since"), call.text("until"), Date.now()];
  const untilWallMs = until === undefined ? Infinity : parseMoment("--until", until, now);
  const fromWallMs =
    since === undefined ? Math.min(now, untilWallMs) - DAY_MS : parseMoment("--since", since, now);
  if (fromWallMs >= untilWallMs)
    throw refused(`--until '${until}': expected a time after that of --since '${since}'`);
  if (call.has("summary") && fromWallMs >= now)
    throw refused(`--since '${since}': expected a time in the past`);
  return {
    fromWallMs,
    untilWallMs: call.has("summary") ? Math.min(now, untilWallMs) : untilWallMs,
  };
}

function showSummary(call: Call, period: Period): Promise<void> {
  return call.withAgent(async (agent) => {
    const { localNode } = await agent.getStatus();
    const ask = (skip: number) => askNode(agent, localNode, { kind: "summary", ...period, skip });
    let summary = await ask(0);
    while (summary.outages.length < summary.outageCount) {
      const page = await ask(summary.outages.length);
      summary = { ...page, outages: [...summary.outages, ...page.outages] };
    }
    const { renderSummary, withShares } = await import("../render/history/render-summary.ts");
    call.show(withShares(period, summary), (shown) => renderSummary(inLines(shown)));
  });
}

/** Returns a function that shows what it has not shown before, up to `untilMs`. */
async function openNews(call: Call, untilMs: number): Promise<(history: History) => void> {
  const isFull = call.has("full");
  const isFollowing = call.has("follow");
  const { listLines, renderLines } = await import("../render/history/render-timeline.ts");
  const known = { events: new Set<string>(), lines: new Set<string>() };
  // A pipe gets each event in one line, for grep.
  const isPipe = call.terminal.page === undefined;
  const width = isPipe ? { columns: Number.POSITIVE_INFINITY } : {};
  let day = "";
  let otherwise = "Nothing happened in this period";
  return (history) => {
    // Later events tell how long an outage lasted, and what became of a deployment.
    const isWithin = ({ atWallMs }: { readonly atWallMs: number }) => atWallMs < untilMs;
    const events = withCauses(history.events).filter(isWithin);
    const outages = history.outages.filter(({ fromWallMs }) => fromWallMs < untilMs);
    const asThen = outages.map((one) =>
      (one.untilWallMs ?? 0) < untilMs ? one : { ...one, untilWallMs: null, endedBy: null },
    );
    const all = listLines(inLines(history.events), inLines(asThen), { isFull }).filter(isWithin);
    const lines = takeNew(known.lines, all, ({ key }) => key);
    const facts = { events: takeNew(known.events, events, ({ id }) => id), outages, lines };
    const news = call.isJson() ? [...facts.events, ...lines] : lines;
    if (news.length === 0 && otherwise === "") return;
    const render = (): string => {
      const rendered = renderLines(lines, { isFull, ...width }, day);
      ({ day } = rendered);
      return rendered.text === "" ? otherwise : rendered.text;
    };
    call.show(facts, render, { isOneOfMany: isFollowing });
    otherwise = "";
  };
}

/** The items whose keys are not in `known` yet; adds their keys to it. */
function takeNew<Each>(
  known: Set<string>,
  all: readonly Each[],
  keyOf: (each: Each) => string,
): readonly Each[] {
  const news = all.filter((each) => !known.has(keyOf(each)));
  for (const each of news) known.add(keyOf(each));
  return news;
}

/** The events for JSON output: each has the id of the event that caused it. */
function withCauses(events: History["events"]) {
  const causes = findCauses(events);
  return events.map((event) => ({ ...event, cause: causes.get(event.id) ?? null }));
}

/** Explains the last outage, or with `--at` the last one that had begun by then. */
export function explainPast(call: Call): Promise<void> {
  const now = Date.now();
  const given = call.text("at");
  const atMs = given === undefined ? now : parseMoment("--at", given, now) + spanMs(given);
  return call.withAgent(async (agent) => {
    for (const days of SEARCHED_DAYS) {
      const { events, outages } = await readHistory(agent, atMs - days * DAY_MS - AROUND_MS);
      const last = findFailover(events, outages, atMs);
      if (last === null) continue;
      // A repair that nobody has noticed must not hide a failover, but is more news than a command.
      const all = given === undefined ? listFailovers(events, outages) : [];
      const other = all.findLastIndex((one) => !isQuickRepair(one));
      const at = isCommand(all[other]?.chain[0]) ? all.length - 1 : other;
      const failover = all[at] ?? last;
      const repairs = at === -1 ? 0 : all.length - 1 - at;
      const later = `Later repairs of less than a second: ${repairs}. See: lbctl timeline`;
      const { renderFailover, renderLosses } = await import("../render/history/render-failover.ts");
      const drill = findDrill(events, failover.fromWallMs);
      const losses = countClientLosses(listClientLosses(events), failover);
      const text = [
        renderFailover(inLines(failover), now, inLines(drill)),
        ...renderLosses(failover, losses, now),
        ...(repairs ? [later] : []),
      ].join("\n");
      const facts = { sentences: text.split("\n"), ...failover, ...losses };
      call.show(facts, () => pageOf(text));
      return;
    }
    const none = "The service has not been interrupted, as far as both nodes know.";
    call.show({ sentences: [none] }, () => none);
  });
}

/** `10:41` stands for that whole minute, as in the status. So do a second and a day. */
function spanMs(moment: string): number {
  const parts = /\d\d?(?::\d\d)+/.exec(moment)?.[0].split(":").length;
  if (parts === undefined) return moment.includes("-") ? DAY_MS - 1 : 0;
  return parts === 2 ? 59_999 : 999;
}

const UNIT_MS: Readonly<Record<string, number>> = {
  s: 1000,
  min: 60_000,
  m: 60_000,
  h: 3_600_000,
  d: 86_400_000,
};

const TIME_OF_DAY = /^([01]?\d|2[0-3]):([0-5]\d)(?::([0-5]\d))?$/;

/**
 * A moment in wall-clock milliseconds: a time before now (`90s`, `15min`, `1h`, `2d`), a time of
 * day (`10:41`), or a date. Throws for anything else.
 */
export function parseMoment(option: string, text: string, nowMs: number): number {
  const [, count, unit = ""] = /^(\d{1,6})(s|min|m|h|d)$/.exec(text) ?? [];
  if (count !== undefined) return nowMs - Number(count) * (UNIT_MS[unit] ?? 0);
  const [, hours, minutes, seconds = "0"] = TIME_OF_DAY.exec(text) ?? [];
  if (hours !== undefined) {
    const moment = new Date(nowMs);
    moment.setHours(Number(hours), Number(minutes), Number(seconds), 0);
    // A time of day that has not come yet means yesterday, which need not be 24 hours ago.
    return moment.getTime() > nowMs ? moment.setDate(moment.getDate() - 1) : moment.getTime();
  }
  // JavaScript reads a date without a time as UTC; users mean their local midnight.
  const date = /^\d{4}-\d{2}-\d{2}$/.test(text) ? `${text}T00:00` : text.replace(" ", "T");
  const moment =
    /^\d{4}-\d{2}-\d{2}/.test(text) && hasRealDay(text) ? Date.parse(date) : Number.NaN;
  if (Number.isNaN(moment)) {
    const expected = "a time such as 1h, 10:41 or '2026-12-23 10:41'";
    throw refused(`${option} '${text}': expected ${expected}`);
  }
  return moment;
}

/** True if the text begins with a day that exists: `Date.parse` reads 30 February as 2 March. */
export function hasRealDay(text: string): boolean {
  const [year = 0, month = 0, day = 0] = text.split(/\D/, 3).map(Number);
  return new Date(Date.UTC(year, month - 1, day)).getUTCDate() === day;
}
