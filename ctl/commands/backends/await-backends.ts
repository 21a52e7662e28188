/** Reads both hosts until the effect of an order is seen. */
import { setTimeout as sleep } from "node:timers/promises";
import type { NodeQuery } from "../../../agent/core/model/index.ts";
import { type BackendMode, findBuiltInServer, visibleLine } from "../../../base/index.ts";
import { failed } from "../../ctl-error.ts";
import { showProgress } from "../../terminal/progress.ts";
import type { Call } from "../call.ts";
import { type Chosen, isMet } from "./choose-backends.ts";
import { copiesOn, type HostBackends, readHosts, STATES } from "./read-backends.ts";

const POLL_MS = { first: 200, usual: 1000, longest: 30_000 } as const;
/** A host with many connections gets a pause of this many times its answer. */
const PAUSE_TIMES = 15;
/** Long enough for a reload that is under way, or for a takeover. */
export const CONFIRM_MAX_MS = 20_000;

/** The answers of both hosts. */
export type Hosts = readonly HostBackends[];

/** Both hosts' lists. A server is missing from one while it is being started or reloaded. */
export async function readBoth(
  call: Call,
  query: Omit<NodeQuery<"backends">, "kind">,
): Promise<Hosts> {
  const endsAtMs = performance.now() + CONFIRM_MAX_MS;
  return call.withAgent(async (agent) => {
    for (; ; await sleep(POLL_MS.first)) {
      const status = await agent.getStatus();
      const hosts = await readHosts(agent, status, query);
      const own = hosts.find(({ node }) => node === status.localNode);
      if (own?.answer === "failed") throw failed(visibleLine(`${own.node}: ${own.problem}`));
      const hasServer = status.resources.some(
        ({ agent: name }) => name.startsWith("ocf:") && findBuiltInServer(name) !== null,
      );
      const isWhole =
        !hasServer ||
        hosts.every(({ answer, servers }) => answer !== "listed" || servers.length > 0);
      if (isWhole || status.pending.length === 0 || performance.now() >= endsAtMs) return hosts;
    }
  });
}

/** The chosen backends on both hosts, with their connections and routes. */
export function readChosen(call: Call, chosen: readonly Chosen[]): Promise<Hosts> {
  return readBoth(call, { depth: "read", names: chosen.map(({ name }) => name) });
}

/**
 * Looks until there is no problem, the result is final, or the time is over, and gives the last
 * result. `tell` gets the first problem: a script has no progress line.
 */
export async function poll<
  Result extends { readonly problem: string | null; readonly isFinal?: boolean },
>(endsAtMs: number, look: () => Promise<Result>, tell?: (line: string) => void): Promise<Result> {
  for (let round = 0; ; round++) {
    const beganAtMs = performance.now();
    const result = await look();
    const nowMs = performance.now();
    if (result.problem === null || result.isFinal || nowMs >= endsAtMs) return result;
    if (round === 0) tell?.(visibleLine(`Waiting: ${result.problem}`));
    showProgress("Waiting", result.problem);
    const usualMs = Math.min(POLL_MS.usual, POLL_MS.first * 1.5 ** round);
    const sparingMs = round < 2 ? 0 : Math.min(POLL_MS.longest, PAUSE_TIMES * (nowMs - beganAtMs));
    await sleep(Math.min(endsAtMs - nowMs, Math.max(usualMs, sparingMs)));
  }
}

/** Each chosen backend on each host that is online, with the copies that its server has of it. */
function listCopies(hosts: Hosts, chosen: readonly Chosen[]) {
  return hosts
    .filter(({ answer }) => answer !== "offline")
    .flatMap((host) => {
      const copiesOf = copiesOn(host);
      return chosen.map((one) => {
        const server = host.servers.find(({ resource }) => resource === one.server.resource);
        return { host, one, server, copies: copiesOf(one.server.resource, one.name) };
      });
    });
}

/** A server that is stopped, or listens only at the other host's address, follows later. */
export function explainUnmet(hosts: Hosts, chosen: readonly Chosen[], mode: BackendMode) {
  for (const { host, one, server, copies } of listCopies(hosts, chosen)) {
    const isOfFiles = one.control === "files";
    const isWrong = copies.some((copy) => {
      if (!server?.isRunning) return false;
      if (isOfFiles) return copy.mode === null ? copy.place !== undefined : !isMet(copy.mode, mode);
      if (copy.control === "files") return false;
      return copy.mode === null
        ? mode !== "ready" && (host.isActive || server.problem !== "")
        : copy.mode !== mode && !(copy.tracks !== undefined && isMet(copy.mode, mode));
    });
    if (server !== undefined && (isOfFiles || server.orders[one.name] === mode) && !isWrong)
      continue;
    const why = server?.problem || host.problem;
    return `${one.name} is not ${STATES[mode]} on ${host.node} yet${why && `: ${why}`}`;
  }
  return null;
}

/** The first backend that still has a connection; null: none has. */
export function explainOpen(hosts: Hosts, chosen: readonly Chosen[]): string | null {
  for (const { host, one, copies } of listCopies(hosts, chosen)) {
    const open = copies.reduce((sum, copy) => sum + (copy.open ?? 0), 0);
    const holders = copies.flatMap(({ heldBy = [] }) => heldBy);
    const held = holders.length === 0 ? "" : `, held by process ${holders.join(", ")}`;
    if (open > 0) return `${one.name} still has ${open} open from ${host.node}${held}`;
  }
  return null;
}

/** The first backend that has had a request within this time; null: none has. */
export function explainUsed(hosts: Hosts, chosen: readonly Chosen[], seconds: number) {
  for (const { host, one, copies } of listCopies(hosts, chosen)) {
    for (const { idleSeconds } of copies) {
      if (idleSeconds === undefined && host.isActive && seconds > 0) {
        return `${host.node} does not tell when ${one.name} had its last request`;
      }
      if (idleSeconds === undefined || idleSeconds >= seconds) continue;
      return `${one.name} had a request from ${host.node} ${idleSeconds} s ago`;
    }
  }
  return null;
}

/** The first backend that the active host's server still avoids for its failed checks. */
export function explainDown(hosts: Hosts, chosen: readonly Chosen[]): string | null {
  const down = listCopies(hosts, chosen).find(
    ({ host, copies }) =>
      host.isActive && copies.some((one) => one.health === "down" && one.isChecked !== undefined),
  );
  return down ? `${down.one.name} fails the server's health check on ${down.host.node}` : null;
}

/** One sentence for each line, or other backend, that still leads requests to a chosen one. */
export function listRoutes(hosts: Hosts, chosen: readonly Chosen[]): readonly string[] {
  const names = new Set(chosen.map(({ name }) => name));
  const sentences = listCopies(hosts, chosen).flatMap(({ one, copies }) =>
    copies
      .flatMap(({ routes = [] }) => routes)
      .filter(
        ({ isToSamePort, backend = "" }) => (isToSamePort || one.isByHost) && !names.has(backend),
      )
      .map(
        ({ text }) => `${one.isByHost ? one.host : one.address} is still reachable through ${text}`,
      ),
  );
  return [...new Set(sentences)];
}
