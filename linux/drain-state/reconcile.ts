/**
 * Makes the kernel match the drain record. Each object is entered in the record before it is
 * installed, and leaves it after it was removed. So the next agent can undo what this one began.
 */

import type { Parked } from "../drain-port.ts";
import { listNft, loadTable, type NftRunner, removeForwarded, removeTable } from "../nft/index.ts";
import { type DrainRecord, type KernelObject, sinceBootMs } from "./drain-record.ts";
import type { DrainStore } from "./drain-store.ts";
import { addTunnelLink, removeTunnelLink } from "./tunnel-link.ts";
import { assignTables, listWanted, type Wanted } from "./wanted-objects.ts";

/** The routing and the settings, which only the daemon changes. Each returns null or a problem. */
export interface DrainRouting {
  park(all: readonly Parked[]): Promise<string | null>;
  unpark(all: readonly Parked[], others: readonly Parked[]): Promise<string | null>;
  applySettings(): string | null;
}

/** The failures of one pass. */
export interface Reconciled {
  /** By the id of each object that could not be installed. */
  readonly failed: ReadonlyMap<string, string>;
  /** Failed removals and settings. The next pass tries them again. */
  readonly leftovers: readonly string[];
}

type Listed = Pick<Wanted, "id" | "object">;

interface Pass {
  readonly tools: NftRunner;
  readonly wanted: readonly Wanted[];
  readonly missing: readonly Wanted[];
  readonly obsolete: readonly Listed[];
  readonly before: DrainRecord["installed"];
  readonly installed: Map<string, DrainRecord["installed"][string]>;
  readonly failed: Map<string, string>;
  readonly leftovers: string[];
}

/** One pass. The passes of one store must not overlap. */
export async function reconcile(
  store: DrainStore,
  tools: NftRunner,
  routing?: DrainRouting,
): Promise<Reconciled> {
  store.update({ addresses: assignTables(store.record, sinceBootMs()) });
  const pass = planPass(store.record, tools);
  const save = (): void => {
    store.update({ installed: Object.fromEntries(pass.installed) });
    store.save();
  };
  save();
  const unset = routing?.applySettings();
  if (unset) pass.leftovers.push(unset);
  await Promise.all([applyRules(pass), routing && applyRouting(pass, routing)]);
  save();
  return pass;
}

/** Marks the tables that a flush has removed, for the next pass. Call it between passes. */
export async function markFlushed(store: DrainStore, nft: NftRunner): Promise<void> {
  const restorable = listWanted(store.record).filter((one) => one.isRestorable);
  const listing = restorable.length === 0 ? null : await listNft(nft, "tables");
  if (listing === null || "problem" in listing) return;
  const flushed = restorable
    .filter(({ id }) => !listing.text.includes(`table ${id}`))
    .map(({ id, object }) => [id, { object, version: null }]);
  store.update({ installed: { ...store.record.installed, ...Object.fromEntries(flushed) } });
}

function planPass(record: DrainRecord, tools: NftRunner): Pass {
  const [wanted, before] = [listWanted(record), record.installed];
  const ids = new Set(wanted.map(({ id }) => id));
  const installed = new Map(Object.entries(before));
  const missing = wanted.filter(({ id, version }) => before[id]?.version !== version);
  const obsolete = [...installed].flatMap(([id, { object }]) =>
    ids.has(id) ? [] : { id, object },
  );
  for (const { id, object } of [...missing, ...obsolete]) {
    installed.set(id, { object, version: null });
  }
  return { tools, wanted, missing, obsolete, before, installed, failed: new Map(), leftovers: [] };
}

