/** `lbctl backend drain`, `disable` and `enable`: gives the order, and waits for its effect. */
import { type BackendMode, groupBy, visibleLine } from "../../../base/index.ts";
import { failed, refused } from "../../ctl-error.ts";
import { type BackendList, renderBackends } from "../../render/render-backends.ts";
import type { Call } from "../call.ts";
import {
  CONFIRM_MAX_MS,
  explainDown,
  explainOpen,
  explainUnmet,
  explainUsed,
  type Hosts,
  listRoutes,
  poll,
  readBoth,
  readChosen,
} from "./await-backends.ts";
import { awaitHealthy, parseHealth } from "./check-backends.ts";
import {
  adviseEdit,
  type Chosen,
  chooseBackends,
  isMet,
  listRemaining,
  refuseObstacles,
} from "./choose-backends.ts";
import { offerLines } from "./offer-lines.ts";
import { joinHosts, listGroups, STATES } from "./read-backends.ts";

const REASON_MAX_LENGTH = 200;
/** A server that reports a problem in so many readings in a row, about 3 s, has refused. */
const REFUSALS_MAX = 6;

/** An order with the backends that get it. */
interface Order extends ReturnType<typeof parseOptions> {
  readonly chosen: readonly Chosen[];
  readonly mode: BackendMode;
}

export async function orderBackends(
  call: Call,
  words: readonly string[],
  mode: BackendMode,
): Promise<void> {
  const options = parseOptions(call);
  const hosts = await readBoth(call, { depth: mode === "ready" ? "read" : "tried" });
  const groups = listGroups(hosts);
  const chosen = chooseBackends(groups, words, mode);
  const order = { ...options, chosen, mode };
  refuseObstacles(chosen, mode, call.has("force"));
  refuseTrackers(groups, order);
  const edits = chosen.flatMap((one) =>
    one.control === "files" && !isMet(one.mode, mode)
      ? visibleLine(`${one.name}: nginx takes no orders while it runs. ${adviseEdit(one, mode)}`)
      : [],
  );
  if (call.isPlanned() || edits.length > 0)
    warnOfRoutes(call, await readChosen(call, chosen), order);
  if (edits.length > 0 && options.waitMs === null) throw refused(...edits);
  await askForLast(call, listRemaining(groups, chosen, mode));
  const lacking = chosen.filter(({ control }) => control === "lines" && mode !== "ready");
  for (const server of new Set(lacking.map((one) => one.server))) await offerLines(call, server);
  if (call.isPlanned()) {
    return call.show(
      pick(hosts, chosen),
      (list) => `${renderBackends(list)}\n\nThese would be ${STATES[mode]}. Nothing was changed.`,
    );
  }
  const endsAtMs = performance.now() + (options.waitMs ?? 0);
  if (mode === "ready" && (options.waitMs !== null || options.check !== undefined)) {
    for (const line of await awaitHealthy(call, { hosts, ...order }, endsAtMs))
      call.terminal.err(line);
  }
  for (const line of edits) call.terminal.err(line);
  const held = await carryOut(call, order, edits.length > 0 ? endsAtMs : null);
  const last = await awaitEffect(call, order, held, endsAtMs);
  call.show(pick(last, chosen), (list) => renderResult(list, order));
}

/** Bad options are refused before anything changes. */
function parseOptions(call: Call) {
  const [waitMs, check] = [call.waitMs(), parseHealth(call)];
  const [reason = "", idle] = [call.text("reason"), call.text("idle")];
  call.isJson();
  if (reason.length > REASON_MAX_LENGTH) {
    throw refused(`--reason: ${reason.length} characters, expected at most ${REASON_MAX_LENGTH}`);
  }
  if (idle !== undefined && !/^\d{1,6}$/.test(idle)) {
    throw refused(visibleLine(`--idle '${idle}': expected a number of seconds`));
  }
  const idleSeconds = Number(idle ?? 0);
  if (idle !== undefined && (waitMs ?? 0) <= idleSeconds * 1000) {
    throw refused(
      `--idle ${idle}: expected a longer time limit too, such as --wait=${2 * idleSeconds + 60}`,
    );
  }
  return { waitMs, check, reason, idleSeconds };
}

/** A server of HAProxy stays out for as long as the one that it tracks. */
function refuseTrackers(groups: ReturnType<typeof listGroups>, { chosen, mode }: Order): void {
  const out = new Set(
    groups.flatMap(({ members }) =>
      members.flatMap((one) => (one.mode === "ready" ? [] : one.name)),
    ),
  );
  for (const { name } of chosen) out.delete(name);
  const held = chosen.find(({ tracks = "" }) => out.has(tracks));
  if (mode !== "ready" || held === undefined) return;
  throw refused(visibleLine(`${held.name}: it tracks ${held.tracks}, which is out; enable both`));
}

async function askForLast(call: Call, all: ReturnType<typeof listRemaining>): Promise<void> {
  for (const { group, lost, left } of all) {
    const what = group.paths.length === 0 ? "it" : group.paths.join(", ");
    const warn = (text: string) => call.terminal.err(visibleLine(`Warning: ${group.name} ${text}`));
    if (left.length === 0)
      warn(`would have no working backend left, so new clients of ${what} get errors`);
    else if (left.every(({ isBackup }) => isBackup) && !lost.every(({ isBackup }) => isBackup)) {
      warn("would have only its backups left");
    }
  }
  if (all.every(({ left }) => left.length > 0) || call.has("yes") || call.isPlanned()) return;
  if (await call.terminal.ask?.("Continue? [y/N] ")) return;
  throw refused(
    `nothing was changed${call.terminal.ask ? "" : "; to go on without a prompt, add --yes"}`,
  );
}

