/**
 * The agent's access to the backends of httpd. The main server and each virtual host have their own
 * balancers, and their own page of the manager. A request costs a line in the access log, so pages
 * are remembered until httpd loads its files again. Calls must follow one another.
 */
import { statSync } from "node:fs";
import {
  type BackendMode,
  type DirectRoute,
  groupBy,
  type ListedBackend,
  type ListedGroups,
} from "../../base/index.ts";
import { isAddressHere, isOlder } from "../../linux/host-checks/index.ts";
import type { BackendReading, BackendStates } from "../backend-states.ts";
import type { ResourceAgent, ResourceAgentContext } from "../contract.ts";
import {
  askManager,
  type ManagerOrder,
  type ManagerPage,
  type ManagerRow,
} from "./balancer-page.ts";
import { findPlaces, type ManagerPlace, planSetup } from "./balancer-places.ts";
import { listMembers, type Member } from "./balancers.ts";
import {
  findBarrier,
  listBarriers,
  listRoutes,
  type MemberSettings,
  openMemberSettings,
} from "./member-settings.ts";
import { lastRunConfig } from "./run-config.ts";
import { describeServer, findParent } from "./server.ts";
import { type ApacheSettings, readApacheSettings } from "./settings.ts";
import { hostOf } from "./site-paths.ts";

/** Least time between two routine requests. A large page gets this many times its own time. */
const ROUTINE = { pauseMs: 4000, pauseTimes: 100 } as const;
/** For this long after a reload, a child of the former generation may still answer. */
const OVERLAP_MS = 3000;
/** Pages that are read at once, and at most before a change: a takeover must not wait. */
const PAGES_AT_ONCE = 8;
/** A page of a manager that is not shown is asked for again after this time, if orders need it. */
const RETRY_MS = 2000;

/** The balancers of the main server, or of one virtual host. */
interface Scope {
  readonly members: readonly (Omit<Member, "line"> & MemberSettings)[];
  /** See `findBarrier`. */
  readonly barrier: string | null;
  /** By member: its number of requests, and when that was first seen. */
  readonly requests: Map<string, { readonly count: number; readonly sinceMs: number }>;
  /** The one that has worked comes first. */
  places: readonly ManagerPlace[];
  page: ManagerPage | null;
  problem: string;
  /** True: every place has given another page, which lasts until the files change. */
  isRefused: boolean;
  askedAtMs: number;
}

/** What httpd has loaded, as its files were when this was first seen. */
interface Load {
  readonly stamp: string;
  readonly pidFile: string;
  readonly seenAtMs: number;
  readonly scopes: readonly Scope[];
  readonly setup: ListedGroups["setup"];
  readonly routes: readonly DirectRoute[];
  readonly parentPid: number;
  /** By the wall clock. */
  readonly loadedAtMs: number;
  readonly persists: boolean;
  readonly isEdited: boolean;
  /** Tells generations apart that have the same stamp. */
  nonce: string;
  routineAtMs: number;
}

/** By resource. */
const loads = new Map<string, Load>();

export const APACHE_BACKENDS: Required<Pick<ResourceAgent, "backends" | "listBackends">> = {
  backends: { read, set },
  listBackends,
};

async function read(
  context: ResourceAgentContext,
  reading?: BackendReading,
): Promise<BackendStates | null> {
  // httpd's own checks give a deployment nothing to go by.
  if (reading === undefined) return null;
  const load = await findLoad(context);
  if (load === null) return null;
  const beganAtMs = performance.now();
  const due = chooseScopes(load, reading);
  for (let at = 0; at < due.length; at += PAGES_AT_ONCE) {
    if (at > 0 && performance.now() - beganAtMs > context.timeoutMs / 2) break;
    await Promise.all(due.slice(at, at + PAGES_AT_ONCE).map((one) => ask(context, load, one)));
  }
  if (due.length > 0) {
    const pauseMs = (performance.now() - beganAtMs) * ROUTINE.pauseTimes;
    const usualMs = reading.cause === "routine" && due.length === 1 ? pauseMs : 0;
    load.routineAtMs = beganAtMs + Math.min(60_000, Math.max(ROUTINE.pauseMs, usualMs));
    // Pages of two generations would look like an operator's change.
    if ((await findLoad(context)) !== load) return read(context, reading);
  }
  const problem = load.scopes.find((one) => one.problem && hasOut(one, reading))?.problem;
  const modes = load.scopes.flatMap((scope, at) => {
    const rows = rowsOf(scope);
    // A mode that the files set is no order, and no order changes it.
    return scope.members.flatMap(({ name, mode }) => {
      const row = mode === "ready" ? rows.get(name)?.[0] : undefined;
      return row === undefined ? [] : [[`${name} ${at}`, row.mode] as const];
    });
  });
  return {
    worker: `${load.stamp} ${load.nonce}`,
    loadsModes: load.persists,
    mayBeConfigured: load.isEdited,
    modes: Object.fromEntries(modes),
    checks: {},
    ...(problem && { problem }),
  };
}

