import {
  type ApiReply,
  type ApiRequest,
  listPrimitives,
  renderResourceAgentName,
} from "../core/model/index.ts";
import { hideReply } from "../recording/index.ts";
import type { ResourceAgentCatalogue } from "../shell/api/index.ts";
import { withinMs } from "../shell/clock/index.ts";

/** A client waits only 5 s. After this time, secrets are recognised by their names alone. */
const METADATA_MAX_MS = 2_000;

type Handle = (request: ApiRequest) => Promise<ApiReply>;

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
