/**
 * The kernel deletes every IPv4 route whose source is an address that goes (IPsrcaddr makes such
 * routes), and a lease may end before they were changed back. So they are noted while it lasts:
 *
 *   noted ──the address is gone──▶ lost: the host gets its own routes back, without that source
 *     ▲                              ├──released──▶ forgotten
 *     └──the address is held again: all routes are put back as they were
 */
import { readFileSync, renameSync, writeFileSync } from "node:fs";
import { BlockList } from "node:net";
import { asList, asObject, messageOf, parseJson } from "../../../base/index.ts";
import { runCommand } from "../../../linux/child-process.ts";
import type { KernelAddress } from "../../../linux/kernel-addresses.ts";
import type { WriteLog } from "../event-log.ts";

/** Time after an operation until the routes are read: a takeover does not wait for that fork. */
const LOOK_AFTER_MS = 200;
/** The same for each of many addresses, whose move takes longer. */
const LOOK_AFTER_EACH_MS = 15;
/** Routes that were added by hand are noticed within this time. */
const LOOK_EVERY_MS = 30_000;
const IP_MAX_MS = 10_000;
/** All routes that name a source. `ip` takes a prefix of length 0 for no filter at all. */
const SHOW_ROUTES = "route show table all src 0.0.0.0/1\nroute show table all src 128.0.0.0/1\n";
/** Routes that the kernel makes and removes together with an address. */
const AUTOMATIC = /^(local|broadcast) /;
/** Words that `ip` shows and does not take. */
const ONLY_SHOWN = /^(\\|dead|linkdown|offload|trap|rt_offload|rt_offload_failed|rt_trap|)$/;
const SOURCE = / src (\S+)/;

export interface SourceRoutesPorts {
  /** Reads the kernel's addresses, and passes them to `noteAddresses`. */
  readonly list: () => Promise<unknown>;
  /** The addresses that this agent has asked for and not released. */
  readonly listLeased: () => readonly string[];
  /** True when a resource adds a default route with this source, and would find one in its way. */
  readonly hasDefaultResource: (source: string) => boolean;
  /** File in which the next agent finds them, if this one is killed; null: none. */
  readonly path: string | null;
  readonly log: WriteLog;
}

/** The routes of leased addresses, as `ip route` shows and takes them. */
export class SourceRoutes {
  readonly #ports: SourceRoutesPorts;
  #routes: readonly string[];
  /** Sources whose routes have gone with them. */
  readonly #lost = new Set<string>();
  #losses = 0;
  /** Commands run one after the other. */
  #last: Promise<void> = Promise.resolve();
  #lookedAt = Number.NEGATIVE_INFINITY;
  #timer: NodeJS.Timeout | null = null;

  constructor(ports: SourceRoutesPorts) {
    this.#ports = ports;
    this.#routes = readSaved(ports.path);
  }