/** A tunnel exists only while its filters do: it is removed before them, and added after them. */
async function applyRules(pass: Pass): Promise<void> {
  const tunnels = ofKind(pass.obsolete, "tunnel");
  await Promise.all(tunnels.map((one) => remove(pass, one)));
  const keepsFilters = tunnels.some(({ id }) => pass.installed.has(id));
  const obsolete = ofKind(pass.obsolete, "table", "element").filter(
    ({ id }) => !(keepsFilters && id.startsWith("inet ")),
  );
  // Changes that are requested together are one transaction of nft.
  await Promise.all([
    ...obsolete.map((one) => remove(pass, one)),
    ...ofKind(pass.missing, "table", "element").map((one) => install(pass, one)),
  ]);
  await Promise.all(ofKind(pass.missing, "tunnel").map((one) => install(pass, one)));
  await Promise.all(ofKind(pass.wanted, "tunnel").map((one) => closeIfUnfiltered(pass, one)));
}

/** A flush can take the filters of an open tunnel. A failed update leaves the former rules. */
async function closeIfUnfiltered(pass: Pass, { id, object, needs = [] }: Wanted): Promise<void> {
  const gone = needs.filter((table) => (pass.before[table]?.version ?? null) === null);
  const [problem] = gone.flatMap((table) => pass.failed.get(table) ?? []);
  if (problem === undefined || pass.before[id] === undefined) return;
  pass.failed.set(id, problem);
  pass.installed.set(id, { object, version: null });
  const leftover = await removeObject(pass, object);
  if (leftover !== null) pass.leftovers.push(leftover);
}

/** Why a table that an object needs is not in place; undefined: all are. */
function findUnmet({ failed, installed }: Pass, { needs = [] }: Wanted): string | undefined {
  const table = needs.find((one) => (installed.get(one)?.version ?? null) === null);
  return table === undefined ? undefined : (failed.get(table) ?? `table ${table} is missing`);
}

async function install(pass: Pass, wanted: Wanted): Promise<void> {
  const { id, object, version } = wanted;
  const problem = findUnmet(pass, wanted) ?? (await addObject(pass.tools, wanted));
  if (problem === null) pass.installed.set(id, { object, version });
  else pass.failed.set(id, problem);
  // A refused transaction has changed nothing.
  if (problem !== null && object.kind === "table" && !pass.before[id]) pass.installed.delete(id);
}

/** An element comes with its table. */
function addObject(tools: NftRunner, { object, render }: Wanted) {
  if (object.kind === "tunnel") return addTunnelLink(tools, object);
  if (object.kind !== "table" || render === undefined) return null;
  return loadTable(tools, { ...render(), table: object.table });
}

async function remove(pass: Pass, { id, object }: Listed): Promise<void> {
  const problem = await removeObject(pass, object);
  if (problem === null) pass.installed.delete(id);
  else pass.leftovers.push(problem);
}

async function removeObject({ tools, wanted }: Pass, object: KernelObject) {
  if (object.kind === "tunnel") return removeTunnelLink(tools, object.nic);
  if (object.kind === "table") return removeTable(tools, object.table);
  if (object.kind === "element" && wanted.some(({ id }) => id === object.table)) {
    // This fails for an element that has expired or was flushed. Any other goes with its table.
    await removeForwarded(tools, object);
  }
  return null;
}

async function applyRouting(pass: Pass, routing: DrainRouting): Promise<void> {
  const parkedOf = (all: readonly Listed[]) =>
    all.flatMap(({ object }) => (object.kind === "parked" ? [object] : []));
  const [obsolete, missing] = [ofKind(pass.obsolete, "parked"), ofKind(pass.missing, "parked")];
  if (obsolete.length > 0) {
    const problem = await routing.unpark(parkedOf(obsolete), parkedOf(pass.wanted));
    if (problem === null) for (const { id } of obsolete) pass.installed.delete(id);
    else pass.leftovers.push(problem);
  }
  const problem = missing.length === 0 ? null : await routing.park(parkedOf(missing));
  // There is no second try: parking makes an address local for an instant, as only its owner may.
  for (const { id, object, version } of missing) {
    pass.installed.set(id, { object, version });
    if (problem !== null) pass.failed.set(id, problem);
  }
}

function ofKind<One extends Listed>(all: readonly One[], ...kinds: KernelObject["kind"][]): One[] {
  return all.filter(({ object }) => kinds.includes(object.kind));
}
