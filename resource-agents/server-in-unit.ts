/** Gives `systemd:httpd` and its relatives the checks of the built-in agent of that server. */
import { findBuiltInServer, OCF_STATUS } from "../base/index.ts";
import type { ResourceAgent, ResourceAgentContext } from "./contract.ts";
import { writeDropIn } from "./server-process/server-unit.ts";

/**
 * The agent of a unit, with the checks of its server for as long as the unit starts the usual
 * program on the usual files. Any other agent is returned as it is.
 */
export function withServerChecks(
  own: ResourceAgent,
  builtIn: readonly ResourceAgent[],
): ResourceAgent {
  const { standard, type } = own.metadata;
  const name = type.replace(/\.service$/, "");
  const unit = `${name}.service`;
  const traits = findBuiltInServer(name);
  const parameters = traits?.units[name];
  const server = builtIn.find(({ metadata }) => metadata.type === traits?.type);
  const isUnit = standard === "systemd" || (standard === "service" && own.watches !== undefined);
  if (server === undefined || parameters === undefined || !isUnit) return own;
  const ask = async <Result>(
    context: ResourceAgentContext,
    query: ((context: ResourceAgentContext) => Promise<Result>) | undefined,
  ): Promise<Result | undefined> => {
    const asked = { ...context, parameters };
    return (await server.findUnit?.(asked)) === unit ? query?.(asked) : undefined;
  };
  const { backends } = server;
  return {
    ...own,
    start: async (context) => {
      await writeDropIn(context, unit, null);
      return own.start(context);
    },
    ...(backends && {
      backends: {
        read: async (context) => (await ask(context, backends.read)) ?? null,
        set: (context, ...order) => backends.set({ ...context, parameters }, ...order),
      },
    }),
    // What can fail or move a resource is for those that have chosen it.
    monitor: async (context) => {
      const result = await own.monitor(context);
      if (result.status !== OCF_STATUS.ok || context.usesUnit !== true) return result;
      const served = (await ask(context, server.monitor)) ?? result;
      // The unit is active, so it has to be stopped before it can be started.
      const isGone = served.status === OCF_STATUS.notRunning;
      return isGone ? { ...served, status: OCF_STATUS.error } : served;
    },
    watches: async (context) => [
      ...((await own.watches?.(context)) ?? []),
      ...((context.usesUnit === true && (await ask(context, server.watches))) || []),
    ],
    describeServed: async (context) =>
      (context.usesUnit === true && (await ask(context, server.describeServed))) || null,
    describeFiles: async (context) => (await ask(context, server.describeFiles)) ?? null,
    describeLoaded: async (context) => (await ask(context, server.describeLoaded)) ?? null,
    checkReadiness: async (context) => [
      ...((await own.checkReadiness?.(context)) ?? []),
      ...((await ask({ ...context, usesUnit: true }, server.checkReadiness)) ?? []).filter(
        ({ code }) => code !== "server-starts-itself",
      ),
    ],
    listCompared: async (context) => {
      const all = [
        ...((await own.listCompared?.(context)) ?? []),
        ...((await ask(context, server.listCompared)) ?? []),
      ];
      return [...new Map(all.map((item) => [`${item.kind} ${item.name}`, item])).values()];
    },
  };
}