/** The pages to read now: those that orders wait for, and then those that are oldest. */
function chooseScopes(load: Load, reading: BackendReading): readonly Scope[] {
  const nowMs = performance.now();
  const { cause, ordered } = reading;
  const all = load.scopes.filter(({ places }) => places.length > 0);
  const needed = all.filter((one) => {
    if (!one.members.some(({ name }) => ordered.has(name))) return false;
    if (cause !== "routine" || one.askedAtMs === Number.NEGATIVE_INFINITY) return true;
    if (!hasOut(one, reading)) return false;
    if (one.isRefused) return nowMs - one.askedAtMs > RETRY_MS;
    return one.page === null || one.askedAtMs - load.seenAtMs < OVERLAP_MS;
  });
  const count = {
    routine: Number(nowMs >= load.routineAtMs),
    change: PAGES_AT_ONCE,
    list: all.length,
  };
  const others = all
    .filter((one) => !needed.includes(one) && (cause === "list" || !one.isRefused))
    .toSorted((a, b) => a.askedAtMs - b.askedAtMs || 0);
  return [...needed, ...others.slice(0, count[cause])];
}

function hasOut({ members }: Scope, { ordered }: BackendReading): boolean {
  return members.some(({ name, mode }) => mode === "ready" && (ordered.get(name) ?? mode) !== mode);
}

function rowsOf({ page }: Scope): ReadonlyMap<string, readonly ManagerRow[]> {
  return groupBy(page?.rows ?? [], ({ name }) => name);
}

/** Renews the page of a scope. An address that is on the other host is no fault. */
async function ask(context: ResourceAgentContext, load: Load, scope: Scope, order?: ManagerOrder) {
  const here = scope.places.filter(({ url }) => isAddressHere(url.hostname));
  const names = new Set(scope.members.map(({ name }) => name));
  const before = scope.page?.rows[0]?.nonce;
  const result = { page: null, problem: "", isRefused: here.length > 0 };
  for (const place of here) {
    const answer = await askManager(context, place, { serverName: scope.page?.serverName, order });
    const rows = "rows" in answer ? answer.rows.filter(({ name }) => names.has(name)) : [];
    if ("rows" in answer && rows[0] !== undefined) {
      if (before !== undefined && before !== rows[0].nonce) forgetPages(load, rows[0].nonce);
      const places = [place, ...scope.places.filter((one) => one !== place)];
      Object.assign(result, { page: { ...answer, rows }, problem: "", isRefused: false, places });
      break;
    }
    const lacks = `the balancer-manager at ${place.url.href} shows another virtual host`;
    result.problem ||= "problem" in answer ? answer.problem : lacks;
    if ("isRefused" in answer && !answer.isRefused) result.isRefused = false;
    if (context.signal.aborted) break;
  }
  if (result.problem !== "" && scope.barrier !== null) result.problem += `; see ${scope.barrier}`;
  Object.assign(scope, result, { askedAtMs: performance.now() });
  for (const [name, rows] of rowsOf(scope)) {
    const count = rows.reduce((sum, { elected }) => sum + elected, 0);
    if (scope.requests.get(name)?.count === count) continue;
    scope.requests.set(name, { count, sinceMs: scope.askedAtMs });
  }
}

function forgetPages(load: Load, nonce: string): void {
  load.nonce = nonce;
  for (const scope of load.scopes)
    Object.assign(scope, { page: null, askedAtMs: Number.NEGATIVE_INFINITY });
}

