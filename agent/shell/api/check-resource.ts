/**
 * Checks of a new or changed resource before the cluster sees it: whether this node has its agent,
 * whether the parameters are the agent's, and what the agent itself says of them here.
 */

import {
  HIDDEN,
  isLinkLocal,
  isSameAddress,
  secretValues,
  shownValue,
} from "../../../base/index.ts";
import {
  parseInteger,
  parseOcfBoolean,
  type ResourceAgent,
  type ResourceAgentParameter,
} from "../../../resource-agents/contract.ts";
import { nearestName, nearestResourceAgent } from "../../../resource-agents/index.ts";
import {
  type Change,
  type Cib,
  listPrimitives,
  type NameValues,
  type OperationDefinition,
  type Primitive,
  type Problem,
  type ResourceAgentName,
  renderResourceAgentName,
} from "../../core/model/index.ts";
import {
  metadataName,
  type ResourceAgentCatalogue,
  refusalOf,
  type ValidateCall,
} from "./agent-catalogue.ts";

/** Operations that a new resource gets from its agent's metadata when none were given. */
const DEFAULT_OPERATIONS: readonly string[] = [
  "start",
  "stop",
  "monitor",
  "promote",
  "demote",
  "notify",
  "migrate_to",
  "migrate_from",
  "reload",
  "reload-agent",
];
/** The monitor for an agent that this node does not have: the one that pcs gives it. */
const MONITOR_OF_UNKNOWN: OperationDefinition = {
  id: "",
  name: "monitor",
  intervalMs: 60_000,
  timeoutMs: null,
  options: {},
};
const CATALOGUE_SHOWN_MAX = 6;
const PARAMETERS_SHOWN_MAX = 8;

/** The changes, completed from metadata, or what is wrong with them. */
export type CheckedChanges =
  | {
      readonly kind: "changes";
      readonly changes: readonly Change[];
      /** Problems that were overridden by force, or that would fail a start on this node now. */
      readonly tolerated: readonly Problem[];
      /** Secret values in the changes, to be hidden in texts such as the command that made them. */
      readonly secrets: readonly string[];
    }
  | { readonly kind: "refused"; readonly problems: readonly Problem[] };

/** Parts and options of a check. `readCib` gives the configuration that an update is made to. */
export interface ResourceCheck {
  readonly agents: ResourceAgentCatalogue;
  readonly readCib: () => Promise<Cib | null>;
  /** The addresses that the nodes themselves have in the cluster's file. */
  readonly readNodeAddresses: () => Promise<readonly string[]>;
  /** True when a node has this resource active with these parameters, whoever started it there. */
  readonly isActive: (resource: Pick<Primitive, "id" | "agent" | "parameters">) => Promise<boolean>;
  /** Accepts parameters that are wrong by the metadata, and leaves out the agent's own check. */
  readonly isForced: boolean;
  readonly withoutDefaultOperations: boolean;
}

type CreateResource = Change & { readonly kind: "createResource" };
type UpdateResource = Change & { readonly kind: "updateResource" };

/** Checks changes that create or update a resource; all others pass as they are. */
export async function checkResourceChanges(
  changes: readonly Change[],
  check: ResourceCheck,
): Promise<CheckedChanges> {
  const problems: Problem[] = [];
  const checked: Change[] = [];
  const obstacles: Problem[] = [];
  const secrets: string[] = [];
  for (const change of changes) {
    const result = await checkChange(change, check);
    problems.push(...result.problems);
    obstacles.push(...(result.obstacles ?? []));
    checked.push(result.change);
    secrets.push(...(result.secrets ?? []));
  }
  // Without a standard it is not clear what is to be run.
  const isUnclear = checked.some(
    (change) => change.kind === "createResource" && change.agent.standard === "",
  );
  const isRefused = problems.length > 0 && (isUnclear || !check.isForced);
  if (isRefused) return { kind: "refused", problems };
  const tolerated = [...problems, ...obstacles];
  return { kind: "changes", changes: checked, tolerated, secrets };
}

interface CheckedChange {
  readonly change: Change;
  readonly problems: readonly Problem[];
  readonly obstacles?: readonly Problem[];
  readonly secrets?: readonly string[];
}

async function checkChange(change: Change, check: ResourceCheck): Promise<CheckedChange> {
  if (change.kind === "createResource") return checkCreate(change, check);
  if (change.kind === "updateResource") return checkUpdate(change, check);
  return { change, problems: [] };
}

