import { setTimeout as sleep } from "node:timers/promises";
import type { ClusterStatus } from "../../agent/core/model/index.ts";
import type { AgentClient, ShowStatus } from "../agent-client/connect.ts";
import { CtlError, failed, isUnreachable, orError, refused, unreachable } from "../ctl-error.ts";
import { onSignals } from "../host/own-process.ts";
import { tellHappened } from "../render/transition/render-explanation.ts";
import type { Session, Terminal } from "../session.ts";
import { endWhenUnread } from "../terminal/end-unread.ts";
import { showProgress, withProgress } from "../terminal/progress.ts";
import { openDrainProgress } from "./drain-progress.ts";
import { askKeepers } from "./step-aside.ts";

/** A status with nothing under way is confirmed after this time: a message may be in transit. */
const CONFIRM_AFTER_MS = 100;
/** Longest wait for news. Then the agent is asked, which shows whether it still answers. */
const SILENCE_MAX_MS = 5000;
const INTERRUPTS = ["SIGINT", "SIGTERM"] as const;
/** Limit of a `--wait` without a number, in seconds. */
const WAIT_DEFAULT_S = 60;
const WAITING = "Waiting for the cluster";

/** Milliseconds of `--wait[=SECONDS]`; null when it was not given. */
export function parseWait(value: unknown): number | null {
  if (value === undefined || value === false) return null;
  if (value === true) return WAIT_DEFAULT_S * 1000;
  const text = String(value);
  if (!/^\d{1,6}$/.test(text)) throw refused(`'${text}' is not a valid number of seconds to wait`);
  return Number(text) * 1000;
}

/**
 * Returns the status once nothing is under way. Throws at the limit, with what is still left.
 * `prolongs` sees each status with work left; if it returns true, the limit starts again.
 */
export function waitUntilStable(...words: Parameters<typeof untilStable>): Promise<ClusterStatus> {
  return withProgress(WAITING, () => untilStable(...words));
}

async function untilStable(
  agent: AgentClient,
  limitMs: number,
  signal?: AbortSignal,
  prolongs?: (status: ClusterStatus) => boolean,
): Promise<ClusterStatus> {
  let end = Date.now() + limitMs;
  const news = new StatusNews(agent, signal);
  const next = () => news.next(Math.min(SILENCE_MAX_MS, end - Date.now()));
  try {
    for (let { status, isQuiet } = await next(); ; ) {
      const left = listUnderWay(status);
      showProgress(WAITING, left.join("; "));
      const isIdle = left.length === 0;
      if (isIdle && isQuiet) return status;
      if (!isIdle && prolongs?.(status)) end = Date.now() + limitMs;
      if (Date.now() >= end) {
        const words = isIdle ? "the cluster has just become stable" : left.join("; ");
        throw failed(`not done within ${limitMs / 1000} s: ${words}`);
      }
      if (isIdle) {
        await sleep(CONFIRM_AFTER_MS, undefined, { signal });
        [status, isQuiet] = [await agent.getStatus(), true];
      } else ({ status, isQuiet } = await next());
    }
  } finally {
    news.close();
  }
}

interface News {
  readonly status: ClusterStatus;
  /** True if it needs no confirmation. */
  readonly isQuiet: boolean;
}

/** The statuses that the agent sends by itself whenever something has changed. */
class StatusNews {
  readonly #agent: AgentClient;
  readonly #signal: AbortSignal | undefined;
  readonly #closing = new AbortController();
  #unread: News | null = null;
  #hasEnded = false;
  #wake = (): void => {};

