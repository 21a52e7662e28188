/** Checks of a host that all servers share: their logs, their places and their programs. */

import {
  closeSync,
  existsSync,
  openSync,
  readdirSync,
  readFileSync,
  readlinkSync,
  readSync,
} from "node:fs";
import { type Obstacle, OCF_STATUS, SERVERS } from "../../base/index.ts";
import {
  checkListenAddress,
  checkPorts,
  explainAbsentAddress,
  isDebian,
  statOf,
  type WantedPort,
} from "../../linux/host-checks/index.ts";
import { blocks, warns } from "../../linux/obstacles.ts";
import { failed, type ResourceAgentContext, type ResourceAgentResult } from "../contract.ts";
import { allOf, type ServerProcess, type ServerProcesses } from "./processes/find-processes.ts";

/** Flags of an open file in /proc, in octal: logs are opened for writing and for appending. */
const WRITES = 0o1;
const APPENDS = 0o2000;
const DELETED = / \(deleted\)$/;
/**
 * The suffix that logrotate adds to a name: `.1` or `-20261224`, at the end or before the
 * extension.
 */
const ROTATED = /(?:\.\d+|-\d{8,})(?=(?:\.[a-z]+)?$)/;

/**
 * Finds the logs that were rotated without a signal to the server, which still writes to the old
 * files: the new ones stay empty, and a deleted one fills the disk unseen. `server` is null when it
 * is stopped.
 */
export function checkLogs(
  { resource }: Pick<ResourceAgentContext, "resource">,
  server: ServerProcess | null,
): Obstacle[] {
  const rotated = server === null ? [] : findRotated(listLogs(`/proc/${server.pid}`));
  return rotated.slice(0, 1).map((path) => {
    const more = rotated.length > 1 ? ` (and ${rotated.length - 1} more)` : "";
    const found = "renamed or deleted, and the server still writes to the old file";
    const problem = `log "${path}"${more}: ${found}`;
    return warns(problem, `lbctl resource reload ${resource}`);
  });
}

/** The names that logs had before they were rotated, by the names of the files that are open. */
export function findRotated(
  open: readonly string[],
  exists: (path: string) => boolean = existsSync,
): readonly string[] {
  const former = open.flatMap((path) => {
    const name = path.replace(DELETED, "").replace(ROTATED, "");
    // If the server has both names open, the suffix is part of that log's real name.
    return name !== path && !open.includes(name) && (DELETED.test(path) || exists(name))
      ? [name]
      : [];
  });
  return [...new Set(former)].sort();
}

function listLogs(process: string): readonly string[] {
  try {
    return readdirSync(`${process}/fd`).flatMap((fd) => {
      const path = readlinkSync(`${process}/fd/${fd}`);
      if (!path.startsWith("/") || path.startsWith("/dev/")) return [];
      const info = readFileSync(`${process}/fdinfo/${fd}`, "utf8");
      const flags = Number.parseInt(/^flags:\s*(\d+)/m.exec(info)?.[1] ?? "", 8);
      return (flags & WRITES) !== 0 && (flags & APPENDS) !== 0 ? [path] : [];
    });
  } catch {
    return []; // The process has ended or closed a file meanwhile; the next check tries again.
  }
}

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

/** A path with the name of its parameter. */
export type NamedPath = readonly [name: string, path: string];

/** The files without which a server cannot run. */
export interface NeededFiles {
  readonly binary: NamedPath;
  readonly configs: readonly NamedPath[];
  /** True: a folder of configuration files will do. False by default. */
  readonly mayBeFolders?: boolean;
}

/** Explains in one line which file of a server is missing on this host; null when none is. */
export function explainAbsence({
  binary,
  configs,
  mayBeFolders = false,
}: NeededFiles): string | null {
  for (const named of [binary, ...configs]) {
    const [name, path] = named;
    const stat = statOf(path);
    if (stat === null) return `${name} "${path}": not found`;
    const mayBeFolder = mayBeFolders && named !== binary;
    if (!stat.isFile() && !mayBeFolder) return `${name} "${path}": expected a file`;
  }
  const [name, path] = binary;
  return isScript(path) ? `${name} "${path}": is a script, expected the server binary` : null;
}

/** The same as an obstacle. For a program of the distribution, it has the command to install it. */
export function checkPresent(needed: NeededFiles): Obstacle | null {
  const absence = explainAbsence(needed);
  if (absence === null) return null;
  const [, path] = needed.binary;
  const server = SERVERS.find(({ programs }) => programs.includes(path));
  if (server === undefined || statOf(path) !== null) return blocks(absence);
  const names = Object.keys(server.units);
  const name = isDebian() ? names.at(-1) : names[0];
  // Debian starts and enables what it installs.
  const install = isDebian()
    ? `apt-get install -y ${name} && systemctl disable --now ${name}`
    : `dnf install -y ${name}`;
  return blocks(absence, install);
}

/** The same as the result of an action; null when everything is installed. */
export function checkInstalled(needed: NeededFiles): ResourceAgentResult | null {
  const absence = explainAbsence(needed);
  return absence === null ? null : failed(OCF_STATUS.notInstalled, absence);
}

/** Processes are identified by their executable, which for a script would be its shell. */
function isScript(path: string): boolean {
  const buffer = Buffer.alloc(2);
  const file = openSync(path, "r");
  try {
    return readSync(file, buffer, 0, 2, 0) === 2 && buffer.toString("latin1") === "#!";
  } finally {
    closeSync(file);
  }
}
