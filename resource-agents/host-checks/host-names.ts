import { lookup } from "node:dns/promises";
import { isIP } from "node:net";
import { shellWord } from "../../base/index.ts";
import { type Obstacle, ONLY_SHOWS, warns } from "../contract.ts";
import { withoutBrackets } from "./local-addresses.ts";
import { readText } from "./read-files.ts";

const HOSTS_FILE = "/etc/hosts";
/** Time for which a resolved name is cached. Failures are not cached. */
const KNOWN_MS = 60_000;
const KNOWN_MAX = 1024;

/** Lookups under way, so that a name service that hangs is not asked for the same name again. */
const asked = new Map<string, Promise<boolean>>();
const foundAtMs = new Map<string, number>();

/**
 * Names that this host does not resolve as its programs would (hosts file and name service), all
 * in one warning. IP addresses are skipped. Waits `timeoutMs` at most for all names together.
 */
export async function checkNames(
  names: Iterable<string>,
  { timeoutMs, what }: { readonly timeoutMs: number; readonly what: string },
): Promise<Obstacle[]> {
  const wanted = [...new Set(names)].filter((name) => isIP(withoutBrackets(name)) === 0);
  const inFile = new Set(readHostsLines().flatMap(({ names: each }) => each));
  const unknown = wanted.filter((name) => !inFile.has(name.toLowerCase()) && !isKnown(name));
  if (unknown.length === 0) return [];
  const states = new Map<string, "missing" | "late">(unknown.map((name) => [name, "late"]));
  const answers = unknown.map(async (name) => {
    if (await resolves(name)) states.delete(name);
    else states.set(name, "missing");
  });
  let timer: NodeJS.Timeout | undefined;
  const deadline = new Promise<void>((resolve) => {
    timer = setTimeout(resolve, timeoutMs);
  });
  await Promise.race([Promise.all(answers), deadline]);
  clearTimeout(timer);
  const [[name, state] = []] = states;
  if (name === undefined) return [];
  const found = state === "late" ? `no answer within ${timeoutMs} ms` : "does not resolve";
  const more = states.size > 1 ? `; the same for ${states.size - 1} more` : "";
  const problem = `${what} "${name}": ${found}, expected an address${more}`;
  const remedy = `getent ahosts ${shellWord(name)}`;
  return [warns(problem, remedy, { ...ONLY_SHOWS, code: "unknown-names" })];
}

/** One line of the hosts file. */
export interface HostsLine {
  readonly ip: string;
  /** In lower case. */
  readonly names: readonly string[];
}

/** The lines of /etc/hosts without comments. */
export function readHostsLines(): HostsLine[] {
  return parseHostsLines(readText(HOSTS_FILE));
}

export function parseHostsLines(text: string): HostsLine[] {
  return text.split("\n").flatMap((line) => {
    const [ip = "", ...names] = line.replace(/#.*/, "").trim().toLowerCase().split(/\s+/);
    return isIP(ip.split("%")[0] ?? "") === 0 || names.length === 0 ? [] : [{ ip, names }];
  });
}

function isKnown(name: string): boolean {
  const atMs = foundAtMs.get(name);
  return atMs !== undefined && performance.now() - atMs < KNOWN_MS;
}

function resolves(name: string): Promise<boolean> {
  const known = asked.get(name);
  if (known !== undefined) return known;
  const answer = lookup(name).then(
    () => true,
    () => false,
  );
  const noted = answer.then((isFound) => {
    asked.delete(name);
    if (foundAtMs.size >= KNOWN_MAX) foundAtMs.clear();
    if (isFound) foundAtMs.set(name, performance.now());
    return isFound;
  });
  asked.set(name, noted);
  return noted;
}
