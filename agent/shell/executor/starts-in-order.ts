import type { AddressTable } from "../../../resource-agents/contract.ts";
import type { OperationRequest, ResourceId } from "../../core/model/index.ts";

/** The answer of `hold` to a start that is skipped. */
const HELD_BACK = "an earlier start did not succeed";

/**
 * Starts that were handed over together, each behind others. All of them look and ask at the same
 * time; their addresses are added in the order in which they were handed over, without a wait for
 * each answer, and a start stays only where all before it have succeeded:
 *
 *   looking ──all before it have asked to hold──▶ holding ──all before it are held──▶ held
 *      └──────────────────one before it has failed──────────┴──▶ left undone
 */
export class StartsInOrder {
  readonly #latest = new Map<ResourceId, OrderedStart>();
  readonly #byOrder = new Map<number, OrderedStart>();

  /** Notes a start in the order in which it is handed over; other operations are ignored. */
  note(orderId: number, { operation, resource, behind = [] }: OperationRequest): void {
    if (operation !== "start") return;
    const before = behind.map((id) => this.#latest.get(id) ?? null);
    for (const each of before) if (each !== null) each.hasFollowers = true;
    const start = new OrderedStart(before);
    this.#latest.set(resource, start);
    this.#byOrder.set(orderId, start);
  }

  /** The start of this order; null: the order is no start, or has ended. */
  find(orderId: number): OrderedStart | null {
    return this.#byOrder.get(orderId) ?? null;
  }

  /** The start is over: those behind it go on, or are skipped. */
  end(orderId: number, { resource }: OperationRequest, isSuccess: boolean): void {
    const start = this.#byOrder.get(orderId);
    if (start === undefined) return;
    start.settle(isSuccess);
    this.#byOrder.delete(orderId);
    if (this.#latest.get(resource) === start) this.#latest.delete(resource);
  }
}

/** One start, with those before it and those behind it. */
export class OrderedStart {
  readonly isBehind: boolean;
  hasFollowers = false;
  /** Resolves to true when all before it have succeeded. */
  readonly mayStay: Promise<boolean>;
  readonly #mayHold: Promise<boolean>;
  readonly #asked = new Answer();
  readonly #held = new Answer();

  /** A null in `before` is a start that is no longer known, which counts as failed. */
  constructor(before: readonly (OrderedStart | null)[]) {
    this.isBehind = before.length > 0;
    this.#mayHold = allTrue(before.map((each) => each?.asked ?? Promise.resolve(false)));
    this.mayStay = allTrue(before.map((each) => each?.held ?? Promise.resolve(false)));
  }

  get asked(): Promise<boolean> {
    return this.#asked.promise;
  }

  get held(): Promise<boolean> {
    return this.#held.promise;
  }

  /** Resolves the promises that are still pending. */
  settle(isSuccess: boolean): void {
    this.#asked.give(isSuccess);
    this.#held.give(isSuccess);
  }

  /** The same table, whose `hold` keeps the order. */
  inOrder(table: AddressTable): AddressTable {
    return {
      ...table,
      hold: async (request, options) => {
        if (this.isBehind && !(await this.#mayHold)) return HELD_BACK;
        const holding = table.hold(request, options);
        this.#asked.give(true);
        const problem = await holding;
        if (problem !== null) return problem;
        if (this.isBehind && !(await this.mayStay)) return HELD_BACK;
        this.#held.give(true);
        return null;
      },
    };
  }
}

/** A promise that is settled from outside; the first answer counts. */
class Answer {
  readonly promise: Promise<boolean>;
  #resolve: (value: boolean) => void = () => {};

  constructor() {
    this.promise = new Promise((resolve) => {
      this.#resolve = resolve;
    });
  }

  give(value: boolean): void {
    this.#resolve(value);
  }
}

async function allTrue(answers: readonly Promise<boolean>[]): Promise<boolean> {
  return (await Promise.all(answers)).every((answer) => answer);
}
