/** The input of an inventory: what the configuration and the operator say about a site's files. */
import { dirname, resolve } from "node:path";
import { isWithin, NOT_OF_A_SERVER } from "../../base/index.ts";
import { CERTBOT_FOLDER, isAdopting, RENEWAL_FOLDER } from "../../linux/certbot/index.ts";
import { statOf } from "../../linux/host-checks/index.ts";
import type { ResourceAgent, ResourceAgentContext } from "../../resource-agents/contract.ts";
import type { ServerWriter } from "../../resource-agents/server-process/server-files.ts";
import type { SitePath } from "../../resource-agents/server-process/site-path.ts";
import { openResolver } from "../files/real-paths.ts";
import { listSharedMounts } from "./shared-mounts.ts";

/** The facts that come from the cluster, and not from the resource. */
export interface SiteOptions {
  /** The entries of `drift-ignore`. */
  readonly ignored: readonly string[];
  /** Roots that count as content although the server can write to them. */
  readonly contentRoots?: readonly string[];
  /** Folders at which the cluster mounts a file system, perhaps on one host at a time. */
  readonly clusterMounts?: readonly string[];
}

/** Plain data, so that it can be passed to another process. */
export interface SiteSource extends SiteOptions {
  /** The files and folders with which the server is started. */
  readonly configs: readonly string[];
  /** Null: the server refuses its configuration. */
  readonly paths: readonly SitePath[] | null;
  /** The words of `deploy_include` and `deploy_exclude`, as typed. */
  readonly included: readonly string[];
  readonly excluded: readonly string[];
  /** Absent for a built-in server. */
  readonly writer?: ServerWriter;
}

/** Null for a resource that is not a server, or whose parameters are refused. */
export async function describeSite(
  agent: ResourceAgent,
  context: ResourceAgentContext,
  options: SiteOptions,
): Promise<SiteSource | null> {
  const files = await agent.describeFiles?.(context);
  if (!files) return null;
  const words = (name: string) => (context.parameters[name] ?? "").split(/\s+/).filter(Boolean);
  // An adopted certbot is paused on the standby, so its renewal files differ on purpose.
  const hasPauses =
    words("deploy_include").some((word) => word.startsWith(CERTBOT_FOLDER)) && isAdopting();
  const writer = await files.readWriter?.();
  const tops = [...files.configs.map(findTree), ...words("deploy_include")];
  return {
    ...options,
    ...(writer && { writer: { ...writer, open: listInside(writer.open, tops) } }),
    ignored: [...options.ignored, ...(hasPauses ? [`${RENEWAL_FOLDER}/*`] : [])],
    configs: files.configs,
    paths: await files.listPaths(),
    included: words("deploy_include"),
    excluded: words("deploy_exclude"),
  };
}

/** The open files that a deployment could touch. The others change all the time, as in a cache. */
function listInside(open: readonly string[], tops: readonly string[]): readonly string[] {
  if (open.length === 0) return [];
  const mounts = listSharedMounts();
  const follow = openResolver((path) => mounts.some((mount) => isWithin(path, mount)));
  const folders = tops.map((top) => follow(resolve("/", top.replace(/[^/]*\*.*/s, ""))).real);
  return open.filter((path) => folders.some((folder) => isWithin(path, folder)));
}

/** The server's own folder, such as /etc/httpd; the file alone where it lies among others. */
export function findTree(given: string): string {
  const config = resolve(given);
  const [inEtc] = /^\/etc\/(?!opt\/)[^/]+/.exec(config) ?? [];
  const isAlone = statOf(config)?.isDirectory() || NOT_OF_A_SERVER.test(dirname(config));
  return inEtc ?? (isAlone ? config : dirname(config));
}
