import { editDistance } from "../base/index.ts";

/**
 * The name that was probably meant: the one fewest letters away, at most a third of the letters.
 * Null when none is near. Case does not count.
 */
export function nearestName(wanted: string, names: readonly string[]): string | null {
  // At least one letter must match, or all one-letter names would be near each other.
  const limit = Math.min(Math.ceil(wanted.length / 3), wanted.length - 1);
  const ranked = names
    .map((name) => ({ name, letters: editDistance(wanted.toLowerCase(), name.toLowerCase()) }))
    .filter(({ letters }) => letters <= limit)
    .sort((a, b) => a.letters - b.letters);
  return ranked[0]?.name ?? null;
}

/** Agents of servers whose program has another name. */
const AGENTS_OF_PROGRAMS: ReadonlyMap<string, string> = new Map([
  ["httpd", "ocf:heartbeat:apache"],
  ["apache2", "ocf:heartbeat:apache"],
]);

/**
 * The same for full names of agents, by the type alone: standards and providers are so similar that
 * they would hide the difference. If several have the same type, the requested standard wins. The
 * name of a program leads to its OCF agent, unless another standard was asked for.
 */
export function nearestResourceAgent(wanted: string, names: readonly string[]): string | null {
  const ofProgram = AGENTS_OF_PROGRAMS.get(wanted.replace(/^ocf:(?:.*:)?/, ""));
  if (ofProgram !== undefined && names.includes(ofProgram)) return ofProgram;
  const near = nearestName(typeOf(wanted), names.map(typeOf));
  const found = names.filter((name) => typeOf(name) === near);
  const standard = `${wanted.split(":")[0]}:`;
  return found.find((name) => name.startsWith(standard)) ?? found[0] ?? null;
}

function typeOf(name: string): string {
  return name.split(":").at(-1) ?? name;
}
