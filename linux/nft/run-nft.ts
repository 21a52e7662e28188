/**
 * Runs nft. Commands are passed as arguments, never on standard input: Node.js makes that a socket,
 * which nft 1.0.9 and all versions before 1.0.2 refuse. A file would fail on a full disk.
 */
import type { NftFeature } from "../../base/index.ts";
import { type CommandResult, isDone, type RunOptions } from "../command-result.ts";
import { inRounds } from "../in-rounds.ts";

/** Runs the program, and limits the time of one call. */
export interface NftRunner {
  readonly run: (
    command: string,
    args: readonly string[],
    options?: RunOptions,
  ) => Promise<CommandResult>;
  readonly callMaxMs: number;
}

/** The content of one table. */
export interface Ruleset {
  /** Family and name, such as `inet lb_cluster_hold`. */
  readonly table: string;
  readonly lines: readonly string[];
  /**
   * Tried in turn while nft or the kernel refuses the rules. Distributions backport features, so
   * version numbers are not consulted.
   */
  readonly fallbacks?: readonly Variant[];
}

/** The content of a table for a host that lacks some features. */
interface Variant {
  readonly lacks: readonly NftFeature[];
  readonly lines: readonly string[];
}

/** The output of a `list` command, or why there is none. */
export type Listing = { readonly text: string } | { readonly problem: string };

/**
 * One call gets this part of an operation's time. A stop makes up to three and waits half of its
 * time for connections: an nft that hangs must not make it fail.
 */
const PARTS_OF_TIMEOUT = 8;
/** Few enough for the netlink buffer of a container, which cannot be enlarged. */
const ELEMENTS_OF_CALL = 2500;
const LISTING_MAX_BYTES = 512 * 1024;

/** The runner for the calls of one operation of a resource agent. */
export function nftOf({
  run,
  timeoutMs,
}: Pick<NftRunner, "run"> & { readonly timeoutMs: number }): NftRunner {
  return { run, callMaxMs: Math.ceil(timeoutMs / PARTS_OF_TIMEOUT) };
}

/** Renders the rules for each subset of the features, so that a host loses only what it lacks. */
export function withFallbacks(
  features: readonly NftFeature[],
  linesWithout: (lacks: readonly NftFeature[]) => readonly string[],
): Omit<Ruleset, "table"> {
  const subsets: (readonly NftFeature[])[] = [[]];
  for (const feature of features) subsets.push(...subsets.map((some) => [...some, feature]));
  const fallbacks = subsets.slice(1).map((lacks) => ({ lacks, lines: linesWithout(lacks) }));
  return { lines: linesWithout([]), fallbacks };
}

/** Replaces a table atomically. Null, or why that failed. */
export async function loadTable(nft: NftRunner, ruleset: Ruleset): Promise<string | null> {
  return (await loadBestVariant(nft, ruleset)).problem;
}

/** The same as `loadTable`, and reports the features that had to be left out. */
export async function loadBestVariant(
  nft: NftRunner,
  { table, lines, fallbacks = [] }: Ruleset,
): Promise<{ readonly problem: string | null; readonly lacks: readonly NftFeature[] }> {
  let problem: string | null = null;
  for (const variant of [{ lacks: [], lines }, ...fallbacks]) {
    const result = await change(nft, renderLoad({ table, lines: variant.lines }));
    problem = explain(result);
    if (problem === null) return { problem, lacks: variant.lacks };
    if (result.kind !== "exited") break;
  }
  return { problem, lacks: [] };
}

/** Removes an element from a set, named with its table. Null, or why that failed. */
export async function removeElement(nft: NftRunner, set: string, element: string) {
  return explain(await change(nft, [`delete element ${set} { ${element} }`]));
}

/** Removes a table if it exists. Null, or why that failed. */
export async function removeTable(nft: NftRunner, table: string): Promise<string | null> {
  return explain(await change(nft, renderRemoval(table)));
}

/** Adds elements to a set, named with its table. Null, or why that failed. */
export async function addElements(
  nft: NftRunner,
  set: string,
  elements: readonly string[],
): Promise<string | null> {
  for (let at = 0; at < elements.length; at += ELEMENTS_OF_CALL) {
    const lines = elements.slice(at, at + ELEMENTS_OF_CALL).map((element) => `${element},`);
    const problem = explain(await run(nft, [`add element ${set} {`, ...lines, "}"]));
    if (problem !== null) return problem;
  }
  return null;
}

/** Runs `nft list WHAT`, with numbers in place of the names of services. */
export async function listNft(nft: NftRunner, what: string): Promise<Listing> {
  const options = { timeoutMs: nft.callMaxMs, outputBytesMax: LISTING_MAX_BYTES };
  const result = await nft.run("nft", ["-n", `list ${what}`], options);
  return isDone(result) ? { text: result.stdout } : { problem: explain(result) ?? "" };
}

/** The commands that replace a table. */
export function renderLoad({ table, lines }: Ruleset): readonly string[] {
  return [...renderRemoval(table), `table ${table} {`, ...lines, "}"];
}

/** `destroy table` would do the same, but only from nft 1.0.7 on. */
function renderRemoval(table: string): readonly string[] {
  return [`add table ${table}`, `delete table ${table}`];
}

interface Change {
  readonly nft: NftRunner;
  readonly lines: readonly string[];
}

const runTogether = inRounds(async (changes: readonly Change[]) => {
  const [first] = changes;
  const lines = changes.flatMap((one) => one.lines);
  return { result: first && (await run(first.nft, lines)), isShared: changes.length > 1 };
});

/** Changes that are requested together share one command. */
async function change(nft: NftRunner, lines: readonly string[]): Promise<CommandResult> {
  const { result, isShared } = await runTogether({ nft, lines });
  const isFinal = result && (isDone(result) || result.kind === "timedOut" || !isShared);
  // The lines of another change may have been the reason, or all of them were too long.
  return isFinal ? result : run(nft, lines);
}

/** One argument for each line: Linux limits an argument to 128 KiB. */
function run(nft: NftRunner, lines: readonly string[]): Promise<CommandResult> {
  return nft.run(
    "nft",
    lines.map((line) => `${line}\n`),
    { timeoutMs: nft.callMaxMs },
  );
}

function explain(result: CommandResult): string | null {
  if (isDone(result)) return null;
  if (result.kind === "notSpawned") return `nft cannot be started: ${result.reason}`;
  if (result.kind === "timedOut") return "nft did not end in time";
  const [error = ""] = result.stderr.trim().split("\n");
  return error === "" ? `nft ended with status ${result.status}` : `nft: ${error}`;
}
