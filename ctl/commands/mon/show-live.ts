/** `lbctl mon` on a screen: redrawn only when something has changed. */
import { setTimeout as sleep } from "node:timers/promises";
import { listAddresses } from "../../../agent/core/model/index.ts";
import { hideSecrets } from "../../../base/index.ts";
import type { AgentClient } from "../../agent-client/connect.ts";
import { readHistory } from "../../agent-client/read-history.ts";
import { CtlError, orError } from "../../ctl-error.ts";
import { thresholdsOf } from "../../render/configuration/render-config.ts";
import { listLines, type TimelineLine } from "../../render/history/render-timeline.ts";
import type { MonOptions } from "../../render/status/render-mon.ts";
import type { Session } from "../../session.ts";
import { inLines } from "../../shown-facts.ts";
import { LivePage } from "./live-page.ts";

/** Time between two attempts to reach an agent that is gone. */
const RETRY_MS = 1_000;

type Chosen = Omit<MonOptions, "thresholds">;

const HOUR_MS = 3_600_000;
/** Ever longer periods that are searched for events. */
const SPANS_MS = [HOUR_MS, 24 * HOUR_MS, 31 * 24 * HOUR_MS];
/** Lines to read: more than a screen shows. */
const ENOUGH = 100;

/** The last lines of the timeline, oldest first. */
interface Latest {
  readonly lines: readonly TimelineLine[];
  /** The time from which the next call has to read. */
  readonly sinceMs: number;
}

/**
 * Shows the cluster until the user quits, even while the agent is gone. Throws `CtlError` if there
 * is no agent at the start.
 */
export async function showLive(session: Session, chosen: Chosen): Promise<void> {
  const quit = new AbortController();
  const { signal } = quit;
  const page = new LivePage(() => quit.abort());
  try {
    while (!signal.aborted) {
      const end = await orError(session.withAgent((agent) => follow(agent, page, chosen, signal)));
      const { facts } = page;
      if (facts === null && end instanceof CtlError) throw end;
      if (facts === null) return;
      const reason = end instanceof CtlError ? end.message : "it has ended";
      const sinceWallMs = facts.lost?.sinceWallMs ?? Date.now();
      page.show({ ...facts, lost: { reason, sinceWallMs } });
      await sleep(RETRY_MS, undefined, { signal }).catch(() => {});
    }
  } finally {
    page.close();
  }
}

/** Shows each status at once, then fetches thresholds and events. Ends with the agent. */
async function follow(
  agent: AgentClient,
  page: LivePage,
  chosen: Chosen,
  signal: AbortSignal,
): Promise<void> {
  const readConfigured = async () => {
    const cib = await agent.getCib();
    return { options: { ...chosen, thresholds: thresholdsOf(cib) }, addresses: listAddresses(cib) };
  };
  let configured = await readConfigured();
  let latest: Latest | null = null;
  let known = "";
  let newest = "";
  let reading = Promise.resolve();
  let isOver = false;
  const watched = agent.watchStatus((told, eventsKept) => {
    const status = inLines(hideSecrets(told));
    page.show({ events: [], ...page.facts, status, ...configured, lost: null });
    // An agent of an older release does not count its events: they are read after each change.
    const wanted = `${status.cibVersion} ${eventsKept || status.nowWallMs}`;
    newest = wanted;
    reading = reading.then(async () => {
      if (wanted !== newest || wanted === known || isOver) return;
      try {
        configured = await readConfigured();
        latest = await readLatest(agent, latest);
        if (page.facts !== null) page.show({ ...page.facts, ...configured, events: latest.lines });
        known = wanted;
      } catch (error) {
        // The end of the agent is noticed by the watch; an old one may have no events.
        if (!isOver && !(error instanceof CtlError)) throw error;
      }
    });
  }, signal);
  // Any read still in progress finds the connection closed.
  await watched.finally(() => {
    isOver = true;
  });
}

/** Reads the last lines; later calls go back no further than the first one did. */
async function readLatest(agent: AgentClient, before: Latest | null): Promise<Latest> {
  const nowMs = Date.now();
  const starts = before === null ? SPANS_MS.map((span) => nowMs - span) : [before.sinceMs];
  let latest: Latest = { lines: [], sinceMs: 0 };
  for (const sinceMs of starts) {
    const { events, outages } = await readHistory(agent, sinceMs);
    const lines = listLines(inLines(events), inLines(outages), { isFull: false }).slice(-ENOUGH);
    const [first] = lines;
    if (lines.length === ENOUGH && first !== undefined) return { lines, sinceMs: first.atWallMs };
    latest = { lines, sinceMs };
  }
  return latest;
}
