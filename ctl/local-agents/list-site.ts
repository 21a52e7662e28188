/** The inventory of a server on this host, as `lbctl resource files` shows it. */
import {
  type Cib,
  listClusterMounts,
  listPrimitives,
  type Primitive,
  readProperty,
  renderResourceAgentName,
  splitDriftEntries,
} from "../../agent/core/model/index.ts";
import { identifyServer } from "../../base/index.ts";
import {
  describeSite,
  type InventoryItem,
  listAdoptedRoots,
  takeInventory,
} from "../../site/inventory/index.ts";
import { openLocalResourceAgents } from "./open-agents.ts";
import { askingContext } from "./run-operation.ts";

const ASK_MAX_MS = 60_000;

/** One row. Runtime state has no path, and no deployment copies it. */
export interface ListedItem
  extends Pick<InventoryItem, "path" | "compared" | "isMissing" | "isPastLimit"> {
  readonly form: InventoryItem["form"] | "state";
  readonly kind: InventoryItem["kind"] | "runtime";
  readonly notCopied: InventoryItem["notCopied"] | "runtime" | "unit";
  readonly files: number;
  readonly bytes: number;
}

export interface ListedSite {
  readonly resource: string;
  /** True: the server refuses its configuration, so items may be missing. */
  readonly isRefused: boolean;
  readonly items: readonly ListedItem[];
}

type Places = Readonly<Record<"node" | "runFolder" | "stateFolder", string>>;

/** The input of the inventory of each server, by its id. */
export async function describeSites(cib: Cib, ids: readonly string[], host: Places) {
  const servers = listPrimitives(cib).filter(({ id }) => ids.includes(id));
  const opened = await Promise.all(servers.map((one) => openSite(cib, one, host)));
  return Object.fromEntries(opened.flatMap((one) => (one ? [[one.resource, one.source]] : [])));
}

async function openSite(cib: Cib, primitive: Primitive, host: Places) {
  const { id: resource, agent: name, parameters } = primitive;
  const agent = await openLocalResourceAgents().find(renderResourceAgentName(name));
  if (typeof agent === "string") return null;
  const context = askingContext(
    { resource, parameters, checkLevel: 0, timeoutMs: ASK_MAX_MS },
    host,
  );
  const source = await describeSite(agent, context, {
    ignored: splitDriftEntries(readProperty(cib.properties, "drift-ignore")),
    contentRoots: listAdoptedRoots(host.stateFolder, resource),
    clusterMounts: listClusterMounts(listPrimitives(cib)),
  });
  return source && { resource, agent, context, source };
}

/** Null for a resource that is not a server. */
export async function listSite(
  cib: Cib,
  primitive: Primitive,
  host: Places,
): Promise<ListedSite | null> {
  const opened = await openSite(cib, primitive, host);
  if (opened === null) return null;
  const { resource, agent, context, source } = opened;
  const isDeployed =
    primitive.agent.standard === "ocf" || identifyServer(primitive)?.kind === "unit";
  const files = takeInventory(source)
    .items.filter(({ role, isMissing }) => !isMissing || (role !== "guessed" && role !== "state"))
    .map(
      ({
        path,
        form,
        kind,
        notCopied,
        compared,
        isMissing,
        files,
        bytes,
        isPastLimit,
        isOutside,
      }): ListedItem => ({
        ...{ path, form },
        kind: kind === "configuration" && isOutside && notCopied === null ? "content" : kind,
        ...{ compared, isMissing, files, bytes },
        ...(isPastLimit && { isPastLimit }),
        notCopied: isDeployed ? notCopied : "unit",
      }),
    );
  const runtime = ((await agent.runtime?.list?.(context)) ?? []).map(
    ({ label, state }): ListedItem => ({
      ...{ path: label, form: "state", kind: "runtime", notCopied: "runtime" },
      compared: state === "unknown" ? "no" : state === "automatic" ? "listed" : "yes",
      ...{ isMissing: false, files: 0, bytes: 0 },
    }),
  );
  return { resource, isRefused: source.paths === null, items: [...files, ...runtime] };
}
