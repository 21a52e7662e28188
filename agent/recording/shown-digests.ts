/**
 * Finds the digests that cover secrets, and computes their counterparts without the secrets. With
 * such a digest and everything else that it covers, a password could be guessed.
 */
import type { AgentState } from "../core/agent/index.ts";
import { stampOf } from "../core/configuration/index.ts";
import {
  type Cib,
  type NodeHistory,
  type OperationRequest,
  primitivesOf,
  type ResourceHistory,
} from "../core/model/index.ts";
import {
  digestCall,
  digestOperation,
  digestOrder,
  digestRestart,
  planOperation,
} from "../core/scheduler/index.ts";
import type { StandIns } from "./stand-ins.ts";

const ONCE = ["start", "stop", "probe", "promote", "demote"] as const;

/** Visits each part of a state only once, because the next state shares most parts. */
export class ShownDigests {
  readonly #standIns: StandIns;
  readonly #seen = new WeakSet<object>();

  constructor(standIns: StandIns) {
    this.#standIns = standIns;
  }

  /** Learns the digests that have come with this state. */
  learn(state: AgentState): void {
    const { cib, adopting, openCommit, localHistory, peerHistory } = state;
    const without = state.cibNotes.unconfirmed?.without;
    for (const each of [cib, adopting?.cib, openCommit?.next, without]) {
      if (each !== undefined) this.learnCib(each);
    }
    this.learnHistories([localHistory, peerHistory]);
    if (!this.#isNew(state.orders)) return;
    for (const { order } of state.orders.values()) if (this.#isNew(order)) this.#learnOrder(order);
  }

  /** Learns the digests of a configuration, and of the operations in it. */
  learnCib(cib: Cib): void {
    if (!this.#isNew(cib)) return;
    const shown = this.#standIns.replace(cib);
    this.#standIns.addStamp(stampOf(cib).digest, stampOf(shown).digest);
    if (shown.resources === cib.resources && shown.templates === cib.templates) return;
    for (const [at, resource] of cib.resources.entries()) {
      // The parameters of a group, a clone or a template apply to the resources in it.
      const isOwn = shown.resources[at] === resource && (cib.templates ?? []).length === 0;
      if (!isOwn) this.#learnPrimitives(cib, shown, at);
    }
  }

  learnHistories(histories: readonly NodeHistory[]): void {
    for (const history of histories.filter((each) => this.#isNew(each))) {
      for (const each of history.resources) if (this.#isNew(each)) this.#learnHistory(each);
    }
  }

  #isNew(part: object): boolean {
    if (this.#seen.has(part)) return false;
    this.#seen.add(part);
    return true;
  }

  #learnPrimitives(cib: Cib, shown: Cib, at: number): void {
    const [real, standing] = [cib, shown].map(({ resources }) => {
      return resources.slice(at, at + 1).flatMap(primitivesOf);
    });
    for (const [index, primitive] of (real ?? []).entries()) {
      const other = standing?.[index];
      if (other === undefined) continue;
      for (const what of ONCE) {
        const order = planOperation(cib, primitive.id, what);
        if (order !== null) this.#learnOrder(order);
      }
      for (const key of primitive.operations) {
        const digest = digestOperation(cib, primitive, key);
        this.#standIns.addDigest(digest, digestOperation(shown, other, key));
      }
    }
  }

  #learnOrder(order: OperationRequest): void {
    const shown = this.#standIns.replace(order);
    if (shown.parameters === order.parameters) return;
    this.#standIns.addDigest(digestCall(order), digestCall(shown));
    this.#standIns.addDigest(digestOrder(order), digestOrder(shown));
  }

  #learnHistory({ lastCall, probedWith, records }: ResourceHistory): void {
    const call = lastCall ?? probedWith;
    if (call === undefined) return;
    const shown = this.#standIns.replace(call);
    if (shown === call) return;
    this.#standIns.addDigest(digestCall(call), digestCall(shown));
    for (const { restart } of records) {
      if (restart === undefined) continue;
      const digest = digestRestart(call.parameters, restart.parameters);
      this.#standIns.addDigest(digest, digestRestart(shown.parameters, restart.parameters));
    }
  }
}
