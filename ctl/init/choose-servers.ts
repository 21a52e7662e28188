/** Decides which servers one run of `init` is about. */
import { readListening, socketsOf, unitOfProcess } from "../../linux/host-checks/index.ts";
import type { Call } from "../commands/call.ts";
import { refused } from "../ctl-error.ts";
import { listWords } from "../list-words.ts";
import { type ListeningUnit, listListeningUnits, namesPort } from "./find-units.ts";
import { findProgram } from "./look-at-servers.ts";
import { WEB_PORTS } from "./plan-steps.ts";
import { isUnit, SERVER_NAMES } from "./recipe.ts";
import { listRunning } from "./running-server.ts";

/** The servers of a host. `running` and `installed` are built-in ones. */
export interface HostServers {
  readonly running: readonly string[];
  readonly installed: readonly string[];
  readonly units: readonly ListeningUnit[];
}

/**
 * The servers of a new pair, the main one first. A built-in server that can be paired is chosen as
 * ever, and a unit in front of it is added only if a person agrees.
 */
export async function chooseServers(
  call: Call,
  canStart: (name: string) => Promise<boolean>,
): Promise<readonly string[]> {
  const host: HostServers = {
    running: SERVER_NAMES.filter((name) => listRunning(name).length > 0),
    installed: SERVER_NAMES.filter((name) => findProgram(name) !== undefined),
    units: listListeningUnits(),
  };
  const { names, offered } = await decideServers(host, canStart);
  const chosen = [...names];
  const mayAsk = !["yes", "plan", "printCommands"].some((option) => call.has(option));
  for (const { name, ports } of mayAsk ? offered : []) {
    const question = `${name} listens on ${ports.join(", ")}. Run it on both hosts too? [y/N] `;
    if (await call.terminal.ask?.(question)) chosen.push(name);
  }
  return withBackends(chosen);
}

/** Throws if nothing on the host is clearly the server. */
export async function decideServers(
  { running, installed, units }: HostServers,
  canStart: (name: string) => Promise<boolean>,
): Promise<{ readonly names: readonly string[]; readonly offered: readonly ListeningUnit[] }> {
  const fronts = units.filter(({ ports }) => ports.some((port) => WEB_PORTS.includes(port)));
  const builtIn = running.length > 0 ? running : installed;
  const [only] = builtIn.length === 1 ? builtIn : [];
  const isContested = running.length === 0 && fronts.length > 0;
  if (only !== undefined && (!isContested || (await canStart(only)))) {
    return { names: [only], offered: fronts };
  }
  if (isContested) return { names: fronts.map(({ name }) => name), offered: [] };
  if (builtIn.length > 0) {
    const state = running.length > 0 ? "running" : "installed";
    const choices = [...builtIn, ...fronts.map(({ name }) => name)].join("|");
    throw refused(`${listWords(builtIn)} are ${state}; choose one with --server ${choices}`);
  }
  const listening = units.map(({ name, ports }) => `${name} on ${ports.join(", ")}`);
  throw refused(
    "no httpd, nginx or HAProxy is installed, and no unit has port 80 or 443; name the server " +
      `with --server UNIT${listening.length > 0 ? ` (found: ${listening.join("; ")})` : ""}, ` +
      "or give --server none for an address alone",
  );
}

/** Adds the built-in servers that run here at a port which the files of these units name. */
export async function withBackends(names: readonly string[]): Promise<readonly string[]> {
  const all = new Set(names);
  for (const unit of names.filter(isUnit)) {
    for (const name of SERVER_NAMES)
      if (await namesPort(unit, listPorts(name, unit))) all.add(name);
  }
  return [...all];
}

/** The ports of a built-in server, unless it is the very program of that unit. */
function listPorts(name: string, unit: string): readonly number[] {
  const others = listRunning(name).filter(({ pid }) => unitOfProcess(pid) !== `${unit}.service`);
  const open = new Set(others.flatMap(({ pid }) => [...socketsOf(pid)]));
  return readListening().flatMap(({ inode, port }) => (open.has(inode) ? port : []));
}
