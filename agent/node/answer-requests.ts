import {
  type ApiReply,
  type ApiRequest,
  type ClusterStatus,
  listPrimitives,
  renderFinding,
  renderResourceAgentName,
} from "../core/model/index.ts";
import { hideReply } from "../recording/index.ts";
import type { ResourceAgentCatalogue } from "../shell/api/index.ts";
import { withinMs } from "../shell/clock.ts";
import { type NodeParts, post, runPart } from "./node-parts.ts";
import type { OpenAlerts } from "./open-alerts.ts";

/** A client waits only 5 s. After this time, secrets are recognised by their names alone. */
const METADATA_MAX_MS = 2_000;

type Handle = (request: ApiRequest) => Promise<ApiReply>;

/** Answers requests of the API through the core. A status also gets the facts of the ports. */
export function openAnswers(
  parts: NodeParts,
  alerts: OpenAlerts,
): (request: ApiRequest) => Promise<ApiReply> {
  return async (request) => {
    if (request.kind === "getStatus") {
      // An operator may have removed the file of a configuration that was set aside.
      post(parts, { kind: "setAsideListed", copies: parts.settings.disk.listSetAside() });
    }
    const reply = await parts.requests.handle(request);
    const command = request.kind === "command" && reply.kind === "done" ? request.command : null;
    if (command?.kind === "orderBackends") {
      const problem = await runPart(parts, "backends", () => parts.backends?.order(command));
      if (problem !== null)
        return { kind: "failed", text: problem ?? "backends take no orders now" };
    }
    if (reply.kind !== "status") return reply;
    return { kind: "status", status: await stampStatus(reply.status, parts, alerts) };
  };
}

/** Adds what the core does not know: the wall clock, and the state of the ports. */
async function stampStatus(
  status: ClusterStatus,
  parts: NodeParts,
  alerts: OpenAlerts,
): Promise<ClusterStatus> {
  const refused = Object.entries(parts.transport?.refused() ?? {}).map(
    ([cause, count]) => [`messages.${cause}`, count] as const,
  );
  const isStarting = parts.unopened.size > 0;
  const findings = alerts.findings();
  const lastInterruption = await parts.settings.events.lastInterruption(status.resources);
  const { standbySince, starts, latestChange } = parts.settings.events;
  const startOf = new Map(starts().map((one) => [`${one.node} ${one.resource}`, one.atWallMs]));
  return {
    ...status,
    resources: status.resources.map((resource) => ({
      ...resource,
      places: resource.places.map((place) => ({
        ...place,
        startedWallMs: startOf.get(`${place.node} ${resource.id}`) ?? 0,
      })),
    })),
    nodes: status.nodes.map((node) =>
      node.isOnline && node.isStandby
        ? { ...node, sinceWallMs: standbySince.get(node.name) ?? 0 }
        : node,
    ),
    nowWallMs: Date.now(),
    isStarting,
    warnings: [...status.warnings, ...findings.map(renderFinding)],
    findings: [...status.findings, ...findings],
    lastInterruption,
    latestChange: latestChange(),
    counters: { ...status.counters, ...Object.fromEntries(refused) },
  };
}

/**
 * Answers for read-only clients: the answers of `handle`, without secrets. An agent is asked once
 * which of its parameters are secrets.
 */
export function openReaderAnswers(
  handle: Handle,
  agents: Pick<ResourceAgentCatalogue, "find">,
): Handle {
  const secretsByResourceAgent = new Map<string, Promise<readonly string[]>>();
  const ask = async (name: string): Promise<readonly string[]> => {
    const agent = await agents.find(name);
    if (typeof agent === "string") {
      // It may be installed later.
      secretsByResourceAgent.delete(name);
      return [];
    }
    const secrets = agent.metadata.parameters.filter(({ isSecret }) => isSecret === true);
    return secrets.map((parameter) => parameter.name);
  };
  const secretsOf = (name: string): Promise<readonly string[]> => {
    const asked = secretsByResourceAgent.get(name) ?? ask(name);
    secretsByResourceAgent.set(name, asked);
    return asked;
  };
  return async (request) => {
    const reply = await handle(request);
    const names = [...new Set(resourceAgentsIn(reply))];
    const secrets = await Promise.all(
      names.map(async (name) => (await withinMs(secretsOf(name), METADATA_MAX_MS)) ?? []),
    );
    return hideReply(reply, secrets.flat());
  };
}

function resourceAgentsIn(reply: ApiReply): readonly string[] {
  const cib =
    reply.kind === "cib" ? reply.cib : reply.kind === "applied" ? reply.input?.cib : undefined;
  return cib === undefined
    ? []
    : listPrimitives(cib).map(({ agent }) => renderResourceAgentName(agent));
}
