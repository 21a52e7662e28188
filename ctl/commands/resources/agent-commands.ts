/** `lbctl resource standards`, `providers`, `agents`, `list`, `describe`: this host's agents. */

import { suggestNames } from "../../../agent/core/configuration/index.ts";
import { compareText, oneLine } from "../../../base/index.ts";
import { refused } from "../../ctl-error.ts";
import type { KnownResourceAgents, ResourceAgentSummary } from "../../local-agents/index.ts";
import { oneWord, optionalWord } from "../../parse/parse-values.ts";
import {
  renderResourceAgentDescription,
  renderResourceAgentLine,
} from "../../render/render-agents.ts";
import type { Session } from "../../session.ts";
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
