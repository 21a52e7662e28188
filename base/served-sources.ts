/** The addresses from which a server connects to its backends, where its files choose them. */
import type { ServedParts, ServedSource } from "./served-parts.ts";

/** The parts, with the `source` of each group that has one, and of the pages that use the group. */
export function withSources(parts: ServedParts, all: readonly ServedSource[]): ServedParts {
  // Backends on loopback are in no group, and answer any source.
  const groupNames = new Set(parts.groups.map(({ name }) => name));
  const sources = all.filter(({ group }) => groupNames.has(group));
  if (sources.length === 0) return parts;
  const addresses = new Map(sources.toReversed().map(({ group, address }) => [group, address]));
  const mark = <One>(one: One, group = ""): One => {
    const source = addresses.get(group);
    return source === undefined ? one : { ...one, source };
  };
  return {
    ...parts,
    sources,
    groups: parts.groups.map((one) => mark(one, one.name)),
    listeners: parts.listeners.map((one) => ({
      ...one,
      pages: one.pages.map((page) => mark(page, page.group)),
    })),
  };
}

/**
 * True if a probe from this host could get a page with this `source`. It comes over loopback, so
 * neither its own address nor the one that it connects to is one that a backend could answer.
 */
export function canProbeFrom(source: string | undefined, isHere: (ip: string) => boolean): boolean {
  return source === undefined || (source !== "client" && source !== "listener" && isHere(source));
}
