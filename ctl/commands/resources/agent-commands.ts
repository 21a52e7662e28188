/** `lbctl resource standards`, `providers`, `agents`, `list`, `describe`: this host's agents. */
import { suggestNames } from "../../../agent/core/configuration/index.ts";
import {
  type ClusterStatus,
  type ReadinessStatus,
  withoutNumber,
} from "../../../agent/core/model/index.ts";
import { compareText, oneLine, visibleLine } from "../../../base/index.ts";
import type { AgentClient } from "../../agent-client/connect.ts";
import { CtlError, EXIT, orError, refused } from "../../ctl-error.ts";
import type { KnownResourceAgents, ResourceAgentSummary } from "../../local-agents/index.ts";
import { oneWord, optionalWord } from "../../parse/parse-values.ts";
import {
  renderResourceAgentDescription,
  renderResourceAgentLine,
} from "../../render/render-agents.ts";
import { pageOf } from "../../render/shown-line.ts";
import { renderCheck } from "../../render/status/render-readiness.ts";
import type { Session, Terminal } from "../../session.ts";
import { inLines } from "../../shown-facts.ts";
import { expectResources } from "../../unknown-name.ts";
import type { Call } from "../call.ts";
import { type CommandSpec, FORMAT } from "../command-kit.ts";

const NO_DESCRIPTIONS = ["--nodesc", "only the names, which is quicker"] as const;
const FULL = ["--full", "also show tracing and deprecated parameters"] as const;

/** These commands read this host's folders, and need no daemon. */
export const RESOURCE_AGENT_COMMANDS: readonly CommandSpec[] = [
  {
    name: "standards",
    summary: "list the kinds of resource agents on this host",
    options: [FORMAT],
    run: (call) => showNames(call, async (agents) => agents.standards()),
  },
  {
    name: "providers",
    summary: "list the providers of OCF resource agents",
    options: [FORMAT],
    run: (call) => showNames(call, async (agents) => agents.providers()),
  },
  {
    name: "agents [STANDARD[:PROVIDER]]",
    summary: "list the resource agents of a standard, or all",
    options: [FORMAT],
    run: (call, words) =>
      showNames(call, (agents) =>
        typesOf(agents, optionalWord(words, "resource agents [STANDARD[:PROVIDER]]")),
      ),
  },
  {
    name: "list [FILTER]",
    summary: "list the full names of resource agents, optionally only those that contain FILTER",
    options: [NO_DESCRIPTIONS, FORMAT],
    run: (call, words) => {
      const filter = optionalWord(words, "resource list [FILTER] [--nodesc]");
      return showList(call, filter ?? "");
    },
  },
  {
    name: "describe [STANDARD:[PROVIDER:]]TYPE",
    summary: "describe a resource agent, its parameters and operations",
    options: [FULL, FORMAT],
    run: (call, words) => {
      const name = oneWord(words, "resource describe [STANDARD:[PROVIDER:]]TYPE [--full]");
      return describe(call, name);
    },
  },
];

/** `stonith list` and `stonith describe`. */
export const FENCE_AGENT_COMMANDS: readonly CommandSpec[] = [
  {
    name: "list [FILTER]",
    summary: "list the fence agents on this host, or those whose name contains FILTER",
    options: [NO_DESCRIPTIONS, FORMAT],
    run: async (call, words) => {
      const agents = await openResourceAgents();
      const names = await agents.names({ standard: "stonith", text: words[0] ?? "" });
      if (names.length === 0) throw refused("no fence agents matching the filter");
      const lines = await describeEach(agents, names, call);
      const shown = lines.map((line) => ({ ...line, name: line.name.replace("stonith:", "") }));
      call.show(shown, renderList);
    },
  },
  {
    name: "describe AGENT",
    summary: "describe a fence agent and its parameters",
    options: [FULL, FORMAT],
    run: (call, words) => {
      const name = oneWord(words, "stonith describe AGENT [--full]");
      return describe(call, `stonith:${name.replace(/^stonith:/, "")}`);
    },
  },
];

