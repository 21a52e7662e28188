/**
 * The parts of a server as it has loaded them. A file that somebody has only saved may name
 * backends that no client uses, and whose failure must not move the service.
 */
import { lstat, stat } from "node:fs/promises";
import type { ServedParts } from "../../../base/index.ts";
import type { LoadedServer } from "../../../linux/loaded-server.ts";
import type { ResourceAgent, ResourceAgentContext } from "../../../resource-agents/contract.ts";

/** The kernel counts the age of a process in coarse steps. */
const AGE_ERROR_MS = 50;

/** Remembers what each server's files said when it last read them. */
export class LoadedParts {
  /** By resource. `form` changes with each load, and with the parameters of the resource. */
  readonly #known = new Map<string, { readonly form: string; readonly parts: ServedParts }>();

  /** Null: the resource is no server. For one that does not run, its files count. */
  async describe(agent: ResourceAgent, context: ResourceAgentContext): Promise<ServedParts | null> {
    // In this order, a reload between the two is seen at the next call.
    const loaded = await agent.describeLoaded?.(context);
    const saved = (await agent.describeServed?.(context)) ?? null;
    const known = this.#known.get(context.resource);
    // The ports of a plain unit come from the kernel, so they are always current.
    if (!loaded || saved === null || !(hasBackends(saved) || known)) return saved;
    const form = JSON.stringify([loaded.generation, context.parameters]);
    if (known?.form === form) return known.parts;
    const isAsBefore = JSON.stringify(saved) === JSON.stringify(known?.parts);
    const isLoaded = isAsBefore || !(await wasEditedSince(loaded, agent, context));
    const parts = isLoaded ? saved : withoutBackends(saved);
    this.#known.set(context.resource, { form, parts });
    return parts;
  }
}

function hasBackends({ groups, loopbackGroups = [], applications = [] }: ServedParts): boolean {
  return groups.length + loopbackGroups.length + applications.length > 0;
}

/** The backends of the running server are unknown. Its pages still reach the true ones. */
function withoutBackends(parts: ServedParts): ServedParts {
  return { ...parts, groups: [], loopbackGroups: [], applications: [] };
}

async function wasEditedSince(
  { atWallMs, readAtOnce }: LoadedServer,
  agent: ResourceAgent,
  context: ResourceAgentContext,
): Promise<boolean> {
  const needs = await (await agent.describeFiles?.(context))?.readNeeds();
  const paths = (needs?.files ?? []).flatMap(({ kind, path }) =>
    kind === "config" && !readAtOnce.includes(path) ? path : [],
  );
  for (const path of paths) {
    const both = await Promise.all([stat(path), lstat(path)]).catch(() => []);
    if (both.some(({ ctimeMs }) => ctimeMs > atWallMs + AGE_ERROR_MS)) return true;
  }
  return false;
}
