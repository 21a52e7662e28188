import { lookup } from "node:dns/promises";
import { isIP } from "node:net";
import { type Obstacle, shellWord } from "../../base/index.ts";
import { ONLY_SHOWS, warns } from "../obstacles.ts";
import { plainAddress, withoutBrackets } from "./local-addresses.ts";
import { readText } from "./read-files.ts";

const HOSTS_FILE = "/etc/hosts";
/** Time for which a resolved name is cached. Failures are not cached. */
const KNOWN_MS = 60_000;
const KNOWN_MAX = 1024;
const NODE_LOOKUP_MAX_MS = 2000;
/** Names that one call of `lookUpHosts` asks for. The first ones go first. */
const LOOKUPS_MAX = 100;

/** Lookups under way, so that a name service that hangs is not asked for the same name again. */
const asked = new Map<string, Promise<readonly string[]>>();
const resolved = new Map<string, { readonly ips: readonly string[]; readonly atMs: number }>();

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
    if ((await resolve(name)).length > 0) states.delete(name);
    else states.set(name, "missing");
  });
  await awaitAll(answers, timeoutMs);
  const [[name, state] = []] = states;
  if (name === undefined) return [];
  const found = state === "late" ? `no answer within ${timeoutMs} ms` : "does not resolve";
  const more = states.size > 1 ? `; the same for ${states.size - 1} more` : "";
  const problem = `${what} "${name}": ${found}, expected an address${more}`;
  const remedy = `getent ahosts ${shellWord(name)}`;
  return [warns(problem, remedy, { ...ONLY_SHOWS, code: "unknown-names" })];
}

/**
 * The addresses of these hosts, in their plain form. Names come from the hosts file. The name
 * service is asked only for a name that begins like that of a node, such as `ip1.example.com`: a
 * site may have hundreds of others. If it is late, its last answer counts.
 */
export async function resolveHosts(
  hosts: readonly string[],
  nodes: readonly string[],
  lines: readonly HostsLine[] = readHostsLines(),
): Promise<ReadonlyMap<string, readonly string[]>> {
  const written = (host: string): readonly string[] =>
    isIP(plainAddress(host)) === 0
      ? lines.flatMap(({ ip, names }) => (names.includes(host) ? plainAddress(ip) : []))
      : [plainAddress(host)];
  const found = new Map([...new Set(hosts)].map((host) => [host, written(host)]));
  const others = [...found].flatMap(([host, ips]) =>
    ips.length === 0 && nodes.some((node) => isNamedLike(host, node)) ? host : [],
  );
  await awaitAll(others.filter((name) => !isKnown(name)).map(resolve), NODE_LOOKUP_MAX_MS);
  for (const name of others) found.set(name, resolved.get(name)?.ips ?? []);
  return found;
}

/** The addresses of these hosts by the name service; none for a name that takes too long. */
export async function lookUpHosts(
  hosts: Iterable<string>,
  timeoutMs: number,
): Promise<ReadonlyMap<string, readonly string[]>> {
  const all = [...new Set(hosts)];
  const isName = (host: string) => isIP(plainAddress(host)) === 0 && !host.startsWith("/");
  const due = all.filter((host) => isName(host) && !isKnown(host));
  await awaitAll(due.slice(0, LOOKUPS_MAX).map(resolve), timeoutMs);
  return new Map(
    all.map((host) => [
      host,
      isName(host) ? (resolved.get(host)?.ips ?? []) : [plainAddress(host)],
    ]),
  );
}

/** True if two host names differ at most in their domains. */
export function isNamedLike(host: string, other: string): boolean {
  return host.split(".")[0]?.toLowerCase() === other.split(".")[0]?.toLowerCase();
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

async function awaitAll(answers: readonly Promise<unknown>[], timeoutMs: number): Promise<void> {
  let timer: NodeJS.Timeout | undefined;
  const deadline = new Promise<void>((end) => {
    timer = setTimeout(end, timeoutMs);
  });
  await Promise.race([Promise.all(answers), deadline]);
  clearTimeout(timer);
}

function isKnown(name: string): boolean {
  const atMs = resolved.get(name)?.atMs;
  return atMs !== undefined && performance.now() - atMs < KNOWN_MS;
}

function resolve(name: string): Promise<readonly string[]> {
  const known = asked.get(name);
  if (known !== undefined) return known;
  const answer = lookup(name, { all: true }).then(
    (all) => all.map(({ address }) => plainAddress(address)),
    () => [],
  );
  const noted = answer.then((ips) => {
    asked.delete(name);
    if (resolved.size >= KNOWN_MAX) resolved.clear();
    if (ips.length > 0) resolved.set(name, { ips, atMs: performance.now() });
    return ips;
  });
  asked.set(name, noted);
  return noted;
}
