/** Follows the pair: `lbctl` says when something has changed, and the rest is read again then. */
import type { Cib, ClusterEvent } from "../../agent/core/model/index.ts";
import type { TimelineLine } from "../../ctl/render/history/render-timeline.ts";
import { type Lbctl, NoAccess, type RunningCommand } from "../bridge/lbctl.ts";
import { splitLines } from "../bridge/split-lines.ts";
import { listAddresses } from "./list-addresses.ts";
import type { PairFacts, PairStatus } from "./pair-facts.ts";

/** Time between two attempts to reach an agent that is gone. */
const RETRY_MS = 2_000;
/** The same for a user who may not ask: the kernel may log each attempt. */
const NO_ACCESS_RETRY_MS = 30_000;
const JSON_FORMAT = ["--output-format", "json"];

/** Receives the facts that have changed. */
type Tell = (news: Partial<PairFacts>) => void;

/** Reports everything about the pair, then each change. Returns a function that starts over. */
export function followPair(lbctl: Lbctl, tell: Tell): () => void {
  let running: RunningCommand | null = null;
  let timer: ReturnType<typeof setTimeout> | undefined;
  const readHistory = oneAtATime(historyReader(lbctl, tell));
  const readAddresses = oneAtATime(() => tellAddresses(lbctl, tell));
  const begin = (): void => {
    let [events, version] = [-1, ""];
    const take = splitLines((line) => {
      const status: PairStatus = JSON.parse(line);
      tell({ status, lost: "" });
      if (status.eventsKept !== events) readHistory();
      if (status.cibVersion !== version) readAddresses();
      [events, version] = [status.eventsKept, status.cibVersion];
    });
    const started = lbctl.start(["status", "--follow", ...JSON_FORMAT], take);
    running = started;
    const goOn = (error: Error): void => {
      if (running !== started) return;
      tell({ lost: error.message });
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

/** Reads the timeline, and the past outages too when its outages or drills have changed. */
function historyReader(lbctl: Lbctl, tell: Tell): () => Promise<void> {
  let known = "";
  return () =>
    tellRead(tell, async () => {
      const told: ToldTimeline = JSON.parse(await lbctl.read(["timeline", ...JSON_FORMAT]));
      const drills = told.events.filter(({ code }) => code.startsWith("drill"));
      const wanted = JSON.stringify([told.outages, drills.map(({ id }) => id)]);
      if (wanted === known) return { timeline: told.lines };
      tell({ timeline: told.lines });
      const past = JSON.parse(await lbctl.read(["drill", "history", ...JSON_FORMAT]));
      known = wanted;
      return { past };
    });
}

/** The part of the `lbctl timeline` document that the page needs. */
interface ToldTimeline {
  readonly events: readonly ClusterEvent[];
  readonly outages: readonly unknown[];
  readonly lines: readonly TimelineLine[];
}

async function tellAddresses(lbctl: Lbctl, tell: Tell): Promise<void> {
  await tellRead(tell, async () => {
    const cib: Cib = JSON.parse(await lbctl.read(["config", ...JSON_FORMAT]));
    return { addresses: listAddresses(cib) };
  });
}

/** Reports a failed read, except while the agent is gone: the status already says so. */
async function tellRead(tell: Tell, read: () => Promise<Partial<PairFacts>>): Promise<void> {
  await read().then(
    (news) => tell({ ...news, problem: "" }),
    (error: Error) => tell({ problem: error.message }),
  );
}
