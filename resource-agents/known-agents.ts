/** All agents that this release and this host have, of every standard, by name. */

import { editDistance, SERVER_UNITS, serverNamed } from "../base/index.ts";
import type { ResourceAgent, ResourceAgentMetadata, ResourceAgentStandard } from "./contract.ts";
import {
  describeExternalResourceAgent,
  listExternalResourceAgents,
  loadExternalResourceAgent,
  type ResourceAgentFolders,
  type RunResourceAgentCommand,
} from "./external/index.ts";
import { withServerChecks } from "./server-in-unit.ts";

/** Agents are asked for their metadata a few at a time: each is a process. */
const ASKED_AT_ONCE = 4;
/**
 * Packages install every built-in agent as an executable of this provider. Here such a name means
 * the built-in agent itself, because the executable would add an address without a lease.
 */
const EXECUTABLES = "ocf:lb";
const STANDARDS: readonly ResourceAgentStandard[] = ["lsb", "ocf", "service", "systemd"];

/** A filter for agents. An empty one matches everything but fence agents. */
export interface ResourceAgentFilter {
  readonly standard?: ResourceAgentStandard;
  readonly provider?: string;
  /** Part of the full name, whatever its case. */
  readonly text?: string;
}

/** An agent's name and its one-line description. */
export interface ResourceAgentSummary {
  readonly name: string;
  readonly shortDescription: string;
}

/** The agents of this host. No promise rejects. */
export interface KnownResourceAgents {
  /** Standards that have at least one agent, in name order. */
  standards(): Promise<readonly ResourceAgentStandard[]>;
  /** Providers of OCF agents, sorted. */
  providers(): Promise<readonly string[]>;
  /** Full names, sorted. No agent is run for its metadata. */
  names(filter?: ResourceAgentFilter): Promise<readonly string[]>;
  /** The same names with their descriptions, sorted; those that have no metadata are left out. */
  describeAll(names: readonly string[]): Promise<readonly ResourceAgentSummary[]>;
  /** The metadata of an agent by its full name, or a one-line reason why there is none. */
  describe(name: string): Promise<ResourceAgentMetadata | string>;
  /** The agent of a full name such as `ocf:heartbeat:IPaddr2`; a text says why there is none. */
  find(name: string): Promise<ResourceAgent | string>;
}

export interface KnownResourceAgentParts {
  /** Built-in agents hide the host's agents of the same name. */
  readonly builtIn: readonly ResourceAgent[];
  readonly run: RunResourceAgentCommand;
  readonly folders: ResourceAgentFolders;
}

/** True for the name of a standard. */
export function isResourceAgentStandard(text: string): text is ResourceAgentStandard {
  return text === "stonith" || STANDARDS.some((standard) => standard === text);
}

/** The full name of an agent by its metadata. */
export function metadataName({ standard, provider, type }: ResourceAgentMetadata): string {
  return [standard, provider, type].filter((part) => part !== "").join(":");
}

export function openKnownResourceAgents(parts: KnownResourceAgentParts): KnownResourceAgents {
  const { builtIn, run, folders } = parts;
  const ownOf = (name: string): ResourceAgent | undefined =>
    builtIn.find(({ metadata }) => metadataName(metadata) === name) ??
    builtIn.find(({ metadata }) => `${EXECUTABLES}:${metadata.type}` === name);
  const names = (filter: ResourceAgentFilter = {}) => listNames(parts, filter);
  const describe = async (name: string): Promise<ResourceAgentMetadata | string> =>
    ownOf(name)?.metadata ?? (await describeExternalResourceAgent(name, run, folders));
  return {
    names,
    describe,
    standards: async () => {
      const found = await Promise.all(STANDARDS.map((standard) => names({ standard })));
      return STANDARDS.filter((_standard, index) => (found[index] ?? []).length > 0);
    },
    providers: async () => {
      const found = await names({ standard: "ocf" });
      return [...new Set(found.map((name) => name.split(":")[1] ?? ""))].toSorted();
    },
    describeAll: (wanted) => describeAll(wanted, describe),
    find: async (name) => {
      const own = ownOf(name);
      if (own !== undefined) return own;
      const loaded = await loadExternalResourceAgent(name, run, folders);
      return loaded.kind === "loaded" ? withServerChecks(loaded.agent, builtIn) : loaded.reason;
    },
  };
}

async function listNames(
  { builtIn, run, folders }: KnownResourceAgentParts,
  { standard, provider, text = "" }: ResourceAgentFilter,
): Promise<readonly string[]> {
  const standards = standard === undefined ? STANDARDS : [standard];
  const external = await Promise.all(
    standards.map((each) => listExternalResourceAgents(each, run, folders)),
  );
  const own = builtIn
    .filter(({ metadata }) => standards.includes(metadata.standard))
    .map(({ metadata }) => metadataName(metadata));
  return [...new Set([...own, ...external.flat()])]
    .filter((name) => provider === undefined || name.split(":")[1] === provider)
    .filter((name) => name.toLowerCase().includes(text.toLowerCase()))
    .toSorted();
}

async function describeAll(
  names: readonly string[],
  describe: KnownResourceAgents["describe"],
): Promise<readonly ResourceAgentSummary[]> {
  const found: ResourceAgentSummary[] = [];
  const waiting = [...names];
  const work = async (): Promise<void> => {
    for (let name = waiting.shift(); name !== undefined; name = waiting.shift()) {
      const metadata = await describe(name);
      if (typeof metadata === "string") continue;
      found.push({ name, shortDescription: metadata.shortDescription });
    }
  };
  await Promise.all(Array.from({ length: ASKED_AT_ONCE }, work));
  return found.toSorted((a, b) => (a.name < b.name ? -1 : 1));
}

/**
 * The name that was probably meant: the one fewest letters away, at most a third of the letters.
 * Null when none is near. Case does not count.
 */
export function nearestName(wanted: string, names: readonly string[]): string | null {
  // At least one letter must match, or all one-letter names would be near each other.
  const limit = Math.min(Math.ceil(wanted.length / 3), wanted.length - 1);
  const ranked = names
    .map((name) => ({ name, letters: editDistance(wanted.toLowerCase(), name.toLowerCase()) }))
    .filter(({ letters }) => letters <= limit)
    .sort((a, b) => a.letters - b.letters);
  return ranked[0]?.name ?? null;
}

/**
 * The same for full names of agents, by the type alone: standards and providers are so similar that
 * they would hide the difference. If several have the same type, the requested standard wins. The
 * name of a program leads to its OCF agent, unless another standard was asked for.
 */
export function nearestResourceAgent(wanted: string, names: readonly string[]): string | null {
  const program = wanted.replace(/^ocf:(?:.*:)?/, "");
  const ofProgram = SERVER_UNITS.includes(program) ? serverNamed(program).agent : "";
  if (names.includes(ofProgram)) return ofProgram;
  const near = nearestName(typeOf(wanted), names.map(typeOf));
  const found = names.filter((name) => typeOf(name) === near);
  const standard = `${wanted.split(":")[0]}:`;
  return found.find((name) => name.startsWith(standard)) ?? found[0] ?? null;
}

function typeOf(name: string): string {
  return name.split(":").at(-1) ?? name;
}
