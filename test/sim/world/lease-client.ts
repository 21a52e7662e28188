// The agent's end of its heartbeat process, as agent/shell/heartbeat-process has it: pings are
// answered from the main loop, and a request says in which ring it was made.

import { mayAskAgain, NO_LEASE_RINGS, noteLeaseRing } from "../../../agent/core/guard/index.ts";
import type {
  HeartbeatCommand,
  HeartbeatReport,
  LeaseRequest,
  RingId,
} from "../../../agent/core/model/index.ts";

/** Called once with what went wrong; null: nothing did. */
type Told = (problem: string | null, how?: { readonly isOutdated?: true }) => void;

/** What the client needs: the pipe to the process, and the host's clock. */
export interface LeaseClientPorts {
  readonly send: (command: HeartbeatCommand) => void;
  readonly clockMs: () => number;
}

/** One client for each heartbeat process. */
export class LeaseClient {
  ringCount = 0;
  readonly #ports: LeaseClientPorts;
  readonly #requests = new Map<number, Told>();
  readonly #leased = new Set<string>();
  #nextRequestId = 1;
  #rings = NO_LEASE_RINGS;

  constructor(ports: LeaseClientPorts) {
    this.#ports = ports;
  }

  /** True when the report was meant for this client alone. */
  take(report: HeartbeatReport): boolean {
    switch (report.kind) {
      case "ping":
        this.#ports.send({ kind: "alive", ping: report.ping });
        return true;
      case "leaseHeld":
      case "leaseReleased":
        this.#requests.get(report.requestId)?.(
          report.problem,
          "isOutdated" in report ? report : {},
        );
        this.#requests.delete(report.requestId);
        return true;
      case "ringChanged":
        this.ringCount += 1;
        this.#rings = noteLeaseRing(this.#rings, report);
        return false;
      default:
        return false;
    }
  }

  /** True for an address that was asked for and not released. */
  isLeased(ip: string): boolean {
    return this.#leased.has(ip);
  }

  hold(ip: string, then: Told): void {
    this.#leased.add(ip);
    const request = requestOf(ip);
    const ring = this.#rings.present;
    const writtenAtMs = this.#ports.clockMs();
    this.#ask(request, { ring, writtenAtMs }, (problem, how) => {
      if (problem !== null && mayAskAgain(this.#rings, ring, how)) {
        this.#ask(request, { ring: this.#rings.present, writtenAtMs }, then);
      } else then(problem);
    });
  }

  /** Any answer ends the renewal. What the guard could not delete, the agent's own `ip` does. */
  release(ip: string, then: () => void): void {
    const requestId = this.#open(() => {
      this.#leased.delete(ip);
      then();
    });
    this.#ports.send({ kind: "releaseLease", requestId, ip, nic: "eth0" });
  }

  #ask(
    request: LeaseRequest,
    ground: { readonly ring: RingId | null; readonly writtenAtMs: number },
    then: Told,
  ): void {
    this.#ports.send({ kind: "holdLease", requestId: this.#open(then), request, ...ground });
  }

  #open(then: Told): number {
    const requestId = this.#nextRequestId++;
    this.#requests.set(requestId, then);
    return requestId;
  }
}

/** Every address of the simulation is in the same place. */
export function requestOf(ip: string): LeaseRequest {
  return { ip, prefixLength: 24, nic: "eth0", broadcast: null, label: null };
}
