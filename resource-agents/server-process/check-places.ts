import type { Obstacle, ResourceAgentContext } from "../contract.ts";
import {
  checkListenAddress,
  checkPorts,
  explainAbsentAddress,
  type WantedPort,
} from "../host-checks/index.ts";
import { allOf, type ServerProcesses } from "./processes/find-processes.ts";

/** A place where a server wants to listen for TCP. `host` null: on all addresses of IPv4. */
export interface WantedPlace {
  readonly host: string | null;
  readonly port: number;
  /** True: the server listens there also while the address is on no interface. False by default. */
  readonly isFree?: boolean;
}

/**
 * Puts the reasons why a server cannot listen now in front of its own `complaint`, in one line.
 * Ports that the server's own `processes` hold are not in the way.
 */
export function explainPlaces(
  places: readonly WantedPlace[],
  processes: ServerProcesses,
  complaint: string,
): string {
  const own = new Set(allOf(processes).map(({ pid }) => pid));
  const absent = boundPlaces(places).flatMap(
    ({ host, port }) => explainAbsentAddress(host, port) ?? [],
  );
  const taken = checkPorts(places.map(toWantedPort), (pid) => own.has(pid));
  return [...absent, ...taken.map(({ problem }) => problem), complaint].join("; ");
}

/**
 * Finds addresses that are not on this host and, unless the server runs, ports that other processes
 * hold. `isPassing` is true for processes that hold a port only for a moment.
 */
export function checkPlaces(
  context: ResourceAgentContext,
  places: readonly WantedPlace[],
  {
    parent,
    others,
    isPassing = () => false,
  }: ServerProcesses & { readonly isPassing?: (pid: number) => boolean },
): Obstacle[] {
  // Leftovers of a dead server are ended before a start, so they are not in the way.
  const own = new Set(others.map(({ pid }) => pid));
  const wanted = places.map(toWantedPort);
  const ports = parent === null ? checkPorts(wanted, (pid) => own.has(pid) || isPassing(pid)) : [];
  const comingAddresses = context.comingAddresses ?? null;
  const addresses = boundPlaces(places).flatMap(
    ({ host, port }) => checkListenAddress({ ip: host, port, comingAddresses }) ?? [],
  );
  return [...ports, ...addresses];
}

function toWantedPort({ host, port }: WantedPlace): WantedPort {
  return { ip: host ?? "0.0.0.0", port };
}

/** The places that need a specific address to be on this host. */
function boundPlaces(places: readonly WantedPlace[]): { host: string; port: number }[] {
  return places.flatMap(({ host, port, isFree = false }) =>
    host === null || isFree ? [] : [{ host, port }],
  );
}