  constructor(agent: AgentClient, signal: AbortSignal | undefined) {
    this.#agent = agent;
    this.#signal = signal;
    signal?.addEventListener("abort", () => this.close(), { once: true });
    const note: ShowStatus = (status, _eventsKept, isQuiet = false) => {
      this.#unread = { status, isQuiet };
      this.#wake();
    };
    // An agent with too many watchers is polled instead. Any other error comes again in that call.
    const end = (): void => {
      this.#hasEnded = true;
      this.#wake();
    };
    agent.watchStatus(note, this.#closing.signal, true).then(end, end);
  }

  /** The newest unread status. If none comes within `limitMs`, the agent is asked for one. */
  async next(limitMs: number): Promise<News> {
    if (this.#unread === null) {
      let timer: NodeJS.Timeout | undefined;
      await new Promise<void>((resolve) => {
        this.#wake = resolve;
        timer = setTimeout(resolve, this.#hasEnded ? CONFIRM_AFTER_MS : Math.max(0, limitMs));
      });
      clearTimeout(timer);
    }
    this.#signal?.throwIfAborted();
    const news = this.#unread;
    this.#unread = null;
    return news ?? { status: await this.#agent.getStatus(), isQuiet: false };
  }

  close(): void {
    this.#closing.abort();
  }
}

/**
 * Like `waitUntilStable`, for callers that need the status even after a timeout. `late` names the
 * work that was left at the time limit.
 */
export async function waitForStatus(...[agent, ...more]: Parameters<typeof waitUntilStable>) {
  const result = await orError(waitUntilStable(agent, ...more));
  if (result instanceof CtlError) return { status: await agent.getStatus(), late: result };
  return { status: result, late: null };
}

/**
 * Like `waitForStatus`, for work that needs a cleanup afterwards. On Ctrl-C it stops asking and
 * throws with `left`, which tells the user what remains to be cleaned up.
 */
export async function waitUnlessInterrupted(agent: AgentClient, limitMs: number, left: string) {
  const asking = new AbortController();
  let forget = (): void => {};
  const interrupted = new Promise<never>((_resolve, reject) => {
    forget = onSignals(INTERRUPTS, () => reject(failed(`interrupted: ${left}`)));
  });
  try {
    return await Promise.race([waitForStatus(agent, limitMs, asking.signal), interrupted]);
  } finally {
    forget();
    asking.abort();
  }
}

/** Work in progress. If the peer is the DC, its actions show only as pending operations. */
function listUnderWay({ dc, pending, operations }: ClusterStatus): readonly string[] {
  const begun = operations
    .filter(({ outcome }) => outcome === "pending")
    .map(({ operation, resource, node }) => `${operation} of ${resource} on ${node}`);
  const election = dc === "" ? ["the nodes have not agreed on a DC yet"] : [];
  return [...new Set([...election, ...pending, ...begun])];
}

/**
 * Waits until the cluster is stable, and prints a line for each thing done since `before`. Throws
 * at the time limit, or if something failed meanwhile. `outlastsDrain`: a drain has its own limit,
 * and its time does not count.
 */
export async function waitAndReport(
  agent: AgentClient,
  terminal: Terminal,
  {
    before,
    limitMs,
    outlastsDrain = false,
  }: { readonly before: ClusterStatus; readonly limitMs: number; readonly outlastsDrain?: boolean },
): Promise<void> {
  const showDrain = openDrainProgress(terminal);
  const prolongs = (status: ClusterStatus): boolean => showDrain(status) && outlastsDrain;
  const { status, late } = await waitForStatus(agent, limitMs, undefined, prolongs);
  const { done, failures } = tellHappened(before, status);
  for (const line of done) terminal.out(line);
  if (done.length === 0 && failures.length === 0 && late === null) {
    const { ofAll } = await askKeepers(agent);
    terminal.out(`Nothing had to be stopped, started or moved${ofAll === "" ? "" : `: ${ofAll}`}`);
  }
  if (failures.length > 0) throw failed(...failures);
  if (late !== null) throw late;
}

// Support for commands that keep printing, even across a restart of the agent.

/** Time between two attempts to reach an agent that is gone. */
const RETRY_MS = 1_000;

/**
 * Runs `follow` until it returns. If the agent is lost, it prints one warning and runs `follow`
 * again. `follow` calls `answered` when the agent has answered; before the first answer, a loss is
 * thrown.
 */
export async function followAgent(
  session: Session,
  follow: (agent: AgentClient, answered: () => void) => Promise<void>,
  signal = new AbortController().signal,
): Promise<void> {
  let [isAnswered, isAway] = [false, false];
  const answered = (): void => {
    [isAnswered, isAway] = [true, false];
  };
  while (!signal.aborted) {
    try {
      return await session.withAgent((agent) => follow(agent, answered));
    } catch (error) {
      // The agent may be restarting, and the user wants to see what it does afterwards.
      if (!isUnreachable(error) || !isAnswered) throw error;
      if (!isAway)
        session.terminal.err(`Warning: ${error.message}; will resume when it answers again`);
      isAway = true;
    }
    await sleep(RETRY_MS, undefined, { signal }).catch(() => {});
  }
}

/**
 * Shows each status until Ctrl-C, or until the output is closed. `open` is called for each
 * connection, and returns the function that shows a status. With `endsWithAgent` the command also
 * ends with the agent, so that a reading program knows that the last status is out of date.
 */
export async function followStatus(
  session: Session,
  open: (agent: AgentClient) => Promise<ShowStatus>,
  { endsWithAgent = false } = {},
): Promise<void> {
  endWhenUnread();
  const stop = new AbortController();
  const { signal } = stop;
  process.once("SIGINT", () => stop.abort());
  const follow = async (agent: AgentClient, answered: () => void): Promise<void> => {
    const showStatus = await open(agent);
    if (signal.aborted) return;
    await agent.watchStatus((status, eventsKept) => {
      answered();
      showStatus(status, eventsKept);
    }, signal);
    if (!signal.aborted && !endsWithAgent) throw unreachable("lb-agent on this host has ended");
  };
  if (endsWithAgent) await session.withAgent((agent) => follow(agent, () => {}));
  else await followAgent(session, follow, signal);
}
