/** Sends one request to the members in turn, without waiting for a late one to fail. */

import { groupBy } from "../../../base/index.ts";
import { type Connection, type Endpoint, keyOf } from "./connection.ts";
import { explain, Refusal } from "./etcd-api.ts";

export interface RacePlan<Value> {
  /** The connection that answered last; it is tried first. */
  readonly open: Connection | null;
  /** Targets of new connections, in the order in which they are tried; at least one. */
  readonly endpoints: readonly Endpoint[];
  readonly connect: (endpoint: Endpoint) => Connection;
  /** It must be harmless if several members carry this out, in any order. */
  readonly send: (connection: Connection) => Promise<Value>;
  /** Time without an answer after which the request is sent again. */
  readonly lateMs: number;
  readonly limitMs: number;
}

export type RaceResult<Value> =
  | {
      readonly kind: "answered";
      readonly value: Value;
      /** The only connection that is still open. */
      readonly connection: Connection;
      readonly tookMs: number;
      /** True when the request was sent more than once. */
      readonly wasRepeated: boolean;
    }
  | { readonly kind: "failed"; readonly problem: string };

/** Ends with the first answer, when no answer can come any more, or at the limit. */
export function raceMembers<Value>(plan: RacePlan<Value>): Promise<RaceResult<Value>> {
  return new Promise((resolve) => new Race(plan, resolve).start());
}

class Race<Value> {
  readonly #plan: RacePlan<Value>;
  readonly #onEnded: (result: RaceResult<Value>) => void;
  readonly #waiting = new Set<Connection>();
  /** By host; null: it has been asked, and has said nothing. */
  readonly #problems = new Map<string, string | null>();
  /** The next one comes first. An endpoint is dropped once a new connection to it has failed. */
  #queue: readonly Endpoint[];
  #sentCount = 0;
  #lateTimer: NodeJS.Timeout | undefined;
  #limitTimer: NodeJS.Timeout | undefined;

  constructor(plan: RacePlan<Value>, onEnded: (result: RaceResult<Value>) => void) {
    this.#plan = plan;
    this.#onEnded = onEnded;
    this.#queue = plan.endpoints;
  }

  start(): void {
    const { open, limitMs } = this.#plan;
    this.#limitTimer = setTimeout(() => this.#fail(this.#describeProblems()), limitMs);
    if (open === null) this.#sendToNext();
    else this.#send(open);
  }

  #sendToNext(): void {
    const [next, ...rest] = this.#queue;
    if (next === undefined) return;
    this.#queue = [...rest, next];
    this.#send(this.#plan.connect(next));
  }

  #send(connection: Connection): void {
    const { host } = connection.endpoint;
    const sentAt = performance.now();
    this.#sentCount += 1;
    this.#waiting.add(connection);
    this.#problems.set(host, this.#problems.get(host) ?? null);
    clearTimeout(this.#lateTimer);
    this.#lateTimer = setTimeout(() => this.#sendToNext(), this.#plan.lateMs);
    this.#plan.send(connection).then(
      (value) => {
        if (!this.#waiting.delete(connection)) return;
        const [tookMs, wasRepeated] = [performance.now() - sentAt, this.#sentCount > 1];
        this.#end({ kind: "answered", value, connection, tookMs, wasRepeated });
      },
      (error: unknown) => {
        if (this.#waiting.delete(connection)) this.#noteError(connection, error);
      },
    );
  }

  #noteError(connection: Connection, error: unknown): void {
    const { open, endpoints } = this.#plan;
    const { endpoint } = connection;
    connection.close();
    this.#problems.set(endpoint.host, explain(error));
    if (!(error instanceof Refusal) && connection !== open) {
      this.#queue = this.#queue.filter((one) => keyOf(one) !== keyOf(endpoint));
    }
    const isFirstRound = this.#sentCount < endpoints.length + (open === null ? 0 : 1);
    if (error instanceof Refusal && error.isFinal)
      this.#fail(`${endpoint.host}: ${explain(error)}`);
    else if (this.#queue.length + this.#waiting.size === 0) this.#fail(this.#describeProblems());
    else if (isFirstRound) this.#sendToNext();
  }

  #describeProblems(): string {
    const silence = `no answer within ${Math.round(this.#plan.limitMs)} ms`;
    return [...groupBy([...this.#problems], ([, problem]) => problem ?? silence)]
      .map(([problem, all]) => `${all.map(([host]) => host).join(", ")}: ${problem}`)
      .join("; ");
  }

  #fail(problem: string): void {
    this.#end({ kind: "failed", problem });
  }

  #end(result: RaceResult<Value>): void {
    clearTimeout(this.#lateTimer);
    clearTimeout(this.#limitTimer);
    for (const connection of this.#waiting) connection.close();
    this.#waiting.clear();
    this.#onEnded(result);
  }
}
