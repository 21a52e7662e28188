// What one host records of its clients: the server's log or counters, and the counts of the kernel.

import type { LogLine } from "../../../base/index.ts";
import { type Ending, HABITS, KERNEL_HABITS, type ServerName } from "./server-habits.ts";
import type { Request } from "./site-world.ts";

const SEGMENTS_PER_REQUEST = 6;
/** The sets of the table hold so many addresses. */
const SOURCES_MAX = 64;
/** With these endings, a request may have another status than the usual one. */
const OWN_STATUS: readonly Ending[] = ["answered", "notFound", "redirected"];

type Packet = "arrived" | "answered" | "acknowledged";

export class HostRecords {
  /** Since the last reading. */
  lines: { readonly line: LogLine; readonly weight: number }[] = [];
  kernel = { opened: 0, dropped: 0, sent: 0, resent: 0 };
  /** The counters of HAProxy by backend, since its start; "": the frontend. */
  readonly counters = new Map<string, Record<string, number>>();
  /** The table of the watch, since it was last emptied. */
  packets = { arrived: 0, answered: 0, acknowledged: 0 };
  sources = noSources();
  /** The kernel's cache of TCP metrics: the time at which each client last ended a connection. */
  readonly closedAtMs = new Map<string, number>();
  readonly #server: ServerName;

  constructor(server: ServerName) {
    this.#server = server;
  }

  emptyTable(): void {
    this.packets = { arrived: 0, answered: 0, acknowledged: 0 };
    this.sources = noSources();
  }

  /** One SYN. */
  knock(client: string, fate: keyof typeof KERNEL_HABITS, weight: number): void {
    const { opened, dropped, answered } = KERNEL_HABITS[fate];
    this.kernel.opened += opened * weight;
    this.kernel.dropped += dropped * weight;
    this.#see("arrived", client, weight);
    if (answered > 0) this.#see("answered", client, weight);
  }

  repeatAnswer(client: string): void {
    this.kernel.resent += 1;
    this.#see("answered", client, 1);
  }

  /** The segments of one request. */
  transmit(client: string, weight: number, isLossy: boolean): void {
    this.kernel.sent += SEGMENTS_PER_REQUEST * weight;
    if (isLossy) this.kernel.resent += (SEGMENTS_PER_REQUEST * weight) / 3;
    this.#see("acknowledged", client, 2 * weight);
  }

  close(client: string, atMs: number): void {
    this.closedAtMs.set(client, atMs);
  }

  write(request: Omit<Request, "patienceMs">, ending: Ending): void {
    const { client, route, path = route.path, method = "GET", weight = 1 } = request;
    const { status: usual, front = [], back = [] } = HABITS[this.#server][ending];
    const status = OWN_STATUS.includes(ending) ? request.status : undefined;
    if (usual !== undefined) {
      const line = { client, method, path, site: route.site, status: String(status ?? usual) };
      this.lines.push({ line, weight });
    }
    this.#grow("", front, weight);
    this.#grow(route.group, back, weight);
  }

  #grow(name: string, columns: readonly string[], weight: number): void {
    const row = this.counters.get(name) ?? {};
    for (const column of columns) row[column] = (row[column] ?? 0) + weight;
    this.counters.set(name, row);
  }

  #see(packet: Packet, client: string, count: number): void {
    this.packets[packet] += count;
    const own = this.sources[packet];
    if (own.size < SOURCES_MAX || own.has(client)) own.set(client, (own.get(client) ?? 0) + count);
  }
}

function noSources(): Record<Packet, Map<string, number>> {
  return { arrived: new Map(), answered: new Map(), acknowledged: new Map() };
}
