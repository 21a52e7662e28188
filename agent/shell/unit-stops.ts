/**
 * Makes a planned move of a stop or restart that somebody else asks of a server's unit. The unit
 * lb-handover@ holds the stop up, with a note in a folder, until the note is removed here. A server
 * with data keeps the addresses instead, unless it then fails to start.
 */
import { randomUUID } from "node:crypto";
import { existsSync, type FSWatcher, mkdirSync, rmSync, watch } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { messageOf } from "../../base/index.ts";
import { isDone } from "../../linux/command-result.ts";
import {
  handoverUnitOf,
  isUnitActive,
  listFolder,
  stopNotesOf,
  unitOfProcess,
} from "../../linux/host-checks/index.ts";
import { type HeldAside, holdAside } from "../../proto/hold-aside.ts";
import type { Watch } from "../../resource-agents/contract.ts";
import { signalOne } from "../../resource-agents/server-process/processes/end-server.ts";
import { decideUnitStop, stepUnitStop, type UnitStop } from "../core/execution/index.ts";
import { type ApiReply, isAsideSettled, type ResourceId } from "../core/model/index.ts";
import { withinMs } from "./clock.ts";
import type { ActionPorts, Executor } from "./executor/index.ts";
import type { OpenRequests } from "./open-requests.ts";
import { UnitStarts } from "./unit-starts.ts";

/** Longest wait for a peer whose server restarts at the same moment. */
const TURN_MAX_MS = 60_000;
/** Longest time for which a note waits until a new agent has found its server. */
const PROBE_MAX_MS = 5000;
const ANSWER_MAX_MS = 5000;
const POLL_MS = 50;

export interface UnitStopPorts extends Pick<ActionPorts, "runCommand" | "log" | "runFolder"> {
  readonly node: string;
  readonly handle: OpenRequests["handle"];
  readonly executor: Pick<Executor, "interrupt">;
  /** Null: the cluster leaves the resource alone, so the stop is none of its business. */
  readonly planStop: (resource: ResourceId) => "aside" | "inPlace" | null;
  /** True if this host has an address, and the server has data here. */
  readonly keepsAddresses: (resource: ResourceId) => Promise<boolean>;
  /** Tells the service watch of both hosts that the closed port is no reason to move. */
  readonly markRestart: (resource: ResourceId, isUnderWay: boolean) => Promise<unknown>;
  /** True while the service is down because of a failure of this resource. */
  readonly awaitsRepair: (resource: ResourceId) => boolean;
}

interface Guarded {
  readonly resource: ResourceId;
  readonly unit: string;
  readonly pid: number;
  readonly lingerMaxMs: number;
}

/** The units whose stops this agent wants to hear of. */
export class UnitStops {
  readonly #ports: UnitStopPorts;
  readonly #folder: string;
  readonly #guarded = new Map<ResourceId, Guarded>();
  /** Units whose stop is being followed. */
  readonly #stopping = new Set<string>();
  /** Units that this agent has found running, or has waited for in vain. */
  readonly #known = new Set<string>();
  readonly #closed = new AbortController();
  readonly #starts: UnitStarts;
  #watcher: FSWatcher | null = null;

