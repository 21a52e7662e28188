/**
 * Tells exceptions of optional parts from those that must end the agent
 * (docs/develop/processes.md#an-exception-in-an-optional-part-switches-off-that-part-only). The
 * timers, sockets and promises that a part creates inherit its name, so an uncaught exception can
 * be traced to it.
 */
import { AsyncLocalStorage } from "node:async_hooks";
import { isShortage, messageOf } from "../../base/index.ts";
import { canOpenFiles } from "../../linux/host-checks/index.ts";
import type { AgentEvent, OptionalPart } from "../core/model/index.ts";

const STACK_FRAMES = 4;

interface BoundaryPorts {
  readonly report: (event: AgentEvent & { readonly kind: "partFailed" }) => void;
  readonly onFatal: (error: unknown) => void;
}

export class FaultBoundary {
  readonly #running = new AsyncLocalStorage<OptionalPart | null>();
  #ports: BoundaryPorts | null = null;

  /** Takes over the uncaught exceptions of a process. */
  connect(ports: BoundaryPorts, source: NodeJS.EventEmitter = process): void {
    this.#ports = ports;
    const blame = (error: unknown): void => this.#blame(this.#running.getStore() ?? null, error);
    source.on("uncaughtException", blame);
    source.on("unhandledRejection", blame);
  }

  /** Runs code of an optional part; undefined: it has thrown. */
  run<Result>(part: OptionalPart, work: () => Result): Result | undefined {
    try {
      return this.#running.run(part, work);
    } catch (error) {
      this.#blame(part, error);
      return undefined;
    }
  }

  /** The same for work whose result is awaited. Never rejects. */
  async runAsync<Result>(
    part: OptionalPart,
    work: () => Promise<Result>,
  ): Promise<Result | undefined> {
    try {
      return await this.#running.run(part, work);
    } catch (error) {
      this.#blame(part, error);
      return undefined;
    }
  }

  /** Runs code whose exceptions end the agent, even if an optional part is the caller. */
  runVital(work: () => void): void {
    try {
      this.#running.run(null, work);
    } catch (error) {
      this.#blame(null, error);
    }
  }

  /**
   * A port that failover needs too, for use by optional parts. The helper processes and timers
   * that it starts on their behalf do not become theirs.
   */
  share<Port extends object>(port: Port): Port {
    return new Proxy(port, {
      get: (target, name) => {
        const member: unknown = Reflect.get(target, name);
        if (typeof member !== "function") return member;
        return (...given: unknown[]) => this.#running.run(null, () => member.apply(target, given));
      },
    });
  }

  #blame(part: OptionalPart | null, error: unknown): void {
    this.#running.run(null, () => {
      if (part === null) {
        this.#ports?.onFatal(error);
        return;
      }
      const frames = (error instanceof Error ? (error.stack ?? "") : "").split("\n    at ");
      const stack = frames.slice(1, 1 + STACK_FRAMES).join(" < ");
      // Not every error of Node.js has a code, such as that of `networkInterfaces`.
      const wasShort = isShortage(error) || !canOpenFiles();
      const thrown = { part, problem: messageOf(error), stack, ...(wasShort && { wasShort }) };
      // Later, because the part may have been called from within a turn of the core.
      setImmediate(() => this.#ports?.report({ kind: "partFailed", ...thrown }));
    });
  }
}

/** An optional part that is closed when it fails, and opened afresh after its backoff. */
export class Restartable<Instance extends { close(): unknown }> {
  readonly #boundary: FaultBoundary;
  readonly #part: OptionalPart;
  readonly #open: () => Instance;
  #instance: Instance | undefined;
  #isOn = false;

  constructor(boundary: FaultBoundary, part: OptionalPart, open: () => Instance) {
    this.#boundary = boundary;
    this.#part = part;
    this.#open = open;
  }

  /** Opens or closes the part, as the core has decided. */
  follow(isOn: boolean): void {
    if (isOn === this.#isOn) return;
    this.#isOn = isOn;
    if (isOn) this.#instance = this.#boundary.run(this.#part, this.#open);
    else void this.close();
  }

  /** Calls the part if it is open. */
  use<Result>(work: (instance: Instance) => Result): Result | undefined {
    const instance = this.#instance;
    return instance && this.#boundary.run(this.#part, () => work(instance));
  }

  /** Never rejects. */
  async close(): Promise<void> {
    const instance = this.#instance;
    this.#instance = undefined;
    await this.#boundary.runAsync(this.#part, async () => instance?.close());
  }
}
