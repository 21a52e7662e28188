/** `lbctl backend drain`, `disable` and `enable`: gives the order, and confirms it. */
import { setTimeout as sleep } from "node:timers/promises";
import type { BackendsDepth } from "../../../agent/core/model/index.ts";
import { type BackendMode, findBuiltInServer, groupBy, visibleLine } from "../../../base/index.ts";
import { failed, refused } from "../../ctl-error.ts";
import { type BackendList, renderBackends } from "../../render/render-backends.ts";
import { showProgress } from "../../terminal/progress.ts";
import type { Call } from "../call.ts";
import { type Chosen, chooseBackends, listEmptied } from "./choose-backends.ts";
import { offerLines } from "./offer-lines.ts";
import {
  copiesOn,
  type HostBackends,
  joinHosts,
  listGroups,
  readHosts,
  type ServerGroup,
  STATES,
} from "./read-backends.ts";

const POLL_MS = 200;
/** Long enough for a reload that is under way, or for a takeover. */
const CONFIRM_MAX_MS = 20_000;

type Hosts = readonly HostBackends[];

/** Both hosts' lists. A server is missing from one while it is being started or reloaded. */
export async function readBoth(call: Call, depth: BackendsDepth): Promise<Hosts> {
  const endsAtMs = performance.now() + CONFIRM_MAX_MS;
  return call.withAgent(async (agent) => {
    for (; ; await sleep(POLL_MS)) {
      const status = await agent.getStatus();
      const hosts = await readHosts(agent, status, depth);
      const own = hosts.find(({ node }) => node === status.localNode);
      if (own?.answer === "failed") throw failed(visibleLine(`${own.node}: ${own.problem}`));
      const hasServer = status.resources.some(
        ({ agent: name }) => name.startsWith("ocf:") && findBuiltInServer(name) !== null,
      );
      const isWhole =
        !hasServer ||
        hosts.every(({ answer, servers }) => answer !== "listed" || servers.length > 0);
      if (isWhole || status.pending.length === 0 || performance.now() >= endsAtMs) return hosts;
    }
  });
}

export async function orderBackends(
  call: Call,
  words: readonly string[],
  mode: BackendMode,
): Promise<void> {
  // Bad options are refused before anything changes.
  const waitMs = call.waitMs();
  call.isJson();
  const hosts = await readBoth(call, mode === "ready" ? "read" : "tried");
  const groups = listGroups(hosts);
  const chosen = chooseBackends(groups, words, mode);
  await askForLast(call, listEmptied(groups, chosen, mode));
  const lacking = chosen.filter(({ control }) => control === "lines" && mode !== "ready");
  for (const server of new Set(lacking.map((one) => one.server))) await offerLines(call, server);
  if (call.isPlanned()) {
    return call.show(
      pick(hosts, chosen),
      (list) => `${renderBackends(list)}\n\nThese would be ${STATES[mode]}. Nothing was changed.`,
    );
  }
  for (const [resource, own] of groupBy(chosen, ({ server }) => server.resource)) {
    const names = own.map(({ name }) => name);
    await call.withAgent((agent) =>
      agent.runCommand({ kind: "orderBackends", resource, names, mode }),
    );
  }
  const held = await poll(call, CONFIRM_MAX_MS, (now) => explainUnmet(now, chosen, mode));
  const last =
    waitMs === null || mode === "ready"
      ? held
      : await poll(call, waitMs, (now) => explainOpen(now, chosen));
  for (const { node } of last.filter(({ answer }) => answer === "offline"))
    call.terminal.err(`Warning: ${node} is offline, and gets the order when it returns`);
  call.show(pick(last, chosen), (list) => renderResult(list, chosen, mode));
}

async function askForLast(call: Call, emptied: readonly ServerGroup[]): Promise<void> {
  if (emptied.length === 0) return;
  for (const { name, paths } of emptied) {
    const what = paths.length === 0 ? "it" : paths.join(", ");
    call.terminal.err(
      `Warning: ${name} would have no working backend left, so new clients of ${what} get errors`,
    );
  }
  if (call.has("yes") || call.isPlanned() || (await call.terminal.ask?.("Continue? [y/N] ")))
    return;
  throw refused(
    `nothing was changed${call.terminal.ask ? "" : "; to go on without a prompt, add --yes"}`,
  );
}

/** Reads the hosts until `explain` finds nothing; throws with its last words at the limit. */
async function poll(
  call: Call,
  maxMs: number,
  explain: (hosts: Hosts) => string | null,
): Promise<Hosts> {
  const endsAtMs = performance.now() + maxMs;
  for (let pauseMs = POLL_MS; ; pauseMs = Math.min(5 * POLL_MS, 1.5 * pauseMs)) {
    const hosts = await readBoth(call, "read");
    const problem = explain(hosts);
    if (problem === null) return hosts;
    if (performance.now() >= endsAtMs) throw failed(visibleLine(problem));
    showProgress(visibleLine(problem));
    await sleep(pauseMs);
  }
}

/** A server that is stopped, or listens only at the other host's address, follows later. */
function explainUnmet(hosts: Hosts, chosen: readonly Chosen[], mode: BackendMode): string | null {
  for (const host of hosts.filter(({ answer }) => answer === "listed" || answer === "failed")) {
    const copiesOf = copiesOn(host);
    for (const {
      name,
      server: { resource },
    } of chosen) {
      const server = host.servers.find((one) => one.resource === resource);
      const isWrong = copiesOf(resource, name).some((one) => {
        if (!server?.isRunning || one.control === "files") return false;
        return one.mode === null
          ? mode !== "ready" && (host.isActive || server.problem !== "")
          : one.mode !== mode;
      });
      if (server?.orders[name] === mode && !isWrong) continue;
      const why = server?.problem || host.problem;
      const unmet = `${name} is not ${STATES[mode]} on ${host.node} yet`;
      return `the order is stored, but ${unmet}${why && `: ${why}`}`;
    }
  }
  return null;
}

function explainOpen(hosts: Hosts, chosen: readonly Chosen[]): string | null {
  const busy = pick(hosts, chosen).backends.flatMap(({ name, hosts: states }) =>
    states.flatMap(({ node, open }) => (open ? `${name} still has ${open} open from ${node}` : [])),
  );
  return busy[0] === undefined ? null : `the order holds, but ${busy[0]}`;
}

function pick(hosts: Hosts, chosen: readonly Chosen[]): BackendList {
  const { nodes, backends } = joinHosts(hosts);
  const keys = new Set(chosen.map(({ name, server }) => `${server.resource} ${name}`));
  return {
    nodes,
    backends: backends.filter(({ resource, name }) => keys.has(`${resource} ${name}`)),
  };
}

function renderResult(
  { backends }: BackendList,
  chosen: readonly Chosen[],
  mode: BackendMode,
): string {
  const lines = chosen.map(({ name }) => {
    const { hosts = [] } = backends.find((one) => one.name === name) ?? {};
    const done = hosts.filter(({ state }) => state === STATES[mode]).map(({ node }) => node);
    const open = hosts.reduce((sum, one) => sum + (one.open ?? 0), 0);
    const where = done.length === 0 ? "" : ` on ${done.join(" and ")}`;
    const left = mode === "ready" || open === 0 ? "" : `; ${open} still open`;
    return visibleLine(`${name} is ${STATES[mode]}${where}${left}`);
  });
  return lines.join("\n");
}
