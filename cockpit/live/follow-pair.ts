/** Follows the pair: `lbctl status --follow` reports each change, and then the rest is reread. */
import type { Cib, ClusterEvent, ClusterStatus } from "../../agent/core/model/index.ts";
import type { PastFailover } from "../../ctl/drill/render-drill.ts";
import type { TimelineLine } from "../../ctl/render/history/render-timeline.ts";
import {
  JSON_FORMAT,
  type Lbctl,
  NoAccess,
  type RunningCommand,
  splitLines,
} from "../bridge/lbctl.ts";
import { needsConstraints } from "../operate/run-task.ts";

/** Time between two attempts to reach an agent that is gone. */
const RETRY_MS = 2_000;
/** Longer for a user without permission, because the kernel may log each attempt. */
const NO_ACCESS_RETRY_MS = 30_000;

type Report = (news: Partial<PairFacts>) => void;

/** Reports everything about the pair, then each change. Returns a function that starts over. */
export function followPair(lbctl: Lbctl, report: Report): () => void {
  let running: RunningCommand | null = null;
  let timer: ReturnType<typeof setTimeout> | undefined;
  const begin = (): void => {
    const readRest = openReads(lbctl, report);
    const take = splitLines((line) => {
      const status: PairStatus = JSON.parse(line);
      report({ status, lost: "" });
      readRest(status);
    });
    const started = lbctl.start(["status", "--follow", ...JSON_FORMAT], take);
    running = started;
    const goOn = (error: Error): void => {
      if (running !== started) return;
      report({ lost: error.message });
      timer = setTimeout(begin, error instanceof NoAccess ? NO_ACCESS_RETRY_MS : RETRY_MS);
    };
    started.ended.then(() => goOn(new Error("lb-agent on this host has ended.")), goOn);
  };
  begin();
  return () => {
    clearTimeout(timer);
    const former = running;
    running = null;
    former?.stop();
    begin();
  };
}

/** Calls made while the work is under way are merged into one call after it. */
export function oneAtATime(work: () => Promise<void>): () => void {
  let [isUnderWay, isWanted] = [false, false];
  const run = async (): Promise<void> => {
    isUnderWay = true;
    while (isWanted) {
      isWanted = false;
      await work();
    }
    isUnderWay = false;
  };
  return () => {
    isWanted = true;
    if (!isUnderWay) void run();
  };
}

/** The reads besides the status. Each starts a process, so it is made only after a change. */
function openReads(lbctl: Lbctl, report: Report): (status: PairStatus) => void {
  const readJson = async (...words: readonly string[]) =>
    JSON.parse(await lbctl.read([...words, ...JSON_FORMAT]));
  const followCib = follow(report, async () => ({ cib: await readJson("config") }));
  const followPast = follow(report, async () => ({
    past: await readJson("drill", "history", "--all"),
  }));
  const followMonth = follow(report, async () => ({
    month: await readJson("timeline", "--summary", "--since", "30d"),
  }));
  const followCertificates = follow(report, () => readCertificates(lbctl));
  let [eventsKept, files] = [-1, ""];
  const followTimeline = follow(report, async () => {
    const timelineAsOf = eventsKept;
    const { events, outages, lines }: PrintedTimeline = await readJson("timeline");
    const lastOf = (codes: RegExp) => events.findLast(({ code }) => codes.test(code))?.id;
    followPast(JSON.stringify([outages, lastOf(/^drill/)]));
    followMonth(JSON.stringify(outages));
    followCertificates(files && `${files} ${lastOf(/^(?:certificate|deploymentEnded)/)}`);
    return { timeline: lines, timelineAsOf };
  });
  return (status) => {
    [eventsKept, files] = [status.eventsKept, status.certificates?.join() ?? ""];
    followTimeline(`${eventsKept} ${files}`);
    if (needsConstraints(status)) followCib(status.cibVersion);
  };
}

/**
 * Returns a function that reads when its `version` has changed, from "" at first, or the last read
 * has failed. It reports the result, or the error as `problem`.
 */
function follow(report: Report, read: () => Promise<Partial<PairFacts>>) {
  let known: string | null = "";
  const start = oneAtATime(() =>
    read().then(
      (news) => report({ ...news, problem: "" }),
      (error: Error) => {
        known = null;
        report({ problem: error.message });
      },
    ),
  );
  return (version: string): void => {
    if (version !== known) start();
    known = version;
  };
}

/** The part of the `lbctl timeline` document that the page needs. */
interface PrintedTimeline {
  readonly events: readonly ClusterEvent[];
  readonly outages: readonly unknown[];
  readonly lines: readonly TimelineLine[];
}

const EXPIRY = /^lb_cluster_certificate_expiry_timestamp_seconds\{.*file="(.*?)".*\} (\d+)/gm;

async function readCertificates(lbctl: Lbctl): Promise<Partial<PairFacts>> {
  const found = [...(await lbctl.read(["metrics"])).matchAll(EXPIRY)];
  return { certificates: new Map(found.map(([, file = "", end]) => [file, 1000 * Number(end)])) };
}

/** Formats times in the host's time zone, so that they agree with its logs and with `lbctl`. */
export interface HostClock {
  /** `Thu 2026-12-24`. */
  day(wallMs: number): string;
  /** `10:41:07`. */
  time(wallMs: number): string;
}

/** The clock of a time zone, such as `Europe/Berlin`. */
export function hostClock(timeZone: string): HostClock {
  // Swedish writes dates as ISO 8601 does.
  const date = new Intl.DateTimeFormat("sv-SE", { timeZone, dateStyle: "short" });
  const weekday = new Intl.DateTimeFormat("en-GB", { timeZone, weekday: "short" });
  const time = new Intl.DateTimeFormat("sv-SE", { timeZone, timeStyle: "medium" });
  return {
    day: (wallMs) => `${weekday.format(wallMs)} ${date.format(wallMs)}`,
    time: (wallMs) => time.format(wallMs),
  };
}

// The page's facts about the pair, as `lbctl` prints them.

/** One document of `lbctl status --follow`. */
export type PairStatus = ClusterStatus & {
  readonly verdictParts: {
    readonly state: string;
    readonly ongoing: string;
    readonly past: string;
    readonly tone: "good" | "warning" | "bad";
  };
  readonly timeZone: string;
  readonly eventsKept: number;
};

/** Everything that is shown apart from the user's own actions. Null: not read yet. */
export interface PairFacts {
  readonly status: PairStatus | null;
  /** Reason why updates have stopped; "": they are arriving. */
  readonly lost: string;
  /** Lines of the last day, oldest first. */
  readonly timeline: readonly TimelineLine[] | null;
  /** The `eventsKept` of the status at the time when they were read. */
  readonly timelineAsOf: number;
  /** Drills and outages of the last 90 days, newest first. */
  readonly past: readonly PastFailover[] | null;
  /** The summary of the last 30 days, as of the last outage or the loading of the page. */
  readonly month: { readonly headline: string; readonly untilWallMs: number } | null;
  /** Read only where the buttons depend on it. */
  readonly cib: Cib | null;
  /** The end of each certificate of this host, by its file. */
  readonly certificates: ReadonlyMap<string, number>;
  /** The error from `lbctl` when anything but the status could not be read; "": none. */
  readonly problem: string;
}

/** Before the first answer. */
export const NO_FACTS: PairFacts = {
  status: null,
  lost: "",
  timeline: null,
  timelineAsOf: -1,
  past: null,
  month: null,
  cib: null,
  certificates: new Map(),
  problem: "",
};
