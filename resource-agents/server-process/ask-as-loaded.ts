/**
 * A monitor takes the port or socket at which it asks from the server's files. After an edit that
 * is not loaded yet, the server still listens where the former files said, and has not failed.
 */
import { isDeepStrictEqual } from "node:util";
import type { ResourceAgentContext } from "../contract.ts";

/** A server with its files as they were read at one moment. */
export interface DescribedServer {
  readonly context: ResourceAgentContext;
  readonly config: unknown;
}

/** By resource: the files by which its server last answered. */
const answered = new Map<string, { readonly pid: number; readonly config: unknown }>();

/** Asks by the present files, then by those that last worked. `server` has those that count. */
export async function askAsLoaded<Server extends DescribedServer>(
  server: Server,
  pid: number,
  ask: (server: Server) => Promise<string | null>,
): Promise<{ readonly server: Server; readonly problem: string | null }> {
  const { context, config } = server;
  const last = answered.get(context.resource);
  const problem = await ask(server);
  if (problem === null) answered.set(context.resource, { pid, config });
  else if (last?.pid === pid && !isDeepStrictEqual(last.config, config)) {
    const former = { ...server, config: last.config };
    if ((await ask(former)) === null) return { server: former, problem: null };
  }
  return { server, problem };
}
