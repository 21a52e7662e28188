import type { ResourceAgentContext } from "../contract.ts";
import { parseServerTimeMs, type ServerRuntime } from "../server-process/server-runtime.ts";
import { readBuild } from "./build.ts";
import { readNginxConfig, readNginxTree, udpListens } from "./read-config.ts";
import { readNginxSettings } from "./settings.ts";

/** nginx keeps its shared zones over a reload, so only open connections are at stake. */
export const NGINX_RUNTIME: ServerRuntime<ResourceAgentContext> = {
  // An old worker keeps its QUIC socket until its last connection ends, and ignores the new
  // connections that the kernel hands to that socket.
  findReloadHarm: async (context) => {
    const read = readNginxSettings(context);
    if (read.kind === "refused") return null;
    const config = readNginxConfig(read.settings, await readBuild(context, read.settings.binary));
    return udpListens(config).some(({ isQuic }) => isQuic) ? "would break HTTP/3" : null;
  },
  findShutdownTimeout: async (context) => {
    const read = readNginxSettings(context);
    if (read.kind === "refused") return null;
    const { settings } = read;
    const { directives } = readNginxTree(settings, await readBuild(context, settings.binary));
    const directive = "worker_shutdown_timeout";
    const [value = ""] = directives.find(({ name }) => name === directive)?.args ?? [];
    const ms = parseServerTimeMs(value, "s");
    return ms === 0 ? null : { directive, ms };
  },
};
