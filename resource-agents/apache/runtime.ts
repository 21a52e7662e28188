import type { ResourceAgentContext } from "../contract.ts";
import type { ServerRuntime } from "../server-process/server-runtime.ts";
import { hasLoadedSettings } from "./backends.ts";
import { isManager, keyFolderOf } from "./balancer-places.ts";
import { describeServer, findParent } from "./server.ts";
import { readApacheSettings } from "./settings.ts";

/**
 * A reload of httpd resets what a person has set in a balancer-manager, unless it is persisted.
 * Only the modes of backends are set again.
 */
export const APACHE_RUNTIME: ServerRuntime<ResourceAgentContext> = {
  listUncompared: async (context, use) => {
    const read = readApacheSettings(context);
    if (read.kind === "refused" || findParent(read.settings) === null) return [];
    const lines = (await describeServer(context, read.settings, true)).config?.readLines() ?? [];
    const has = (directive: string, value: string): boolean =>
      lines.some(({ name, args }) => name === directive && args[0]?.toLowerCase() === value);
    const hasManager = lines.some((one) => isManager(one) && keyFolderOf(one) === null);
    if (!hasManager || has("balancerpersist", "on")) return [];
    if (use === "warning" && (await hasLoadedSettings(context))) return [];
    const label = "load factors and routes from the balancer-manager (BalancerPersist is off)";
    return [{ name: "balancer-manager", label, state: "unknown", digest: "" }];
  },
};
