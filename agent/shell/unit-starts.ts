/**
 * Notices that somebody has started a server whose failure keeps the service down, and clears that
 * failure. The readiness checks would find the repair too, but only seconds later.
 */
import { type FSWatcher, watch } from "node:fs";
import { dirname } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { activeLinkOf, isUnitActive } from "../../linux/host-checks/index.ts";
import type { ResourceId } from "../core/model/index.ts";

const POLL_MS = 50;
/** systemd's default limit for a start. */
const START_MAX_MS = 90_000;

export interface UnitStartPorts {
  readonly awaitsRepair: (resource: ResourceId) => boolean;
  /** True once the unit has finished its start. */
  readonly isStarted: (unit: string) => Promise<boolean>;
  readonly cleanUp: (resource: ResourceId, unit: string) => Promise<unknown>;
  readonly onError: (resource: ResourceId, error: unknown) => void;
}

/** The units of the servers that have stopped on this host. */
export class UnitStarts {
  readonly #ports: UnitStartPorts;
  readonly #stopped = new Map<ResourceId, string>();
  readonly #starting = new Set<ResourceId>();
  #watcher: FSWatcher | null = null;

  constructor(ports: UnitStartPorts) {
    this.#ports = ports;
  }

  add(resource: ResourceId, unit: string): void {
    this.#stopped.set(resource, unit);
    try {
      this.#watcher ??= watch(dirname(activeLinkOf(unit)), { persistent: false })
        .on("change", () => this.#look())
        .on("error", () => this.close());
    } catch (error) {
      this.#ports.onError(resource, error);
    }
  }

  remove(resource: ResourceId): void {
    this.#stopped.delete(resource);
    if (this.#stopped.size === 0) this.close();
  }

  close(): void {
    this.#stopped.clear();
    this.#watcher?.close();
    this.#watcher = null;
  }

  #look(): void {
    for (const [resource, unit] of this.#stopped) {
      if (this.#starting.has(resource)) continue;
      this.#starting.add(resource);
      this.#follow(resource, unit)
        .catch((error: unknown) => this.#ports.onError(resource, error))
        .finally(() => this.#starting.delete(resource));
    }
  }

  async #follow(resource: ResourceId, unit: string): Promise<void> {
    const { awaitsRepair, isStarted, cleanUp } = this.#ports;
    const isWanted = (): boolean =>
      this.#stopped.has(resource) && isUnitActive(unit) && awaitsRepair(resource);
    const endsAtMs = performance.now() + START_MAX_MS;
    while (isWanted() && performance.now() < endsAtMs) {
      if ((await isStarted(unit)) && isWanted()) return void (await cleanUp(resource, unit));
      await pause(POLL_MS);
    }
  }
}