async function openResourceAgents(): Promise<KnownResourceAgents> {
  const { openLocalResourceAgents } = await import("../../local-agents/index.ts");
  return openLocalResourceAgents();
}

async function showNames(
  call: Call,
  read: (agents: KnownResourceAgents) => Promise<readonly string[]>,
): Promise<void> {
  call.show(await read(await openResourceAgents()), (names) => names.join("\n"));
}

async function typesOf(agents: KnownResourceAgents, asked = ""): Promise<readonly string[]> {
  const { isResourceAgentStandard } = await import("../../local-agents/index.ts");
  const [standard = "", provider] = asked.split(":");
  if (asked !== "" && !isResourceAgentStandard(standard)) {
    const known = await agents.standards();
    throw refused(`no agents found for ${asked}; standards are ${known.join(", ")}`);
  }
  const names = await agents.names({
    ...(isResourceAgentStandard(standard) ? { standard } : {}),
    ...(provider === undefined ? {} : { provider }),
  });
  if (names.length === 0) {
    const providers = await agents.providers();
    const known = standard === "ocf" ? `; providers are ${providers.join(", ")}` : "";
    throw refused(`no agents found for ${asked}${known}`);
  }
  return typesIn(names).toSorted((a, b) => compareText(a.toLowerCase(), b.toLowerCase()));
}

async function showList(call: Call, text: string): Promise<void> {
  const agents = await openResourceAgents();
  const names = await agents.names({ text });
  if (names.length === 0) {
    const kind = { one: "agent", many: "agents", listedBy: "lbctl resource agents" };
    const hint = suggestNames(text, typesIn(await agents.names()), kind);
    throw refused(`no resource agents matching the filter '${text}'; ${hint}`);
  }
  const lines = await describeEach(agents, names, call);
  call.show(lines, renderList);
}

function renderList(agents: readonly ResourceAgentSummary[]): string {
  return agents.map(renderResourceAgentLine).join("\n");
}

async function describe(call: Call, asked: string): Promise<void> {
  const agents = await openResourceAgents();
  const name = asked.includes(":") ? asked : await guessName(call, agents, asked);
  const metadata = await agents.describe(name);
  if (typeof metadata === "string") throw await unknownResourceAgent(agents, name, metadata);
  const isFull = call.has("full");
  call.show({ name, ...metadata }, () =>
    renderResourceAgentDescription(name.replace("stonith:", ""), metadata, { isFull }),
  );
}

/** The full name for this type: of the first OCF agent, as in `create`, or the only one. */
async function guessName(
  session: Session,
  agents: KnownResourceAgents,
  type: string,
): Promise<string> {
  const all = await agents.names();
  const isMeant = (name: string): boolean =>
    name.split(":").at(-1)?.toLowerCase() === type.toLowerCase();
  const same = all.filter(isMeant);
  const ocf = same.find((name) => name.startsWith("ocf:"));
  const [only, ...others] = ocf === undefined ? same : [ocf];
  if (only === undefined) throw await unknownResourceAgent(agents, type, "no agent with this name");
  if (others.length > 0) {
    const list = [only, ...others].map((name) => `'${name}'`).join(", ");
    throw refused(`multiple agents match '${type}', give the full name: ${list}`);
  }
  session.terminal.err(`Assumed agent name '${only}' (deduced from '${type}')`);
  return only;
}

async function unknownResourceAgent(
  agents: KnownResourceAgents,
  name: string,
  reason: string,
): Promise<Error> {
  const { nearestResourceAgent } = await import("../../local-agents/index.ts");
  const isFenceAgent = name.startsWith("stonith:");
  const names = await agents.names(isFenceAgent ? { standard: "stonith" } : {});
  const near = names.includes(name) ? null : nearestResourceAgent(name, names);
  const hint = near === null ? "" : `; did you mean ${near}?`;
  return refused(`agent '${name}': ${oneLine(reason)}${hint}`);
}

async function describeEach(
  agents: KnownResourceAgents,
  names: readonly string[],
  call: Call,
): Promise<readonly ResourceAgentSummary[]> {
  if (call.has("nodesc")) return names.map((name) => ({ name, shortDescription: "" }));
  const described = await agents.describeAll(names);
  return described.map(({ name, shortDescription }) => ({
    name,
    shortDescription: oneLine(shortDescription),
  }));
}