async function checkCreate(given: CreateResource, check: ResourceCheck): Promise<CheckedChange> {
  const completed = await completeResourceAgentName(given, check.agents);
  if ("code" in completed) return { change: given, problems: [completed] };
  const { agents, withoutDefaultOperations } = check;
  const name = renderResourceAgentName(completed.agent);
  const agent = await agents.find(name);
  if (typeof agent === "string") {
    const defaultOperations = withoutDefaultOperations ? [] : [MONITOR_OF_UNKNOWN];
    const problems = [await unknownResourceAgent(completed, agent, agents)];
    return { change: { ...completed, defaultOperations }, problems };
  }
  const { id, parameters } = completed;
  const starts = !/^stopped$/i.test(completed.meta["target-role"] ?? "");
  const proposal = { id, agent: completed.agent, parameters, changed: parameters, starts };
  // As with pcs, a resource is monitored anyway.
  const defaultOperations = recommendedOperations(agent, id).filter(
    ({ name: operation }) => !withoutDefaultOperations || operation === "monitor",
  );
  const change = { ...completed, defaultOperations };
  const checked = await checkProposal(agent, proposal, check);
  if (agent.unsuited === undefined) return { change, ...checked };
  const expected = `${agent.unsuited} (--force accepts it anyway)`;
  const problem = { code: "agent-refused", path: `resource "${id}"`, found: `agent "${name}"` };
  return { change, ...checked, problems: [{ ...problem, expected }, ...checked.problems] };
}

async function checkUpdate(change: UpdateResource, check: ResourceCheck): Promise<CheckedChange> {
  const { agents, readCib } = check;
  const unchecked = { change, problems: [] };
  if (Object.keys(change.parameters).length === 0) return unchecked;
  const cib = await readCib();
  const found = cib === null ? undefined : listPrimitives(cib).find(({ id }) => id === change.id);
  // The core refuses an unknown id, and says which ids there are.
  if (found === undefined) return unchecked;
  const agent = await agents.find(renderResourceAgentName(found.agent));
  if (typeof agent === "string") return unchecked;
  const parameters = assign(found.parameters, change.parameters);
  const { id, agent: agentName, parameters: former } = found;
  const starts = !isSameAddress(parameters["ip"] ?? "", former["ip"] ?? "");
  const proposal = { id, agent: agentName, parameters, changed: change.parameters, starts };
  return { change, ...(await checkProposal(agent, proposal, check)) };
}

/** Checks the parameters by the metadata, and then on this node unless the change is forced. */
async function checkProposal(
  agent: ResourceAgent,
  proposal: Proposal,
  check: ResourceCheck,
): Promise<Omit<CheckedChange, "change">> {
  const syntax = checkParameters(agent, proposal);
  const problems =
    syntax.length > 0 || check.isForced ? syntax : await checkHere(agent, proposal, check);
  const secrets = secretValues(proposal.changed, agent.metadata.parameters);
  const obstacles = problems.length > 0 ? [] : await findObstacles(agent, proposal, check.agents);
  return { problems, obstacles, secrets };
}

interface Proposal {
  readonly id: string;
  readonly agent: ResourceAgentName;
  readonly parameters: NameValues;
  readonly changed: NameValues;
  /** The change starts it with an address that it did not have before. */
  readonly starts: boolean;
}

/**
 * Checks well-formed parameters against the other resources and the nodes, and by the agent itself.
 */
async function checkHere(
  agent: ResourceAgent,
  proposal: Proposal,
  check: ResourceCheck,
): Promise<readonly Problem[]> {
  const inUse = [
    ...(await checkUnique(agent, proposal, check.readCib)),
    ...(await checkNotOfNode(proposal, check.readNodeAddresses)),
  ];
  if (inUse.length > 0) return inUse;
  const call = { resource: proposal.id, parameters: proposal.parameters };
  const refused = await askResourceAgent(agent, call, check.agents);
  return refused.length > 0 ? refused : checkIsFree(agent, proposal, check);
}

/**
 * With an address that another machine has, the start would fail, and after a change the old
 * address would be gone too. A node may have it: it was added there by hand, or the change undoes
 * one that is not carried out yet.
 */
async function checkIsFree(
  agent: ResourceAgent,
  proposal: Proposal,
  { agents, isActive }: ResourceCheck,
): Promise<readonly Problem[]> {
  if (!proposal.starts) return [];
  const { id: resource, parameters } = proposal;
  const refused = await askResourceAgent(agent, { resource, parameters, mustBeFree: true }, agents);
  return refused.length > 0 && (await isActive(proposal)) ? [] : refused;
}

/**
 * A virtual address that is a node's own would be found active there, and stopped one day: the node
 * would lose its network.
 */
