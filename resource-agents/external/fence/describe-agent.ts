/** The descriptions that fence agents give of themselves. */
import { stat } from "node:fs/promises";
import { join } from "node:path";
import type { ResourceAgentMetadata, ResourceAgentParameter } from "../../contract.ts";
import type { RunResourceAgentCommand } from "../load-result.ts";
import { CLUSTER_PARAMETERS } from "./cluster-parameters.ts";

export const FENCE_FOLDER_DEFAULT = "/usr/sbin";

const METADATA_TIMEOUT_MS = 30_000;

/** Number of agents that are cached: fencing must not wait for metadata. */
const KNOWN_MAX = 64;

/** Parameters that the cluster gives: they need not be configured. */
const GIVEN_BY_CLUSTER: readonly string[] = ["port", "plug", "nodename"];

/** A monitor of a device goes over the network, so it runs rarely. */
const MONITOR_INTERVAL_MS = 60_000;
const MONITOR_TIMEOUT_MS = 60_000;

export interface FenceAgent {
  readonly path: string;
  readonly metadata: ResourceAgentMetadata;
  /** The actions that it can be told to take. */
  readonly able: ReadonlySet<string>;
  /** The parameter that names the node to the agent; null: its device controls only one node. */
  readonly nameParameter: string | null;
}

interface Known {
  readonly changedAtMs: number;
  readonly agent: FenceAgent;
}

const known = new Map<string, Known>();

/**
 * The fence agent of this name, or a one-line reason why there is none. Cached until it changes.
 */
export async function findFenceAgent(
  name: string,
  run: RunResourceAgentCommand,
  folder = FENCE_FOLDER_DEFAULT,
): Promise<FenceAgent | string> {
  if (!/^fence_[A-Za-z0-9_-]+$/.test(name)) return "not a fence agent";
  const path = join(folder, name);
  const changedAtMs = await stat(path).then(
    ({ mtimeMs }) => mtimeMs,
    () => null,
  );
  const before = known.get(path);
  if (before !== undefined && before.changedAtMs === changedAtMs) return before.agent;
  const agent = await askFenceAgent(path, name, run);
  if (typeof agent !== "string" && changedAtMs !== null) {
    if (known.size >= KNOWN_MAX) known.clear();
    known.set(path, { changedAtMs, agent });
  }
  return agent;
}

async function askFenceAgent(
  path: string,
  name: string,
  run: RunResourceAgentCommand,
): Promise<FenceAgent | string> {
  const result = await run(path, ["-o", "metadata"], { timeoutMs: METADATA_TIMEOUT_MS });
  if (result.kind === "notSpawned") return "not found or not executable";
  if (result.kind === "timedOut") return "no metadata within its timeout";
  // Imported here, so that a program sets up the XML parser only when it needs it.
  const { parseActionNames, parseMetadata } = await import("../parse-metadata.ts");
  const parsed = parseMetadata(result.stdout, "", "stonith");
  if (parsed === null) return "prints no metadata";
  const names = parsed.parameters.map((parameter) => parameter.name);
  const metadata = {
    ...parsed,
    // An agent that is called by a link may give another name.
    type: name,
    parameters: [...parsed.parameters.flatMap(withoutGiven), ...CLUSTER_PARAMETERS],
    actions: [{ name: "monitor", timeoutMs: MONITOR_TIMEOUT_MS, intervalMs: MONITOR_INTERVAL_MS }],
  } as const;
  const nameParameter = ["port", "plug"].find((each) => names.includes(each)) ?? null;
  return { path, metadata, able: parseActionNames(result.stdout), nameParameter };
}

/**
 * Leaves out the action, which the cluster decides. Parameters that the cluster gives, and former
 * names, need not be configured.
 */
function withoutGiven(parameter: ResourceAgentParameter): readonly ResourceAgentParameter[] {
  if (parameter.name === "action") return [];
  const isGiven = GIVEN_BY_CLUSTER.includes(parameter.name) || parameter.isDeprecated === true;
  return [isGiven ? { ...parameter, isRequired: false } : parameter];
}