function typesIn(names: readonly string[]): readonly string[] {
  return [...new Set(names.map((name) => name.split(":").at(-1) ?? name))];
}

// `lbctl resource check`: checks now whether the nodes could run what they should. It is a command
// of `resource` and not an option of `status`: as with pcs, `status` shows what is known and starts
// nothing, and commands that make agents work belong to `resource`, as `refresh` and
// `debug-monitor` do.

export const CHECK_COMMAND: CommandSpec = {
  name: "check [ID...]",
  summary:
    "check now whether each node could run the resources; starts and stops nothing; exits " +
    `with ${EXIT.amiss} when something would keep one from starting`,
  options: [FORMAT],
  progress: "Checking both hosts",
  run: check,
};

/** Makes each online node check itself now. False if one could not; a warning says why. */
export async function inspectNodes(agent: AgentClient, terminal: Terminal): Promise<boolean> {
  const { nodes } = await agent.getStatus();
  const online = nodes.filter(({ isOnline }) => isOnline).map(({ name }) => name);
  const results = await Promise.all(online.map((node) => orError(agent.inspectNow(node))));
  // Only warnings: the last known result is shown anyway, with its age.
  const problems = results.flatMap((each) => (each instanceof CtlError ? each.lines : []));
  for (const line of problems) terminal.err(`Warning: could not check now: ${line}`);
  return problems.length === 0;
}

/** The same, and both servers are asked for the pages that they produce themselves. */
export async function inspectWithPages(call: Call, agent: AgentClient): Promise<boolean> {
  const { compareOwnPages } = await import("../../doctor/check-sites.ts");
  const [isInspected, { untried }] = await Promise.all([
    inspectNodes(agent, call.terminal),
    compareOwnPages(call.paths, await agent.getStatus()),
  ]);
  for (const line of call.isJson() ? [] : untried) call.terminal.err(line);
  return isInspected;
}

/** One line for each page that the hosts answer differently although their files are the same. */
export function listPageWarnings({ drift }: ClusterStatus): readonly string[] {
  return drift.differences
    .filter(({ kind }) => kind === "page")
    .map(({ name }) => visibleLine(`Warning: ${name} differs between the hosts; see lbctl status`));
}

function check(call: Call, ids: readonly string[]): Promise<void> {
  return call.withAgent(async (agent) => {
    const wanted = namedResources(await agent.getStatus(), ids);
    const isInspected = await inspectWithPages(call, agent);
    const status = await agent.getStatus();
    for (const line of listPageWarnings(status)) call.terminal.err(line);
    const found =
      wanted === null ? status.readiness : status.readiness.map((one) => narrow(one, wanted));
    const render = () => pageOf(renderCheck(inLines({ ...status, readiness: found })));
    call.show(found, render);
    if (found.some((one) => one.state === "notReady" || isBlocked(one))) {
      throw new CtlError(EXIT.amiss);
    }
    if (!isInspected || found.some(({ state }) => state === "unknown")) {
      throw new CtlError(EXIT.failed);
    }
  });
}

/** The readiness of a node for only the wanted resources. */
function narrow(one: ReadinessStatus, wanted: ReadonlySet<string>): ReadinessStatus {
  const findings = one.findings.filter(({ resource }) => wanted.has(resource));
  const narrowed = { ...one, findings };
  const isOfOthers = one.state === "notReady" && one.reason === "" && !isBlocked(narrowed);
  return isOfOthers ? { ...narrowed, state: "ready" } : narrowed;
}

function isBlocked({ findings }: ReadinessStatus): boolean {
  return findings.some(({ severity }) => severity === "blocks");
}

/** Ids of the named resources and their members, without instance numbers; null: all. */
function namedResources(status: ClusterStatus, ids: readonly string[]): ReadonlySet<string> | null {
  if (ids.length === 0) return null;
  return new Set(expectResources(status, ids).map(({ id }) => withoutNumber(id)));
}