async function checkNotOfNode(
  { id, changed }: Proposal,
  readNodeAddresses: ResourceCheck["readNodeAddresses"],
): Promise<readonly Problem[]> {
  const ip = changed["ip"] ?? "";
  const ofNodes = ip === "" ? [] : await readNodeAddresses();
  if (!ofNodes.some((address) => isSameAddress(address, ip))) return [];
  const expected = "is a node's own address; choose one that no host has (--force accepts it)";
  const found = `parameter "ip" "${ip.slice(0, 80)}"`;
  return [{ code: "parameter-in-use", path: `resource "${id}"`, found, expected }];
}

/** `IPaddr2` alone is `ocf:heartbeat:IPaddr2`: OCF agents are meant where there is one. */
async function completeResourceAgentName(
  change: CreateResource,
  agents: ResourceAgentCatalogue,
): Promise<CreateResource | Problem> {
  if (change.agent.standard !== "") return change;
  const { type } = change.agent;
  const names = (await agents.list()).map(({ name }) => name);
  const same = names.filter((name) => typeOf(name).toLowerCase() === type.toLowerCase());
  const only = same.find((name) => name.startsWith("ocf:"));
  if (only === undefined && same.length > 0) {
    return unknownResourceAgent(change, `give its full name, one of ${same.join(", ")}`, agents);
  }
  if (only === undefined) return unknownResourceAgent(change, "no agent with this name", agents);
  // Several providers may have one: heartbeat's comes first, as with pcs.
  const [standard = "", provider = "", name = ""] = only.split(":");
  return { ...change, agent: { standard, provider, type: name } };
}

async function unknownResourceAgent(
  change: CreateResource,
  reason: string,
  agents: ResourceAgentCatalogue,
): Promise<Problem> {
  const name = renderResourceAgentName(change.agent).replace(/^:+/, "");
  const names = (await agents.list()).map((agent) => agent.name);
  const isDevice = change.agent.standard === "stonith";
  const ofSameKind = names.filter((each) => each.startsWith("stonith:") === isDevice);
  const near = nearestResourceAgent(name, ofSameKind);
  const known = `known: ${ofSameKind.slice(0, CATALOGUE_SHOWN_MAX).join(", ")}`;
  const all = isDevice ? "'lbctl stonith list' shows those of this host" : known;
  const hint = near === null ? all : `did you mean ${near}?`;
  const expected = `${reason}; ${hint}`;
  return {
    code: "unknown-agent",
    path: `resource "${change.id}"`,
    found: `agent "${name}"`,
    expected,
  };
}

function typeOf(name: string): string {
  return name.split(":").at(-1) ?? name;
}

function checkParameters(agent: ResourceAgent, proposal: Proposal): readonly Problem[] {
  const { metadata } = agent;
  const path = `resource "${proposal.id}"`;
  // An agent without declared parameters (a systemd unit) takes none, so all are unknown.
  const unknown = Object.keys(proposal.changed)
    .filter((name) => !metadata.parameters.some((known) => known.name === name))
    .map((name) => unknownParameter(agent, path, name));
  const missing = metadata.parameters
    .filter(({ isRequired }) => isRequired)
    .filter(({ name, formerName = name }) =>
      [name, formerName].every((each) => (proposal.parameters[each] ?? "") === ""),
    )
    .map(({ name }) => ({
      code: "missing-parameter",
      path,
      found: `parameter "${name}"`,
      expected: `is required by ${metadataName(metadata)}`,
    }));
  const mistyped = metadata.parameters.flatMap((parameter) =>
    checkType(path, parameter, proposal.changed[parameter.name] ?? ""),
  );
  return [...unknown, ...missing, ...mistyped];
}

/**
 * Two resources with the same address, for example, would each mistake the other's for its own.
 * Defaults are not compared: values that were not set explicitly are the agent's own business.
 */
async function checkUnique(
  { metadata }: ResourceAgent,
  { id, changed, parameters }: Proposal,
  readCib: ResourceCheck["readCib"],
): Promise<readonly Problem[]> {
  const unique = metadata.parameters.filter(
    ({ name, isUnique }) => isUnique && (changed[name] ?? "") !== "",
  );
  const cib = unique.length === 0 ? null : await readCib();
  if (cib === null) return [];
  const others = listPrimitives(cib).filter(
    (other) => other.id !== id && renderResourceAgentName(other.agent) === metadataName(metadata),
  );
  const groups = new Set(unique.map(({ name, uniqueGroup }) => uniqueGroup ?? name));
  return [...groups].flatMap((group) => {
    const members = metadata.parameters.filter(
      ({ name, isUnique, uniqueGroup }) => isUnique && (uniqueGroup ?? name) === group,
    );
    const isSame = (other: NameValues): boolean =>
      members.every(({ name }) => isSameAddress(other[name] ?? "", parameters[name] ?? ""));
    const isOnOtherLink = (other: NameValues): boolean =>
      group === "ip" && isLinkLocal(parameters["ip"] ?? "") && other["nic"] !== parameters["nic"];
    const owner = others.find((one) => isSame(one.parameters) && !isOnOtherLink(one.parameters));
    if (owner === undefined) return [];
    const expected = `is already used by resource "${owner.id}" (--force accepts it anyway)`;
    const given = members.filter(({ name }) => (parameters[name] ?? "") !== "");
    const found = given.map((member) => {
      return `"${member.name}" "${shownParameter(member, parameters[member.name] ?? "")}"`;
    });
    const text = `parameter ${found.join(", ")}`;
    return [{ code: "parameter-in-use", path: `resource "${id}"`, found: text, expected }];
  });
}