  /** Something may have changed routes. */
  lookSoon(): void {
    const count = this.#timer === null ? this.#ports.listLeased().length : 0;
    if (count === 0) return;
    this.#lookedAt = performance.now();
    this.#timer = setTimeout(
      () => {
        this.#timer = null;
        void this.#inTurn(() => this.#look());
      },
      Math.max(LOOK_AFTER_MS, count * LOOK_AFTER_EACH_MS),
    ).unref();
  }

  /** Takes each reading of the kernel's addresses. */
  noteAddresses(addresses: readonly KernelAddress[]): void {
    for (const ip of new Set(this.#routes.map(sourceOf))) {
      if (this.#lost.has(ip) || addresses.some((each) => each.ip === ip)) continue;
      this.#lost.add(ip);
      this.#losses += 1;
      // `Route` gives its routes no metric.
      const isOfResource = (route: string): boolean =>
        /^default (?!.* metric )/.test(route) && this.#ports.hasDefaultResource(ip);
      const own = this.#routesOf(ip)
        .filter((route) => !isOfResource(route))
        .flatMap((route) => asHostRoute(route, addresses) ?? []);
      void this.#inTurn(() => this.#put("add", own));
      // They are from an earlier agent, and no repair follows.
      if (!this.#ports.listLeased().includes(ip)) void this.#forget(ip);
    }
    if (performance.now() - this.#lookedAt >= LOOK_EVERY_MS) this.lookSoon();
  }

  /** The address is here: routes that went with it come back. */
  noteHeld(ip: string): void {
    if (!this.#lost.delete(ip)) return;
    const routes = this.#routesOf(ip);
    this.#losses += 1;
    void this.#inTurn(() => this.#put("replace", routes));
  }

  /** Runs the removal of an address, and forgets its routes once it has gone. */
  async release(ip: string, remove: () => Promise<string | null>): Promise<string | null> {
    // Routes that their resource has just removed must not come back. Usually there are none.
    if (this.#routesOf(ip).length > 0) await this.#inTurn(() => this.#look());
    const problem = await remove();
    if (problem !== null || this.#routesOf(ip).length === 0) return problem;
    await this.#forget(ip);
    return null;
  }

  #forget(ip: string): Promise<void> {
    return this.#inTurn(async () => {
      this.#lost.delete(ip);
      this.#save(this.#routes.filter((route) => sourceOf(route) !== ip));
    });
  }

  #routesOf(ip: string): readonly string[] {
    return this.#routes.filter((route) => sourceOf(route) === ip);
  }

  #inTurn(task: () => Promise<void>): Promise<void> {
    this.#last = this.#last.then(task).catch((error: unknown) => {
      const fields = { reason: messageOf(error) };
      this.#ports.log({ level: "warning", event: "routesUnkept", fields });
    });
    return this.#last;
  }

  async #look(): Promise<void> {
    const losses = this.#losses;
    const shown = parseRoutes(await runBatch(SHOW_ROUTES, { isQuery: true }));
    // An address that went meanwhile took its routes along: what was read then is incomplete.
    await this.#ports.list();
    if (losses !== this.#losses) return;
    const leased = new Set(this.#ports.listLeased());
    const isSeen = (route: string): boolean =>
      leased.has(sourceOf(route)) && !this.#lost.has(sourceOf(route));
    this.#save([...this.#routes.filter((route) => !isSeen(route)), ...shown.filter(isSeen)]);
  }

  /** `add` leaves a route alone that somebody else has put in its place. */
  async #put(verb: "add" | "replace", routes: readonly string[]): Promise<void> {
    if (routes.length === 0) return;
    // A gateway is reached by a route without one.
    const ordered = [...routes].sort((a, b) => Number(hasGateway(a)) - Number(hasGateway(b)));
    await runBatch(ordered.map((route) => `route ${verb} ${route}\n`).join(""));
    const line = `routes that went with their source address are put back: ${ordered.join(", ")}`;
    this.#ports.log({ level: "warning", event: "agentSaid", fields: { line } });
  }

  #save(routes: readonly string[]): void {
    const { path } = this.#ports;
    const text = JSON.stringify({ routes });
    if (text === JSON.stringify({ routes: this.#routes })) return;
    this.#routes = routes;
    if (path === null) return;
    writeFileSync(`${path}.new`, text);
    renameSync(`${path}.new`, path);
  }
}

function parseRoutes(text: string): readonly string[] {
  const tidy = (line: string): string =>
    line
      .split(/\s+/)
      .filter((word) => !ONLY_SHOWN.test(word))
      .join(" ");
  return text
    .split("\n")
    .map(tidy)
    .filter((route) => SOURCE.test(route) && !AUTOMATIC.test(route));
}

/**
 * The route as the host needs it without the address: its default route, and those to its own
 * networks. Null for all others: whoever added them would find a stranger's route in the way.
 */
function asHostRoute(route: string, addresses: readonly KernelAddress[]): string | null {
  if (route.includes(" table ")) return null;
  if (route.startsWith("default ")) return route.replace(SOURCE, "");
  const [, network = "", length, nic] = /^([\d.]+)\/(\d+) dev (\S+)/.exec(route) ?? [];
  if (nic === undefined) return null;
  const subnet = new BlockList();
  subnet.addSubnet(network, Number(length));
  const own = addresses.find((each) => each.nic === nic && subnet.check(each.ip));
  return own === undefined ? null : route.replace(SOURCE, ` src ${own.ip}`);
}

function sourceOf(route: string): string {
  return SOURCE.exec(route)?.[1] ?? "";
}

function hasGateway(route: string): boolean {
  return route.includes(" via ");
}

/** Resolves to the output. A route that exists already is no failure. */
async function runBatch(input: string, { isQuery = false } = {}): Promise<string> {
  const words = ["-4", "-oneline", "-force", "-batch", "-"];
  const result = await runCommand("ip", words, { input, timeoutMs: IP_MAX_MS, isQuery });
  if (result.kind === "notSpawned") throw new Error(result.reason);
  if (result.kind === "timedOut") throw new Error(`ip: no answer within ${IP_MAX_MS} ms`);
  const problem = result.stderr
    .split("\n")
    .find((line) => !/File exists|^Command failed|^$/.test(line));
  if (result.status !== 0 && problem !== undefined) throw new Error(`ip: ${problem}`);
  return result.stdout;
}

function readSaved(path: string | null): readonly string[] {
  try {
    const { routes } = asObject(parseJson(path === null ? "" : readFileSync(path, "utf8")));
    return asList(routes).filter((route) => typeof route === "string");
  } catch {
    return []; // No earlier agent has noted any.
  }
}
