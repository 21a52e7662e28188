/**
 * Backends that an operator has put into maintenance, by `lbctl backend` or at the server itself.
 * The server forgets that with each new worker, and the other host never hears of it. So a change
 * in a running worker is taken as an order for both hosts, like the command. Orders merge in any
 * sequence: the later one wins.
 */
import { type BackendMode, compareText, shellWord } from "../../../base/index.ts";
import type { NodeName, ResourceNote, ServerBackends } from "../model/index.ts";

/** Most orders that are kept; the oldest of those that say `ready` go first. */
const ORDERS_MAX = 4000;
const NAMED_MAX = 5;

/** `count` is higher than that of every order which the node knew when it saw this one. */
export interface BackendOrder {
  readonly resource: string;
  readonly name: string;
  readonly mode: BackendMode;
  readonly count: number;
  readonly node: NodeName;
  readonly reason?: string;
}

/** The modes in one worker of a server. */
export interface SeenWorker {
  readonly worker: string;
  readonly modes: Readonly<Record<string, BackendMode>>;
}

/** One look at a running server. `seen`: the look before, with what was set since. */
export interface BackendLook extends Pick<BackendOrder, "resource" | "node"> {
  readonly seen: SeenWorker | undefined;
  readonly found: SeenWorker & {
    readonly loadsModes: boolean;
    readonly mayBeConfigured?: boolean;
    readonly hasAll?: boolean;
  };
}

/** The name of the backend in a key of `modes`, which may go on to name one of its copies. */
export function backendOf(key: string): string {
  return key.split(" ", 1)[0] ?? key;
}

/** The orders after a look, and those of them that the server does not follow yet. */
export function followBackends(known: readonly BackendOrder[], look: BackendLook) {
  const { resource, node, seen, found } = look;
  const before = modesOrdered(known, resource);
  const isTyped = (key: string, mode: BackendMode): boolean => {
    const ordered = before.get(backendOf(key));
    if (mode === (ordered ?? "ready")) return false;
    const isSameWorker = seen?.worker === found.worker;
    const last = isSameWorker ? seen.modes[key] : undefined;
    if (last !== undefined) return mode !== last;
    // Somebody has added it to the running worker, and an order for its name is about a former one.
    if (isSameWorker && found.hasAll) return true;
    // A new worker begins with all backends ready, or as its files have them.
    return mode !== "ready" && !found.mayBeConfigured && !(found.loadsModes && ordered);
  };
  const all = Object.entries(found.modes);
  const typed = all.flatMap(([key, mode]) =>
    isTyped(key, mode) ? [{ resource, name: backendOf(key), mode }] : [],
  );
  const orders = addOrders(known, typed, node);
  const after = modesOrdered(orders, resource);
  const unmet = new Set(
    all.flatMap(([key, mode]) =>
      (after.get(backendOf(key)) ?? mode) === mode ? [] : backendOf(key),
    ),
  );
  return { orders, due: orders.filter((one) => one.resource === resource && unmet.has(one.name)) };
}

/** Adds orders that an operator has given on this node. They are later than all known ones. */
export function addOrders(
  known: readonly BackendOrder[],
  given: readonly Omit<BackendOrder, "count" | "node">[],
  node: NodeName,
): readonly BackendOrder[] {
  if (given.length === 0) return known;
  const count = 1 + known.reduce((most, one) => Math.max(most, one.count), 0);
  return mergeOrders(
    known,
    given.map((one) => ({ ...one, count, node })),
  );
}

/** The orders for one server, by the name of the backend. */
export function modesOrdered(
  orders: readonly BackendOrder[],
  resource: string,
): ReadonlyMap<string, BackendMode> {
  return new Map(
    orders.flatMap((one) => (one.resource === resource ? [[one.name, one.mode]] : [])),
  );
}

/** The later order for each backend. Both hosts get the same list, whichever has which. */
export function mergeOrders(own: readonly BackendOrder[], other: readonly BackendOrder[]) {
  const keyOf = ({ resource, name }: BackendOrder): string => `${resource} ${name}`;
  const all = [...own, ...other].sort((a, b) => a.count - b.count || compareText(a.node, b.node));
  const latest = [...new Map(all.map((one) => [keyOf(one), one])).values()];
  const rank = ({ mode }: BackendOrder): number => Number(mode !== "ready");
  return latest
    .sort((a, b) => rank(a) - rank(b) || a.count - b.count || compareText(keyOf(a), keyOf(b)))
    .slice(-ORDERS_MAX);
}

/** The lines of the status, with the orders of a resource for backends that its server has. */
export function noteBackends(orders: readonly BackendOrder[], problem: string): ResourceNote[] {
  const out = orders.filter(({ mode }) => mode !== "ready");
  const [first] = out;
  const refusal: ResourceNote[] =
    problem === "" ? [] : [{ kind: "backend-refused", text: problem, fix: "" }];
  if (first === undefined) return refusal;
  const named = nameSome(
    out.map(({ name, mode }) => (mode === "drain" ? `${name} (drain)` : name)),
  );
  const names = out.map(({ name }) => shellWord(name)).join(" ");
  const end =
    out.length > NAMED_MAX
      ? "To see all: lbctl backend"
      : `To end it: lbctl backend enable ${names}`;
  const text = `Backends of ${first.resource} in maintenance: ${named}. ${end}`;
  return [{ kind: "backend-maintenance", text, fix: "" }, ...refusal];
}

/** The backends that are down beside one that is up. The watch tells of a group without any. */
export function listDownBackends(groups: ServerBackends["groups"]): readonly string[] {
  const down = groups.flatMap(({ members }) => {
    const used = members.filter(({ mode }) => (mode ?? "ready") === "ready");
    if (!used.some(({ health }) => health === "up")) return [];
    return used.flatMap(({ name, health }) => (health === "down" ? name : []));
  });
  return [...new Set(down)];
}

/** The line of the status about them. */
export function noteDownBackends(names: readonly string[]): ResourceNote[] {
  if (names.length === 0) return [];
  const backends = names.slice(0, NAMED_MAX + 1);
  return [{ kind: "backend-down", backends, text: nameSome(names), fix: "" }];
}

function nameSome(names: readonly string[]): string {
  const more = names.length > NAMED_MAX ? ` and ${names.length - NAMED_MAX} more` : "";
  return `${names.slice(0, NAMED_MAX).join(", ")}${more}`;
}