function unknownParameter(agent: ResourceAgent, path: string, name: string): Problem {
  const names = agent.metadata.parameters.map((parameter) => parameter.name);
  const near = nearestName(name, names);
  const full = metadataName(agent.metadata);
  const shown = names.slice(0, PARAMETERS_SHOWN_MAX).join(", ");
  const more = names.length - PARAMETERS_SHOWN_MAX;
  const rest = more > 0 ? ` and ${more} more, see "lbctl resource describe ${full}"` : "";
  const known = names.length === 0 ? "takes none" : `takes ${shown}${rest}`;
  const hint = near === null ? `${full} ${known}` : `did you mean ${near}?`;
  return {
    code: "unknown-parameter",
    path,
    found: `parameter "${name}"`,
    expected: `unknown; ${hint}`,
  };
}

function checkType(
  path: string,
  parameter: ResourceAgentParameter,
  value: string,
): readonly Problem[] {
  if (value === "") return [];
  const isRight =
    parameter.type === "integer"
      ? parseInteger(value) !== null
      : parameter.type !== "boolean" || parseOcfBoolean(value) !== null;
  if (isRight) return [];
  const expected =
    parameter.type === "integer" ? "must be a whole number" : "must be true or false";
  const shown = shownParameter(parameter, value);
  const found = `parameter "${parameter.name}" is "${shown}"`;
  return [{ code: "bad-parameter", path, found, expected }];
}

function shownParameter({ name, isSecret }: ResourceAgentParameter, value: string): string {
  return isSecret === true ? HIDDEN : shownValue(name, value).slice(0, 80);
}

async function askResourceAgent(
  agent: ResourceAgent,
  call: ValidateCall,
  agents: ResourceAgentCatalogue,
): Promise<readonly Problem[]> {
  const refusal = refusalOf(await agents.validate(agent, call));
  if (refusal === null) return [];
  const expected = `${refusal}${await nearUnit(agent, agents)} (--force accepts it anyway)`;
  return [{ code: "agent-refused", path: `resource "${call.resource}"`, found: "", expected }];
}

/** Obstacles are only warnings: files and ports of this node may change before the start. */
async function findObstacles(
  agent: ResourceAgent,
  { id: resource, parameters }: Proposal,
  agents: ResourceAgentCatalogue,
): Promise<readonly Problem[]> {
  // The check of its parameters has just asked the network for an address.
  if (parameters["ip"] !== undefined) return [];
  const found = await agents.findObstacles(agent, { resource, parameters });
  return found.map((problem) => {
    const expected = `would not start on this host now: ${problem}`;
    return { code: "agent-refused", path: `resource "${resource}"`, found: "", expected };
  });
}

/** Suggests a similar unit. Any unit name makes an agent, so a missing unit may be a typo. */
async function nearUnit(
  { metadata }: ResourceAgent,
  agents: ResourceAgentCatalogue,
): Promise<string> {
  if (metadata.standard !== "systemd") return "";
  const name = metadataName(metadata);
  const names = (await agents.list()).map((each) => each.name);
  const units = names.filter((each) => each.startsWith("systemd:"));
  const near = units.includes(name) ? null : nearestResourceAgent(name, units);
  return near === null ? "" : `; did you mean ${near}?`;
}

function recommendedOperations(agent: ResourceAgent, id: string): readonly OperationDefinition[] {
  return agent.metadata.actions
    .filter(({ name, depth }) => DEFAULT_OPERATIONS.includes(name) && (depth ?? 0) === 0)
    .map(({ name, timeoutMs, intervalMs, role }) => ({
      // Only a proposal: the configuration names operations by their intervals.
      id: `${id}-${name}-interval-${intervalMs / 1000}s`,
      name,
      intervalMs,
      timeoutMs,
      options: role === undefined ? {} : { role },
    }));
}

function assign(values: NameValues, changes: NameValues): NameValues {
  const merged = Object.entries({ ...values, ...changes }).filter(([, value]) => value !== "");
  return Object.fromEntries(merged);
}
