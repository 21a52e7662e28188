/** Compares the weights, servers and frontends of a running HAProxy with its configuration. */
import { isSameAddress, type RuntimeEntry } from "../../../base/index.ts";
import { isTouched } from "../../../linux/host-checks/index.ts";
import type { ConfiguredServer } from "./configured-runtime.ts";
import type { RunningHaproxy } from "./read-patterns.ts";
import { digestEntries, nameSome, type Reading } from "./runtime-history.ts";

export const WEIGHTS = "weights";

/** Bits of `srv_admin_state`, and one of `srv_agent_state`. */
const [FORCED_MAINT, CONFIGURED_MAINT, AGENT_CONFIGURED] = [0x01, 0x04, 0x02];

/** A line of `show servers state`. */
export interface ServerRow {
  readonly backend: string;
  /** `BACKEND/SERVER`. */
  readonly name: string;
  readonly ip: string;
  readonly port: string;
  /** Null: the configured one. */
  readonly weight: string | null;
  /** True if an agent check or an SRV record sets the weight. */
  readonly isWeightAutomatic: boolean;
  readonly isResolved: boolean;
  /** True if the configuration disables it, and an operator has enabled it. */
  readonly wasEnabled: boolean;
}

/** Parses the answer to `show servers state`; null: it is something else. */
export function parseServerRows([, head = "", ...rows]: readonly string[]): ServerRow[] | null {
  if (!head.startsWith("# be_id")) return null;
  const columns = head.split(" ").slice(1);
  return rows.map((row) => {
    const values = row.split(" ");
    const field = (name: string): string => values[columns.indexOf(name)] ?? "-";
    const hasRecord = field("srvrecord") !== "-";
    const maintenance = Number(field("srv_admin_state")) & (FORCED_MAINT | CONFIGURED_MAINT);
    return {
      backend: field("be_name"),
      name: `${field("be_name")}/${field("srv_name")}`,
      ip: field("srv_addr"),
      port: field("srv_port"),
      weight: field("srv_uweight") === field("srv_iweight") ? null : field("srv_uweight"),
      isWeightAutomatic: hasRecord || (Number(field("srv_agent_state")) & AGENT_CONFIGURED) !== 0,
      isResolved: hasRecord || field("srv_fqdn") !== "-",
      wasEnabled: maintenance === CONFIGURED_MAINT,
    };
  });
}

/** The weights that differ from the configured ones: an operator's, or the automatic ones. */
export function listWeights(rows: readonly ServerRow[], isAutomatic = false): RuntimeEntry[] {
  return rows.flatMap(({ name, weight, isWeightAutomatic }) =>
    weight === null || isWeightAutomatic !== isAutomatic ? [] : [[name, weight] as const],
  );
}

/** The server knows its configured weights, so an edit of the files hides nothing here. */
export function compareWeights(server: RunningHaproxy, rows: readonly ServerRow[]): Reading[] {
  return [false, true].map((isAutomatic) => {
    const entries = listWeights(rows, isAutomatic);
    const names = entries.map(([name]) => name);
    return {
      name: isAutomatic ? "automatic-weights" : WEIGHTS,
      label: names.length === 0 ? "weights" : `weight of ${nameSome(names)}`,
      digest: digestEntries(entries),
      matchesFiles: entries.length === 0,
      isEdited: false,
      isAutomatic,
      // The next check or lookup sets an automatic weight again.
      survivesReload: isAutomatic || names.every((name) => isRestored(server, name)),
      isCopyable: !isAutomatic,
    };
  });
}

function isRestored({ config, configured }: RunningHaproxy, name: string): boolean {
  return config.stateFile !== null && configured.restored.has(name.slice(0, name.indexOf("/")));
}

/** Finds servers that were added, deleted, enabled or given another address. */
export function compareServers(server: RunningHaproxy, all: readonly ServerRow[]): Reading {
  const { config, configured, loaded } = server;
  // The server's internal proxies have angle brackets. Up to 2.4 it also lists its master's.
  const rows = all.filter(
    ({ backend, name }) =>
      !backend.startsWith("<") && (backend !== "MASTER" || configured.servers.has(name)),
  );
  const running = new Set(rows.flatMap(({ name, backend }) => [name, backend]));
  // A disabled backend is not listed at all.
  const deleted = [...configured.servers.keys()].filter(
    (name) => !running.has(name) && running.has(name.slice(0, name.indexOf("/"))),
  );
  const altered = rows.filter((row) => !isAsConfigured(row, configured.servers.get(row.name)));
  const changed = [...altered.map(({ name }) => name), ...deleted];
  const entries = rows.map(
    ({ name, ip, port, isResolved, wasEnabled }): RuntimeEntry => [
      name,
      `${isResolved ? "" : `${ip} ${port}`} ${wasEnabled}`,
    ],
  );
  const isEdited = config.files.some((path) => isTouched(loaded, path));
  return {
    name: "servers",
    label: changed.length === 0 || isEdited ? "backend servers" : `server ${nameSome(changed)}`,
    digest: digestEntries(entries),
    matchesFiles: changed.length === 0,
    isEdited,
  };
}

function isAsConfigured(row: ServerRow, configured: ConfiguredServer | undefined): boolean {
  if (configured === undefined || row.wasEnabled) return false;
  const { ip, port } = configured;
  return (
    (ip === null || isSameAddress(ip, row.ip)) && Number(port ?? row.port) === Number(row.port)
  );
}

/** Finds the effect of `disable frontend` in the answer to `show stat`. */
export function compareFrontends([head = "", ...rows]: readonly string[]): Reading {
  const column = head.split(",").indexOf("status");
  const paused = rows
    .map((row) => row.split(","))
    .flatMap((values) => (values[column] === "PAUSED" ? values.slice(0, 1) : []));
  return {
    name: "frontends",
    label: paused.length === 0 ? "frontends" : `frontend ${nameSome(paused)}`,
    digest: column < 0 ? "" : digestEntries(paused.map((name) => [name, ""])),
    matchesFiles: paused.length === 0,
    isEdited: false,
  };
}