/** Sets every copy of the backend that the last reading has shown. */
async function set(context: ResourceAgentContext, name: string, mode: BackendMode) {
  const load = loads.get(context.resource);
  if (load === undefined) return "httpd does not run";
  for (const scope of load.scopes) {
    if (!scope.members.some((one) => one.name === name && one.mode === "ready")) continue;
    const listWrong = () =>
      rowsOf(scope)
        .get(name)
        ?.filter((row) => row.mode !== mode) ?? [];
    // The manager ignores a form with an old nonce, and its answer has the new one.
    for (let left = listWrong().length + 1; ; left--) {
      const [row] = listWrong();
      if (row === undefined) break;
      if (left === 0) return `the balancer-manager ignores the change of ${name}`;
      await ask(context, load, scope, { row, mode });
      if (scope.problem !== "") return scope.problem;
    }
  }
  return null;
}

/** By the last reading. Without a manager nothing can have changed the modes of the files. */
async function listBackends(context: ResourceAgentContext): Promise<ListedGroups | null> {
  const settings = settingsOf(context);
  const running = await findLoad(context);
  const load = running ?? (settings && (await readLoad(context, settings)));
  if (load === null) return null;
  const members = load.scopes.flatMap((scope) => scope.members);
  return {
    groups: load.scopes.flatMap((scope) => listGroups(load, scope, running !== null)),
    ...(load.setup && { setup: load.setup }),
    checks: new Map(members.flatMap(({ name, check }) => (check ? [[name, check]] : []))),
    withTls: new Set(members.flatMap(({ name, isTls }) => (isTls ? name : []))),
    routes: load.routes,
    // A child closes its listening sockets as soon as a reload has replaced it.
    isCounted: ({ parentPid, isListening }) => parentPid === load.parentPid && isListening,
  };
}

function listGroups(load: Load, scope: Scope, isRunning: boolean): ListedGroups["groups"] {
  const rows = rowsOf(scope);
  const hasOwn = scope.places.some(({ keyFolder }) => keyFolder !== null);
  const lacksLines = !hasOwn && (scope.places.length === 0 || scope.isRefused);
  const unreachable = hasOwn && scope.isRefused ? scope.problem : null;
  const toListed = (member: Scope["members"][number], firstSet: number): ListedBackend => {
    const { name, host, port, mode, harm } = member;
    const row = rows.get(name)?.[0];
    const unread = isRunning && scope.places.length === 0 ? mode : null;
    const { set, isStandby } = row ?? member;
    const obstacle = member.obstacle ?? unreachable;
    const sinceMs = scope.requests.get(name)?.sinceMs ?? scope.askedAtMs;
    return {
      ...{ name, host, port, mode: row?.mode ?? unread },
      control: mode !== "ready" ? "files" : lacksLines ? "lines" : "orders",
      weight: Number(row?.factor) || member.weight,
      ...((isStandby || set > firstSet) && { isBackup: true }),
      ...(obstacle && { obstacle }),
      ...(harm && { harm }),
      ...(row && { open: row.open, idleSeconds: Math.floor((scope.askedAtMs - sinceMs) / 1000) }),
      ...(row && judgeHealth(load, member, row)),
    };
  };
  // httpd drops a member whose URL begins with that of an earlier one.
  const loaded = scope.members.filter(({ name }) => scope.page === null || rows.has(name));
  return [...groupBy(loaded, ({ balancer }) => balancer)].map(([name, members]) => {
    const firstSet = members.reduce((least, { set }) => Math.min(least, set), Infinity);
    return { name, members: members.map((one) => toListed(one, firstSet)) };
  });
}

/** The page shows only failed checks, so a backend has passed once a failure would have shown. */
function judgeHealth(load: Load, { check }: MemberSettings, { failsChecks }: ManagerRow) {
  if (failsChecks) return { health: "down", isChecked: check !== null } as const;
  const hasPassed = check?.kind === "running" && Date.now() - load.loadedAtMs > check.lagMs;
  return hasPassed && ({ health: "up", isChecked: true } as const);
}

/**
 * True if the manager shows the load factors, sets and routes that httpd has loaded from its files.
 * False also if a page cannot be read. It keeps nothing, so it may run beside the other calls.
 */
export async function hasLoadedSettings(context: ResourceAgentContext): Promise<boolean> {
  const load = await findLoad(context, { keeps: false });
  if (load === null) return false;
  for (const scope of load.scopes) {
    // A virtual host that is bound to the virtual IP has no manager on the standby.
    const here = scope.places.filter(({ url }) => isAddressHere(url.hostname));
    if (here.length > 0 && !(await showsLoaded(context, scope, here))) return false;
  }
  return true;
}