  constructor(ports: UnitStopPorts) {
    this.#ports = ports;
    this.#folder = stopNotesOf(ports.runFolder);
    this.#starts = new UnitStarts({
      awaitsRepair: ports.awaitsRepair,
      isStarted: async (unit) => (await this.#systemctl("is-active", "--quiet", unit)) !== null,
      cleanUp: (resource, by) => {
        const command = { kind: "cleanup", resource, node: ports.node } as const;
        return ports.handle({ kind: "command", command, by, atWallMs: Date.now() });
      },
      onError: (resource, error) => this.#complain(resource, error),
    });
    // A guard that the last agent has started may outlive its resource, and must get its answer.
    if (existsSync(this.#folder)) this.#listen().catch((error) => this.#complain("", error));
  }

  /** True while a stop is being followed. */
  get isBusy(): boolean {
    return this.#stopping.size > 0;
  }

  /** Takes all watches of a resource; it is guarded while they name a unit and a process. */
  watch(resource: ResourceId, watches: readonly Watch[]): void {
    const unit = watches.find((one) => one.kind === "unit");
    const pid = watches.find((one) => one.kind === "process")?.pid;
    const before = this.#guarded.get(resource);
    this.#guarded.delete(resource);
    if (unit === undefined || pid === undefined) {
      if (before !== undefined) this.#starts.add(resource, before.unit);
      return;
    }
    this.#starts.remove(resource);
    this.#guarded.set(resource, { resource, unit: unit.name, pid, lingerMaxMs: unit.lingerMaxMs });
    this.#know(unit.name);
    if (this.#stopping.has(unit.name)) return;
    this.#guard(unit.name).catch((error: unknown) => this.#complain(resource, error));
  }

  /** Ends all waiting. A node that leaves takes its lb-handover@ units along. */
  async close(isLeaving: boolean): Promise<void> {
    this.#starts.close();
    this.#watcher?.close();
    if (isLeaving && this.#watcher !== null) {
      // One that stays is harmless: without an agent it holds up no stop.
      await this.#systemctl("stop", "--no-block", handoverUnitOf("*"));
    }
    this.#closed.abort();
  }

  async #listen(): Promise<void> {
    if (this.#watcher !== null) return;
    mkdirSync(this.#folder, { recursive: true, mode: 0o700 });
    this.#watcher = watch(this.#folder, { persistent: false }, () => this.#readNotes());
    this.#watcher.on("error", () => {
      this.#watcher = null; // The next monitor opens another.
    });
    this.#readNotes();
  }

  async #guard(unit: string): Promise<void> {
    await this.#listen();
    const guard = handoverUnitOf(unit);
    if (isUnitActive(guard)) return;
    const said = await this.#systemctl("start", "--no-block", guard);
    if (said === null) throw new Error(`systemctl start ${guard} failed`);
  }

  #know(unit: string): void {
    if (this.#known.has(unit)) return;
    this.#known.add(unit);
    this.#readNotes();
  }

