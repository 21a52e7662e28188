/** Runs the daemon's passes of the reconciler, one at a time, and retries their failures. */
import { messageOf } from "../../../base/index.ts";
import type { AddressEntry, DrainEntries } from "../../../linux/drain-port.ts";
import {
  type DrainRouting,
  type DrainStore,
  listDraining,
  markFlushed,
  reconcile,
} from "../../../linux/drain-state/index.ts";
import { inRounds } from "../../../linux/in-rounds.ts";
import type { ResourceAgentContext } from "../../../resource-agents/contract.ts";
import { untilAborted } from "../clock.ts";
import { applyDrainSettings } from "./drain-settings.ts";
import { park, restoreRouting, unpark } from "./parked-addresses.ts";

/** Time for one command, unless an operation waits for it. */
export const CALL_MAX_MS = 3000;
const RETRY_MS = 10_000;

interface ReconcilerPorts {
  readonly run: ResourceAgentContext["run"];
  readonly peerIps: () => readonly string[];
  readonly warn: (problem: string) => void;
}

interface PassRequest {
  readonly callMaxMs: number;
  /** True: first look for tables and routes that somebody else has removed. */
  readonly repairs: boolean;
}

/** No promise rejects. */
export class DrainReconciler implements DrainEntries {
  readonly #store: DrainStore;
  readonly #ports: ReconcilerPorts;
  readonly #routing: DrainRouting;
  #retryTimer: NodeJS.Timeout | undefined;
  #hadLeftovers = false;
  readonly #request = inRounds((requests: readonly PassRequest[]) =>
    this.#runPass(requests).catch((error: unknown) => {
      this.#ports.warn(messageOf(error));
      return null;
    }),
  );

  constructor(store: DrainStore, ports: ReconcilerPorts) {
    this.#store = store;
    this.#ports = ports;
    this.#routing = {
      park: (all) => park(ports.run, all),
      unpark: (all, others) => unpark(ports.run, all, others),
      applySettings: () => applyDrainSettings(store),
    };
  }

  entryOf(resource: string): AddressEntry {
    return this.#store.entryOf(resource);
  }

  updateEntry(resource: string, change: AddressEntry): void {
    this.#store.updateEntry(resource, change);
  }

  reconcile(maxMs: number) {
    const pass = this.#request({ callMaxMs: Math.ceil(maxMs / 2), repairs: false });
    return untilAborted(pass, AbortSignal.timeout(maxMs));
  }

  /** The same for the daemon's own changes, which wait for the end of the pass. */
  apply({ repairs = false } = {}) {
    return this.#request({ callMaxMs: CALL_MAX_MS, repairs });
  }

  async #runPass(requests: readonly PassRequest[]): Promise<ReadonlyMap<string, string>> {
    const { run, peerIps, warn } = this.#ports;
    const store = this.#store;
    const tools = { run, callMaxMs: Math.max(...requests.map((one) => one.callMaxMs)) };
    const repairs = requests.some((one) => one.repairs);
    if (repairs) await markFlushed(store, tools);
    // A peer that restarts has not reported all of its addresses yet.
    const hasTunnel = Object.values(store.record.addresses).some(({ tunnel }) => tunnel);
    store.update({
      peerIps: hasTunnel ? [...new Set([...store.record.peerIps, ...peerIps()])] : [],
    });
    const draining = listDraining(store.record);
    const { failed, leftovers } = await reconcile(store, tools, this.#routing);
    const unrouted = repairs ? await restoreRouting(run, draining) : null;
    const problem = leftovers[0] ?? unrouted;
    // A single failure may be a timeout on a busy host, and the retry costs clients nothing.
    if (problem !== null && this.#hadLeftovers) warn(problem);
    this.#hadLeftovers = problem !== null;
    clearTimeout(this.#retryTimer);
    if (problem !== null) this.#retryTimer = setTimeout(() => this.apply(), RETRY_MS).unref();
    return failed;
  }
}
