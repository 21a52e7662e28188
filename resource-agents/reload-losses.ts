/** Finds out what a reload of this host's server would drop or put into force. */
import type { RuntimeItem } from "../base/index.ts";
import { isTouched } from "../linux/host-checks/index.ts";
import type { ResourceAgent, ResourceAgentContext } from "./contract.ts";
import type { RuntimeUse } from "./server-process/server-runtime.ts";

/** One side effect of a reload. */
export interface ReloadLoss {
  /**
   * `edit`: a file was touched since the server read it. `runtime`: an operator's change through
   * the socket. `traffic`: state that traffic or health checks have built. `unknown`: not readable.
   */
  readonly kind: "edit" | "runtime" | "traffic" | "unknown";
  /** The path of the file, or the name of the runtime item. */
  readonly name: string;
  /** Completes "a reload ...", such as `would load the edited /etc/nginx/nginx.conf`. */
  readonly text: string;
  /** True for a runtime change that `keepRuntime` restores. */
  readonly isCopyable?: true;
}

/** All side effects, edits first. Empty if a reload loses nothing, or the server does not run. */
export async function findReloadLosses(
  agent: ResourceAgent,
  context: ResourceAgentContext,
): Promise<readonly ReloadLoss[]> {
  const loaded = (await agent.describeLoaded?.(context)) ?? null;
  if (loaded === null) return [];
  const names = new Set((await agent.listCompared?.(context))?.map(({ name }) => name));
  // A main file that names its own host is not compared under its path.
  for (const path of await listConfigFiles(agent, context)) names.add(path);
  const edits = [...names]
    .filter((name) => name.startsWith("/") && !loaded.readAtStart.includes(name))
    .filter((name) => isTouched(loaded, name))
    .map((name): ReloadLoss => ({ kind: "edit", name, text: `would load the edited ${name}` }));
  return [...edits, ...(await listAllRuntime(agent, context, "decision")).flatMap(lossOf)];
}

/** The compared items of a server, and those that are read only before a reload or a stop. */
export async function listAllRuntime(
  { runtime }: ResourceAgent,
  context: ResourceAgentContext,
  use: RuntimeUse,
): Promise<readonly RuntimeItem[]> {
  const compared = (await runtime?.list?.(context)) ?? [];
  return [...compared, ...((await runtime?.listUncompared?.(context, use)) ?? [])];
}

/** The runtime items that `keepRuntime` can restore. An edit of an item's file wins over them. */
export function listRestorable(losses: readonly ReloadLoss[]): readonly string[] {
  const edited = new Set(losses.flatMap(({ kind, name }) => (kind === "edit" ? name : [])));
  return losses.flatMap(({ name, isCopyable }) => (isCopyable && !edited.has(name) ? name : []));
}

/**
 * Runs a reload, and then repeats the runtime changes to these items. Returns the reload's result,
 * and the names of the items that could not be restored.
 */
export async function keepRuntime<Result>(
  { runtime }: ResourceAgent,
  contextOf: () => ResourceAgentContext,
  names: readonly string[],
  reload: () => Promise<Result>,
): Promise<{ readonly result: Result; readonly lost: readonly string[] }> {
  const saved = [];
  for (const name of names)
    saved.push({ name, entries: await runtime?.readEntries?.(contextOf(), name) });
  const result = await reload();
  const lost: string[] = [];
  for (const { name, entries } of saved) {
    const isKept = entries && (await runtime?.writeEntries?.(contextOf(), name, entries)) === null;
    if (!isKept) lost.push(name);
  }
  return { result, lost };
}

async function listConfigFiles(agent: ResourceAgent, context: ResourceAgentContext) {
  const needs = await (await agent.describeFiles?.(context))?.readNeeds();
  return needs?.files.flatMap(({ kind, path }) => (kind === "config" ? path : [])) ?? [];
}

function lossOf(item: RuntimeItem): readonly ReloadLoss[] {
  const { name, label, state, survivesReload, isCopyable } = item;
  if (state === "saved" || survivesReload) return [];
  if (state === "automatic") return [{ kind: "traffic", name, text: `would reset ${label}` }];
  if (state === "unknown") return [{ kind: "unknown", name, text: `might reset ${label}` }];
  const text = `would drop runtime changes to ${label}`;
  return [{ kind: "runtime", name, text, ...(isCopyable && { isCopyable }) }];
}
