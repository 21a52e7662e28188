import { socketsOf } from "../../../resource-agents/host-checks/index.ts";
import { untilBeatMs } from "../clock/index.ts";
import { childrenOf } from "../host/index.ts";
import { ConnectionCount } from "./connection-count.ts";
import { ListenTable } from "./listen-table.ts";

/** Interval of the polls of the queues, in step with the agent's other timers. */
const LOOK_MS = 1000;
/** A queue counts as stuck if it holds connections at two polls this far apart. */
const SURE_AFTER_MS = 50;
/** Time after which the sockets are looked up again: a reload may have opened other ports. */
const SOCKETS_KEPT_MS = 60_000;

interface Server {
  readonly pids: readonly number[];
  /** Sockets that it listens on, by inode; null until the next poll. */
  sockets: ReadonlySet<string> | null;
  /** Time since which these processes are watched, or their sockets were last looked up again. */
  readonly sinceMs: number;
  /** The last time at which no connection waited. */
  emptyAtMs: number;
  isTold: boolean;
}

/**
 * Watches the accept queues of servers. Connections wait there when a server hangs, and briefly
 * when it is busy. Reads the kernel's tables, sends nothing, and causes no extra wake-up.
 */
export class AcceptQueues {
  readonly #tell: (owner: string, forMs: number) => void;
  readonly #tables = [new ListenTable("/proc/net/tcp"), new ListenTable("/proc/net/tcp6")];
  readonly #servers = new Map<string, Server>();
  readonly #count = new ConnectionCount();
  /** The count at the last poll, if no connection waited then. */
  #countWhenEmpty: string | null = null;
  #timer: NodeJS.Timeout | null = null;

  /** `tell`: connections of `owner` have waited for at most `forMs`; 0: none waits any more. */
  constructor(tell: (owner: string, forMs: number) => void) {
    this.#tell = tell;
  }

  /**
   * Replaces the processes of `owner` whose sockets are watched, their workers included. Returns at
   * once, because it is called during a failover: the next poll finds the sockets.
   */
  watch(owner: string, pids: readonly number[]): void {
    const before = this.#servers.get(owner);
    const now = performance.now();
    const isSame = before !== undefined && before.pids.join() === pids.join();
    if (isSame && now - before.sinceMs < SOCKETS_KEPT_MS) return;
    if (before?.isTold === true && !isSame) this.#tell(owner, 0);
    this.#servers.delete(owner);
    if (pids.length > 0) {
      const { emptyAtMs, isTold } = isSame ? before : { emptyAtMs: now, isTold: false };
      this.#servers.set(owner, { pids, sockets: null, sinceMs: now, emptyAtMs, isTold });
    }
    this.#arm();
  }

  close(): void {
    this.#servers.clear();
    this.#arm();
    for (const table of this.#tables) table.close();
    this.#count.close();
  }

  #findNewSockets(): void {
    const found = [...this.#servers.values()].filter(({ sockets }) => sockets === null);
    if (found.length === 0) return;
    for (const server of found) server.sockets = this.#findSockets(server.pids);
    this.#chooseRows();
    this.#countWhenEmpty = null;
  }

  #findSockets(pids: readonly number[]): ReadonlySet<string> {
    const own = this.#listeningOf(pids);
    // A master may leave its sockets to its workers.
    return own.size > 0 ? own : this.#listeningOf(pids.flatMap(childrenOf));
  }

  #listeningOf(pids: readonly number[]): ReadonlySet<string> {
    const open = new Set(pids.flatMap((pid) => [...socketsOf(pid)]));
    return new Set(this.#tables.flatMap((table) => table.choose(open)));
  }

  #chooseRows(): void {
    const all = new Set([...this.#servers.values()].flatMap(({ sockets }) => [...(sockets ?? [])]));
    for (const table of this.#tables) table.choose(all);
  }

  #arm(): void {
    const isWanted = [...this.#servers.values()].some(({ sockets }) => sockets?.size !== 0);
    if (isWanted === (this.#timer !== null)) return;
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = isWanted ? setTimeout(() => this.#look(), untilBeatMs(LOOK_MS)) : null;
  }

  #look(): void {
    this.#timer = null;
    this.#findNewSockets();
    const waiting = this.#findWaiting();
    this.#tellWaiting(waiting);
    const doubtful = waiting.flatMap(([owner, { isTold }]) => (isTold ? [] : [owner]));
    if (doubtful.length === 0) {
      this.#arm();
      return;
    }
    this.#timer = setTimeout(() => {
      this.#timer = null;
      const still = this.#findWaiting().filter(([owner]) => doubtful.includes(owner));
      for (const [, server] of still) server.isTold = true;
      this.#tellWaiting(still);
      this.#arm();
    }, SURE_AFTER_MS);
  }

  /** Servers with waiting connections. The waiting time of all others is reset. */
  #findWaiting(): readonly (readonly [string, Server])[] {
    const waiting = this.#findWaitingSockets();
    return [...this.#servers].filter(([owner, server]) => {
      if ([...(server.sockets ?? [])].some((inode) => waiting.has(inode))) return true;
      server.emptyAtMs = performance.now();
      if (server.isTold) this.#tell(owner, 0);
      server.isTold = false;
      return false;
    });
  }

  /** Reading a table walks all sockets of the kernel, so it is done only after a new connection. */
  #findWaitingSockets(): ReadonlySet<string> {
    const count = this.#count.read();
    if (count !== null && count === this.#countWhenEmpty) return new Set();
    const waiting = new Set(this.#tables.flatMap((table) => table.findWaiting()));
    this.#countWhenEmpty = waiting.size === 0 ? count : null;
    return waiting;
  }

  #tellWaiting(waiting: readonly (readonly [string, Server])[]): void {
    for (const [owner, { isTold, emptyAtMs }] of waiting) {
      if (isTold) this.#tell(owner, Math.round(performance.now() - emptyAtMs));
    }
  }
}
