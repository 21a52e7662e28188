import {
  identifyServer,
  messageOf,
  type Obstacle,
  OCF_STATUS,
  secretValues,
  withoutSecrets,
} from "../../../base/index.ts";
import { runCommand, waitMs } from "../../../linux/child-process.ts";
import type { AddressTable } from "../../../linux/kernel-addresses.ts";
import type {
  ResourceAgent,
  ResourceAgentContext,
  ResourceAgentResult,
} from "../../../resource-agents/contract.ts";
import {
  knownResourceAgents,
  listBuiltInResourceAgents,
  type ResourceAgentFolders,
  type ResourceAgentSummary,
  resourceAgentName,
} from "../../../resource-agents/index.ts";

export { metadataName } from "../../../resource-agents/index.ts";

/** Longest time that an agent's own check may take, in milliseconds. */
export const VALIDATE_TIMEOUT_MS = 10_000;
/** A server tests its whole configuration, and gets the time that a deployment gives it. */
const SERVER_TIMEOUT_MS = 60_000;

const RESOURCE_AGENTS_LISTED_MAX = 1000;

export interface ValidateCall {
  readonly resource: string;
  readonly parameters: Readonly<Record<string, string>>;
  /** Facts of the clone that it is to run in, `CRM_meta_…`; absent: it runs once. */
  readonly meta?: Readonly<Record<string, string>>;
  /** Level of the monitors that should be able to work; absent: 0. */
  readonly checkLevel?: number;
  /** True: network resources that the parameters claim, such as an address, must be free now. */
  readonly mustBeFree?: boolean;
}

/** The resource agents of this node. No promise rejects. */
export interface ResourceAgentCatalogue {
  /** Built-in agents first, then those of this host of every standard, in name order. */
  list(): Promise<readonly ResourceAgentSummary[]>;
  /** The agent of a full name such as `ocf:heartbeat:IPaddr2`; a text says why there is none. */
  find(name: string): Promise<ResourceAgent | string>;
  /** Runs the agent's own check of the parameters on this node. */
  validate(agent: ResourceAgent, call: ValidateCall): Promise<ResourceAgentResult>;
  /** Reasons why a start on this node would fail now, although the parameters are valid. */
  findObstacles(agent: ResourceAgent, call: ValidateCall): Promise<readonly string[]>;
}

/** The parts of the agent that the catalogue needs: kernel addresses, a folder for state files. */
export interface CatalogueParts {
  readonly addresses: AddressTable;
  readonly runFolder: string;
  readonly network?: ResourceAgentContext["network"];
  readonly folders?: ResourceAgentFolders;
}

/** Opens the catalogue of the agents that this release and this host have. */
export function openResourceAgentCatalogue(parts: CatalogueParts): ResourceAgentCatalogue {
  const known = knownResourceAgents(parts.folders);
  return {
    list: async () => {
      const builtIn = listBuiltInResourceAgents().map((agent) => ({
        name: resourceAgentName(agent),
        shortDescription: agent.metadata.shortDescription,
      }));
      const own = new Set(builtIn.map(({ name }) => name));
      const others = (await known.names()).filter((name) => !own.has(name));
      const shown = others.slice(0, RESOURCE_AGENTS_LISTED_MAX);
      return [...builtIn, ...shown.map((name) => ({ name, shortDescription: "" }))];
    },
    find: (name) => known.find(name),
    validate: async (agent, call) => {
      const result = await validate(agent, call, parts);
      return { ...result, reason: withoutSecretsOf(agent, call, result.reason) };
    },
    findObstacles: async (agent, call) => {
      const findings = await checkReadiness(agent, call, parts);
      return findings
        .filter(({ severity }) => severity === "blocks")
        .map(({ problem }) => withoutSecretsOf(agent, call, problem));
    },
  };
}

function withoutSecretsOf(agent: ResourceAgent, call: ValidateCall, text: string): string {
  return withoutSecrets(text, secretValues(call.parameters, agent.metadata.parameters));
}

/** The reason why an agent's own check refuses a resource; null: it accepts it, or has no check. */
export function refusalOf({ status, reason }: ResourceAgentResult): string | null {
  if (status === OCF_STATUS.ok || status === OCF_STATUS.unimplemented) return null;
  return reason === "" ? `the agent's check ended with status ${status}` : reason;
}

async function validate(
  agent: ResourceAgent,
  call: ValidateCall,
  parts: CatalogueParts,
): Promise<ResourceAgentResult> {
  try {
    const server = identifyServer({ agent: agent.metadata, parameters: call.parameters });
    const timeoutMs = server === null ? VALIDATE_TIMEOUT_MS : SERVER_TIMEOUT_MS;
    return await agent.validate(contextOf(call, parts, timeoutMs));
  } catch (error) {
    // One agent's mistake is a refusal of its resource, not the end of the daemon.
    const reason = messageOf(error);
    return { status: OCF_STATUS.error, reason: `check of the parameters failed: ${reason}` };
  }
}

async function checkReadiness(
  agent: ResourceAgent,
  call: ValidateCall,
  parts: CatalogueParts,
): Promise<readonly Obstacle[]> {
  try {
    return (await agent.checkReadiness?.(contextOf(call, parts))) ?? [];
  } catch {
    return []; // The node's next inspection reports what is wrong.
  }
}

function contextOf(
  call: ValidateCall,
  { addresses, runFolder, network }: CatalogueParts,
  timeoutMs = VALIDATE_TIMEOUT_MS,
): ResourceAgentContext {
  const signal = AbortSignal.timeout(timeoutMs);
  return {
    ...call,
    ...(network && { network }),
    checkLevel: call.checkLevel ?? 0,
    addresses,
    runFolder,
    signal,
    isProbe: false,
    timeoutMs,
    isSupervised: true,
    run: (command, args, options = {}) => runCommand(command, args, { ...options, signal }),
    wait: (ms) => waitMs(ms, signal),
    log: () => {},
  };
}