/**
 * Gives the order, and returns when both servers follow it. Takes it back if one refuses.
 * `editedByMs`: the limit for an edit that the operator has been asked for.
 */
async function carryOut(call: Call, order: Order, editedByMs: number | null): Promise<Hosts> {
  const { chosen, mode, reason } = order;
  const ordered = chosen.filter(({ control }) => control !== "files");
  // The reason of a drain also holds for the `disable` that follows it.
  await give(call, ordered, ({ name, server }) => ({
    mode,
    reason: mode === "ready" ? "" : reason || (server.reasons?.[name] ?? ""),
  }));
  let refusals = 0;
  const look = async () => {
    const now = await readChosen(call, chosen);
    refusals = now.some(({ servers }) => servers.some((one) => one.problem !== ""))
      ? refusals + 1
      : 0;
    const isFinal = ordered.length > 0 && refusals >= REFUSALS_MAX;
    return { hosts: now, problem: explainUnmet(now, chosen, mode), isFinal };
  };
  const { hosts, problem } = await poll(editedByMs ?? performance.now() + CONFIRM_MAX_MS, look);
  if (problem === null) return hosts;
  if (ordered.length === 0) throw failed(visibleLine(problem));
  if (mode === "ready" || refusals === 0)
    throw failed(visibleLine(`the order is stored, but ${problem}`));
  await give(call, ordered, ({ name, server }) => ({
    mode: server.orders[name] ?? "ready",
    reason: server.reasons?.[name] ?? "",
  }));
  throw failed(visibleLine(`the order was taken back, because ${problem}`));
}

async function give(
  call: Call,
  chosen: readonly Chosen[],
  orderOf: (one: Chosen) => Pick<Order, "mode" | "reason">,
): Promise<void> {
  const all = chosen.map((one) => ({
    name: one.name,
    resource: one.server.resource,
    ...orderOf(one),
  }));
  for (const same of groupBy(all, (one) => `${one.resource} ${one.mode} ${one.reason}`).values()) {
    const [first, names] = [same[0], same.map(({ name }) => name)];
    if (first === undefined) continue;
    const { resource, mode, reason } = first;
    await call.withAgent((agent) =>
      agent.runCommand({ kind: "orderBackends", resource, names, mode, ...(reason && { reason }) }),
    );
  }
}

/** Says what the order does not reach. With `--wait`, returns only when it has had its effect. */
async function awaitEffect(
  call: Call,
  order: Order,
  held: Hosts,
  endsAtMs: number,
): Promise<Hosts> {
  const { chosen, mode, waitMs, idleSeconds } = order;
  const routes = warnOfRoutes(call, held, order);
  for (const { node } of held.filter(({ answer }) => answer === "offline")) {
    call.terminal.err(`Warning: ${node} is offline, and gets the order when it returns`);
  }
  if (waitMs === null) return held;
  if (routes[0] !== undefined && !call.has("force")) {
    throw failed(visibleLine(`the order holds, but ${routes[0]}; change that too, or add --force`));
  }
  const readings = [held];
  const look = async () => {
    const hosts = readings.pop() ?? (await readChosen(call, chosen));
    const busy = () => explainOpen(hosts, chosen) ?? explainUsed(hosts, chosen, idleSeconds);
    const left = mode === "ready" ? explainDown(hosts, chosen) : busy();
    return { hosts, problem: explainUnmet(hosts, chosen, mode) ?? left };
  };
  const { hosts, problem } = await poll(endsAtMs, look, call.terminal.err);
  if (problem !== null) throw failed(visibleLine(`the order holds, but ${problem}`));
  for (const { node, servers } of mode === "ready" ? [] : hosts) {
    if (servers.every(({ countsConnections }) => countsConnections)) continue;
    call.terminal.err(
      `Warning: until its upgrade, ${node} misses connections from before a reload`,
    );
  }
  return hosts;
}

function warnOfRoutes(call: Call, hosts: Hosts, { chosen, mode }: Order): readonly string[] {
  const routes = mode === "ready" ? [] : listRoutes(hosts, chosen);
  for (const route of routes) call.terminal.err(visibleLine(`Warning: ${route}`));
  return routes;
}

function pick(hosts: Hosts, chosen: readonly Chosen[]): BackendList {
  const { nodes, backends } = joinHosts(hosts);
  const keys = new Set(chosen.map(({ name, server }) => `${server.resource} ${name}`));
  return {
    nodes,
    backends: backends.filter(({ resource, name }) => keys.has(`${resource} ${name}`)),
  };
}

function renderResult({ backends }: BackendList, { chosen, mode }: Order): string {
  const lines = chosen.map(({ name }) => {
    const { hosts = [], otherRoutes = [] } = backends.find((one) => one.name === name) ?? {};
    const done = hosts.filter(({ state }) => state === STATES[mode]).map(({ node }) => node);
    const open = hosts.reduce((sum, one) => sum + (one.open ?? 0), 0);
    const idle = hosts.flatMap(({ idleSeconds }) => idleSeconds ?? []);
    const where = done.length === 0 ? "" : ` on ${done.join(" and ")}`;
    const notes = [
      otherRoutes.length > 0 && "it is still reachable in other ways",
      open > 0 && `${open} still open`,
      mode === "drain" && idle.length > 0 && `last request ${Math.min(...idle)} s ago`,
    ].filter((note) => note !== false && mode !== "ready");
    return visibleLine([`${name} is ${STATES[mode]}${where}`, ...notes].join("; "));
  });
  return lines.join("\n");
}