  #readNotes(): void {
    for (const unit of listFolder(this.#folder).filter((name) => !this.#stopping.has(name))) {
      const server = [...this.#guarded.values()].find((one) => one.unit === unit);
      const plan = decideUnitStop({
        isKnown: this.#known.has(unit),
        isUnitActive: isUnitActive(unit),
        isServerRunning: server !== undefined && unitOfProcess(server.pid) === unit,
        plan: server === undefined ? null : this.#ports.planStop(server.resource),
      });
      if (plan === "wait") setTimeout(() => this.#know(unit), PROBE_MAX_MS).unref();
      if (plan === "release") this.#release(unit);
      if (server === undefined || plan === "wait" || plan === "release") continue;
      this.#stopping.add(unit);
      this.#follow(server, plan === "aside")
        .catch((error: unknown) => this.#complain(server.resource, error))
        .finally(() => this.#finish(server));
    }
  }

  async #follow(server: Guarded, hasTwin: boolean): Promise<void> {
    const { node, handle, log, executor, planStop, markRestart } = this.#ports;
    const { resource, unit } = server;
    log({ level: "info", event: "unitStops", fields: { resource, unit } });
    const keeps = hasTwin && (await this.#keepsAddresses(resource));
    const times = { waitMs: TURN_MAX_MS, drainMs: 0 };
    const order = { id: randomUUID(), node, cause: "unit-restart", by: unit, ...times } as const;
    const send = (forMs: number) => handle({ kind: "stepAside", order: { ...order, forMs } });
    const held = hasTwin && !keeps ? holdAside(send) : null;
    const isWanted = (): boolean => this.#guarded.has(resource) && planStop(resource) !== null;
    let releasedAt: number | null = null;
    let isStopped = false;
    try {
      if (keeps) await markRestart(resource, true);
      const isAside = held !== null && (await this.#stepAside(held, server));
      if (!isAside) held?.forget();
      const isBack = await executor.interrupt(resource, async () => {
        releasedAt = performance.now();
        this.#release(unit);
        isStopped = await this.#untilJobEnded(server);
        return isWanted();
      });
      const downMs = isAside ? 0 : Math.round(performance.now() - (releasedAt ?? 0));
      const fields = { resource, unit, isStopped, downMs };
      if (isBack) log({ level: "info", event: "unitBack", fields });
    } finally {
      if (releasedAt === null) this.#release(unit);
      void held?.release();
      if (keeps) await markRestart(resource, false);
    }
  }

  /** In doubt it does: that costs what a restart costs a single server, and splits no data. */
  async #keepsAddresses(resource: ResourceId): Promise<boolean> {
    const asked = this.#ports.keepsAddresses(resource).catch((error: unknown) => {
      this.#complain(resource, error);
      return true;
    });
    return (await withinMs(asked, ANSWER_MAX_MS)) !== false;
  }

  /** False: the other host cannot take the address, or the server has ended meanwhile. */
  async #stepAside(held: HeldAside<ApiReply>, { resource, unit, pid }: Guarded): Promise<boolean> {
    while (this.#guarded.has(resource) && unitOfProcess(pid) === unit) {
      const reply = await held.ask();
      if (reply.kind !== "aside") return false;
      if (isAsideSettled(reply.progress)) return reply.progress.phase === "aside";
    }
    return false;
  }

  /** True when systemd's job has left the unit stopped. */
  async #untilJobEnded({ resource, unit, pid, lingerMaxMs }: Guarded): Promise<boolean> {
    const now = (): number => Math.floor(performance.now());
    let stop: UnitStop = { releasedAt: now(), lingerMaxMs, killsAt: null };
    while (this.#guarded.has(resource)) {
      await pause(POLL_MS);
      // lb-handover@ starts after the server. Until then nothing would announce the next stop.
      const units = [handoverUnitOf(unit), unit];
      const said = await this.#systemctl("show", "--property=Job,ActiveState", ...units);
      const activeState = said?.match(/(?<=^ActiveState=).*/gm)?.at(-1) ?? "";
      const look = said === null ? null : { hasJob: /^Job=[1-9]/m.test(said), activeState };
      const { state, next } = stepUnitStop(stop, look, now());
      if (next === "stopped" || next === "over") return next === "stopped";
      // A second restart may have followed at once. Its job would wait for us, and we for its job.
      this.#release(unit);
      if (next === "kill" && unitOfProcess(pid) === unit) signalOne(pid, "SIGKILL");
      stop = state;
    }
    return false;
  }

  /** The next stop may have been noted meanwhile; a plain stop has ended the guard. */
  #finish({ resource, unit }: Guarded): void {
    this.#stopping.delete(unit);
    if (this.#closed.signal.aborted) return;
    this.#readNotes();
    if (!this.#guarded.has(resource)) return;
    this.#guard(unit).catch((error: unknown) => this.#complain(resource, error));
  }

  #release(unit: string): void {
    rmSync(join(this.#folder, unit), { force: true, recursive: true });
  }

  /** Its output; null after a failure. */
  async #systemctl(verb: string, option: string, ...units: string[]): Promise<string | null> {
    const options = { timeoutMs: ANSWER_MAX_MS, signal: this.#closed.signal };
    const result = await this.#ports.runCommand(
      "systemctl",
      [verb, option, "--", ...units],
      options,
    );
    return isDone(result) ? result.stdout : null;
  }

  #complain(resource: ResourceId, error: unknown): void {
    const fields = { resource, reason: `stops of its unit: ${messageOf(error)}` };
    this.#ports.log({ level: "warning", event: "watchRefused", fields });
  }
}