async function showsLoaded(context: ResourceAgentContext, scope: Scope, places: Scope["places"]) {
  const members = new Map(scope.members.map((one) => [one.name, one]));
  const request = { serverName: scope.page?.serverName, order: undefined };
  for (const place of places) {
    const answer = await askManager(context, place, request);
    const rows = "rows" in answer ? answer.rows.filter(({ name }) => members.has(name)) : [];
    if (rows.length === 0) continue;
    return rows.every(({ name, factor, set, route, redirect }) => {
      const loaded = members.get(name);
      const hasRoutes = loaded?.route === route && loaded.redirect === redirect;
      return hasRoutes && loaded.weight === Number(factor) && loaded.set === set;
    });
  }
  return false;
}

function settingsOf(context: ResourceAgentContext): ApacheSettings | null {
  const found = readApacheSettings(context);
  return found.kind === "refused" ? null : found.settings;
}

/** Null: httpd does not run here. It writes its PID file again at each reload. */
async function findLoad(
  context: ResourceAgentContext,
  { keeps } = { keeps: true },
): Promise<Load | null> {
  const settings = settingsOf(context);
  if (settings === null || findParent(settings) === null) return null;
  const known = loads.get(context.resource);
  if (known !== undefined && known.stamp === stampOf(settings, known.pidFile)) return known;
  const load = await readLoad(context, settings);
  if (load !== null && keeps) loads.set(context.resource, load);
  return load;
}

function stampOf(settings: ApacheSettings, pidFile: string): string {
  const parent = findParent(settings);
  return `${parent?.pid} ${parent?.startTicks} ${loadedAtMs(pidFile)}`;
}

function loadedAtMs(pidFile: string): number {
  return statSync(pidFile, { throwIfNoEntry: false })?.mtimeMs ?? 0;
}

async function readLoad(
  context: ResourceAgentContext,
  settings: ApacheSettings,
): Promise<Load | null> {
  const config = (await describeServer(context, settings, true)).config ?? lastRunConfig(settings);
  if (config === null) return null;
  const pidFile = config.pidFile ?? "";
  const [stamp, atMs] = [stampOf(settings, pidFile), loadedAtMs(pidFile)];
  const lines = config.modules.has("proxy_balancer_module") ? config.readLines() : [];
  const members = listMembers(lines);
  // A virtual host that repeats the name of a balancer of the main server gets that one's members.
  const ofMain = new Set(members.flatMap((one) => (hostOf(one.line) === "" ? one.balancer : [])));
  const inherits = !lines.some(
    ({ name, args }) => name === "proxypassinherit" && /^off$/i.test(args[0] ?? ""),
  );
  const used = members.filter(
    (one) => !inherits || hostOf(one.line) === "" || !ofMain.has(one.balancer),
  );
  const settingsOfMember = openMemberSettings(lines);
  const barriers = listBarriers(lines);
  const placesOf = await findPlaces(lines, config.facts.listens);
  const scopes = [...groupBy(used, ({ line }) => hostOf(line))].map(([id, own]): Scope => {
    const places = placesOf(id);
    return {
      members: [...new Map(own.map((one) => [one.name, one])).values()].map((member) => {
        const { line: _, ...one } = member;
        return { ...one, ...settingsOfMember(member) };
      }),
      barrier: findBarrier(barriers, id),
      requests: new Map(),
      ...{ places, page: null, isRefused: false, askedAtMs: Number.NEGATIVE_INFINITY },
      problem: places.length === 0 ? "it has no balancer-manager that this host can reach" : "",
    };
  });
  const paths = new Set([...config.files, ...config.facts.includedFolders]);
  return {
    ...{ stamp, pidFile, scopes, seenAtMs: performance.now(), nonce: "", routineAtMs: 0 },
    setup: scopes.length === 0 ? undefined : planSetup(lines, config),
    routes: listRoutes(lines, config.serverRoot ?? "/"),
    parentPid: findParent(settings)?.pid ?? 0,
    loadedAtMs: atMs,
    persists: lines.some(
      ({ name, args }) => name === "balancerpersist" && /^on$/i.test(args[0] ?? ""),
    ),
    isEdited: [...paths].some((path) => !isOlder(path, atMs)),
  };
}
