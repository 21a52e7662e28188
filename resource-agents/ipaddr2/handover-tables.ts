/**
 * The tables of nft that handovers put into the kernel. Addresses that come together share one:
 * each table costs time for every packet, and for every call of nft. A note in the run folder names
 * the table of an address. Notes of one table are links to one file, and the last one removes it.
 */
import { createHash } from "node:crypto";
import {
  existsSync,
  linkSync,
  mkdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { join } from "node:path";
import { groupBy, messageOf, rememberByText } from "../../base/index.ts";
import type { ResourceAgentContext } from "../contract.ts";
import { inRounds } from "../in-rounds.ts";
import { loadTable, nftOf, type Ruleset, removeTable } from "../nft/index.ts";

/** The two tables of the target, or that of the source. */
export type Side = "from" | "opened" | "silent";

/** What the tables of an address need, also between its operations. */
export type TableContext = Pick<
  ResourceAgentContext,
  "resource" | "runFolder" | "run" | "timeoutMs" | "log"
>;

/** The rules that one address needs. */
export interface Rules {
  readonly context: ResourceAgentContext;
  readonly ip: string;
  readonly side: Side;
  readonly family: "netdev" | "inet" | "arp" | "ip" | "ip6";
  /** All that `render` depends on: addresses with the same share a table. */
  readonly shape: string;
  readonly render: (ips: readonly string[]) => Omit<Ruleset, "table">;
}

/** Loads the rules, in place of the last ones of their side. Null on success, else nft's error. */
export async function loadRules(rules: Rules): Promise<string | null> {
  return (await loadTogether(rules)).get(keyOf(rules)) ?? null;
}

const loadTogether = inRounds(async (all: readonly Rules[]) => {
  const loading = [...groupBy(all, keyOf)].map(
    async ([key, alike]) => [key, await loadShared(alike).catch(messageOf)] as const,
  );
  return new Map(await Promise.all(loading));
});

function keyOf({ context, side, family, shape }: Rules): string {
  return `${context.runFolder} ${side} ${family} ${shape}`;
}

async function loadShared(alike: readonly Rules[]): Promise<string | null> {
  const [first] = alike;
  if (first === undefined) return null;
  const { side } = first;
  const ids = alike.map(({ context }) => context.resource);
  const table = `${first.family} ${tableName(ids.join(" "), side)}`;
  const paths = alike.map(({ context }) => noteOf(context, side));
  const obsolete = paths.flatMap((path) => leaveOther(path, table));
  const ruleset = { table, ...first.render(alike.map(({ ip }) => ip)) };
  const problem = await loadTable(nftOf(first.context), ruleset, obsolete);
  if (problem !== null) return problem;
  mkdirSync(first.context.runFolder, { recursive: true });
  const own = noteOf(first.context, side);
  for (const path of paths.filter(existsSync)) rmSync(path, { force: true });
  writeFileSync(own, `${sinceBootMs()} ${table}`);
  for (const path of paths.slice(1)) linkSync(own, path);
  return null;
}

/** Removes the note of a table other than this one. Returns that table if it has no more notes. */
function leaveOther(path: string, table: string): readonly string[] {
  const note = readNote(path);
  if (note === null || note.table === table) return [];
  rmSync(path);
  return note.isLast ? [note.table] : [];
}

/** Gives up the rules of one side if they are so old. `onLast` is called before a table goes. */
export async function clearRules(
  context: TableContext,
  { side, olderThanMs }: { readonly side: Side; readonly olderThanMs: number },
  onLast?: (table: string) => Promise<unknown>,
): Promise<void> {
  const path = noteOf(context, side);
  const note = readNote(path);
  // A note that seems to come from the future was made before the host was last started.
  if (note === null || (note.ageMs >= 0 && note.ageMs < olderThanMs)) return;
  if (note.isLast) {
    await onLast?.(note.table);
    // The rules expire by themselves. The note stays, so that a later operation removes the table.
    if ((await removeTable(nftOf(context), note.table)) !== null) return;
  }
  rmSync(path, { force: true });
}

/** The table that has the rules of one side; null: there is none. */
export function findTable(context: TableContext, side: Side): string | null {
  return readNote(noteOf(context, side))?.table ?? null;
}

function readNote(path: string) {
  if (!existsSync(path)) return null;
  const [atMs, ...words] = readFileSync(path, "utf8").split(" ");
  const isLast = statSync(path).nlink === 1;
  return { ageMs: sinceBootMs() - Number(atMs), table: words.join(" "), isLast };
}

function noteOf({ runFolder, resource }: TableContext, side: Side): string {
  return join(runFolder, `nft-${tableName(resource, side)}`);
}

/** nft takes letters, digits and underscores; ids of resources may hold more. */
export function tableName(ids: string, side: Side): string {
  return `lb_handover_${side}_${digestOf(ids)}`;
}

const digestOf = rememberByText((ids) =>
  createHash("sha256").update(ids).digest("hex").slice(0, 12),
);

/** Monotonic milliseconds, the same for all processes of the host. */
export function sinceBootMs(): number {
  return Number(process.hrtime.bigint()) / 1e6;
}
