/** The states of HAProxy's servers: `show servers state` and `set server` of its socket. */
import { isIP } from "node:net";
import {
  type BackendMode,
  groupBy,
  type ListedBackend,
  type ListedGroups,
} from "../../base/index.ts";
import type { BackendStates } from "../backend-states.ts";
import type { ResourceAgent, ResourceAgentContext } from "../contract.ts";
import { findProcessAge } from "../server-process/processes/find-processes.ts";
import {
  askAsAdmin,
  askWorker,
  describeRunning,
  findWorker,
  tellFormerWorkers,
} from "./ask-haproxy.ts";
import { type ConfiguredBackend, readConfiguredBackends } from "./configured-backends.ts";
import type { HaproxyServer } from "./server.ts";

/** Bits of `srv_admin_state`. A server that the files disable has the first one too. */
const [FORCED_MAINT, CONFIGURED_MAINT, FORCED_DRAIN] = [0x01, 0x04, 0x08];
const [INHERITED_MAINT, INHERITED_DRAIN, UNRESOLVED_MAINT] = [0x02, 0x10, 0x20];
/** A bit of `srv_check_state`, and the least `srv_check_result` of a check that has passed. */
const [CHECK_ENABLED, CHECK_PASSED] = [0x04, 3];

type ServerRow = ReturnType<typeof parseServers>[number];

/** The agent's access to the backends of a running HAProxy. */
export const HAPROXY_BACKENDS: NonNullable<ResourceAgent["backends"]> = {
  read: async (context, reading) => {
    const server = await describeRunning(context);
    if (server === null) return null;
    const before = await findWorker(server);
    const answer = before === null ? null : await askWorker(server, "show servers state");
    // An answer that was cut, or that another worker gave, would look like an operator's change.
    const isWhole = answer?.kind === "answered" && /^1\n# be_id.*\n\n$/s.test(answer.text);
    if (!isWhole || before === null || before !== (await findWorker(server))) return null;
    const { modes, checks } = parseStates(answer.text);
    const { servers } = await readConfiguredBackends(server);
    // The other host, and the next worker, may have another backend in such a slot.
    const lasting = Object.entries(modes).filter(
      ([name]) => !servers.get(name)?.isSlot || reading?.ordered.has(name),
    );
    return {
      worker: before,
      loadsModes: server.config.stateFile !== null,
      hasAll: true,
      modes: Object.fromEntries(lasting),
      checks,
    };
  },
  set: async (context, name, mode) => {
    const server = await describeRunning(context);
    const command = `set server ${name} state ${mode}`;
    const answer = server && (await askAsAdmin(server, command));
    if (server === null || answer?.kind !== "answered") {
      return answer?.kind === "failed" ? answer.reason : "it has no socket";
    }
    await tellFormerWorkers(server, command);
    return answer.text.trim() || null;
  },
};

/** Parses the answer to `show servers state`. */
export function parseStates(text: string): Pick<BackendStates, "modes" | "checks"> {
  const rows = parseServers(text);
  return {
    modes: Object.fromEntries(rows.map(({ name, mode }) => [name, mode])),
    checks: Object.fromEntries(
      rows.flatMap(({ host, port, check }) => (check === null ? [] : [[`${host}:${port}`, check]])),
    ),
  };
}

function parseServers(text: string) {
  const [, head = "", ...rows] = text.trimEnd().split("\n");
  const columns = head.split(" ").slice(1);
  return rows.map((row) => {
    const values = row.split(" ");
    const field = (name: string): string => values[columns.indexOf(name)] ?? "";
    const admin = Number(field("srv_admin_state"));
    const isMaint = (admin & (FORCED_MAINT | CONFIGURED_MAINT)) === FORCED_MAINT;
    const mode: BackendMode = isMaint ? "maint" : (admin & FORCED_DRAIN) !== 0 ? "drain" : "ready";
    const isChecked = admin === 0 && (Number(field("srv_check_state")) & CHECK_ENABLED) !== 0;
    const unlessDown = Number(field("srv_check_result")) >= CHECK_PASSED ? "up" : "pending";
    const check = field("srv_op_state") === "0" ? "down" : unlessDown;
    return {
      group: field("be_name"),
      name: `${field("be_name")}/${field("srv_name")}`,
      host: field("srv_fqdn") === "-" ? field("srv_addr") : field("srv_fqdn").toLowerCase(),
      ip: field("srv_addr"),
      port: Number(field("srv_port")),
      weight: Number(field("srv_uweight")),
      mode,
      admin,
      check: isChecked ? check : null,
    } as const;
  });
}

/** The servers of a running HAProxy. The free slots of a `server-template` are left out. */
export async function listServers(
  context: ResourceAgentContext,
  countsOpen = false,
): Promise<ListedGroups | null> {
  const server = await describeRunning(context);
  if (server === null) return null;
  const worker = countsOpen ? await findWorker(server) : null;
  const states = await askWorker(server, "show servers state");
  if (states?.kind !== "answered") return null;
  const pid = Number.parseInt(worker ?? "", 10);
  const loads = worker === null ? new Map() : await readLoads(server, pid);
  const { servers, checks, withTls, routes, obstacle } = await readConfiguredBackends(server);
  // Up to 2.4 the master's own connections to its workers are listed too.
  const used = parseServers(states.text).filter(
    ({ admin, group, name }) =>
      (admin & UNRESOLVED_MAINT) === 0 && (group !== "MASTER" || servers.has(name)),
  );
  const byName = new Map<string, ServerRow>(used.map((row) => [row.name, row]));
  const toListed = (row: ServerRow): ListedBackend => {
    const configured = servers.get(row.name);
    const { name, check } = byName.get(configured?.facts.tracks ?? "") ?? row;
    return {
      ...describeRow(row, configured),
      ...((check === "up" || check === "down") && { health: check, isChecked: checks.has(name) }),
      ...loads.get(row.name),
      ...(obstacle !== null && { obstacle }),
    };
  };
  const groups = groupBy(used, ({ group }) => group);
  return {
    groups: [...groups].map(([name, own]) => ({ name, members: own.map(toListed) })),
    ...{ checks, withTls, routes },
    isCounted: (process) => process.pid === pid,
  };
}

function describeRow(row: ServerRow, configured: ConfiguredBackend | undefined): ListedBackend {
  const { name, host, ip, port, weight, admin } = row;
  const unlessOut = (admin & (FORCED_DRAIN | INHERITED_DRAIN)) !== 0 ? "drain" : "ready";
  return {
    ...{ name, host: configured?.socket ?? host, port, weight, ...configured?.facts },
    ...(ip !== host && isIP(ip) !== 0 && { ip }),
    mode: (admin & (FORCED_MAINT | INHERITED_MAINT)) !== 0 ? "maint" : unlessOut,
    control: (admin & CONFIGURED_MAINT) !== 0 ? "files" : "orders",
  };
}

/** The open sessions of each server, and the time since its last one. */
async function readLoads(server: HaproxyServer, pid: number) {
  const stat = await askWorker(server, "show stat -1 4 -1");
  const [head = "", ...rows] = stat?.kind === "answered" ? stat.text.trimEnd().split("\n") : [];
  const lastAt = head.split(",").indexOf("lastsess");
  const ageSeconds = Math.floor((findProcessAge(pid) ?? 0) / 1000);
  return new Map(
    rows.map((row) => {
      const values = row.split(",", lastAt + 1);
      const [group, name, , , sessions] = values;
      const last = Number(values[lastAt]);
      const load = { open: Number(sessions) || 0, idleSeconds: last >= 0 ? last : ageSeconds };
      return [`${group}/${name}`, load];
    }),
  );
}
