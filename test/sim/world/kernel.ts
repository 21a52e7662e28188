// The addresses of one host as its kernel keeps them, and the `ip` that the heartbeat process talks
// to. Lifetimes end late, as those of Linux do (agent/core/model/heartbeat/lease-time.ts).

import {
  FOREVER_SEC,
  type KernelAnswer,
  type KernelTask,
  type ResourceId,
} from "../../../agent/core/model/index.ts";
import type { KernelAddresses, KernelTalk } from "../../../agent/ports/index.ts";
import type { Dice } from "../dice.ts";
import type { Host } from "./host.ts";
import type { Life } from "./life.ts";

/** So long addresses stay over a restart of the agent. */
export const RESTART_HOLD_SEC = 10;
/** The kernel looks at lifetimes at most once a second, and rounds up. */
const EXPIRY_LATE_MAX_MS = 1250;
/** How long `ip` takes for what was written at once. */
const IP_MAX_MS = 1;
/** One that does not answer is replaced after that time. */
export const IP_TIMEOUT_MS = 200;
const PREFIX_LENGTH = 24;

/** Addresses with lifetimes; what is there is told to the host at once. */
export class SimulatedKernel {
  readonly #host: Host;
  readonly #dice: Dice;
  readonly #isLate: boolean;
  /** The resource that each address belongs to. */
  readonly #resources = new Map<string, ResourceId>();
  /** When lifetimes end, on the clock of the host; null: never. */
  readonly #endsAt = new Map<ResourceId, number | null>();
  /** The heartbeat process that has last set the lifetime of an address. */
  readonly #setBy = new Map<ResourceId, Host["heartbeat"]>();

  constructor(host: Host, dice: Dice, isLate: boolean) {
    this.#host = host;
    this.#dice = dice;
    this.#isLate = isLate;
  }

  /** Which resource an address is; to be told before it is added. */
  name(ip: string, resource: ResourceId): void {
    this.#resources.set(ip, resource);
  }

  /** The address that a resource is; null: it is none. */
  ipOf(resource: ResourceId): string | null {
    return [...this.#resources].find(([, each]) => each === resource)?.[0] ?? null;
  }

  /** True for an address that stays until somebody removes it. */
  isEndless(resource: ResourceId): boolean {
    return (this.#endsAt.get(resource) ?? null) === null;
  }

  /** True for an address without a lifetime that an earlier heartbeat process has left. */
  isLeftForGood(resource: ResourceId): boolean {
    return this.isEndless(resource) && this.#setBy.get(resource) !== this.#host.heartbeat;
  }

  /** The host has lost power: who looked at the lifetimes is gone, and so are they. */
  forget(): void {
    this.#endsAt.clear();
  }

  /** Carries out a task; the prefix lengths that it shows. */
  perform(task: KernelTask): readonly number[] {
    const { ip } = task.kind === "add" || task.kind === "renew" ? task.request : task.place;
    const resource = this.#resources.get(ip);
    if (resource === undefined) return [];
    const wasThere = this.#host.active.has(resource);
    if (task.kind === "remove") this.#host.deactivate(resource);
    // A renewal adds what is gone, and it is removed again once the kernel has said so.
    if (task.kind === "renew" && !wasThere) this.#host.putBack.add(resource);
    if (task.kind === "add") this.#host.putBack.delete(resource);
    if (task.kind === "add" || task.kind === "renew") this.#set(resource, ip, task.lifetimeSec);
    const isShown = task.kind === "renew" ? wasThere : this.#host.active.has(resource);
    return isShown ? [PREFIX_LENGTH] : [];
  }

  #set(resource: ResourceId, ip: string, lifetimeSec: number): void {
    const isWatched = this.#endsAt.has(resource);
    const endsAt = lifetimeSec === FOREVER_SEC ? null : this.#host.clockMs() + lifetimeSec * 1000;
    this.#endsAt.set(resource, endsAt);
    this.#setBy.set(resource, this.#host.heartbeat);
    this.#host.activate(resource, ip);
    if (!isWatched) this.#watch(resource);
  }

  /** One appointment for each address, however often it is renewed. */
  #watch(resource: ResourceId): void {
    const endsAt = this.#endsAt.get(resource) ?? null;
    if (endsAt === null || !this.#host.active.has(resource)) {
      this.#endsAt.delete(resource);
      return;
    }
    const isLate = this.#isLate && this.#dice.happens(500);
    const lateMs = isLate ? this.#dice.below(EXPIRY_LATE_MAX_MS + 1) : 0;
    this.#host.kernel.after(this.#host.waitMs(endsAt) + lateMs, () => {
      // The clock may have stood still meanwhile.
      const isOver = this.#endsAt.get(resource) === endsAt && this.#host.clockMs() >= endsAt;
      if (isOver) this.#host.deactivate(resource);
      this.#watch(resource);
    });
  }
}

interface Run {
  readonly task: KernelTask;
  readonly talk: KernelTalk;
}

/** The long-lived `ip` of a heartbeat process: what is given at once is written at once. */
export class SimulatedIp implements KernelAddresses {
  readonly #host: Host;
  /** Life of the heartbeat process. */
  readonly #life: Life;
  readonly #dice: Dice;
  #waiting: Run[] = [];
  #written = 0;
  /** What `ip` has read and not done yet. It works in order, however long each task takes. */
  readonly #input: (() => void)[] = [];

  constructor(host: Host, life: Life, dice: Dice) {
    this.#host = host;
    this.#life = life;
    this.#dice = dice;
  }

  tell(task: KernelTask, talk: KernelTalk): void {
    this.#waiting.push({ task, talk });
    if (this.#written === 0 && this.#waiting.length === 1) this.#life.after(0, () => this.#next());
  }

  #next(): void {
    const runs = this.#waiting;
    this.#waiting = [];
    for (const run of runs) this.#write(run);
  }

  #write({ task, talk }: Run): void {
    const writtenAt = this.#host.clockMs();
    const reason = talk.refuse();
    if (reason !== null) {
      this.#life.after(0, () => talk.answer(writtenAt, { kind: "refused", reason }));
      return;
    }
    this.#written += 1;
    let isOpen = true;
    const answer = (said: KernelAnswer): void => {
      if (!isOpen) return;
      isOpen = false;
      this.#written -= 1;
      talk.answer(writtenAt, said);
      if (this.#written === 0) this.#next();
    };
    const isStuck = this.#host.troubles.has("ip of heartbeat");
    const silent = { kind: "unanswered", reason: "ip did not answer in time" } as const;
    const isLost = isStuck && this.#dice.happens(500);
    this.#input.push(() => {
      // An `ip` that has not answered in time was killed.
      const prefixLengths = isLost || !isOpen ? [] : this.#host.addresses.perform(task);
      if (isStuck) return;
      this.#life.run(() => answer({ kind: "answered", prefixLengths, problem: null }));
    });
    // `ip` reads its input to the end, also when the process that wrote it has ended.
    const takesMs = this.#dice.below(isStuck ? IP_TIMEOUT_MS : IP_MAX_MS + 1);
    this.#host.programs.after(takesMs, () => this.#input.shift()?.());
    if (isStuck) this.#life.after(IP_TIMEOUT_MS, () => answer(silent));
  }
}
